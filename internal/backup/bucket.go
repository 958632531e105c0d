// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/thanos-io/objstore"
	"github.com/thanos-io/objstore/providers/azure"
	"github.com/thanos-io/objstore/providers/s3"
	"go.yaml.in/yaml/v3"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/disk"
	"github.com/etcdops/etcdops/internal/display"
)

// component identifies this project in the User-Agent header.
const component = "etcdops"

// maxErrorLength is the maximum length of a client library error. Longer errors are truncated.
const maxErrorLength = 400

// bucket gives access to the objects under a prefix in an object store.
type bucket struct {
	config.ObjStore
	wrap wrapTransport

	mu       sync.Mutex
	settings []byte // the provider configuration that reader was created from
	reader   bucketReader
}

// bucketReader is the subset of objstore.BucketReader that this package uses.
type bucketReader interface {
	IterWithAttributes(
		ctx context.Context, dir string, f func(objstore.IterObjectAttributes) error, options ...objstore.IterOption,
	) error
	Get(ctx context.Context, name string) (io.ReadCloser, error)
	Attributes(ctx context.Context, name string) (objstore.ObjectAttributes, error)
}

// wrapTransport wraps the HTTP transport of an S3 or Azure client. It may be nil.
type wrapTransport = func(http.RoundTripper) http.RoundTripper

// OpenForWriting returns a client that can also change an object store, and the prefix of the store's objects. It
// sends no requests. Pass the client's errors through Redact.
func OpenForWriting(o config.ObjStore, wrap wrapTransport) (client objstore.Bucket, prefix string, err error) {
	b, err := newBucket(o, wrap)
	if err != nil {
		return nil, "", err
	}

	client, canWrite := b.reader.(objstore.Bucket)
	if !canWrite {
		return nil, "", errors.New("type GCS is read-only: use type S3 with the endpoint storage.googleapis.com and an HMAC key")
	}
	return client, b.Prefix, nil
}

func newBucket(o config.ObjStore, wrap wrapTransport) (*bucket, error) {
	b := &bucket{ObjStore: o, wrap: wrap}
	b.Prefix = strings.Trim(o.Prefix, "/")
	if b.Prefix != "" {
		b.Prefix += "/"
	}

	_, err := b.open()
	return b, err
}

func (b *bucket) String() string {
	return fmt.Sprintf("object store %s (prefix %q)", cmp.Or(b.ConfigFile, strings.ToUpper(b.Type)), b.Prefix)
}

// open returns the client. It creates a new one if the file's provider settings have changed.
func (b *bucket) open() (bucketReader, error) {
	b.mu.Lock()
	defer b.mu.Unlock()

	provider := b.Type
	settings := []byte(b.Config)
	if b.ConfigFile != "" {
		var err error
		if provider, settings, err = b.loadConfigFile(); err != nil {
			return nil, fmt.Errorf("config_file: %w", err)
		}
	}

	if b.reader != nil && bytes.Equal(settings, b.settings) {
		return b.reader, nil
	}

	reader, err := newBucketReader(provider, settings, b.wrap)
	if err != nil {
		return nil, err
	}

	b.reader = reader
	b.settings = settings
	return reader, nil
}

// loadConfigFile reads an object store configuration in the Thanos format. It adopts the file's
// prefix only before the first client is created, because Prefix is read without holding mu.
func (b *bucket) loadConfigFile() (provider string, settings []byte, err error) {
	data, err := disk.ReadFile(b.ConfigFile)
	if err != nil {
		return "", nil, err
	}

	var file struct {
		Type   string    `yaml:"type"`
		Config yaml.Node `yaml:"config"`
		Prefix string    `yaml:"prefix"`
	}
	if err := decodeStrict(data, &file); err != nil {
		return "", nil, fmt.Errorf("%s: %w", b.ConfigFile, Redact(err))
	}
	settings, err = yaml.Marshal(&file.Config)
	if err != nil {
		return "", nil, fmt.Errorf("%s: %w", b.ConfigFile, Redact(err))
	}

	isFirstLoad := b.reader == nil
	if isFirstLoad && b.Prefix == "" && file.Prefix != "" {
		b.Prefix = strings.Trim(file.Prefix, "/") + "/"
	}
	return file.Type, settings, nil
}

// newBucketReader creates the client for a provider. It sends no requests.
func newBucketReader(provider string, settings []byte, wrap wrapTransport) (reader bucketReader, err error) {
	switch objstore.ObjProvider(strings.ToUpper(provider)) {
	case objstore.S3:
		reader, err = newS3(settings, wrap)
	case objstore.GCS:
		reader, err = newGCS(settings)
	case objstore.AZURE:
		reader, err = newAzure(settings, wrap)
	default:
		return nil, fmt.Errorf("type: unknown type %q: want S3, GCS or AZURE", provider)
	}

	if err != nil {
		return nil, fmt.Errorf("config: %w", Redact(err))
	}
	return reader, nil
}

// newS3 creates an S3 client.
func newS3(settings []byte, wrap wrapTransport) (*s3.Bucket, error) {
	cfg := s3.DefaultConfig
	cfg.PartSize = 16 << 20   // an upload keeps one part in memory, by default 64 MiB
	cfg.PutUserMetadata = nil // do not decode into the map that all clients share
	if err := decodeStrict(settings, &cfg); err != nil {
		return nil, err
	}
	return s3.NewBucketWithConfig(nopLogger{}, cfg, component, wrap)
}

// newAzure creates an Azure client that never creates the container.
func newAzure(settings []byte, wrap wrapTransport) (*azure.Bucket, error) {
	cfg := azure.DefaultConfig
	if err := decodeStrict(settings, &cfg); err != nil {
		return nil, err
	}

	// Like azure.NewBucket, use max_retries as the default for the more specific retry settings.
	cfg.PipelineConfig.MaxTries = cmp.Or(cfg.PipelineConfig.MaxTries, int32(cfg.MaxRetries))
	cfg.ReaderConfig.MaxRetryRequests = cmp.Or(cfg.ReaderConfig.MaxRetryRequests, cfg.MaxRetries)
	cfg.StorageCreateContainer = false // defaults to true
	return azure.NewBucketWithConfig(nopLogger{}, cfg, component, wrap)
}

// list returns the objects under the prefix, except for those in ignored directories. It calls progress
// once per object.
func (b *bucket) list(ctx context.Context, progress func()) ([]File, error) {
	reader, err := b.open()
	if err != nil {
		return nil, err
	}

	var files []File
	err = reader.IterWithAttributes(ctx, b.Prefix, func(o objstore.IterObjectAttributes) error {
		progress()

		name := strings.TrimPrefix(o.Name, b.Prefix)
		isDirectory := name == "" || strings.HasSuffix(name, "/")
		parents := strings.Split(path.Dir(name), "/")
		if isDirectory || slices.ContainsFunc(parents, isIgnoredDirectory) {
			return nil
		}
		if len(files) == maxFiles {
			return errTooManyFiles
		}

		modified, _ := o.LastModified()
		files = append(files, File{Name: name, Size: -1, Modified: modified, version: fmt.Sprint(modified.Unix())})
		return ctx.Err()
	}, objstore.WithUpdatedAt(), objstore.WithRecursiveIter())
	return files, Redact(err)
}

// get starts downloading an object.
func (b *bucket) get(ctx context.Context, name string) (io.ReadCloser, error) {
	reader, err := b.open()
	if err != nil {
		return nil, err
	}

	r, err := reader.Get(ctx, b.Prefix+name)
	return r, Redact(err)
}

// size returns the size of an object in bytes.
func (b *bucket) size(ctx context.Context, name string) (int64, error) {
	reader, err := b.open()
	if err != nil {
		return 0, err
	}

	attributes, err := reader.Attributes(ctx, b.Prefix+name)
	return attributes.Size, Redact(err)
}

// decodeStrict decodes YAML and rejects unknown fields.
func decodeStrict(data []byte, into any) error {
	d := yaml.NewDecoder(bytes.NewReader(data))
	d.KnownFields(true)
	return d.Decode(into)
}

// secretPattern matches the parts of client library errors that may contain credentials: values quoted in
// YAML errors, the text after an unknown field name (YAML reads "key:value" without a space as a single
// name), and the query strings of signed URLs.
var secretPattern = regexp.MustCompile("`[^`]*`|(field [a-z_]*)[^\\s]*|\\?[^\\s\"]+")

// Redact returns a client library error as a single line without secrets, or nil if err is nil. The result
// does not wrap err, which would expose the secrets.
func Redact(err error) error {
	if err == nil {
		return nil
	}

	redacted := secretPattern.ReplaceAllString(err.Error(), "$1") // keep only the name of an unknown field
	oneLine := strings.Join(strings.Fields(redacted), " ")
	return errors.New(display.Sanitize(oneLine, maxErrorLength))
}

// nopLogger discards the log output of the objstore clients.
type nopLogger struct{}

func (nopLogger) Log(...any) error { return nil }
