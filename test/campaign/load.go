// SPDX-License-Identifier: Apache-2.0

package campaign

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/etcdops/etcdops/internal/kubernetes"
	"github.com/etcdops/etcdops/tools/lab/kubernetestest"
)

const (
	registry     = "/registry/"
	eventsPrefix = registry + "events/"
	probeKey     = registry + "leases/default/probe"

	batchBytes = 128 << 10
	eventBytes = 2 << 10 // space that an event takes up in the database, where two events share a 4 KiB page

	// These payload sizes leave room for the key and metadata within eventBytes.
	reasonBytes    = 1600
	configMapBytes = 1700
)

// History records the writes to a cluster. A restore starts a new history.
type History struct {
	Span
	Writes []Write          // all acknowledged writes
	Keys   map[string]int64 // each key's mod revision at the end of the history
}

// Write is an acknowledged write.
type Write struct {
	Key      string
	Revision int64
	Sent     time.Time
}

// load writes keys the way a Kubernetes cluster does and records each write.
type load struct {
	client *clientv3.Client

	mu      sync.Mutex // held during a write
	current History
	past    []History
}

// putEvent returns an operation that writes a Kubernetes event with the current time.
func putEvent(namespace string, number int) clientv3.Op {
	name := fmt.Sprintf("web-%06d", number)
	value, err := kubernetestest.Event(kubernetes.Event{
		Namespace:     namespace,
		Name:          name,
		Reason:        strings.Repeat("x", reasonBytes),
		LastTimestamp: time.Now(),
	})
	if err != nil {
		panic(err) // the event is valid
	}

	return clientv3.OpPut(eventsPrefix+namespace+"/"+name, string(value))
}

// write commits puts in one transaction. After an error, the puts may or may not have been applied.
func (l *load) write(ctx context.Context, puts ...clientv3.Op) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.current.To.IsZero() {
		return errors.New("the history has ended")
	}

	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	sent := time.Now()
	response, err := l.client.Txn(ctx).Then(puts...).Commit()
	if err != nil {
		return err
	}

	for _, put := range puts {
		write := Write{Key: string(put.KeyBytes()), Revision: response.Header.Revision, Sent: sent}
		l.current.Writes = append(l.current.Writes, write)
	}

	return nil
}

// trickle updates a few pods and events until ctx is canceled. At any time, some of the events are
// older than older_than and some are newer.
func (l *load) trickle(ctx context.Context) {
	for sleep(ctx, 500*time.Millisecond) {
		number := rand.IntN(30)
		pod := clientv3.OpPut(fmt.Sprintf("%spods/default/web-%d", registry, number), "running")
		_ = l.write(ctx, pod, putEvent("default", number)) // faults make writes fail
	}
}

// cause writes the events or the history that cause a problem.
func (l *load) cause(ctx context.Context, p problem) error {
	const batchEvents = batchBytes / eventBytes

	for batch := 0; batch < p.batches; {
		var puts []clientv3.Op
		for i := range batchEvents {
			if p.causedByEvents {
				puts = append(puts, putEvent("flood", batch*batchEvents+i))
			} else {
				key := fmt.Sprintf("%sconfigmaps/default/state-%d", registry, i)
				puts = append(puts, clientv3.OpPut(key, strings.Repeat("x", configMapBytes)))
			}
		}

		err := l.write(ctx, puts...)
		if p.outage && errors.Is(err, rpctypes.ErrNoSpace) {
			return nil
		}
		if err == nil {
			batch++
		}

		// etcd updates its size only every 100 ms, so a faster writer would far overshoot the quota.
		if !sleep(ctx, 15*time.Millisecond) {
			return errors.Join(ctx.Err(), err)
		}
	}

	return nil
}

// compact removes the history from earlier rounds, which could otherwise free enough space to solve
// the next problem.
func (l *load) compact(ctx context.Context) error {
	response, err := l.client.Put(ctx, probeKey, "")
	if err != nil {
		return err
	}

	_, err = l.client.Compact(ctx, response.Header.Revision, clientv3.WithCompactPhysical())

	return err
}

func (l *load) countEvents(ctx context.Context) (int64, error) {
	response, err := l.client.Get(ctx, eventsPrefix, clientv3.WithPrefix(), clientv3.WithCountOnly())
	if err != nil {
		return 0, err
	}

	return response.Count, nil
}

// endHistory records all keys and blocks further writes until startHistory is called.
func (l *load) endHistory(ctx context.Context) error {
	l.mu.Lock()
	defer l.mu.Unlock()

	return await(ctx, func(ctx context.Context) error {
		response, err := l.client.Get(ctx, registry, clientv3.WithPrefix(), clientv3.WithKeysOnly())
		if err != nil {
			return fmt.Errorf("list all keys: %w", err)
		}

		l.current.To = time.Now()
		l.current.Keys = map[string]int64{}
		for _, kv := range response.Kvs {
			l.current.Keys[string(kv.Key)] = kv.ModRevision
		}
		l.past = append(l.past, l.current)

		return nil
	})
}

// startHistory starts a new history from the writes that were sent before the snapshot was taken.
func (l *load) startHistory(snapshot time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()

	restored := slices.DeleteFunc(slices.Clone(l.current.Writes), func(w Write) bool { return w.Sent.After(snapshot) })
	l.current = History{Span: Span{From: time.Now()}, Writes: restored}
}

// putThrough writes probeKey through the given endpoint only.
func putThrough(ctx context.Context, endpoint string) error {
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{endpoint}, Logger: zap.NewNop()})
	if err != nil {
		return err
	}
	defer client.Close()

	_, err = client.Put(ctx, probeKey, "")

	return err
}
