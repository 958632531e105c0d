// SPDX-License-Identifier: Apache-2.0

// Command image builds a container image for each binary in DIR/linux_ARCH and writes it to
// DIR/images/PROGRAM as an OCI image layout. Each image contains /bin/PROGRAM, CA certificates,
// and /var/tmp. TIME is the creation time in seconds since the Unix epoch.
//
//	image DIR VERSION TIME
package main

import (
	"archive/tar"
	"bytes"
	"encoding/pem"
	"errors"
	"io"
	"log"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
	"golang.org/x/crypto/x509roots/fallback/bundle"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 4 {
		log.Fatal("usage: image DIR VERSION TIME")
	}

	dir := os.Args[1]
	version := os.Args[2]
	seconds, err := strconv.ParseInt(os.Args[3], 10, 64)
	must(err)

	files, err := filepath.Glob(filepath.Join(dir, "linux_*", "*"))
	must(err)

	// Each program gets one index, which lists its images for all architectures.
	indexes := map[string]v1.ImageIndex{}
	for _, file := range files {
		program := filepath.Base(file)
		arch := strings.TrimPrefix(filepath.Base(filepath.Dir(file)), "linux_")
		if indexes[program] == nil {
			indexes[program] = mutate.IndexMediaType(empty.Index, types.OCIImageIndex)
		}

		indexes[program] = mutate.AppendManifests(indexes[program], mutate.IndexAddendum{
			Add:        buildImage(file, program, arch, version, time.Unix(seconds, 0).UTC()),
			Descriptor: v1.Descriptor{Platform: &v1.Platform{OS: "linux", Architecture: arch}},
		})
	}

	for program, index := range indexes {
		path, err := layout.Write(filepath.Join(dir, "images", program), empty.Index)
		must(err)
		must(path.AppendIndex(index, layout.WithAnnotations(map[string]string{
			"io.containerd.image.name":          "ghcr.io/etcdops/" + program + ":" + version,
			"org.opencontainers.image.ref.name": version,
		})))
	}
}

// buildImage builds a binary's image for one architecture.
func buildImage(file, program, arch, version string, created time.Time) v1.Image {
	binary, err := os.ReadFile(file)
	must(err)

	var certificates bytes.Buffer
	for root := range bundle.Roots() {
		must(pem.Encode(&certificates, &pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate}))
	}

	var content bytes.Buffer
	archive := tar.NewWriter(&content)
	add := func(name string, mode int64, data []byte) {
		err := archive.WriteHeader(&tar.Header{Name: name, Mode: mode, Size: int64(len(data)), ModTime: created})
		_, writeErr := archive.Write(data)
		must(errors.Join(err, writeErr))
	}
	add("bin/"+program, 0o755, binary)
	add("etc/ssl/certs/ca-certificates.crt", 0o644, certificates.Bytes())
	add("var/", 0o755, nil) // a trailing slash makes a directory
	add("var/tmp/", 0o1777, nil)
	must(archive.Close())

	layer, err := tarball.LayerFromOpener(func() (io.ReadCloser, error) {
		return io.NopCloser(bytes.NewReader(content.Bytes())), nil
	}, tarball.WithMediaType(types.OCILayer))
	must(err)

	image := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON)
	image, err = mutate.ConfigFile(image, &v1.ConfigFile{
		OS:           "linux",
		Architecture: arch,
		Created:      v1.Time{Time: created},
		RootFS:       v1.RootFS{Type: "layers"},
		Config: v1.Config{
			User:       "65532:65532", // the conventional nonroot user and group
			Entrypoint: []string{"/bin/" + program},
			Env:        []string{"PATH=/bin"},
			Labels: map[string]string{
				"org.opencontainers.image.title":    program,
				"org.opencontainers.image.version":  version,
				"org.opencontainers.image.source":   "https://github.com/etcdops/etcdops",
				"org.opencontainers.image.licenses": "Apache-2.0",
			},
		},
	})
	must(err)

	image, err = mutate.Append(image, mutate.Addendum{Layer: layer, History: v1.History{Created: v1.Time{Time: created}}})
	must(err)
	return image
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
