// SPDX-License-Identifier: Apache-2.0

package bench

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/etcdops/etcdops/test/internal/s3"
	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/etcdbin"
)

// BenchmarkBackup alternates between run snapshot and a script that does the same, with a database of about 1 GB. It
// needs age, curl, minio, and zstd in PATH.
func BenchmarkBackup(b *testing.B) {
	_, client := s3.StartMinIO(b)
	etcdctl, err := etcdbin.Path(b.Context(), version, etcdbin.Etcdctl)
	must(b, err)
	identity, err := age.GenerateX25519Identity()
	must(b, err)

	l := startMembers(b, lab.Options{Version: version, Members: 1, QuotaBytes: 8 << 30})
	must(b, l.Load(b.Context(), lab.LoadOptions{Events: 1_000_000, ValueBytes: 700}))

	dir := b.TempDir()
	config, recipients := filepath.Join(dir, "etcdops.yml"), filepath.Join(dir, "recipients")
	must(b, os.WriteFile(recipients, []byte(identity.Recipient().String()), 0o600), os.WriteFile(config, fmt.Appendf(nil, `
clusters:
  - name: lab
    endpoints: [%s]
    tls: {ca_file: %s, cert_file: %s, key_file: %s}
    backups: [{name: offsite, scratch_directory: ., objstore: %s}]
remediation: {actions: {snapshot: {retain: 1, age_recipients_file: recipients}}}
`, l.Endpoints()[0], l.CAFile(), l.ClientCert(), l.ClientKey(), s3.Config(client.EndpointURL().Host, "lab")), 0o600))

	script := fmt.Sprintf(`set -e; cd %s
%s snapshot save plain --endpoints=%s --cacert=%s --cert=%s --key=%s
zstd --rm plain
age -R recipients -o packed plain.zst
curl -fsS -T packed --aws-sigv4 aws:amz:us-east-1:s3 -u %s:%s -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' %s/%s/script
rm plain.zst packed`,
		dir, etcdctl, l.Endpoints()[0], l.CAFile(), l.ClientCert(), l.ClientKey(), s3.User, s3.Password, client.EndpointURL(), s3.Bucket)

	run := func(program string, args ...string) (seconds float64, memoryKiB int64) {
		cmd, began := exec.CommandContext(b.Context(), program, args...), time.Now()
		if output, err := cmd.CombinedOutput(); err != nil {
			b.Fatalf("%v\n%s", err, output)
		}
		return time.Since(began).Seconds(), cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss
	}

	var ours, scripts []float64
	var maxMemoryKiB int64
	for b.Loop() {
		seconds, memoryKiB := run(remediator, "run", "snapshot", "--yes", "--config.file="+config)
		ours, maxMemoryKiB = append(ours, seconds), max(maxMemoryKiB, memoryKiB)

		seconds, _ = run("sh", "-c", script)
		scripts = append(scripts, seconds)
	}

	median := func(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)/2] }
	b.ReportMetric(median(ours), "median-s")
	b.ReportMetric(median(scripts), "script-median-s")
	b.ReportMetric(float64(maxMemoryKiB)*1024/1e6, "max-MB")
	reportLoad(b)
}
