// SPDX-License-Identifier: Apache-2.0

// Package member restores a snapshot, starts an etcd member on it and, if wanted, a
// kube-apiserver, in a child process of the same program: etcd exits on many errors, and
// the parent must survive to report the error and to remove the data.
package member

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/etcdutl/v3/snapshot"
	"go.etcd.io/etcd/server/v3/embed"
	"go.etcd.io/etcd/server/v3/storage/backend"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
)

// childName is argv[0] of the child. It cannot be confused with arguments of a user, and ps
// shows it.
const childName = "etcdops-restored-member"

// Request is the argument of the child.
type Request struct {
	Snapshot  string     // a file in the working directory, not compressed
	Size      int64      // in bytes
	APIServer *APIServer // or nil
}

// Found is what the restored member contains. The child writes it at the beginning of each
// stage and at the end, as JSON.
type Found struct {
	Stage    Stage
	Revision int64    // after the restore
	Keys     int64    // that exist at Revision and could be read
	Alarms   []string // in the snapshot, each kind once; they are disarmed in the restored data

	Resources int       // that kube-apiserver listed
	Objects   int64     // that it returned
	Problems  []Problem // with the others
	Object    string    // APIServer.Get as YAML

	Failure string // why the stage failed
	System  bool   // the failure says nothing about the snapshot
}

// Stage is a part of the work.
type Stage string

// The stages in order.
const (
	StageRestore   Stage = "restore"
	StageStart     Stage = "start etcd"
	StageRead      Stage = "read keys"
	StageAPIServer Stage = "start kube-apiserver"
	StageObjects   Stage = "read objects"
	StageEnd       Stage = "end"
)

// Child does the work if this process is a child that Run started. Programs that use Run,
// including tests, must call Child first, before they parse flags.
func Child(ctx context.Context) (child bool) {
	if len(os.Args) != 2 || os.Args[0] != childName {
		return false
	}
	go func() { // the parent closes it when it exits
		_, _ = io.Copy(io.Discard, os.Stdin)
		_ = syscall.Kill(0, syscall.SIGKILL) // the process group: this process and kube-apiserver
	}()
	var r Request
	if err := json.Unmarshal([]byte(os.Args[1]), &r); err != nil {
		fmt.Fprintln(os.Stderr, "fatal error: read the request:", err)
		return true
	}
	m := &member{resources: map[string]int64{}, custom: map[string]bool{}}
	if err := m.work(ctx, r); err != nil {
		m.found.Failure = oneLine(err.Error())
		m.found.System = errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) || errors.Is(err, errKilled)
	}
	m.begin(StageEnd)
	return true
}

// begin tells the parent what has been found and what is next.
func (m *member) begin(s Stage) {
	if m.found.Failure == "" {
		m.found.Stage = s
	}
	_ = json.NewEncoder(os.Stdout).Encode(m.found) // it fails if the parent is gone
}

const (
	name    = "drill"
	dataDir = "restored" // in the working directory, like all files here
	socket  = "client.sock"

	leastQuota = 8 << 30 // bytes; the quota must not be exceeded
	page       = 100     // keys read at once: up to 1.5 MB each by etcd's default, 150 MB in all
)

// member is the restored member.
type member struct {
	client    *clientv3.Client
	kv        mvcc.KV
	found     Found
	resources map[string]int64 // keys of the API server by resource
	custom    map[string]bool  // resources with a CustomResourceDefinition
}

// work runs in the child, in a working directory that nothing else uses.
func (m *member) work(ctx context.Context, r Request) error {
	log := quietLogger(os.Stderr)
	m.begin(StageRestore)
	if err := restore(log, r); err != nil {
		return err
	}
	m.begin(StageStart)
	etcd, err := startEtcd(log, r)
	if err != nil {
		return err
	}
	defer etcd.Close()
	m.client, err = clientv3.New(clientv3.Config{
		Context: ctx, Endpoints: []string{"unix:" + socket}, Logger: zap.NewNop(),
		DialOptions: []grpc.DialOption{grpc.WithTransportCredentials(insecure.NewCredentials())},
	})
	if err != nil {
		return err
	}
	defer m.client.Close()
	// Only the member itself can write, when leases expire, and not before two seconds after
	// it became leader. So this is the restored revision.
	m.kv = etcd.Server.KV()
	m.found.Revision = m.kv.Rev()
	if err := m.disarm(ctx); err != nil {
		return err
	}
	m.begin(StageRead)
	err = m.read(ctx, []byte{0}, []byte{}, func(kv *mvccpb.KeyValue) {
		m.found.Keys++
		m.index(kv.Key)
	})
	if err != nil || r.APIServer == nil {
		return err
	}
	return m.askAPIServer(ctx, *r.APIServer)
}

// disarm disarms the alarms that the snapshot has brought along, like `etcdctl alarm disarm`.
// Until then etcd refuses writes, and with CORRUPT also reads.
func (m *member) disarm(ctx context.Context) error {
	disarmed, err := m.client.AlarmDisarm(ctx, &clientv3.AlarmMember{}) // all of them
	if err != nil {
		return fmt.Errorf("disarm the alarms of the snapshot: %w", err)
	}

	for _, a := range disarmed.Alarms {
		m.found.Alarms = append(m.found.Alarms, a.Alarm.String())
	}
	slices.Sort(m.found.Alarms)
	m.found.Alarms = slices.Compact(m.found.Alarms)
	return nil
}

// read reads the keys of a range and their values, one page at a time. It does not use the
// client API, which would count all following keys for each page.
func (m *member) read(ctx context.Context, next, end []byte, each func(*mvccpb.KeyValue)) error {
	for {
		result, err := m.kv.Range(ctx, next, end, mvcc.RangeOptions{Limit: page, Rev: m.found.Revision})
		if err != nil {
			return fmt.Errorf("read keys from %q: %w", next, err)
		}
		for _, kv := range result.KVs {
			each(kv)
		}
		if len(result.KVs) < page {
			return nil
		}
		next = append(slices.Clone(result.KVs[page-1].Key), 0)
	}
}

// restore creates a data directory like `etcdutl snapshot restore`, including the check of
// the sha256, and removes the copy of the snapshot to free its space.
func restore(log *zap.Logger, r Request) error {
	peer := "unix://peer.sock" // required, but nothing listens on it
	err := snapshot.NewV3(log).Restore(snapshot.RestoreConfig{
		SnapshotPath: r.Snapshot, Name: name, OutputDataDir: dataDir,
		PeerURLs: []string{peer}, InitialCluster: name + "=" + peer, InitialClusterToken: name,
	})
	if err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	if err := os.Remove(r.Snapshot); err != nil {
		return fmt.Errorf("remove the copy: %w", err)
	}
	return disableAuth(log)
}

// disableAuth disables authentication in the restored data, because the drill has no
// password. Only the owner of the working directory can connect to the socket.
func disableAuth(log *zap.Logger) error {
	be := backend.NewDefaultBackend(log, filepath.Join(dataDir, "member", "snap", "db"))
	tx := schema.NewAuthBackend(log, be).BatchTx()
	tx.Lock()
	if tx.UnsafeReadAuthEnabled() {
		tx.UnsafeSaveAuthEnabled(false)
	}
	tx.Unlock()
	be.ForceCommit()
	if err := be.Close(); err != nil {
		return fmt.Errorf("disable authentication in the restored data: %w", err)
	}
	return nil
}

// startEtcd starts a cluster with one member. It opens no port, only a socket for the client.
func startEtcd(log *zap.Logger, r Request) (*embed.Etcd, error) {
	c := embed.NewConfig()
	c.Name, c.Dir = name, dataDir
	client, peer := url.URL{Scheme: "unix", Host: socket}, url.URL{Scheme: "unix", Host: "peer.sock"}
	c.ListenPeerUrls, c.AdvertisePeerUrls = nil, []url.URL{peer}
	c.ListenClientUrls, c.AdvertiseClientUrls = []url.URL{client}, []url.URL{client}
	c.InitialCluster, c.InitialClusterToken = name+"="+peer.String(), name
	c.EnableGRPCGateway = false
	c.QuotaBackendBytes = max(leastQuota, 4*r.Size)
	c.UnsafeNoFsync = true // the data is removed at the end
	c.ZapLoggerBuilder = embed.NewZapLoggerBuilder(log)
	etcd, err := embed.StartEtcd(c)
	if err != nil {
		return nil, fmt.Errorf("start the member: %w", err)
	}
	select {
	case <-etcd.Server.ReadyNotify():
		return etcd, nil
	case err = <-etcd.Err():
	case <-etcd.Server.StopNotify():
		err = errors.New("the member stopped")
	}
	return nil, fmt.Errorf("start the member: %w", err)
}

// quietLogger writes warnings and errors as JSON for the parent.
func quietLogger(w io.Writer) *zap.Logger {
	core := zapcore.NewCore(zapcore.NewJSONEncoder(zap.NewProductionEncoderConfig()), zapcore.Lock(zapcore.AddSync(w)), zap.WarnLevel)
	return zap.New(core, zap.ErrorOutput(zapcore.AddSync(io.Discard)))
}
