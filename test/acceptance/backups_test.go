// SPDX-License-Identifier: Apache-2.0

//go:build slow && linux

package acceptance

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// backups follows the guide from the first encrypted upload to the drill, and then switches to a directory.
func backups(t *testing.T, c *cluster) {
	bucket := c.startMinIO()
	objstore := strings.Replace(c.block(guide, "type: S3"), "s3.example.org", `"`+minioAddress+`", insecure: true`, 1)
	c.check(os.WriteFile(filepath.Join(c.dir, "home", "objstore.yml"), []byte(objstore), 0o600))

	c.install()
	c.admin(c.block(guide, "age-keygen -o age.key"))
	c.awaitRollout()
	c.awaitTargets("etcd_exporter", "etcd", "etcd_remediator")
	c.awaitQuery(`etcdops_remediation_runs_total{action="snapshot", outcome="succeeded"} == 1`)
	c.awaitQuery(`count(etcdops_remediation_dry_run) == 3 and count(etcdops_remediation_dry_run{action="snapshot"} == 0) == 3`)
	c.awaitQuery(`absent(etcdops_remediation_blocked)`) // the other replicas have stopped asking for the lock

	began := time.Now()
	expectText(t, c.admin(c.block(guide, enableDrill)), "drill succeeded", ".db.zst.age")
	c.record("the drill booted the API server from the encrypted upload in %s", since(began))

	c.awaitRollout()
	c.awaitQuery(`count(etcdops_backup_verified{store="bucket"} == 1) == 3`)
	c.awaitQuery(`etcdops_backup_restore_drill_success{store="bucket"} == 1`)
	c.awaitQuery(`etcdops_backup_restore_drill_recovery_seconds{phase="start kube-apiserver"} > 0`)
	c.helmTest()
	c.expectNoAlerts()

	objects := c.host(`ls -A "$0"`, bucket)
	if !regexp.MustCompile(`^prod-\S+keys\.db\.zst\.age\n$`).MatchString(objects) {
		t.Fatalf("want one encrypted backup in the bucket, got:\n%s", objects)
	}
	c.record("3 replicas uploaded one backup, and 3 exporters verified it")

	c.adminQuietly(`helm upgrade etcdops dist/etcdops-0.1.0.tgz --namespace etcdops --reset-values`)
	c.admin(c.block(guide, "backups.create=true,backups.directory="))
	c.awaitRollout()
	c.awaitQuery(`count(etcdops_backup_verified{store="local"} == 1 and etcdops_backup_files == 1) == 3`)
	c.record("with a directory, each node had one verified backup")
}

const minioAddress = "10.0.0.254:9000"

// startMinIO starts MinIO in the nodes' network, with the bucket and the credentials from the guide. It
// returns the bucket's directory, which has one entry per object.
func (c *cluster) startMinIO() string {
	data := c.t.TempDir()
	bucket := filepath.Join(data, "etcd")
	c.check(os.Mkdir(bucket, 0o700))

	cmd := exec.CommandContext(c.t.Context(), "minio", "server", "--quiet", "--address="+minioAddress, data)
	cmd.Env = []string{"HOME=" + c.t.TempDir(), "MINIO_ROOT_USER=ACCESS_KEY", "MINIO_ROOT_PASSWORD=SECRET_KEY", "MINIO_BROWSER=off"}
	c.check(c.inNetwork(cmd.Start))
	c.t.Cleanup(func() { _ = cmd.Wait() }) // the context has killed it

	c.awaitAdmin("MinIO is ready", time.Minute, "curl -fsS http://"+minioAddress+"/minio/health/cluster")
	return bucket
}
