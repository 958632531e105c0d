// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/child"
	"github.com/etcdops/etcdops/tools/lab/etcdbin"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

var (
	corpusSize = flag.Int("damaged", len(damages), "number of damaged snapshots per etcd version")
	corpusSeed = flag.Uint64("seed", 1, "random seed for the damage")
)

var pageSize = os.Getpagesize()

const sectorSize = 512

// damage corrupts a database the way a bad disk would. It spares the two meta pages because a member
// writes them to a snapshot from memory, not from disk.
type damage struct {
	name  string
	apply func(random *rand.Rand, database []byte) []byte
}

var damages = []damage{
	{name: "bit anywhere", apply: func(random *rand.Rand, database []byte) []byte {
		flipBit(random, anyPage(random, database))
		return database
	}},
	{name: "bit at the start of a page", apply: func(random *rand.Rand, database []byte) []byte {
		flipBit(random, anyPage(random, database)[:64])
		return database
	}},
	{name: "bit in a branch", apply: func(random *rand.Rand, database []byte) []byte {
		isBranch := func(page []byte) bool { return page[8] == 1 && page[9] == 0 } // bbolt's page flags
		flipBit(random, usedPart(pageWith(random, database, isBranch)))
		return database
	}},
	{name: "bit in versions, members, or users", apply: func(random *rand.Rand, database []byte) []byte {
		flipBit(random, usedPart(pageWith(random, database, func(page []byte) bool {
			return strings.Contains(string(page), "members_removed") || strings.Contains(string(page), "user-")
		})))
		return database
	}},
	{name: "zeroed page", apply: func(random *rand.Rand, database []byte) []byte {
		clear(anyPage(random, database))
		return database
	}},
	{name: "zeroed sector", apply: func(random *rand.Rand, database []byte) []byte {
		offset := sectorSize * random.IntN(pageSize/sectorSize)
		clear(anyPage(random, database)[offset : offset+sectorSize])
		return database
	}},
	{name: "swapped pages", apply: func(random *rand.Rand, database []byte) []byte {
		a := anyPage(random, database)
		b := anyPage(random, database)
		saved := slices.Clone(a)
		copy(a, b)
		copy(b, saved)
		return database
	}},
	{name: "truncated", apply: func(random *rand.Rand, database []byte) []byte {
		lostSectors := 1 + random.IntN(len(database)/sectorSize-1)
		return database[:len(database)-lostSectors*sectorSize]
	}},
}

// anyPage returns a random page other than the two meta pages.
func anyPage(random *rand.Rand, database []byte) []byte {
	start := pageSize * (2 + random.IntN(len(database)/pageSize-2))
	return database[start : start+pageSize]
}

// pageWith returns a random page for which wanted returns true. Such a page must exist.
func pageWith(random *rand.Rand, database []byte, wanted func(page []byte) bool) []byte {
	for {
		if page := anyPage(random, database); wanted(page) {
			return page
		}
	}
}

// usedPart returns the page without its trailing zeros.
func usedPart(page []byte) []byte { return page[:len(strings.TrimRight(string(page), "\x00"))] }

func flipBit(random *rand.Rand, data []byte) { data[random.IntN(len(data))] ^= 1 << random.IntN(8) }

// TestCorpus damages snapshots from every etcd version and appends a matching SHA-256 checksum. etcd
// must be able to restore and run every file that verify-snapshot reports as valid. The damage
// depends on the seed and on where the member has placed its pages.
func TestCorpus(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	counts := map[string]map[string]int{} // by damage and verdict
	t.Cleanup(func() {
		for _, d := range damages {
			t.Logf("%-35s %v", d.name, counts[d.name])
		}
	})

	for _, version := range etcdbin.Versions() {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			databases := corpusDatabases(t, version)
			file := filepath.Join(t.TempDir(), "damaged.db")

			for i := range *corpusSize {
				d := damages[i%len(damages)]
				random := rand.New(rand.NewPCG(*corpusSeed, uint64(i)))
				database := d.apply(random, slices.Clone(databases[random.IntN(len(databases))]))
				sum := sha256.Sum256(database)
				must(t, os.WriteFile(file, append(database, sum[:]...), 0o600))

				verdict := verifySnapshot(t, file)
				if verdict == "valid" {
					if err := restoreAndStart(t.Context(), version, file); err != nil {
						t.Errorf("snapshot %d (%s) is reported as valid but is unusable: %v", i, d.name, err)
					}
				}

				mu.Lock()
				if counts[d.name] == nil {
					counts[d.name] = map[string]int{}
				}
				counts[d.name][verdict]++
				mu.Unlock()
			}
		})
	}
}

// corpusDatabases returns the databases from two valid snapshots, without their checksums. The first
// has free pages and the second has none. Most buckets span several pages.
func corpusDatabases(t *testing.T, version string) [][]byte {
	t.Helper()
	ctx := t.Context()
	l := startLab(t, lab.Options{Members: 1, TLS: lab.Plain, Version: version})
	client, err := l.Client()
	must(t, err)

	for i := range 150 {
		lease, err := client.Grant(ctx, 3600)
		must(t, err)
		_, err = client.Txn(ctx).Then(
			clientv3.OpPut(fmt.Sprint("/registry/events/", i), "event", clientv3.WithLease(lease.ID)),
			clientv3.OpPut(fmt.Sprint("/registry/pods/", i%100), strings.Repeat("p", i*i/4)),
			clientv3.OpDelete(fmt.Sprint("/registry/events/", i/2-1)),
		).Commit()
		must(t, err)
	}

	for i := range 20 {
		name := fmt.Sprint("user-", i)
		_, userErr := client.UserAddWithOptions(ctx, name, "", &clientv3.UserAddOptions{NoPassword: true})
		_, roleErr := client.RoleAdd(ctx, name)
		_, permissionErr := client.RoleGrantPermission(ctx, name, "/a", "/b", clientv3.PermissionType(clientv3.PermRead))
		_, grantErr := client.UserGrantRole(ctx, name, name)
		must(t, userErr, roleErr, permissionErr, grantErr)
	}

	_, err = client.Compact(ctx, 110, clientv3.WithCompactPhysical())
	must(t, err)

	var databases [][]byte
	for range 2 {
		file := filepath.Join(t.TempDir(), "intact.db")
		must(t, l.Snapshot(ctx, file))
		if verdict := verifySnapshot(t, file); verdict != "valid" {
			t.Fatalf("an intact snapshot was rejected: %s", verdict)
		}

		data, err := os.ReadFile(file)
		must(t, err)
		databases = append(databases, data[:len(data)-sha256.Size])

		_, err = client.Defragment(ctx, l.Endpoints()[0])
		must(t, err)
	}
	return databases
}

// verifySnapshot returns "valid" or the reason the snapshot is invalid. An unknown result fails the test.
func verifySnapshot(t *testing.T, file string) string {
	t.Helper()
	r := runExporter(t, "verify-snapshot", "--output=json", file)
	var results []struct {
		Valid   bool
		Unknown bool
		Reason  string
	}
	if err := json.Unmarshal([]byte(r.stdout), &results); err != nil {
		t.Fatalf("%v; %s", err, r)
	}
	if results[0].Unknown || results[0].Valid != (r.status == 0) {
		t.Fatal(r)
	}

	if results[0].Valid {
		return "valid"
	}
	return results[0].Reason
}

// restoreAndStart restores a snapshot as the handbook describes, starts a member on the restored data,
// and checks that the member works.
func restoreAndStart(ctx context.Context, version, file string) error {
	dir := filepath.Join(filepath.Dir(file), "restored")
	defer os.RemoveAll(dir)

	tool := etcdbin.Etcdutl
	restore := []string{"snapshot", "restore", file, "--data-dir=" + dir, "--bump-revision=1000", "--mark-compacted"}
	if strings.HasPrefix(version, "3.4.") {
		tool = etcdbin.Etcdctl
		restore = restore[:4] // without --bump-revision and --mark-compacted
	}

	toolPath, toolErr := etcdbin.Path(ctx, version, tool)
	etcdPath, etcdErr := etcdbin.Path(ctx, version, etcdbin.Etcd)
	clientAddress, releaseClient, clientErr := lab.FreeAddress()
	defer releaseClient()
	peerAddress, releasePeer, peerErr := lab.FreeAddress()
	defer releasePeer()
	if err := errors.Join(toolErr, etcdErr, clientErr, peerErr); err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, awaitTimeout)
	defer cancel()
	if output, err := exec.CommandContext(ctx, toolPath, restore...).CombinedOutput(); err != nil {
		return fmt.Errorf("restore: %w\n%.3000s", err, output)
	}

	var log strings.Builder
	url := "http://" + clientAddress
	cmd := exec.CommandContext(ctx, etcdPath,
		"--data-dir="+dir,
		"--listen-client-urls="+url,
		"--advertise-client-urls="+url,
		"--listen-peer-urls=http://"+peerAddress,
		// A single member cannot lose an election, so short timeouts only make it start sooner.
		"--heartbeat-interval=10",
		"--election-timeout=100",
		"--logger=zap",
		"--log-level=error",
	)
	cmd.Stderr = &log

	member, err := child.Start(cmd)
	if err != nil {
		return err
	}

	go func() {
		<-member.Done()
		cancel()
	}()
	err = stack.Await(ctx, awaitTimeout, "the member works", func() error { return useMember(ctx, url) })
	_ = member.Kill() // the member may already have exited
	if err != nil {
		return fmt.Errorf("%w\n%.3000s", err, log.String())
	}
	return nil
}

// useMember reads all keys, writes a key, and defragments the database.
func useMember(ctx context.Context, url string) error {
	// Dial first because gRPC would wait a second before retrying a refused connection.
	connection, err := new(net.Dialer).DialContext(ctx, "tcp", strings.TrimPrefix(url, "http://"))
	if err != nil {
		return err
	}
	connection.Close()

	client, err := clientv3.New(clientv3.Config{Endpoints: []string{url}, Logger: zap.NewNop()})
	if err != nil {
		return err
	}
	defer client.Close()

	_, getErr := client.Get(ctx, "\x00", clientv3.WithFromKey())
	_, putErr := client.Put(ctx, "/restored", "yes")
	_, defragErr := client.Defragment(ctx, url)
	return errors.Join(getErr, putErr, defragErr)
}
