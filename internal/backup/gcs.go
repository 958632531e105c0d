// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"context"
	"errors"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/thanos-io/objstore"
	"github.com/thanos-io/objstore/exthttp"
	"google.golang.org/api/option"
	"google.golang.org/api/storage/v1"
	htransport "google.golang.org/api/transport/http"
)

// gcs reads from a Google Cloud Storage bucket. It uses the small JSON API client because objstore's
// gRPC client would make up a fifth of the binary.
type gcs struct {
	bucket    string
	transport http.RoundTripper
	options   []option.ClientOption

	mu      sync.Mutex
	objects *storage.ObjectsService
}

// newGCS parses a GCS configuration in the Thanos format. The gRPC, retry, and upload settings are
// accepted but ignored. Without a service account, the client uses Application Default Credentials.
func newGCS(settings []byte) (*gcs, error) {
	cfg := struct {
		Bucket         string             `yaml:"bucket"`
		ServiceAccount string             `yaml:"service_account"`
		HTTPConfig     exthttp.HTTPConfig `yaml:"http_config"`
		MaxRetries     int                `yaml:"max_retries"`
		ChunkSizeBytes int                `yaml:"chunk_size_bytes"`
		UseGRPC        bool               `yaml:"use_grpc"`
		PoolSize       int                `yaml:"grpc_conn_pool_size"`
	}{HTTPConfig: exthttp.DefaultHTTPConfig}
	if err := decodeStrict(settings, &cfg); err != nil {
		return nil, err
	}
	if cfg.Bucket == "" {
		return nil, errors.New("bucket is required")
	}

	transport, err := exthttp.DefaultTransport(cfg.HTTPConfig)
	if err != nil {
		return nil, err
	}

	g := &gcs{
		bucket:    cfg.Bucket,
		transport: transport,
		options:   []option.ClientOption{option.WithScopes(storage.DevstorageReadOnlyScope)},
	}
	if cfg.ServiceAccount != "" {
		credentials := option.WithCredentialsJSON([]byte(cfg.ServiceAccount)) //nolint:staticcheck // trusted input
		g.options = append(g.options, credentials)
	}
	return g, nil
}

// connect returns the client. The client is created on first use because looking up credentials may
// send requests.
func (g *gcs) connect(ctx context.Context) (*storage.ObjectsService, error) {
	g.mu.Lock()
	defer g.mu.Unlock()

	if g.objects != nil {
		return g.objects, nil
	}

	// The client keeps using this context to refresh its tokens, so the context must outlive the call.
	ctx = context.WithoutCancel(ctx)
	authorized, err := htransport.NewTransport(ctx, g.transport, g.options...)
	if err != nil {
		return nil, err
	}

	client := &http.Client{Transport: authorized}
	service, err := storage.NewService(ctx, append(g.options, option.WithHTTPClient(client))...)
	if err != nil {
		return nil, err
	}

	g.objects = service.Objects
	return g.objects, nil
}

// IterWithAttributes calls f for every object under dir, including objects in subdirectories.
func (g *gcs) IterWithAttributes(
	ctx context.Context, dir string, f func(objstore.IterObjectAttributes) error, _ ...objstore.IterOption,
) error {
	objects, err := g.connect(ctx)
	if err != nil {
		return err
	}

	return objects.List(g.bucket).Prefix(dir).Pages(ctx, func(page *storage.Objects) error {
		for _, o := range page.Items {
			updated, err := time.Parse(time.RFC3339, o.Updated)
			if err != nil {
				return err
			}

			attributes := objstore.IterObjectAttributes{Name: o.Name}
			attributes.SetLastModified(updated)
			if err := f(attributes); err != nil {
				return err
			}
		}
		return nil
	})
}

// Get starts downloading an object.
func (g *gcs) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	objects, err := g.connect(ctx)
	if err != nil {
		return nil, err
	}

	response, err := objects.Get(g.bucket, name).Context(ctx).Download()
	if err != nil {
		return nil, err
	}
	return response.Body, nil
}

// Attributes returns only the size of an object.
func (g *gcs) Attributes(ctx context.Context, name string) (objstore.ObjectAttributes, error) {
	objects, err := g.connect(ctx)
	if err != nil {
		return objstore.ObjectAttributes{}, err
	}

	o, err := objects.Get(g.bucket, name).Context(ctx).Do()
	if err != nil {
		return objstore.ObjectAttributes{}, err
	}
	return objstore.ObjectAttributes{Size: int64(o.Size)}, nil
}
