// SPDX-License-Identifier: Apache-2.0

package config

import (
	"cmp"
	"errors"
	"path/filepath"
	"strings"

	"go.yaml.in/yaml/v3"
)

// etcdFile holds the relevant fields of etcd's own configuration file. The URL fields are comma-separated
// lists. See https://github.com/k3s-io/k3s/issues/3983 for an example.
type etcdFile struct {
	ClientURLs  string `yaml:"advertise-client-urls"`
	MetricsURLs string `yaml:"listen-metrics-urls"`
	DataDir     string `yaml:"data-dir"`
	Security    struct {
		CAFile string `yaml:"trusted-ca-file"`
	} `yaml:"client-transport-security"`
}

// applyK3s reads the etcd configuration file that k3s and RKE2 generate. It sets the endpoint, data directory,
// and metrics URL, and fills in any TLS files that are not set.
func (c *Cluster) applyK3s(name string) error {
	data, err := readFile(name)
	if err != nil {
		return err
	}

	var file etcdFile
	err = yaml.Unmarshal(data, &file)
	if err != nil || file.ClientURLs == "" || file.Security.CAFile == "" {
		return errors.New("not an etcd configuration file with advertise-client-urls and trusted-ca-file: use --etcd.endpoints")
	}

	endpoint, _, _ := strings.Cut(file.ClientURLs, ",")
	c.Endpoints = []string{endpoint}
	if file.DataDir != "" {
		c.DataDirs = map[string]string{endpoint: file.DataDir}
	}

	// Use the metrics listener because the client port serves only gRPC. See
	// https://github.com/rancher/rke2/issues/7170.
	if metrics, _, _ := strings.Cut(file.MetricsURLs, ","); metrics != "" {
		c.MetricsURLs = map[string]string{endpoint: metrics}
	}

	c.TLS.CAFile = cmp.Or(c.TLS.CAFile, file.Security.CAFile)
	if c.TLS.CertFile == "" && c.TLS.KeyFile == "" {
		directory := filepath.Dir(file.Security.CAFile)
		c.TLS.CertFile = filepath.Join(directory, "client.crt")
		c.TLS.KeyFile = filepath.Join(directory, "client.key")
	}
	return nil
}
