// SPDX-License-Identifier: Apache-2.0

// Package s3 starts S3 servers for tests.
package s3

import (
	"fmt"
	"net/http/httptest"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/etcdops/etcdops/test/internal/need"
	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/child"
)

// The bucket that every server has, and the credentials for it.
const (
	Bucket   = "etcd"
	User     = "etcdops"
	Password = "password-of-minio"
)

// Start starts MinIO if it is in PATH, and otherwise a fake server. It returns a client.
func Start(t testing.TB) *minio.Client {
	t.Helper()
	if hasMinIO() {
		_, client := StartMinIO(t)
		return client
	}

	t.Log("minio is not in PATH, so the S3 server is a fake")
	server := httptest.NewServer(gofakes3.New(s3mem.New()).Server())
	t.Cleanup(server.Close)
	return createBucket(t, server.Listener.Addr().String())
}

func hasMinIO() bool {
	_, err := exec.LookPath("minio")
	return err == nil
}

// StartMinIO starts MinIO and returns its process and a client.
func StartMinIO(t testing.TB) (*child.Process, *minio.Client) {
	t.Helper()
	binary, err := exec.LookPath("minio")
	need.Tool(t, err)

	address, release, err := lab.FreeAddress()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)

	cmd := exec.CommandContext(t.Context(), binary, "server", "--address="+address, t.TempDir())
	cmd.Env = append(os.Environ(), "MINIO_ROOT_USER="+User, "MINIO_ROOT_PASSWORD="+Password, "MINIO_BROWSER=off", "MINIO_UPDATE=off")
	server, err := child.Start(cmd)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Kill() })

	return server, createBucket(t, address)
}

// createBucket waits for a server to start, and creates Bucket.
func createBucket(t testing.TB, address string) *minio.Client {
	t.Helper()
	client, err := minio.New(address, &minio.Options{Creds: credentials.NewStaticV4(User, Password, "")})
	if err != nil {
		t.Fatal(err)
	}

	for began := time.Now(); ; time.Sleep(100 * time.Millisecond) {
		err := client.MakeBucket(t.Context(), Bucket, minio.MakeBucketOptions{})
		if err == nil || minio.ToErrorResponse(err).Code == "BucketAlreadyOwnedByYou" {
			return client
		}
		if time.Since(began) > 2*time.Minute {
			t.Fatalf("the S3 server is not ready: %v", err)
		}
	}
}

// Config returns the value of a store's objstore field for the server at address. The fake server does not understand
// the signatures of a multipart upload.
func Config(address, prefix string) string {
	return fmt.Sprintf("{type: S3, prefix: %s, config: "+
		"{bucket: %s, endpoint: '%s', insecure: true, access_key: %s, secret_key: %s, disable_multipart: %t}}",
		prefix, Bucket, address, User, Password, !hasMinIO())
}
