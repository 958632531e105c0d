// SPDX-License-Identifier: Apache-2.0

package drill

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
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3client"
	"go.etcd.io/etcd/server/v3/storage/backend"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
)

// childName is the child's argv[0]. Marking the child this way cannot clash with a user's arguments and
// makes the child easy to recognize in ps.
const childName = "etcdops-restored-member"

// childResult describes what the child has found in the restored member so far. The child writes the result to
// stdout as JSON at the start of each stage and again when it finishes.
type childResult struct {
	// Stage is the current stage, or the stage that failed.
	Stage Stage
	// Revision is the member's revision right after the restore.
	Revision int64
	// Keys is the number of keys that were read at Revision.
	Keys int64

	// Resources is the number of resources that kube-apiserver listed successfully.
	Resources int
	// Objects is the number of objects that kube-apiserver returned.
	Objects int64
	// Unreadable describes the objects that kube-apiserver did not return.
	Unreadable []unreadableObjects
	// Object is the object that APIServer.Get selects, as YAML.
	Object string

	// Failure is the reason that Stage failed. It is empty if no stage has failed.
	Failure string
	// SystemFailure is true if the host or a flag, rather than the snapshot, caused the failure (a full
	// disk, for example).
	SystemFailure bool
}

// Stage is a step of the child's work. Its value appears in logs and in the result file.
type Stage string

// The stages, in the order in which they run.
const (
	stageRestore   Stage = "restore"
	stageStart     Stage = "start etcd"
	stageRead      Stage = "read keys"
	stageAPIServer Stage = "start kube-apiserver"
	stageObjects   Stage = "read objects"
	stageEnd       Stage = "end"
)

// RunIfChild does the child's work and returns true if this process was started by a drill. A program that
// runs drills must call RunIfChild before parsing its flags and exit if it returns true.
func RunIfChild(ctx context.Context) (child bool) {
	if len(os.Args) != 2 || os.Args[0] != childName {
		return false
	}

	// Stdin is closed when the parent exits. Kill the whole process group then, including kube-apiserver.
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		_ = syscall.Kill(0, syscall.SIGKILL)
	}()

	var apiServer APIServer
	if err := json.Unmarshal([]byte(os.Args[1]), &apiServer); err != nil {
		fmt.Fprintln(os.Stderr, "fatal error: read the request:", err)
		return true
	}

	m := &member{keyCounts: map[string]int64{}, isCustom: map[string]bool{}}
	if err := m.runStages(ctx, apiServer); err != nil {
		m.result.Failure = oneLine(err.Error())
		diskFull := errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
		_, isSetupError := errors.AsType[*setupError](err)
		m.result.SystemFailure = diskFull || isSetupError
	}
	m.beginStage(stageEnd)
	return true
}

// beginStage tells the parent that stage s is starting and sends the results so far. After a failure, it
// reports the stage that failed instead of s.
func (m *member) beginStage(s Stage) {
	if m.result.Failure == "" {
		m.result.Stage = s
	}
	_ = json.NewEncoder(os.Stdout).Encode(m.result) // fails only if the parent is gone
}

// The restored member's name and paths. The paths are relative to the working directory.
const (
	memberName = "drill"
	dataDir    = "restored"
	socket     = "client.sock"
)

// keysPerPage keeps a page under about 150 MiB, given etcd's default limit of 1.5 MiB per value.
const keysPerPage = 100

// member is the restored etcd member, as seen from the child process.
type member struct {
	client    *clientv3.Client
	kv        mvcc.KV
	result    childResult
	keyCounts map[string]int64 // number of keys for each Kubernetes resource
	isCustom  map[string]bool  // resources that have a CustomResourceDefinition
}

// runStages runs all stages in order. Nothing else may use the current directory while it runs.
func (m *member) runStages(ctx context.Context, apiServer APIServer) error {
	log := quietLogger(os.Stderr)

	m.beginStage(stageRestore)
	if err := restore(log); err != nil {
		return err
	}

	m.beginStage(stageStart)
	etcd, err := startEtcd(log)
	if err != nil {
		return err
	}
	defer etcd.Close()

	m.client = v3client.New(etcd.Server)
	defer m.client.Close()

	// This is still the restored revision. Only expiring leases could have written anything so far, and no
	// lease expires within two seconds of the member becoming the leader.
	m.kv = etcd.Server.KV()
	m.result.Revision = m.kv.Rev()

	// While an alarm from the snapshot is active, etcd refuses writes and, in the case of CORRUPT, reads as well.
	allAlarms := &clientv3.AlarmMember{}
	if _, err := m.client.AlarmDisarm(ctx, allAlarms); err != nil {
		return fmt.Errorf("disarm the restored alarms: %w", err)
	}

	m.beginStage(stageRead)
	// The range starts at the smallest key, and an empty end means that it has no upper bound.
	err = m.forEachKey(ctx, []byte{0}, []byte{}, func(kv *mvccpb.KeyValue) {
		m.result.Keys++
		m.countKey(kv.Key)
	})
	if err != nil || apiServer.Binary == "" {
		return err
	}
	return m.checkObjects(ctx, apiServer)
}

// forEachKey calls fn for every key in a range at the restored revision. It reads pages directly from the
// store because the client API would count all remaining keys for every page.
func (m *member) forEachKey(ctx context.Context, start, end []byte, fn func(*mvccpb.KeyValue)) error {
	next := start
	for {
		page, err := m.kv.Range(ctx, next, end, mvcc.RangeOptions{Limit: keysPerPage, Rev: m.result.Revision})
		if err != nil {
			return fmt.Errorf("read keys starting at %q: %w", next, err)
		}
		for _, kv := range page.KVs {
			fn(kv)
		}

		if len(page.KVs) < keysPerPage {
			return nil
		}

		// Appending a zero byte gives the smallest key that sorts after lastKey.
		lastKey := page.KVs[keysPerPage-1].Key
		next = append(slices.Clone(lastKey), 0)
	}
}

// restore creates a data directory the way `etcdutl snapshot restore` does, including the SHA-256 check.
// It then removes the snapshot's copy to free disk space and disables authentication.
func restore(log *zap.Logger) error {
	peer := "unix://peer.sock" // required, but nothing listens on it
	err := snapshot.NewV3(log).Restore(snapshot.RestoreConfig{
		SnapshotPath:        copyName,
		Name:                memberName,
		OutputDataDir:       dataDir,
		PeerURLs:            []string{peer},
		InitialCluster:      memberName + "=" + peer,
		InitialClusterToken: memberName,
	})
	if err != nil {
		return fmt.Errorf("create the data directory: %w", err)
	}

	if err := os.Remove(copyName); err != nil {
		return fmt.Errorf("remove the copy of the snapshot: %w", err)
	}
	return disableAuth(log)
}

// disableAuth disables authentication in the restored data because the drill has no password. This is safe
// because only the working directory's owner can connect to the socket.
func disableAuth(log *zap.Logger) error {
	be := backend.NewDefaultBackend(log, filepath.Join(dataDir, "member", "snap", "db"))

	tx := schema.NewAuthBackend(log, be).BatchTx()
	tx.Lock()
	tx.UnsafeSaveAuthEnabled(false)
	tx.Unlock()
	be.ForceCommit()

	if err := be.Close(); err != nil {
		return fmt.Errorf("disable authentication in the restored data: %w", err)
	}
	return nil
}

// startEtcd starts a single-member cluster. It listens only on a Unix socket, not on any port.
func startEtcd(log *zap.Logger) (*embed.Etcd, error) {
	client := url.URL{Scheme: "unix", Host: socket}
	peer := url.URL{Scheme: "unix", Host: "peer.sock"}

	c := embed.NewConfig()
	c.Name = memberName
	c.Dir = dataDir
	c.ListenPeerUrls = nil
	c.AdvertisePeerUrls = []url.URL{peer}
	c.ListenClientUrls = []url.URL{client}
	c.AdvertiseClientUrls = []url.URL{client}
	c.InitialCluster = memberName + "=" + peer.String()
	c.InitialClusterToken = memberName
	c.EnableGRPCGateway = false
	c.QuotaBackendBytes = -1 // no quota, so the member never raises NOSPACE
	c.UnsafeNoFsync = true   // the data is removed at the end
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
		err = errors.New("the member stopped before it was ready")
	}
	return nil, fmt.Errorf("start the member: %w", err)
}

// quietLogger returns a logger that writes warnings and errors as JSON, for the parent to parse.
func quietLogger(w io.Writer) *zap.Logger {
	encoder := zapcore.NewJSONEncoder(zap.NewProductionEncoderConfig())
	core := zapcore.NewCore(encoder, zapcore.Lock(zapcore.AddSync(w)), zap.WarnLevel)
	return zap.New(core, zap.ErrorOutput(zapcore.AddSync(io.Discard)))
}
