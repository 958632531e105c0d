// SPDX-License-Identifier: Apache-2.0

package config

// flagOf maps fields to flags, for errors.
var flagOf = map[string]string{
	"clusters[0].endpoints":          "--etcd.endpoints",
	"clusters[0].kubeadm_manifest":   "--etcd.kubeadm-manifest",
	"clusters[0].tls":                "--etcd.ca-file",
	"clusters[0].tls.ca_file":        "--etcd.ca-file",
	"clusters[0].tls.cert_file":      "--etcd.cert-file",
	"clusters[0].tls.key_file":       "--etcd.key-file",
	"clusters[0].auth.username":      "--etcd.username",
	"clusters[0].auth.password_file": "--etcd.password-file",
	"clusters[0].backups":            "--backup.path",
}

// FromFlags validates the cluster that is configured by the flags of etcd_exporter.
func FromFlags(c Cluster) (*Config, error) { return single(c, flagOf) }

// single validates a cluster without a file. origins maps fields to what has set them, for errors.
func single(c Cluster, origins map[string]string) (*Config, error) {
	c.Name = "default"
	return NewLoader("").load(&Config{Clusters: []Cluster{c}}, &report{flags: origins})
}
