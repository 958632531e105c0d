// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/thanos-io/objstore"
	"github.com/thanos-io/objstore/providers/azure"
	"github.com/thanos-io/objstore/providers/s3"
	"go.yaml.in/yaml/v3"

	"github.com/etcdops/etcdops/internal/config"
)

const component = "etcdops" // in the User-Agent

// bucket is a directory of an object store.
type bucket struct {
	config.ObjStore

	mu       sync.Mutex
	settings []byte // of reader
	reader   reader
}

// reader is what a bucket needs of an object store.
type reader interface {
	IterWithAttributes(ctx context.Context, dir string, f func(objstore.IterObjectAttributes) error, options ...objstore.IterOption) error
	Get(ctx context.Context, name string) (io.ReadCloser, error)
	Attributes(ctx context.Context, name string) (objstore.ObjectAttributes, error)
}

func newBucket(o config.ObjStore) (*bucket, error) {
	b := &bucket{ObjStore: o}
	b.Prefix = strings.Trim(o.Prefix, "/")
	if b.Prefix != "" {
		b.Prefix += "/"
	}
	return b, b.configure()
}

func (b *bucket) String() string {
	return fmt.Sprintf("object store %s/%s", cmp.Or(b.ConfigFile, strings.ToUpper(b.Type)), b.Prefix)
}

// configure reads the configuration file, if there is one, and parses it if it has changed.
func (b *bucket) configure() error {
	kind, settings := b.Type, []byte(b.Config)
	if b.ConfigFile != "" {
		data, err := os.ReadFile(b.ConfigFile)
		if err != nil {
			return fmt.Errorf("config_file: %w", err)
		}
		var file struct {
			Type   string    `yaml:"type"`
			Config yaml.Node `yaml:"config"`
			Prefix string    `yaml:"prefix"`
		}
		if err = decode(data, &file); err == nil {
			settings, err = yaml.Marshal(&file.Config)
		}
		if err != nil {
			return fmt.Errorf("config_file: %s: %w", b.ConfigFile, clean(err))
		}
		kind = file.Type
		if b.Prefix == "" && file.Prefix != "" {
			b.Prefix = strings.Trim(file.Prefix, "/") + "/"
		}
	}
	if b.reader != nil && bytes.Equal(settings, b.settings) {
		return nil
	}
	open := providers[objstore.ObjProvider(strings.ToUpper(kind))]
	if open == nil {
		return fmt.Errorf("type: unknown type %q: want S3, GCS or AZURE", kind)
	}
	reader, err := open(settings)
	if err != nil {
		return fmt.Errorf("config: %w", clean(err))
	}
	b.reader, b.settings = reader, settings
	return nil
}

// providers parse the configuration of an object store. They send no requests.
var providers = map[objstore.ObjProvider]func(settings []byte) (reader, error){
	objstore.S3:  func(settings []byte) (reader, error) { return s3.NewBucket(noLogger{}, settings, component, nil) },
	objstore.GCS: func(settings []byte) (reader, error) { return newGCS(settings) },
	objstore.AZURE: func(settings []byte) (reader, error) {
		cfg := azure.DefaultConfig
		if err := decode(settings, &cfg); err != nil {
			return nil, err
		}
		cfg.PipelineConfig.MaxTries = cmp.Or(cfg.PipelineConfig.MaxTries, int32(cfg.MaxRetries))
		cfg.ReaderConfig.MaxRetryRequests = cmp.Or(cfg.ReaderConfig.MaxRetryRequests, cfg.MaxRetries)
		cfg.StorageCreateContainer = false // true by default
		return azure.NewBucketWithConfig(noLogger{}, cfg, component, nil)
	},
}

func (b *bucket) open() (reader, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	err := b.configure()
	return b.reader, err
}

// list returns all objects below the prefix. It calls progress for each.
func (b *bucket) list(ctx context.Context, progress func()) ([]File, error) {
	reader, err := b.open()
	if err != nil {
		return nil, clean(err)
	}
	var files []File
	err = reader.IterWithAttributes(ctx, b.Prefix, func(o objstore.IterObjectAttributes) error {
		progress()

		name := strings.TrimPrefix(o.Name, b.Prefix)
		isDirectory := name == "" || strings.HasSuffix(name, "/")
		if isDirectory || slices.ContainsFunc(strings.Split(path.Dir(name), "/"), isIgnoredDirectory) {
			return nil
		}
		if len(files) == maxFiles {
			return errTooManyFiles
		}

		modified, _ := o.LastModified()
		files = append(files, File{Name: name, Size: -1, Modified: modified, version: objectVersion(modified)})
		return ctx.Err()
	}, objstore.WithUpdatedAt(), objstore.WithRecursiveIter())
	if err != nil {
		return nil, clean(err)
	}
	return files, nil
}

// objectVersion omits fractions of a second, which some stores only report in listings.
func objectVersion(modified time.Time) string { return fmt.Sprint(modified.Unix()) }

func (b *bucket) get(ctx context.Context, name string) (io.ReadCloser, error) {
	reader, err := b.open()
	if err != nil {
		return nil, clean(err)
	}
	r, err := reader.Get(ctx, b.Prefix+name)
	if err != nil {
		return nil, clean(err)
	}
	return r, nil
}

func (b *bucket) stat(ctx context.Context, name string) (size int64, version string, err error) {
	reader, err := b.open()
	if err != nil {
		return 0, "", clean(err)
	}
	a, err := reader.Attributes(ctx, b.Prefix+name)
	if err != nil {
		return 0, "", clean(err)
	}
	return a.Size, objectVersion(a.LastModified), nil
}

func decode(data []byte, into any) error {
	d := yaml.NewDecoder(bytes.NewReader(data))
	d.KnownFields(true)
	return d.Decode(into)
}

// secrets are the parts of the libraries' errors that may contain keys: values in errors
// about YAML, what follows the name of an unknown field (key:value, without a space),
// and the queries of signed URLs.
var secrets = regexp.MustCompile("`[^`]*`|(field [a-z_]*)[^\\s]*|\\?[^\\s\"]+")

// clean returns an error of a library as one line without secrets.
func clean(err error) error {
	text := strings.Join(strings.Fields(secrets.ReplaceAllString(err.Error(), "$1")), " ")
	text = strings.ToValidUTF8(text[:min(len(text), 400)], "")
	for _, known := range []error{context.Canceled, context.DeadlineExceeded} {
		if errors.Is(err, known) {
			return fmt.Errorf("%w: %s", known, text)
		}
	}
	return errors.New(text)
}

type noLogger struct{}

func (noLogger) Log(...any) error { return nil }
