// SPDX-License-Identifier: Apache-2.0

// Package etcdflags declares the --etcd.* flags, which both programs share.
package etcdflags

import (
	"errors"
	"strconv"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcdops/etcdops/internal/config"
)

// Add declares the flags, which fill c when they are parsed. --etcd.endpoints has no default, and
// that of --etcd.discover is the current value of c.Discover.
func Add(flag func(name, help string) *kingpin.FlagClause, c *config.Cluster) {
	discover := "off"
	if c.Discover {
		discover = "on; disable with --no-etcd.discover"
	}

	flag("etcd.endpoints", "Client URLs of the members, separated by commas. As in etcdctl, HOST:PORT and unix sockets also work. Repeatable.").SetValue((*list)(&c.Endpoints))
	flag("etcd.discover", "Also use the client URLs in the member list. (default: "+discover+")").
		Default(strconv.FormatBool(c.Discover)).BoolVar(&c.Discover)
	flag("etcd.kubeadm-manifest", "Read the endpoint, CA and client certificate from kubeadm's static pod manifest, such as /etc/kubernetes/manifests/etcd.yaml. (default: none)").
		PlaceHolder("FILE").StringVar(&c.KubeadmManifest)

	flag("etcd.ca-file", "CA certificates (PEM) to verify the members' certificates. Reloaded when the file changes. (default: those of the system)").
		PlaceHolder("FILE").StringVar(&c.TLS.CAFile)
	flag("etcd.cert-file", "Client certificate (PEM). Reloaded when the file changes. (default: none)").PlaceHolder("FILE").StringVar(&c.TLS.CertFile)
	flag("etcd.key-file", "Key of the client certificate (PEM). Reloaded when the file changes. (default: none)").PlaceHolder("FILE").StringVar(&c.TLS.KeyFile)
	flag("etcd.server-name", "Server name to verify in the members' certificates. (default: the host in the URL)").PlaceHolder("NAME").StringVar(&c.TLS.ServerName)

	flag("etcd.username", "User name, if etcd's authentication is enabled. (default: none)").PlaceHolder("NAME").StringVar(&c.Auth.Username)
	flag("etcd.password-file", "File with the password. Reloaded when it changes. (default: none)").PlaceHolder("FILE").StringVar(&c.Auth.PasswordFile)
	flag("etcd.probe-key", "Key that health checks read, without its value. It need not exist.").Default("health").StringVar(&c.ProbeKey)
}

// list is a kingpin.Value that collects endpoints that are separated by commas.
type list []string

func (l *list) Set(text string) error {
	*l = config.AppendEndpoints(*l, text)
	if len(*l) == 0 { // such as an unset variable of the shell, which must not select another cluster
		return errors.New("--etcd.endpoints is empty")
	}
	return nil
}

func (l *list) String() string { return strings.Join(*l, ",") }

// IsCumulative makes the flag repeatable.
func (*list) IsCumulative() bool { return true }
