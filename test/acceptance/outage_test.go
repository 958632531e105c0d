// SPDX-License-Identifier: Apache-2.0

//go:build slow && linux

package acceptance

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"
)

// These pages refer to the nodes as db1 to db3.
const (
	runbooks       = "docs/runbooks/README.md"
	noSpaceRunbook = "docs/runbooks/EtcdAlarmNoSpace.md"
	quorumRunbook  = "docs/runbooks/EtcdQuorumLost.md"
	quorumHandbook = "docs/operations/quorum-loss.md"
)

const (
	// recoveryLimit is the documented maximum time from the first rejected write until kubectl create works.
	recoveryLimit = 3 * time.Minute

	// payloadBytes is the size of each object in a flood, excluding its metadata.
	payloadBytes = 30_000

	// minKeptShare is the fraction of the quota that event payloads must still fill after a recovery.
	// A recovery deletes down to 80% of the quota, which includes metadata and all other objects.
	minKeptShare = 0.7
)

func outageScenarios() []scenario {
	return []scenario{
		{name: "events", run: eventsFillTheQuota, destructive: true},
		{name: "events-node-off", run: eventsFillTheQuotaWithoutOneNode, destructive: true},
		{name: "custom-resources", run: customResourcesFillTheQuota, destructive: true},
		{name: "nothing-installed", run: fullWithNothingInstalled, destructive: true, withoutOperator: true},
		{name: "two-nodes-lost", run: twoNodesAreLost, destructive: true},
	}
}

func eventsFillTheQuota(t *testing.T, c *cluster) {
	c.installAll()

	expectAutomaticRecovery(t, c, c.newFlood(event))
}

func eventsFillTheQuotaWithoutOneNode(t *testing.T, c *cluster) {
	c.installAll()

	// cp1 runs Prometheus and the control plane endpoint, so it must stay up. Restarting its
	// remediator makes it the last candidate in the election.
	c.admin(`kubectl -n etcdops delete pod -l app.kubernetes.io/name=etcd-remediator --field-selector spec.nodeName=cp1`)
	c.awaitRollout()

	// Write most of the events first, so that the alarm is raised soon after the power cut.
	events := c.newFlood(event)
	events.write(quotaBytes * 7 / 10 / payloadBytes)

	node := 3
	elected := c.awaitQuery(`etcdops_remediation_leader{instance!="10.0.0.1:10380"} == 1`)
	if elected[0].Metric["instance"] == "10.0.0.2:10380" {
		node = 2
	}
	c.powerOff(node)
	c.record("cp%d, which ran the elected remediator, was powered off", node)

	expectAutomaticRecovery(t, c, events)

	// The runbooks' command for the logs must not depend on the node that is powered off.
	expectText(t, c.admin(c.block(runbooks, "--ignore-errors")), "[pod/etcdops-exporter-", "[pod/etcdops-remediator-")
}

// expectAutomaticRecovery fills the database with events and expects it to recover without intervention.
func expectAutomaticRecovery(t *testing.T, c *cluster, events *flood) {
	began := events.fill()

	outage := c.awaitWrites().Sub(began)
	c.record("`kubectl create` worked %.0f s after the first rejected write", outage.Seconds())
	if outage > recoveryLimit {
		t.Errorf("the outage took %s, want at most %s", outage.Round(time.Second), recoveryLimit)
	}

	// The outage may be too short for EtcdAlarmNoSpace.
	notified := c.awaitNotification("EtcdRecoveredFromNoSpace").Received
	c.record("the on-call operator was notified of the recovery after %.0f s", notified.Sub(began).Seconds())

	for node := 1; node <= 3; node++ {
		log, _ := c.tryRoot(node, remediatorLog)
		c.logf("remediator log on cp%d:\n%s", node, log)
	}

	expectFewDeletions(t, c, events)
	c.awaitWrites()
}

const remediatorLog = `cat /var/log/pods/etcdops_etcdops-remediator-*/etcd-remediator/*.log`

func expectFewDeletions(t *testing.T, c *cluster, events *flood) {
	count := c.root(1, localEtcdctl+` get --prefix /registry/events/ci/ --count-only -w fields | sed -n 's/^"Count" : //p'`)
	kept, err := strconv.Atoi(strings.TrimSpace(count))
	c.check(err)

	share := float64(kept*payloadBytes) / quotaBytes
	c.record("%d of %d events were kept, and their messages fill %.0f%% of the quota", kept, events.written, 100*share)
	if share < minKeptShare {
		t.Errorf("too many events were deleted: want %.0f%% of the quota to remain in use", 100*minKeptShare)
	}
}

func customResourcesFillTheQuota(t *testing.T, c *cluster) {
	const diagnosis = "reports.example.com, mostly in namespace ci"

	c.installAll()
	c.admin(fmt.Sprintf("kubectl create -f %q\nkubectl wait --for=condition=Established crd/reports.example.com",
		filepath.Join(c.testdata(), "reports.yaml")))

	began := c.newFlood(report).fill()

	notified := c.awaitNotification("EtcdAlarmNoSpace").Received
	c.record("the on-call operator was notified after %.0f s", notified.Sub(began).Seconds())

	c.awaitAdmin("a remediator names the resource", waitTimeout,
		fmt.Sprintf(`for node in cp1 cp2 cp3; do ssh $node '%s'; done | grep -F %q`, remediatorLog, diagnosis))
	c.record("the remediator's log named `reports.example.com` and its namespace after %.0f s", time.Since(began).Seconds())

	// Follow the runbook from top to bottom.
	started := time.Now()
	expectText(t, c.exporterStatus(), "NOSPACE", "reports.example.com")
	expectText(t, c.root(1, localEtcdctl+" alarm list"), "alarm:NOSPACE")

	recoverSpace := onTerminal(c.block(noSpaceRunbook, "crictl exec"))
	expectText(t, c.root(1, recoverSpace+" || true"), "[y/N]", diagnosis)

	c.root(1, "{\n"+c.block(noSpaceRunbook, "kubectl delete")+"} | wc -l")
	c.root(1, recoverSpace)

	c.record("the runbook ended the outage in %.0f s", c.awaitWrites().Sub(started).Seconds())

	// The EtcdQuotaLow runbook shows what is left. The exporter's container must be able to read the
	// file that etcdctl writes.
	contents := strings.NewReplacer(
		"etcdctl", localEtcdctl,
		"etcd_exporter", `crictl exec "$(crictl ps -q --name '^etcd-exporter$')" etcd_exporter`,
	).Replace(c.block("docs/runbooks/EtcdQuotaLow.md", "verify-snapshot"))
	expectText(t, c.root(1, contents), "keys take up")
}

func fullWithNothingInstalled(t *testing.T, c *cluster) {
	events := c.newFlood(event)
	events.fill()

	output, _ := c.tryAdmin(`helm upgrade --install etcdops dist/etcdops-0.1.0.tgz --namespace etcdops --create-namespace`)
	expectText(t, output, "database space exceeded")

	c.admin(`install -D dist/etcd_remediator-linux-"$(dpkg --print-architecture)" bin/etcd_remediator`)
	started := time.Now()
	c.admin(`scp bin/etcd_remediator root@db1:/usr/local/bin/`)
	recoverSpace := strings.TrimSpace(c.block(noSpaceRunbook, "run recover_space\n")) + " --prune-events"
	expectText(t, c.admin(onTerminal("ssh -t root@db1 "+recoverSpace+"\n")), "[y/N]", "etcd accepts writes again")
	c.record("`kubectl create` worked %.0f s after the binary was copied", c.awaitWrites().Sub(started).Seconds())

	expectFewDeletions(t, c, events)
}

func twoNodesAreLost(t *testing.T, c *cluster) {
	const etcdContainer = `crictl ps -q --name '^etcd$'`

	c.installAll()
	c.backUp(1)
	c.admin(`kubectl create configmap after-the-backup --from-literal=state=kept`)

	survivor := c.root(1, etcdContainer)
	lost := time.Now()
	c.powerOff(2)
	c.powerOff(3)

	var rescue string
	c.await("cp1 has a rescue snapshot", waitTimeout, func() (err error) {
		rescue, err = c.tryRoot(1, `ls /var/lib/etcd_remediator/rescue/*.db | sed -n 1p`)
		return err
	})
	c.record("the rescue snapshot was saved %.0f s after quorum was lost", time.Since(lost).Seconds())

	notified := c.awaitNotification("EtcdQuorumLost").Received
	c.record("the on-call operator was notified after %.0f s", notified.Sub(lost).Seconds())

	// The runbooks' commands must work without an API server.
	expectText(t, c.exporterStatus(), "quorum")
	expectText(t, c.root(1, onTerminal(c.block(quorumRunbook, "crictl exec"))), "-rescue-")

	step := func(node int, text string) string { return c.root(node, c.block(quorumHandbook, text)) }
	step(1, "snapshot save /var/lib/etcd/survivor.db")
	if c.root(1, etcdContainer) == survivor {
		c.record("the survivor's etcd was not restarted, with kubeadm's probes")
	} else {
		c.record("the survivor's etcd was restarted, with kubeadm's probes")
	}

	// Follow steps 3 to 6. The nodes already have etcdctl and etcdutl.
	started := time.Now()
	file := path.Base(strings.TrimSpace(rescue))
	step(1, "# on db1\nmkdir -p /etc/kubernetes/stopped")
	expectHighestRevision(t, step(1, "for file in *.db"), file)
	c.root(1, strings.Replace(c.block(quorumHandbook, "restore /var/backups/outage/survivor.db"), "survivor.db", file, 1))
	step(1, "until etcdctl alarm list")
	step(1, "# on db1\nmv /etc/kubernetes/stopped/kube-")
	step(1, "until kubectl get nodes")

	expectText(t, c.admin(`kubectl get configmap after-the-backup -o yaml`), "state: kept")
	c.record("the handbook restored that snapshot in %.0f s, with a ConfigMap that is newer than the last backup",
		c.awaitWrites().Sub(started).Seconds())

	// Follow step 7. An old member cannot form a quorum on its own.
	for _, node := range []int{2, 3} {
		c.powerOn(node)
		c.await("the old member is running", waitTimeout, func() error {
			_, err := c.tryRoot(node, etcdContainer+" | grep .")
			return err
		})
		step(node, "# on db2 and db3\nmkdir -p /etc/kubernetes/stopped")
	}
	step(2, "member add $name")
	step(3, "member add $name")

	c.await("all members are healthy", waitTimeout, func() error {
		_, err := c.tryRoot(1, localEtcdctl+" endpoint health --cluster")
		return err
	})
	c.awaitQuery(`count(etcdops_endpoint_up == 1) == 9`) // three exporters see three members
	c.record("both nodes rejoined")
}

// expectHighestRevision checks that file has the highest revision in the handbook's list of candidates.
func expectHighestRevision(t *testing.T, candidates, file string) {
	t.Helper()

	revisions := map[string]int{}
	highest := 0
	for _, found := range regexp.MustCompile(`(?m)^(\S+) "revision":(\d+)$`).FindAllStringSubmatch(candidates, -1) {
		revision, _ := strconv.Atoi(found[2])
		revisions[found[1]] = revision
		highest = max(highest, revision)
	}

	if highest == 0 || revisions[file] != highest {
		t.Errorf("%s does not have the highest revision of %v", file, revisions)
	}
}

func expectText(t *testing.T, output string, texts ...string) {
	t.Helper()

	for _, text := range texts {
		if !strings.Contains(output, text) {
			t.Fatalf("the output does not contain %q:\n%s", text, output)
		}
	}
}

// exporterStatus runs the runbooks' status command for the Helm chart on cp1.
func (c *cluster) exporterStatus() string {
	c.t.Helper()

	return c.root(1, onTerminal(c.block(runbooks, "etcd_exporter status"))+" || true")
}

// onTerminal returns a command that runs a script in a terminal and answers one prompt with y.
func onTerminal(script string) string {
	return `work=$(mktemp -d)
trap 'rm -r "$work"' EXIT
cat >"$work/commands" <<'COMMANDS'
` + script + `COMMANDS
answer() {
	until [ -e "$work/ended" ] || grep -qsF '[y/N]' "$work/screen"; do sleep 0.2; done
	[ -e "$work/ended" ] || echo y
	until [ -e "$work/ended" ]; do sleep 0.2; done
}
answer | work=$work script -qfe -c 'bash -e "$work/commands"; status=$?; touch "$work/ended"; exit $status' "$work/screen"`
}

// awaitWrites waits until kubectl create succeeds and returns that time.
func (c *cluster) awaitWrites() time.Time {
	c.t.Helper()

	c.awaitAdmin("kubectl create works", waitTimeout, `kubectl create configmap "probe-$(date +%s%N)" --request-timeout=10s`)
	return time.Now()
}

// kind is the type of object that a flood creates.
type kind struct {
	path   string // API path of the resource
	object string // format string that takes the name and the payload
}

var (
	event = kind{
		path: "/api/v1/namespaces/ci/events",
		object: `{"metadata": {"name": %q}, "involvedObject": {"kind": "Pod", "namespace": "ci", "name": "job"}, ` +
			`"reason": "BackOff", "message": %q}`,
	}
	report = kind{
		path:   "/apis/example.com/v1/namespaces/ci/reports",
		object: `{"apiVersion": "example.com/v1", "kind": "Report", "metadata": {"name": %q}, "spec": {"text": %q}}`,
	}
)

var errNoSpace = errors.New("database space exceeded")

// flood creates objects in the ci namespace, one at a time, through cp1's API server.
type flood struct {
	c       *cluster
	kind    kind
	client  *http.Client
	written int
}

func (c *cluster) newFlood(k kind) *flood {
	c.admin(`kubectl create namespace ci`)

	// kubeadm grants this certificate cluster-admin privileges.
	pki := filepath.Join(c.dir, "nodes/cp1/etc/upper/kubernetes/pki")
	certificate, err := tls.LoadX509KeyPair(pki+"/apiserver-kubelet-client.crt", pki+"/apiserver-kubelet-client.key")
	c.check(err)
	ca, err := os.ReadFile(pki + "/ca.crt")
	c.check(err)

	config := &tls.Config{Certificates: []tls.Certificate{certificate}, RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(ca)

	transport := &http.Transport{TLSClientConfig: config, DialContext: c.dial}
	return &flood{c: c, kind: k, client: &http.Client{Timeout: time.Minute, Transport: transport}}
}

// fill writes until etcd is full and returns the time of the first write that was rejected for lack of space.
func (f *flood) fill() time.Time {
	f.write(math.MaxInt)
	rejected := time.Now()

	// A small write may still succeed until the alarm has reached all members. On a slow host, a
	// remediator may disarm it before etcdctl has seen it.
	f.c.await("etcd has raised NOSPACE", waitTimeout, func() error {
		recovered, _ := f.c.query(`etcdops_remediation_last_success_timestamp_seconds{action="recover_space"} > 0`)
		if len(recovered) > 0 {
			return nil
		}

		_, err := f.c.tryRoot(1, localEtcdctl+" alarm list | grep NOSPACE")
		return err
	})
	return rejected
}

// write creates objects until there are total objects or etcd is full. It retries after other
// errors, such as those during a leader election.
func (f *flood) write(total int) {
	f.c.await("the objects are written", waitTimeout, func() error {
		for f.written < total {
			err := f.create()
			if errors.Is(err, errNoSpace) {
				return nil
			}
			if err != nil {
				f.c.logf("after %d objects: %v", f.written, err)
				return err
			}
			f.written++
		}
		return nil
	})
	f.c.logf("%d objects have been written", f.written)
}

func (f *flood) create() error {
	object := fmt.Sprintf(f.kind.object, strings.ToLower(rand.Text()), strings.Repeat("x", payloadBytes))
	address := "https://10.0.0.1:6443" + f.kind.path
	request, err := http.NewRequestWithContext(f.c.ctx, http.MethodPost, address, strings.NewReader(object))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")

	response, err := f.client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()

	body, err := io.ReadAll(response.Body)
	switch {
	case err != nil:
		return err
	case response.StatusCode == http.StatusCreated:
		return nil
	case strings.Contains(string(body), errNoSpace.Error()):
		return errNoSpace
	default:
		return fmt.Errorf("%s: %.300s", response.Status, body)
	}
}
