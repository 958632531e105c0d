// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/etcdops/etcdops/internal/kubernetes"
	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/kubernetestest"
)

// reportsPrefix is the key prefix of a custom resource, which the remediator must never delete.
const reportsPrefix = "/registry/example.com/reports/"

// fragment leaves 8 MiB of unused space in each database.
func (c *cluster) fragment() {
	c.t.Helper()
	const unusedBytes, valueBytes = 8 << 20, 256 << 10
	for i := range unusedBytes / valueBytes {
		c.put(fmt.Sprintf("fill/%d", i), strings.Repeat("x", valueBytes))
	}

	deleted, err := c.client().Delete(c.t.Context(), "fill/", clientv3.WithPrefix())
	must(c.t, err)
	_, err = c.client().Compact(c.t.Context(), deleted.Header.Revision, clientv3.WithCompactPhysical())
	must(c.t, err)

	await(c.t, "all members have freed the space", func() error {
		c.put("after", "1") // a member does not update its size in use until the next write
		for _, url := range c.Endpoints() {
			if s, err := c.client().Status(c.t.Context(), url); err != nil || s.DbSizeInUse > s.DbSize/4 {
				return fmt.Errorf("%s: %+v, %w", url, s, err)
			}
		}
		return nil
	})
}

// writeOldEvents writes n events whose timestamps are two hours old and returns their keys.
func (c *cluster) writeOldEvents(n int, reason string) (keys []string) {
	c.t.Helper()
	for i := range n {
		e := kubernetes.Event{
			Namespace:     fmt.Sprintf("team-%d", i%7),
			Name:          fmt.Sprintf("web-%d", i),
			Reason:        reason,
			Component:     "kubelet",
			LastTimestamp: time.Now().Add(-2 * time.Hour),
		}
		value, err := kubernetestest.Event(e)
		must(c.t, err)

		keys = append(keys, eventsPrefix+e.Namespace+"/"+e.Name)
		c.put(keys[i], string(value))
	}
	return keys
}

// fill commits transactions until the database is full and then waits for the members to be ready.
func (c *cluster) fill(transaction func(i int) []clientv3.Op) {
	c.t.Helper()
	for i := 0; ; i++ {
		_, err := c.client().Txn(c.t.Context()).Then(transaction(i)...).Commit()
		if errors.Is(err, rpctypes.ErrNoSpace) {
			break
		}
		must(c.t, err)
	}
	must(c.t, c.WaitReady(c.t.Context()))
}

// fillWithoutFreePages fills the database so that defragmentation alone cannot clear the alarm. By
// contrast, fill can leave more than a tenth of the database's pages free, depending on timing.
func (c *cluster) fillWithoutFreePages(transaction func(i int) []clientv3.Op) {
	c.t.Helper()
	const nearlyFull = quota * 96 / 100

	next := 0
	for {
		first := next // repeat the transaction that was rejected
		c.fill(func(i int) []clientv3.Op {
			next = first + i
			return transaction(next)
		})

		for _, url := range c.Endpoints() {
			_, err := c.client().Defragment(c.t.Context(), url)
			must(c.t, err)
		}
		if c.status().DbSize > nearlyFull {
			return
		}
		must(c.t, c.Disarm(c.t.Context()))
	}
}

// overwrite returns a transaction that overwrites the same key every time, which adds nothing but history.
func overwrite(int) []clientv3.Op {
	return []clientv3.Op{clientv3.OpPut("/registry/leases/default/a", strings.Repeat("x", 100<<10))}
}

// fillWithHistory overwrites one key until the database is full.
func (c *cluster) fillWithHistory() {
	c.t.Helper()
	c.fill(overwrite)
}

// fillWithReports fills the database with custom resources in the namespace ci.
func (c *cluster) fillWithReports() {
	c.t.Helper()
	value := fmt.Sprintf(`{"apiVersion":"example.com/v1","kind":"Report","spec":%q}`, strings.Repeat("x", 50<<10))
	c.fillWithoutFreePages(func(i int) []clientv3.Op {
		return []clientv3.Op{clientv3.OpPut(fmt.Sprintf("%sci/report-%d", reportsPrefix, i), value)}
	})
}

// fillWithEvents fills the database with new events under a root such as /registry/. The events are
// spread across the given number of namespaces and numbered in the order in which they are written.
func (c *cluster) fillWithEvents(root string, namespaces int) {
	c.t.Helper()
	const eventsPerTxn, reasonBytes = 50, 1500
	c.fillWithoutFreePages(func(i int) (ops []clientv3.Op) {
		for n := eventsPerTxn * i; n < eventsPerTxn*(i+1); n++ {
			namespace := fmt.Sprint("team-", n%namespaces)
			ops = append(ops, c.newEvent(root, namespace, n, reasonBytes))
			if n < namespaces { // create each namespace along with its first event
				ops = append(ops, clientv3.OpPut(root+"namespaces/"+namespace, ""))
			}
		}
		return ops
	})
}

// fillWithPods fills the database with pods, each of which is followed by an event.
func (c *cluster) fillWithPods(podBytes, eventBytes int) {
	c.t.Helper()
	c.fillWithoutFreePages(func(i int) []clientv3.Op {
		if i%2 == 1 {
			return []clientv3.Op{c.newEvent("/registry/", "shop", i, eventBytes)}
		}
		return []clientv3.Op{clientv3.OpPut(fmt.Sprint("/registry/pods/shop/", i), strings.Repeat("x", podBytes))}
	})
}

// newEvent returns an operation that creates an event whose reason has the given size.
func (c *cluster) newEvent(root, namespace string, number, bytes int) clientv3.Op {
	c.t.Helper()
	e := kubernetes.Event{
		Namespace:     namespace,
		Name:          strconv.Itoa(number),
		Reason:        strings.Repeat("x", bytes),
		LastTimestamp: time.Now(),
	}
	value, err := kubernetestest.Event(e)
	must(c.t, err)

	return clientv3.OpPut(root+"events/"+e.Namespace+"/"+e.Name, string(value))
}

// raiseAlarm raises an alarm for the first member.
func (c *cluster) raiseAlarm(alarm pb.AlarmType) {
	c.t.Helper()
	request := &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, MemberID: c.Member(0).ID(), Alarm: alarm}
	_, err := pb.NewMaintenanceClient(c.client().ActiveConnection()).Alarm(c.t.Context(), request)
	must(c.t, err)
}

// awaitRecovery waits until the alarm is gone and a write is accepted.
func (c *cluster) awaitRecovery() {
	c.t.Helper()
	m := c.Member(slices.IndexFunc(c.Members(), (*lab.Member).Serves))

	retry(c.t, "the alarm is disarmed", func(ctx context.Context) error {
		status, err := c.client().Status(ctx, m.ClientURL())
		if err != nil || len(status.Errors) > 0 {
			return fmt.Errorf("%v, %w", status, err)
		}

		_, err = c.client().Put(ctx, "recovered", "yes")
		return err
	})
}

// expectPrunedToTarget checks that events were deleted down to about 80% of the quota.
func (c *cluster) expectPrunedToTarget() {
	c.t.Helper()
	if percent := 100 * c.status().DbSizeInUse / quota; percent < 70 || percent > 85 {
		c.t.Errorf("%d%% of the quota is in use, want about 80%%", percent)
	}
}

// restartWithQuota restarts the first member with a different quota.
func (c *cluster) restartWithQuota(bytes int64) {
	c.t.Helper()
	c.Member(0).AddArgs(fmt.Sprint("--quota-backend-bytes=", bytes))
	must(c.t, c.Member(0).Restart(c.t.Context()), c.WaitReady(c.t.Context()))
}

// raiseQuota restarts the first member with a quota that leaves plenty of room.
func (c *cluster) raiseQuota() { c.restartWithQuota(16 * quota) }

// dial connects to one member without TLS. A stream that is not read blocks its sender after 64 KiB.
func (c *cluster) dial(m *lab.Member) *grpc.ClientConn {
	c.t.Helper()
	conn, err := grpc.NewClient(address(m),
		grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithStaticStreamWindowSize(64<<10))
	must(c.t, err)
	c.t.Cleanup(func() { conn.Close() })
	return conn
}

// stallDefrag blocks a member's next defragmentation until release is called. This works because etcd
// cannot close the old database while a snapshot is reading it. The database must be at least 1 MiB.
func (c *cluster) stallDefrag(m *lab.Member) (release func()) {
	c.t.Helper()
	ctx, release := context.WithCancel(c.t.Context())

	stream, err := pb.NewMaintenanceClient(c.dial(m)).Snapshot(ctx, &pb.SnapshotRequest{})
	must(c.t, err)
	_, err = stream.Recv()
	must(c.t, err)
	return release
}

// awaitDefrag waits until a member has begun to copy its database for the nth time.
func (c *cluster) awaitDefrag(m *lab.Member, n int) {
	c.t.Helper()
	awaitTrue(c.t, m.Name()+" is being defragmented", func() bool { return c.countLogged("defragmenting", m) >= n })
}
