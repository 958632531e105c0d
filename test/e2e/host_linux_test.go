// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/pki"
)

// writeClient writes a client certificate to name.crt and its key to name.key. The common name is the
// last path element of name.
func writeClient(t *testing.T, l *lab.Lab, name string, expiry time.Time) {
	t.Helper()
	pair, err := l.CA().Client(pki.Spec{CommonName: filepath.Base(name), NotAfter: expiry})
	must(t, err, pair.Write(name+".crt", name+".key"))
}

// appendCA appends the certificate of a new CA to a file.
func appendCA(t *testing.T, file, name string) *pki.CA {
	t.Helper()
	ca, err := pki.NewCA(name)
	must(t, err)

	old, _ := os.ReadFile(file) // the file may not exist yet
	write(t, file, string(old)+string(ca.PEM()))
	return ca
}

// kubeadmHost creates a directory with the etcd.yaml and pki/ that kubeadm would write for a lab's first
// member, and returns its path.
func kubeadmHost(t *testing.T, l *lab.Lab, walDir string) string {
	t.Helper()
	dir := t.TempDir()
	writeClient(t, l, dir+"/pki/etcd/healthcheck-client", time.Time{})
	write(t, dir+"/pki/etcd/ca.crt", string(l.CA().PEM()))

	// /var/lib/etcd is a prefix of /var/lib/etcd-wal, and the exporter must not confuse the two mounts.
	write(t, dir+"/etcd.yaml", fmt.Sprintf(`spec:
  containers:
  - command:
    - etcd
    - --advertise-client-urls=%s
    - --cert-file=%s
    - --data-dir=/var/lib/etcd
    - --wal-dir=/var/lib/etcd-wal
    - --trusted-ca-file=/certs/ca.crt
    - --peer-trusted-ca-file=/certs/peer-ca.crt
    - --peer-client-cert-file=/certs/peer-client.crt
    volumeMounts:
    - {name: data, mountPath: /var/lib/etcd}
    - {name: wal, mountPath: /var/lib/etcd-wal}
    - {name: certs, mountPath: /certs}
  volumes:
  - {name: data, hostPath: {path: %[3]s}}
  - {name: certs, hostPath: {path: %[3]s/pki/etcd}}
  - {name: wal, hostPath: {path: %[4]s}}
`, l.Endpoints()[0], l.Member(0).ServerCert(), dir, walDir))
	return dir
}

// TestCertificateFiles monitors certificates that no endpoint presents.
func TestCertificateFiles(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{Members: 1})
	dir := kubeadmHost(t, l, t.TempDir())
	write(t, dir+"/etcdops.yml", `clusters:
  - {name: found, kubeadm_manifest: etcd.yaml}
  - {name: configured, kubeadm_manifest: etcd.yaml, certificate_files: [bad.crt, app.crt]}
`)
	e := startExporter(t, "--config.file="+dir+"/etcdops.yml")

	inAnHour := time.Now().Add(time.Hour)
	inAYear := time.Now().AddDate(1, 0, 0)
	onHost := "file://127.0.0.1" + dir
	expires := func(role, url string, at time.Time) string {
		return fmt.Sprintf("%s{role=%q,url=%q} %d", notAfter, role, url, at.Unix())
	}
	awaitCertificates := func(what string, series ...string) {
		t.Helper()
		series = append(series, `exporter_collector_success{collector="tls"} 1`)
		e.awaitSeries(t, what, "/probe?cluster=found", series...)
	}

	awaitCertificates("missing files are not an error, and no certificate is exported twice",
		notAfter+`{role="apiserver"} none`,
		notAfter+`{role="file"} none`,
		fmt.Sprintf(`%s{role="issuer"} %d`, notAfter, l.CA().Cert.NotAfter.Unix()))

	// The second peer-ca.crt turns that file into a bundle. The last CA follows a leaf certificate.
	for i, file := range []string{"peer-ca.crt", "peer-ca.crt", "healthcheck-client.crt"} {
		ca := appendCA(t, dir+"/pki/etcd/"+file, fmt.Sprint("ca", i)).Cert
		labels := fmt.Sprintf(`{role="issuer",subject=%q}`, ca.Subject)
		awaitCertificates("one more CA in "+file,
			fmt.Sprintf("%s%s %d", notAfter, labels, ca.NotAfter.Unix()),
			fmt.Sprintf("certificate_not_before_timestamp_seconds%s %d", labels, ca.NotBefore.Unix()))
	}

	writeClient(t, l, dir+"/pki/etcd/peer-client", inAYear)
	awaitCertificates("the peer's client certificate", expires("file", onHost+"/pki/etcd/peer-client.crt", inAYear))

	for _, expiry := range []time.Time{inAnHour, inAYear} {
		writeClient(t, l, dir+"/pki/apiserver-etcd-client", expiry)
		awaitCertificates("the API server's current certificate", expires("apiserver", onHost+"/pki/apiserver-etcd-client.crt", expiry))
	}

	writeClient(t, l, dir+"/other", inAnHour)
	write(t, dir+"/kube-apiserver.yaml", "spec: {containers: [{command: [kube-apiserver, --etcd-certfile, "+dir+"/other.crt]}]}")
	must(t, e.reload(t).has(http.StatusOK))
	awaitCertificates("the file in the API server's manifest", expires("apiserver", onHost+"/other.crt", inAnHour))

	writeClient(t, l, dir+"/app", inAYear)
	bad := dir + "/bad.crt"
	for kind, create := range map[string]func() error{
		"missing":     func() error { return nil },
		"pipe":        func() error { return syscall.Mkfifo(bad, 0o600) },
		"private key": func() error { return os.Link(dir+"/app.key", bad) },
	} {
		must(t, os.RemoveAll(bad), create())
		e.awaitSeries(t, "a bad file is reported and affects nothing else: "+kind, "/probe?cluster=configured",
			"endpoint_up 1",
			`exporter_collector_success{collector="tls"} 0`,
			expires("file", "file://"+dir+"/app.crt", inAYear),
		)
	}

	check(t,
		e.get(t, "/?cluster=configured").has(http.StatusOK, "bad.crt"),
		e.get(t, "/?cluster=found").has(http.StatusOK, "apiserver certificate CN=other"),
		e.hides(t, "PRIVATE KEY"),
	)
}

// diskSize returns the size in bytes of the file system that contains dir.
func diskSize(t *testing.T, dir string) float64 {
	t.Helper()
	var fs syscall.Statfs_t
	must(t, syscall.Statfs(dir, &fs))
	return float64(fs.Blocks) * float64(fs.Bsize)
}

// TestDisks checks that the exporter finds a separate disk for the write-ahead log.
func TestDisks(t *testing.T) {
	t.Parallel()
	const otherDisk = "/dev" // a separate file system on every host and in containers
	l := startLab(t, lab.Options{Members: 1})
	dir := kubeadmHost(t, l, otherDisk)
	must(t,
		os.MkdirAll(dir+"/same/member/wal", 0o700),
		os.MkdirAll(dir+"/link/member", 0o700),
		os.Symlink(otherDisk, dir+"/link/member/wal"),
	)

	url := l.Endpoints()[0]
	tls := fmt.Sprintf("tls: {ca_file: %q, cert_file: %q, key_file: %q}", l.CAFile(), l.ClientCert(), l.ClientKey())
	withDataDir := func(dataDir string) string {
		return fmt.Sprintf("endpoints: [%[1]q], data_dirs: {%[1]q: %s}, %s", url, dataDir, tls)
	}
	withWALDir := func(walDir string) string {
		return withDataDir("same") + fmt.Sprintf(", wal_dirs: {%q: %s}", url, walDir)
	}

	data := fmt.Sprint(`endpoint_disk_size_bytes{disk="data"} `, diskSize(t, dir))
	wal := fmt.Sprint(`endpoint_disk_size_bytes{disk="wal"} `, diskSize(t, otherDisk))
	const noWAL = `endpoint_disk_free_bytes{disk="wal"} none`

	tests := []struct {
		cluster     string
		config      string
		wantWAL     string
		wantSuccess int
	}{
		{cluster: "manifest", config: "kubeadm_manifest: etcd.yaml", wantWAL: wal, wantSuccess: 1},
		{
			cluster:     "manifest-and-endpoints",
			config:      fmt.Sprintf("kubeadm_manifest: etcd.yaml, endpoints: [%q]", url),
			wantWAL:     wal,
			wantSuccess: 1,
		},
		{cluster: "wal-symlink", config: withDataDir("link"), wantWAL: wal, wantSuccess: 1},
		{cluster: "wal-on-data-disk", config: withDataDir("same"), wantWAL: noWAL, wantSuccess: 1},
		{cluster: "wal-not-visible", config: withDataDir("pki"), wantWAL: noWAL, wantSuccess: 1},
		{cluster: "explicit-wal-dir", config: withWALDir(otherDisk), wantWAL: wal, wantSuccess: 1},
		{cluster: "missing-wal-dir", config: withWALDir("missing"), wantWAL: noWAL, wantSuccess: 0},
	}

	var config strings.Builder
	config.WriteString("clusters:\n")
	for _, test := range tests {
		fmt.Fprintf(&config, "  - {name: %s, %s}\n", test.cluster, test.config)
	}
	write(t, dir+"/etcdops.yml", config.String())
	e := startExporter(t, "--config.file="+dir+"/etcdops.yml")

	for _, test := range tests {
		success := fmt.Sprint(`exporter_collector_success{collector="status"} `, test.wantSuccess)
		e.awaitSeries(t, "the disks of "+test.cluster+" are reported", "/probe?cluster="+test.cluster,
			"endpoint_up 1", data, test.wantWAL, success)
	}

	await(t, "the free inodes match the file system", func() error {
		var fs syscall.Statfs_t
		must(t, syscall.Statfs(otherDisk, &fs))

		want := fmt.Sprint(fs.Ffree)
		if fs.Files == 0 { // the file system has no inode limit
			want = "none"
		}
		return e.scrape(t, "/probe?cluster=manifest").has(`endpoint_disk_free_inodes{disk="wal"} ` + want)
	})

	check(t, e.scrape(t, "/probe?cluster=missing-wal-dir").has(`exporter_problem{reason="collector",collector="status"} 1`))

	must(t, l.Member(0).Kill())
	check(t, e.scrape(t, "/probe?cluster=manifest").has("endpoint_up 0", data, wal))
}
