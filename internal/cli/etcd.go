// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"errors"
	"strconv"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcdops/etcdops/internal/config"
)

// AddEtcdFlags declares each --etcd.* flag by calling the flag function. The parsed values are stored in c.
// --etcd.endpoints has no default, and --etcd.discover defaults to the current value of c.Discover.
func AddEtcdFlags(flag func(name, help string) *kingpin.FlagClause, c *config.Cluster) {
	flag("etcd.endpoints", "Comma-separated client URLs of the etcd members. "+
		"As with etcdctl, HOST:PORT and Unix sockets are also accepted. Can be repeated.").
		SetValue(Repeatable{func(text string) error {
			c.Endpoints = config.AppendEndpoints(c.Endpoints, text)
			if len(c.Endpoints) == 0 { // an unset shell variable must not silently select the default cluster
				return errors.New("--etcd.endpoints is empty")
			}
			return nil
		}})
	flag("etcd.discover", "Also connect to the other members in the member list. "+
		"(default: on, except for etcd_exporter serve, where it is off)").
		Default(strconv.FormatBool(c.Discover)).BoolVar(&c.Discover)
	flag("etcd.kubeadm-manifest", "Read the endpoint, CA and client certificate from kubeadm's static pod manifest, "+
		"such as /etc/kubernetes/manifests/etcd.yaml. (default: none)").
		PlaceHolder("FILE").StringVar(&c.KubeadmManifest)

	flag("etcd.ca-file", "CA certificates (PEM) used to verify the members' certificates. "+
		"Reloaded when the file changes. (default: the system's CA certificates)").
		PlaceHolder("FILE").StringVar(&c.TLS.CAFile)
	flag("etcd.cert-file", "Client certificate (PEM). Reloaded when the file changes. (default: none)").
		PlaceHolder("FILE").StringVar(&c.TLS.CertFile)
	flag("etcd.key-file", "Private key (PEM) for the client certificate. Reloaded when the file changes. (default: none)").
		PlaceHolder("FILE").StringVar(&c.TLS.KeyFile)
	flag("etcd.server-name", "Server name to verify in the members' certificates. (default: the host in the URL)").
		PlaceHolder("NAME").StringVar(&c.TLS.ServerName)

	flag("etcd.username", "User name for etcd authentication. (default: none)").
		PlaceHolder("NAME").StringVar(&c.Auth.Username)
	flag("etcd.password-file", "File containing the etcd user's password. Reloaded when the file changes. (default: none)").
		PlaceHolder("FILE").StringVar(&c.Auth.PasswordFile)
	flag("etcd.probe-key", "Key that health checks read. It does not have to exist, and its value is never fetched.").
		Default("health").StringVar(&c.ProbeKey)
}
