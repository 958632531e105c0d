// SPDX-License-Identifier: Apache-2.0

package lab

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/errgroup"
)

// LoadOptions describes a set of keys that resembles a Kubernetes cluster's data. The same options always
// produce the same keys and values.
type LoadOptions struct {
	Keys       int    // number of keys under /registry/, excluding events
	Events     int    // number of keys under /registry/events/
	Namespaces int    // defaults to 20; the first namespaces get the most keys
	ValueBytes int    // mean value size; defaults to a typical size for each resource
	Seed       uint64 // varies the names and values
}

// resource is a kind of Kubernetes object.
type resource struct {
	share int    // percentage of the keys
	bytes int    // mean value size
	key   string // format string for the key; its arguments are the namespace and name
}

var (
	resources = []resource{
		{share: 50, bytes: 6000, key: "/registry/pods/%s/%s"},
		{share: 15, bytes: 1500, key: "/registry/configmaps/%s/%s"},
		{share: 15, bytes: 1200, key: "/registry/secrets/%s/%s"},
		{share: 10, bytes: 800, key: "/registry/services/specs/%s/%s"},
		{share: 5, bytes: 300, key: "/registry/leases/%s/%s"},
		{share: 5, bytes: 8000, key: "/registry/minions/node-%[2]s"},
	}
	event = resource{bytes: 700, key: "/registry/events/%s/%s"}
	apps  = []string{"api", "web", "worker", "cache", "ingest", "billing", "search", "auth", "mail", "cron"}
)

const (
	maxBatchPuts  = 100     // etcd accepts up to 128 operations in a transaction
	maxBatchBytes = 1 << 20 // etcd accepts requests of up to 1.5 MiB
	maxWriters    = 4       // number of batches written concurrently
)

// Load writes the keys described by options. Each value is "k8s\0" followed by random bytes.
func (l *Lab) Load(ctx context.Context, options LoadOptions) error {
	client, err := l.Client()
	if err != nil {
		return err
	}

	options.Namespaces = cmp.Or(options.Namespaces, 20)
	content := rand.NewChaCha8([32]byte{byte(options.Seed)})
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxWriters)

	var batch []clientv3.Op
	size := 0
	total := options.Keys + options.Events
	for i := 0; i < total && ctx.Err() == nil; i++ {
		key, value := options.keyValue(i, content)
		batch = append(batch, clientv3.OpPut(key, value))
		size += len(key) + len(value)

		isFull := len(batch) >= maxBatchPuts || size >= maxBatchBytes
		isLast := i == total-1
		if !isFull && !isLast {
			continue
		}

		ops := batch
		group.Go(func() error { return write(ctx, client, ops) })
		batch = nil
		size = 0
	}

	if err := group.Wait(); err != nil {
		return fmt.Errorf("load keys: %w", err)
	}
	return nil
}

// write commits a batch. It retries because the leader may change or etcd may be overloaded.
func write(ctx context.Context, client *clientv3.Client, batch []clientv3.Op) error {
	const maxAttempts = 5

	for attempt := 1; ; attempt++ {
		_, err := client.Txn(ctx).Then(batch...).Commit()
		if err == nil {
			return nil
		}

		isPermanent := ctx.Err() != nil || errors.Is(err, rpctypes.ErrNoSpace)
		if isPermanent || attempt == maxAttempts {
			return err
		}
		time.Sleep(time.Duration(attempt) * 100 * time.Millisecond)
	}
}

// keyValue returns key i and its value. Events come after all other resources.
func (o LoadOptions) keyValue(i int, content *rand.ChaCha8) (key, value string) {
	random := rand.New(rand.NewPCG(o.Seed, uint64(i)))
	skewed := random.Float64() * random.Float64() // favors the first namespaces
	namespace := fmt.Sprintf("team-%03d", int(skewed*float64(o.Namespaces)))

	// Like a pod's name, the name ends in a suffix of up to five characters from a 27-character alphabet.
	const suffixCount = 27 * 27 * 27 * 27 * 27
	app := apps[random.IntN(len(apps))]
	suffix := generatedName(random.Uint64() % suffixCount)
	name := fmt.Sprintf("%s-%s-%s", app, generatedName(uint64(i)+1), suffix)

	kind := event
	if i < o.Keys {
		kind = resourceForKey(i)
	} else {
		name += fmt.Sprintf(".%016x", random.Uint64())
	}

	mean := cmp.Or(o.ValueBytes, kind.bytes)
	data := make([]byte, mean/2+random.IntN(mean+1)) // between 50% and 150% of the mean
	_, _ = content.Read(data)
	copy(data, "k8s\x00")
	return fmt.Sprintf(kind.key, namespace, name), string(data)
}

// resourceForKey returns the resource that key i belongs to. Each run of 20 consecutive keys is divided
// among the resources according to their shares.
func resourceForKey(i int) resource {
	const cycle = 20 // keys; all shares are multiples of 5%
	percent := (i % cycle) * (100 / cycle)
	for _, r := range resources {
		if percent < r.share {
			return r
		}
		percent -= r.share
	}
	return resources[len(resources)-1]
}

// generatedName formats a number in the alphabet that Kubernetes uses for generated names.
func generatedName(number uint64) string {
	const letters = "bcdfghjklmnpqrstvwxz2456789"
	var text []byte
	for ; number > 0 || text == nil; number /= uint64(len(letters)) {
		text = append(text, letters[number%uint64(len(letters))])
	}
	return string(text)
}
