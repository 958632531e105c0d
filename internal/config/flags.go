// SPDX-License-Identifier: Apache-2.0

package config

// flagByField maps field paths to the flags that set them so that errors can name the flag.
var flagByField = map[string]string{
	"clusters[0].endpoints":          "--etcd.endpoints",
	"clusters[0].discover":           "--etcd.discover",
	"clusters[0].kubeadm_manifest":   "--etcd.kubeadm-manifest",
	"clusters[0].tls":                "TLS flags",
	"clusters[0].tls.ca_file":        "--etcd.ca-file",
	"clusters[0].tls.cert_file":      "--etcd.cert-file",
	"clusters[0].tls.key_file":       "--etcd.key-file",
	"clusters[0].auth.username":      "--etcd.username",
	"clusters[0].auth.password_file": "--etcd.password-file",
	"clusters[0].backups":            "--backup.path",
}

// FromFlags validates the cluster that is configured with the --etcd.* and --backup.* flags.
func FromFlags(c Cluster) (*Config, error) { return FromCluster(c, flagByField) }

// FromCluster validates a single cluster that does not come from a file. The names map gives the flag or
// option that errors should name in place of a field path such as clusters[0].endpoints.
func FromCluster(c Cluster, names map[string]string) (*Config, error) {
	c.Name = "default"
	return NewLoader("").load(&Config{Clusters: []Cluster{c}}, &diagnostics{originByPath: names})
}
