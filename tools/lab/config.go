// SPDX-License-Identifier: Apache-2.0

package lab

import (
	"fmt"
	"strings"

	"github.com/etcdops/etcdops/tools/lab/pki"
)

// WriteConfig writes etcdops.yml to the lab's directory and returns the file's path. The file lists
// this lab as its only cluster. If user is not nil, the file includes that user's credentials.
func (l *Lab) WriteConfig(user *User) (string, error) {
	var text, metricsURLs, dataDirs strings.Builder
	for _, m := range l.Members() {
		if m.httpURL != m.clientURL {
			fmt.Fprintf(&metricsURLs, "      %q: %q\n", m.clientURL, m.httpURL)
		}
		fmt.Fprintf(&dataDirs, "      %q: %q\n", m.clientURL, m.DataDir())
	}

	fmt.Fprintf(&text, "clusters:\n  - name: lab\n    endpoints: [%s]\n", strings.Join(l.Endpoints(), ", "))
	fmt.Fprintf(&text, "    data_dirs:\n%s", &dataDirs)
	if metricsURLs.Len() > 0 {
		fmt.Fprintf(&text, "    metrics_urls:\n%s", &metricsURLs)
	}
	if l.options.TLS != Plain {
		fmt.Fprintf(&text, "    tls: {ca_file: %q, cert_file: %q, key_file: %q}\n", l.CAFile(), l.ClientCert(), l.ClientKey())
	}

	if user != nil {
		password := l.path("pki", user.Name+".password")
		if err := pki.WriteFile(password, []byte(user.Password+"\n"), 0o600); err != nil {
			return "", err
		}
		fmt.Fprintf(&text, "    auth: {username: %q, password_file: %q}\n", user.Name, password)
		fmt.Fprintf(&text, "    probe_key: %q\n", user.Prefix+"health")
	}

	name := l.path("etcdops.yml")
	return name, pki.WriteFile(name, []byte(text.String()), 0o600)
}
