// SPDX-License-Identifier: Apache-2.0

package config

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

// chdirToFakeHost changes to a temporary directory that contains certificates and the given kubeadm, k3s, or
// RKE2 files.
func chdirToFakeHost(t *testing.T, files ...string) {
	t.Helper()
	t.Chdir(fixtureDir(t))

	for _, file := range files {
		content := `advertise-client-urls: https://node:2379
client-transport-security: {client-cert-auth: true, trusted-ca-file: ca.crt}
data-dir: /data
listen-metrics-urls: http://127.0.0.1:2381,http://node:2381`
		if file == kubeadmFile {
			content = `spec:
  containers:
  - command: [etcd, "--advertise-client-urls=https://node:2379", --data-dir=/data, --trusted-ca-file=ca.crt]`
		}

		must(t, os.MkdirAll(filepath.Dir(file), 0o755))
		must(t, os.WriteFile(file, []byte(content), 0o644))
	}
}

// etcdctlEnv returns a getenv function for assignments such as "USER=a KEY=b". Each name gets the ETCDCTL_ prefix.
func etcdctlEnv(text string) func(string) string {
	variables := map[string]string{}
	for word := range strings.FieldsSeq(text) {
		name, value, _ := strings.Cut(word, "=")
		variables["ETCDCTL_"+name] = value
	}
	return func(name string) string { return variables[name] }
}

func TestFind(t *testing.T) {
	node := []string{"https://node:2379"}
	local := []string{"http://127.0.0.1:2379"}
	client := TLS{CAFile: "ca.crt", CertFile: "client.crt", KeyFile: "client.key"}

	k3s := Cluster{
		Endpoints:   node,
		TLS:         client,
		DataDirs:    map[string]string{node[0]: "/data"},
		MetricsURLs: map[string]string{node[0]: "http://127.0.0.1:2381"},
	}

	kubeadm := Cluster{
		Endpoints:       node,
		KubeadmManifest: kubeadmFile,
		KubeadmEndpoint: node[0],
		TLS:             TLS{CAFile: "ca.crt", CertFile: "healthcheck-client.crt", KeyFile: "healthcheck-client.key"},
		DataDirs:        k3s.DataDirs,
		KubeadmCertificates: []CertificateFile{
			{Path: "../apiserver-etcd-client.crt", Host: "node", APIServer: true, Optional: true},
			{Path: "ca.crt", Host: "node", Optional: true},
		},
	}

	tests := map[string]struct {
		flags  Cluster
		env    string
		files  []string
		want   Cluster
		source string
	}{
		"nothing is configured": {want: Cluster{Endpoints: local}, source: "etcd's default address"},
		"kubeadm":               {files: []string{kubeadmFile, k3sFile}, want: kubeadm, source: "kubeadm's " + kubeadmFile},
		"k3s":                   {files: []string{k3sFile}, want: k3s, source: "k3s's " + k3sFile},
		"RKE2":                  {files: []string{rke2File}, want: k3s, source: "RKE2's " + rke2File},
		"variables take precedence over files": {
			env:   "ENDPOINTS=a:1,https://b:1 CACERT=ca.crt CERT=client.crt KEY=client.key USER=root:hunter2:x",
			files: []string{kubeadmFile},
			want: Cluster{
				Endpoints: []string{"https://a:1", "https://b:1"},
				TLS:       client,
				Auth:      Auth{Username: "root", Password: Raw("hunter2:x")},
			},
			source: "ETCDCTL_ENDPOINTS",
		},
		"each flag overrides its variable": {
			flags:  Cluster{Endpoints: node, TLS: TLS{CAFile: "ca.crt"}, Auth: Auth{PasswordFile: "password"}},
			env:    "ENDPOINTS=a:1 CACERT=other CERT=client.crt KEY=client.key USER=root:other INSECURE_SKIP_TLS_VERIFY=true",
			want:   Cluster{Endpoints: node, TLS: client, Auth: Auth{Username: "root", PasswordFile: "password"}},
			source: "--etcd.endpoints",
		},
		"manifest flag overrides variables": {
			flags:  Cluster{KubeadmManifest: kubeadmFile},
			env:    "ENDPOINTS=a:1 CACERT=other",
			files:  []string{kubeadmFile},
			want:   kubeadm,
			source: "--etcd.kubeadm-manifest",
		},
		"http ignores variables for TLS": {
			flags:  Cluster{Endpoints: local},
			env:    "CACERT=other USER=a:b PASSWORD=hunter2",
			want:   Cluster{Endpoints: local, Auth: Auth{Username: "a:b", Password: Raw("hunter2")}},
			source: "--etcd.endpoints",
		},
		"TLS verification is disabled": {
			env:    "ENDPOINTS=node:2379 INSECURE_SKIP_TLS_VERIFY=true",
			want:   Cluster{Endpoints: node, TLS: TLS{InsecureSkipVerify: true}},
			source: "ETCDCTL_ENDPOINTS",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			chdirToFakeHost(t, test.files...)
			c, source, err := findUnder(".", test.flags, etcdctlEnv(test.env))
			must(t, err)

			test.want.Name = "default"
			got := fmt.Sprintf("%+v", c.Clusters[0])
			// Formatting hides the password, so compare Auth separately.
			same := got == fmt.Sprintf("%+v", test.want) && reflect.DeepEqual(c.Clusters[0].Auth, test.want.Auth)
			if !same || source != test.source {
				t.Errorf("got %s from %s\nwant %+v from %s", got, source, test.want, test.source)
			}
			if strings.Contains(got, "hunter2") {
				t.Errorf("the password is printed: %s", got)
			}
		})
	}
}

func TestFindErrors(t *testing.T) {
	chdirToFakeHost(t)

	tests := map[string]struct {
		flags Cluster
		env   string
		want  string
	}{
		"password in a URL":       {env: "ENDPOINTS=root:hunter2@a:1", want: "ETCDCTL_ENDPOINTS: a URL must not"},
		"missing CA file":         {env: "CACERT=hunter2", want: "ETCDCTL_CACERT: cannot read"},
		"port zero":               {env: "ENDPOINTS=a:0", want: "ETCDCTL_ENDPOINTS: invalid port"},
		"user without a password": {env: "USER=root", want: "ETCDCTL_USER: a username requires a password"},
		"invalid boolean":         {env: "INSECURE_SKIP_TLS_VERIFY=maybe", want: "ETCDCTL_INSECURE_SKIP_TLS_VERIFY: invalid"},
		"password over unverified TLS": {
			env:  "INSECURE_SKIP_TLS_VERIFY=1 USER=root:hunter2",
			want: "ETCDCTL_INSECURE_SKIP_TLS_VERIFY: passwords are only sent over verified TLS: set --etcd.ca-file instead",
		},
		"key without a certificate": {
			env:  "KEY=client.key",
			want: "ETCDCTL_KEY: a key requires a client certificate: set --etcd.cert-file",
		},
		"certificate flag without a key": {
			flags: Cluster{TLS: TLS{CertFile: "client.crt"}},
			want:  "--etcd.cert-file: a client certificate requires a key: set --etcd.key-file",
		},
		"password of another user": {
			flags: Cluster{Auth: Auth{Username: "other"}},
			env:   "USER=root:hunter2",
			want:  "--etcd.username: ETCDCTL_USER names another",
		},
		"invalid flag overrides a valid variable": {
			flags: Cluster{TLS: TLS{CAFile: "none"}},
			env:   "CACERT=ca.crt",
			want:  "--etcd.ca-file: cannot read",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			_, _, err := findUnder(".", test.flags, etcdctlEnv(test.env))
			checkError(t, err, test.want)
		})
	}
}
