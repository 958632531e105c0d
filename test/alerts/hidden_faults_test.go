// SPDX-License-Identifier: Apache-2.0

//go:build slow && linux

package alerts

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"golang.org/x/sys/unix"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/pki"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

const (
	mebibyte    = 1 << 20
	volumeBytes = 512 * mebibyte
)

// Cluster options for the faults. A single member saves memory where peers do not matter.
var (
	relayed = lab.Options{TLS: lab.Plain, Relay: true}
	single  = lab.Options{Members: 1}
	large   = lab.Options{Members: 1, QuotaBytes: defaultQuota}
)

// hiddenFaults are faults in which every member passes its health checks, and healthy states that
// resemble such faults.
var hiddenFaults = []fault{
	{
		name:   "Requests are slow (0.4 s of latency between members)",
		want:   []string{"EtcdRequestsSlow", "EtcdPeerUnreachable"},
		direct: []string{"EtcdPeerUnreachable"},
		lab:    relayed,
		cause:  delayPeers(400 * time.Millisecond),
		repair: delayPeers(0),
	},
	{
		name:   "Requests are slow, and etcd runs with `--metrics=extensive`",
		want:   []string{"EtcdRequestsSlow", "EtcdPeerUnreachable"},
		direct: []string{"EtcdRequestsSlow", "EtcdPeerUnreachable"},
		lab:    lab.Options{TLS: lab.Plain, Relay: true, Args: []string{"--metrics=extensive"}},
		cause:  delayPeers(400 * time.Millisecond),
		repair: delayPeers(0),
	},
	{
		name:   "The link between the two followers is cut",
		want:   []string{"EtcdPeerUnreachable"},
		direct: []string{"EtcdPeerUnreachable"},
		lab:    relayed,
		cause: func(_ context.Context, s *stack.Stack) error {
			s.Lab.Cut(s.Lab.Member(1), s.Lab.Member(2))
			return nil
		},
	},
	{
		name:   "A member is at its connection limit",
		want:   []string{"EtcdFileDescriptorsLow"},
		direct: []string{"EtcdFileDescriptorsLow"},
		lab:    lab.Options{Members: 1, TLS: lab.Plain, Member: map[int]lab.MemberOptions{0: {OpenFiles: 1024}}},
		cause:  leakConnections,
	},
	{
		name:   "A client leaks 2,000 watchers a minute",
		want:   []string{"EtcdWatchersHigh"},
		direct: []string{"EtcdWatchersHigh"},
		scale:  fast,
		lasts:  time.Hour,
		lab:    single,
		cause:  leakWatchers,
	},
	{
		name:  "A 512 MiB volume is 97% full",
		want:  []string{"EtcdDiskLow"},
		lab:   single,
		setup: mountSmallVolume,
		cause: fillVolume,
		repair: func(_ context.Context, s *stack.Stack) error {
			return os.Remove(filepath.Join(s.Lab.Dir(), "filler"))
		},
	},
	{
		name:  "The API server's client certificate expires in two days",
		want:  []string{"EtcdCertificateExpiring"},
		lab:   single,
		setup: addKubeadmManifest,
		cause: writeExpiringAPIServerCert,
	},
	{
		name:   "The database is at 96% of its quota",
		want:   []string{"EtcdQuotaLow"},
		direct: []string{"EtcdQuotaLow"},
		lab:    single,
		cause:  nearlyFill,
	},
	{
		name:   "An empty database grows fast enough to be full in four hours",
		want:   []string{"EtcdQuotaLow"},
		direct: []string{"EtcdQuotaLow"},
		scale:  fast,
		lasts:  2 * time.Hour,
		lab:    single,
		cause:  grow,
	},
	{
		name:   "140 MiB of a 250 MiB database is unused, with a quota of 2 GiB",
		want:   []string{"EtcdFragmented"},
		direct: []string{"EtcdFragmented"},
		scale:  fast,
		lasts:  140 * time.Minute,
		lab:    large,
		setup: func(_ *testing.T, o *stack.Options) {
			o.Prepare = func(ctx context.Context, l *lab.Lab) error {
				return errors.Join(
					putKeys(ctx, l, "/kept/", 1100, mebibyte/10),
					putKeys(ctx, l, "/gallery/", 1400, mebibyte/10),
				)
			}
		},
		cause: func(ctx context.Context, s *stack.Stack) error { return deletePrefix(ctx, s, "/gallery/") },
	},
	{
		name:    "A flood of objects in a managed cluster where two API groups use the same resource name",
		want:    []string{"EtcdKeysFlood"},
		direct:  []string{"EtcdKeysFlood"},
		lab:     single,
		standIn: managedAPIServer,
		managed: true,
		cause:   nothing,
	},
	{
		name:    "A member without GOMEMLIMIT uses most of its node's memory",
		want:    []string{"EtcdMemoryHigh"},
		direct:  []string{"EtcdMemoryHigh"},
		lab:     large,
		standIn: smallNode,
		cause: func(ctx context.Context, s *stack.Stack) error {
			return errors.Join(putKeys(ctx, s.Lab, "/gallery/", 1000, mebibyte/10), s.TakeBackup(ctx))
		},
	},
	{
		name:  "A client keeps requesting a lease that already exists (FailedPrecondition)",
		lab:   single,
		cause: grantSameLease,
	},
	{
		name:  "No fault: a 512 MiB volume is a quarter full",
		quiet: true,
		lab:   single,
		setup: mountSmallVolume,
		cause: nothing,
	},
	{
		name:  "No fault: a steady 150,000 pods",
		quiet: true,
		lab:   large,
		setup: func(_ *testing.T, o *stack.Options) {
			o.Prepare = func(ctx context.Context, l *lab.Lab) error {
				return putKeys(ctx, l, "/registry/pods/", 150_000, 2)
			}
		},
		cause: nothing,
	},
}

func delayPeers(oneWay time.Duration) action {
	return func(_ context.Context, s *stack.Stack) error {
		s.Lab.Delay(oneWay)
		return nil
	}
}

// leakConnections opens more connections than etcd accepts with a limit of 1,024 open files, 150 of
// which are reserved.
func leakConnections(ctx context.Context, s *stack.Stack) error {
	address := strings.TrimPrefix(s.Lab.Member(0).ClientURL(), "http://")
	for range 900 {
		connection, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		if err != nil {
			return err
		}
		context.AfterFunc(ctx, func() { connection.Close() })
	}
	return nil
}

// leakWatchers creates watchers for an hour.
func leakWatchers(ctx context.Context, s *stack.Stack) error {
	client, err := s.Lab.Client()
	if err != nil {
		return err
	}

	stream, err := etcdserverpb.NewWatchClient(client.ActiveConnection()).Watch(ctx)
	if err != nil {
		return err
	}

	create := &etcdserverpb.WatchRequest_CreateRequest{
		CreateRequest: &etcdserverpb.WatchCreateRequest{Key: []byte("/gallery/key")},
	}

	minutes := time.Tick(time.Minute / fast)
	for range 60 {
		for range 2000 {
			if err := stream.Send(&etcdserverpb.WatchRequest{RequestUnion: create}); err != nil {
				return err
			}
		}

		for range 2000 {
			if _, err := stream.Recv(); err != nil {
				return err
			}
		}
		<-minutes
	}
	return nil
}

// mountSmallVolume puts the cluster on its own file system.
func mountSmallVolume(t *testing.T, o *stack.Options) {
	t.Helper()

	dir := t.TempDir()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, fmt.Sprint("size=", volumeBytes)); err != nil {
		t.Fatalf("mount (make gallery provides a namespace for it): %v", err)
	}

	t.Cleanup(func() { must(t, unix.Unmount(dir, unix.MNT_DETACH)) })
	o.Lab.Dir = dir
}

// fillVolume leaves 3% of the volume free.
func fillVolume(_ context.Context, s *stack.Stack) error {
	var volume unix.Statfs_t
	if err := unix.Statfs(s.Lab.Dir(), &volume); err != nil {
		return err
	}
	free := int64(volume.Bavail) * volume.Bsize

	filler, err := os.Create(filepath.Join(s.Lab.Dir(), "filler"))
	if err != nil {
		return err
	}
	defer filler.Close()

	return unix.Fallocate(int(filler.Fd()), 0, 0, free-volumeBytes*3/100)
}

// addKubeadmManifest gives the exporter a static pod manifest for the member.
func addKubeadmManifest(t *testing.T, o *stack.Options) {
	t.Helper()

	manifest := filepath.Join(t.TempDir(), "etcd.yaml")
	o.Prepare = func(_ context.Context, l *lab.Lab) error {
		const pod = `spec: {containers: [{command: [etcd, "--advertise-client-urls=%s", "--trusted-ca-file=%s"]}]}`
		return os.WriteFile(manifest, fmt.Appendf(nil, pod, l.Member(0).ClientURL(), l.CAFile()), 0o600)
	}

	edit := o.Config
	o.Config = func(text string) string {
		setting := fmt.Sprintf("    kubeadm_manifest: %q\n", manifest)
		return strings.Replace(edit(text), "    discover:", setting+"    discover:", 1)
	}
}

// writeExpiringAPIServerCert writes a client certificate that expires in two days. Like kubeadm, it puts
// the file in the parent of the directory that contains etcd's CA.
func writeExpiringAPIServerCert(_ context.Context, s *stack.Stack) error {
	pair, err := s.Lab.CA().Client(pki.Spec{
		CommonName: "kube-apiserver-etcd-client",
		NotBefore:  time.Now().AddDate(-1, 0, 2),
		NotAfter:   time.Now().AddDate(0, 0, 2),
	})
	if err != nil {
		return err
	}

	name := filepath.Join(filepath.Dir(s.Lab.CAFile()), "..", "apiserver-etcd-client")
	return pair.Write(name+".crt", name+".key")
}

// nearlyFill writes until the database is at 96% of its quota, and then takes a backup.
func nearlyFill(ctx context.Context, s *stack.Stack) error {
	client, err := s.Lab.Client()
	if err != nil {
		return err
	}

	for i := 0; ; i++ {
		status, err := client.Status(ctx, s.Lab.Member(0).ClientURL())
		if err != nil {
			return err
		}
		if status.DbSize > status.DbSizeQuota*955/1000 {
			return s.TakeBackup(ctx)
		}

		if err := putKeys(ctx, s.Lab, fmt.Sprintf("/gallery/%04d/", i), 20, 16_000); err != nil {
			return err
		}
		time.Sleep(120 * time.Millisecond) // etcd updates the size when it commits, every 100 ms.
	}
}

// grow fills half of a 64 MiB quota in two hours, while backups and compactions keep running.
func grow(ctx context.Context, s *stack.Stack) error {
	minutes := time.Tick(time.Minute / fast)
	for i := range 120 {
		if err := putKeys(ctx, s.Lab, fmt.Sprintf("/gallery/%04d/", i), 17, 16_000); err != nil {
			return err
		}

		if i%5 == 0 {
			if err := errors.Join(deletePrefix(ctx, s, "/load/"), s.TakeBackup(ctx)); err != nil {
				return err
			}
		}
		<-minutes
	}
	return nil
}

// grantSameLease causes a FailedPrecondition error every second for 20 minutes. Our rules attribute
// this code to the client.
func grantSameLease(ctx context.Context, s *stack.Stack) error {
	client, err := s.Lab.Client()
	if err != nil {
		return err
	}

	leases := etcdserverpb.NewLeaseClient(client.ActiveConnection())
	for range 20 * 60 {
		_, err := leases.LeaseGrant(ctx, &etcdserverpb.LeaseGrantRequest{ID: 1, TTL: 3600})
		if err != nil && !errors.Is(err, rpctypes.ErrGRPCLeaseExist) {
			return err
		}
		time.Sleep(time.Second)
	}
	return nil
}

// smallNode returns node_exporter's metric for a host with 160 MiB of memory. The limit is not enforced.
func smallNode(bool) string {
	return fmt.Sprintf(`node_memory_MemTotal_bytes{job="node",instance="127.0.0.1:9100"} %d`+"\n", 160*mebibyte)
}

// managedAPIServer returns the object counts of Kubernetes 1.34, which exports them under two names.
func managedAPIServer(caused bool) string {
	const target = `job="apiserver",cluster="managed"`

	var text strings.Builder
	fmt.Fprintf(&text, "apiserver_storage_size_bytes{%s} 1e9\n", target)
	count := func(resource, group string, objects int) {
		fmt.Fprintf(&text, "apiserver_storage_objects{%s,resource=%q} %d\n", target, resource+"."+group, objects)
		fmt.Fprintf(&text, "apiserver_resource_objects{%s,resource=%q,group=%q} %d\n", target, resource, group, objects)
	}

	count("networkpolicies", "networking.k8s.io", 12)
	count("networkpolicies", "crd.projectcalico.org", 5)
	if caused {
		count("policyreports", "wgpolicyk8s.io", 1_500_000)
	} else {
		count("policyreports", "wgpolicyk8s.io", 800)
	}
	return text.String()
}
