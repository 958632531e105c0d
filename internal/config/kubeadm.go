// SPDX-License-Identifier: Apache-2.0

package config

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// pod holds the relevant fields of a static pod manifest.
type pod struct {
	Spec struct {
		Containers []struct {
			Command      []string
			Args         []string
			VolumeMounts []struct {
				Name      string
				MountPath string `yaml:"mountPath"`
			} `yaml:"volumeMounts"`
		}
		Volumes []struct {
			Name     string
			HostPath struct{ Path string } `yaml:"hostPath"`
		}
	}
}

// readPod reads a pod manifest, which must have at least one container.
func readPod(name string) (*pod, error) {
	data, err := readFile(name)
	if err != nil {
		return nil, err
	}

	var p pod
	if yaml.Unmarshal(data, &p) != nil || len(p.Spec.Containers) == 0 {
		return nil, errors.New("not a pod manifest")
	}
	return &p, nil
}

// flag returns the value of a flag in the first container, or "" if the flag is not set. If the flag is repeated,
// the last value wins.
func (p *pod) flag(name string) string {
	words := slices.Concat(p.Spec.Containers[0].Command, p.Spec.Containers[0].Args)
	for i, word := range slices.Backward(words) {
		withoutDashes := strings.TrimLeft(word, "-")
		flagName, value, hasValue := strings.Cut(withoutDashes, "=")
		if flagName != name {
			continue
		}

		if !hasValue && i+1 < len(words) { // the form --flag value
			return words[i+1]
		}
		return value
	}
	return ""
}

// hostPath translates the container path in a flag to a path on the host. It returns "" if the flag is not set.
func (p *pod) hostPath(flag string) string {
	inContainer := p.flag(flag)
	onHost := inContainer
	longest := 0 // length of the best mount path so far; the most specific mount wins

	for _, mount := range p.Spec.Containers[0].VolumeMounts {
		directory := filepath.Clean(mount.MountPath)
		rest, isUnderMount := strings.CutPrefix(inContainer+"/", directory+"/")
		if !isUnderMount || len(directory) < longest {
			continue
		}

		for _, volume := range p.Spec.Volumes {
			if volume.Name == mount.Name {
				onHost = filepath.Join(volume.HostPath.Path, rest)
				longest = len(directory)
			}
		}
	}
	return onHost
}

// kubeadmCertificates lists the certificate files of etcd and of the API server on the same host. Every file is
// optional because the host may not run an API server, and a container can see only mounted files.
func kubeadmCertificates(etcd *pod, manifestDir, endpoint string) []CertificateFile {
	var paths []string
	for _, flag := range []string{"trusted-ca-file", "cert-file", "client-cert-file"} {
		paths = append(paths, etcd.hostPath(flag), etcd.hostPath("peer-"+flag))
	}

	// By default, kubeadm stores etcd's certificates in pki/etcd/ and the API server's in pki/.
	etcdCertDir := filepath.Dir(etcd.hostPath("trusted-ca-file"))
	clientCert := filepath.Join(etcdCertDir, "..", "apiserver-etcd-client.crt")
	if apiserver, err := readPod(filepath.Join(manifestDir, "kube-apiserver.yaml")); err == nil {
		clientCert = cmp.Or(apiserver.hostPath("etcd-certfile"), clientCert)
		paths = append(paths, apiserver.hostPath("etcd-cafile"))
	}

	host := ""
	if u, err := parseURL(endpoint); err == nil {
		host = strings.TrimSuffix(u.Host, ":"+u.Port())
	}

	files := []CertificateFile{{Path: clientCert, Host: host, APIServer: true, Optional: true}}
	slices.Sort(paths)
	for _, path := range slices.Compact(paths) {
		if path != "" {
			files = append(files, CertificateFile{Path: path, Host: host, Optional: true})
		}
	}
	return files
}

// applyKubeadm reads kubeadm's etcd manifest and uses it to fill in the fields that are not set.
func (c *Cluster) applyKubeadm() error {
	p, err := readPod(c.KubeadmManifest)
	if err != nil {
		return err
	}

	endpoint, _, _ := strings.Cut(p.flag("advertise-client-urls"), ",")
	ca := p.hostPath("trusted-ca-file")
	if endpoint == "" || ca == "" {
		return errors.New("not a kubeadm etcd manifest: --advertise-client-urls or --trusted-ca-file is missing")
	}

	if len(c.Endpoints) == 0 {
		c.Endpoints = []string{endpoint}
	}
	c.KubeadmCertificates = kubeadmCertificates(p, filepath.Dir(c.KubeadmManifest), endpoint)

	if err := c.applyKubeadmTLS(ca); err != nil {
		return err
	}

	c.KubeadmEndpoint = c.endpointOf(p) // must follow applyKubeadmTLS, as TLS determines the scheme of HOST:PORT
	if c.KubeadmEndpoint == "" {
		return nil
	}

	if dir := p.hostPath("data-dir"); dir != "" && len(c.DataDirs) == 0 {
		c.DataDirs = map[string]string{c.KubeadmEndpoint: dir}
	}
	if dir := p.hostPath("wal-dir"); dir != "" && len(c.WALDirs) == 0 {
		c.WALDirs = map[string]string{c.KubeadmEndpoint: dir}
	}
	return nil
}

// applyKubeadmTLS fills in the TLS files that are not set. It uses etcd's CA file and the health check
// client certificate that kubeadm stores in the same directory.
func (c *Cluster) applyKubeadmTLS(caFile string) error {
	var files []string
	if c.TLS.CAFile == "" {
		c.TLS.CAFile = caFile
		files = append(files, caFile)
	}
	if c.TLS.CertFile == "" && c.TLS.KeyFile == "" {
		directory := filepath.Dir(caFile)
		c.TLS.CertFile = filepath.Join(directory, "healthcheck-client.crt")
		c.TLS.KeyFile = filepath.Join(directory, "healthcheck-client.key")
		files = append(files, c.TLS.CertFile, c.TLS.KeyFile)
	}

	// Usually only root can read these files. Check them here so that the error names the file.
	for _, file := range files {
		if _, err := readFile(file); err != nil {
			return fmt.Errorf("load kubeadm's TLS file %s: %w", file, err)
		}
	}
	return nil
}

// endpointOf returns the endpoint of the member in a manifest. It prefers a configured endpoint that the member
// advertises or listens on. If there is none, it returns the member's first URL if discovery is enabled, or else "".
func (c *Cluster) endpointOf(etcd *pod) string {
	var memberURLs []string
	urls := etcd.flag("advertise-client-urls") + "," + etcd.flag("listen-client-urls")
	for raw := range strings.SplitSeq(urls, ",") {
		if u, err := c.clientURL(raw); err == nil {
			memberURLs = append(memberURLs, u)
		}
	}

	for _, endpoint := range c.Endpoints {
		if u, err := c.clientURL(endpoint); err == nil && slices.Contains(memberURLs, u) {
			return u
		}
	}

	if c.Discover && len(memberURLs) > 0 {
		return memberURLs[0]
	}
	return ""
}
