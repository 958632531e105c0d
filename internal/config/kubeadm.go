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

// pod has the fields of a static pod that are used here.
type pod struct {
	Spec struct {
		Containers []struct {
			Command, Args []string
			VolumeMounts  []struct {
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

// readPod reads a manifest with at least one container.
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

// flag returns the last value of a flag that takes one, or "" if it is not set.
func (p *pod) flag(name string) string {
	words := slices.Concat(p.Spec.Containers[0].Command, p.Spec.Containers[0].Args)
	for i, word := range slices.Backward(words) {
		given, value, hasValue := strings.Cut(strings.TrimLeft(word, "-"), "=")
		if given != name {
			continue
		}
		if !hasValue && i+1 < len(words) {
			return words[i+1]
		}
		return value
	}
	return ""
}

// hostPath returns the path on the host of the file that a flag names, or "" if it is not set.
func (p *pod) hostPath(flag string) string {
	name := p.flag(flag)
	onHost := name
	longest := 0 // the innermost mount counts
	for _, mount := range p.Spec.Containers[0].VolumeMounts {
		directory := filepath.Clean(mount.MountPath)
		rest, isBelow := strings.CutPrefix(name+"/", directory+"/")
		if !isBelow || len(directory) < longest {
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

// kubeadmCertificates lists the certificate files of etcd and of the API server next to it. All
// are optional: a host may have no API server, and a container sees only what is mounted.
func kubeadmCertificates(etcd *pod, manifests, endpoint string) []CertificateFile {
	var paths []string
	for _, flag := range []string{"trusted-ca-file", "cert-file", "client-cert-file"} {
		paths = append(paths, etcd.hostPath(flag), etcd.hostPath("peer-"+flag))
	}

	pki := filepath.Join(filepath.Dir(etcd.hostPath("trusted-ca-file")), "..")
	client := filepath.Join(pki, "apiserver-etcd-client.crt")
	if apiserver, err := readPod(filepath.Join(manifests, "kube-apiserver.yaml")); err == nil {
		client = cmp.Or(apiserver.hostPath("etcd-certfile"), client)
		paths = append(paths, apiserver.hostPath("etcd-cafile"))
	}

	host := ""
	if u, err := parseURL(endpoint); err == nil {
		host = strings.TrimSuffix(u.Host, ":"+u.Port())
	}

	files := []CertificateFile{{Path: client, Host: host, APIServer: true, Optional: true}}
	for _, path := range slices.Compact(slices.Sorted(slices.Values(paths))) {
		if path != "" {
			files = append(files, CertificateFile{Path: path, Host: host, Optional: true})
		}
	}
	return files
}

// applyKubeadm sets missing fields from the manifest.
func (c *Cluster) applyKubeadm() error {
	p, err := readPod(c.KubeadmManifest)
	if err != nil {
		return err
	}

	endpoint, _, _ := strings.Cut(p.flag("advertise-client-urls"), ",")
	ca := p.hostPath("trusted-ca-file")
	if endpoint == "" || ca == "" {
		return errors.New("not kubeadm's manifest of etcd: --advertise-client-urls or --trusted-ca-file is missing")
	}

	if len(c.Endpoints) == 0 {
		c.Endpoints = []string{endpoint}
	}
	c.KubeadmCertificates = kubeadmCertificates(p, filepath.Dir(c.KubeadmManifest), endpoint)

	var files []string
	if c.TLS.CAFile == "" {
		c.TLS.CAFile = ca
		files = append(files, ca)
	}
	if c.TLS.CertFile == "" && c.TLS.KeyFile == "" {
		pair := filepath.Join(filepath.Dir(ca), "healthcheck-client")
		c.TLS.CertFile, c.TLS.KeyFile = pair+".crt", pair+".key"
		files = append(files, c.TLS.CertFile, c.TLS.KeyFile)
	}
	for _, file := range files { // usually only root can read them
		if _, err := readFile(file); err != nil {
			return fmt.Errorf("it names %s: %w", file, err)
		}
	}

	c.KubeadmEndpoint = c.endpointOf(p) // after TLS, which decides the scheme of HOST:PORT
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

// endpointOf returns the endpoint that leads to the member of a manifest: a configured one that it
// advertises or listens on, or else the one that will be discovered. It returns "" if there is none.
func (c *Cluster) endpointOf(etcd *pod) string {
	var own []string
	for raw := range strings.SplitSeq(etcd.flag("advertise-client-urls")+","+etcd.flag("listen-client-urls"), ",") {
		if u, err := c.clientURL(raw); err == nil {
			own = append(own, u)
		}
	}

	for _, endpoint := range c.Endpoints {
		if u, err := c.clientURL(endpoint); err == nil && slices.Contains(own, u) {
			return u
		}
	}
	if c.Discover && len(own) > 0 {
		return own[0]
	}
	return ""
}
