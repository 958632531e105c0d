// SPDX-License-Identifier: Apache-2.0

package exporter

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"reflect"
	"runtime"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/common/version"

	"github.com/etcdops/etcdops/collector"
	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/usage"
)

// reportTime is how long a report waits for key counts and backups.
const reportTime = 30 * time.Second

// report is what the command report writes. Its data is that of the exporter's own types.
type report struct {
	Version, Platform string
	Written           time.Time
	Collectors        []string
	Contains, LeftOut string
	Clusters          []clusterReport
}

type clusterReport struct {
	Name, State       string
	Facts             [][2]string
	Problems          []Problem
	Results           any
	ClientCertificate any // of the exporter
	CACertificates    any // that it trusts
}

// Report writes what the exporter knows about its clusters, to attach it to an issue. The clusters
// may be down.
func Report(ctx context.Context, o Options, out io.Writer) error {
	cfg, err := load(o)
	if err != nil {
		return err
	}
	o.Logger = slog.New(slog.DiscardHandler) // errors are part of the report
	all := newClusters(o)
	defer all.close()
	all.apply(ctx, cfg)
	r := report{
		Version: version.Info(), Platform: runtime.GOOS + "/" + runtime.GOARCH, Written: time.Now().UTC(), Collectors: o.Collectors,
		Contains: "addresses; names of members, backups and built-in Kubernetes resources; subjects and file names of certificates",
		LeftOut:  "passwords, tokens, private keys, the configuration, names and values of etcd's keys, including prefixes, namespaces and custom resources; fields that are empty, 0 or false",
		Clusters: make([]clusterReport, len(all.list())),
	}
	var group sync.WaitGroup
	for i, c := range all.list() {
		group.Go(func() { r.Clusters[i] = c.monitor.report(ctx, o.ScrapeTimeout) })
	}
	group.Wait()
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	encoder := json.NewEncoder(out)
	encoder.SetIndent("", "  ")
	return encoder.Encode(r)
}

// report scrapes until the background jobs have results.
func (c *monitor) report(ctx context.Context, timeout time.Duration) clusterReport {
	ctx, cancel := context.WithTimeout(ctx, reportTime)
	defer cancel()
	for {
		_, err := c.scraper.Scrape(ctx, nil, timeout)
		last := c.scraper.Last()
		if err != nil && last == nil {
			return clusterReport{Name: c.config.Name, State: err.Error()}
		}
		if last == nil {
			return clusterReport{Name: c.config.Name, State: "no collector is enabled"}
		}

		pending := false
		for _, k := range last.Keys {
			pending = pending || !k.Count().Tried
		}
		for _, store := range last.Backups {
			r := store.Report()
			pending = pending || r.Checked.IsZero() || store.Config.Verify && r.Newest != nil && r.Newest.Verdict == nil && len(r.Problems) == 0
		}
		if !pending || ctx.Err() != nil {
			last = withoutPrefixes(last)
			view := viewOf(Cluster{Name: c.config.Name, Last: last}, time.Now())

			var leaf *x509.Certificate
			own, cas := c.etcd.OwnCertificates()
			if len(own) > 0 {
				leaf = own[0]
			}
			return clusterReport{view.Name, view.State, view.Facts, view.Problems, plain(last), plain(leaf), plain(cas)}
		}
		select {
		case <-ctx.Done():
		case <-time.After(time.Second):
		}
	}
}

// plain returns data that encoding/json can write: errors and durations as text, certificates without
// keys, and no empty fields, because the zero of a missing answer would be misleading.
func plain(data any) any {
	v := reflect.ValueOf(data)
	if !v.IsValid() || v.IsZero() {
		return nil
	}
	switch x := data.(type) {
	case time.Time:
		return x.UTC()
	case *x509.Certificate:
		return map[string]any{"Subject": x.Subject.String(), "Issuer": x.Issuer.String(), "NotBefore": x.NotBefore, "NotAfter": x.NotAfter, "DNSNames": x.DNSNames, "IPAddresses": x.IPAddresses}
	case *collector.Keyspace:
		return plain(publicCount(x.Count()))
	case *backup.Store:
		return map[string]any{"Name": x.Config.Name, "Report": plain(publicBackups(x.Report()))}
	case etcd.MemberState:
		return plain(x.Member) // the endpoints have the answers
	case *usage.Usage:
		return publicUsage(x)
	case []byte: // of a key
		return publicName(string(x))
	case [32]byte:
		return fmt.Sprintf("%x", x)
	case error:
		return x.Error()
	case fmt.Stringer:
		return x.String()
	case uint64:
		if x > 1<<53 { // a random id, which other programs would round
			return etcd.FormatID(x)
		}
	}
	switch v.Kind() {
	case reflect.Pointer:
		return plain(v.Elem().Interface())
	case reflect.Slice, reflect.Array:
		list := []any{}
		for i := range v.Len() {
			list = append(list, plain(v.Index(i).Interface()))
		}
		return list
	case reflect.Map:
		object := map[string]any{}
		for key, value := range v.Seq2() {
			object[strings.Trim(fmt.Sprint(key), "{}")] = plain(value.Interface())
		}
		return object
	case reflect.Struct:
		object := map[string]any{}
		for i := range v.NumField() {
			if field := v.Type().Field(i); field.IsExported() && !v.Field(i).IsZero() {
				object[field.Name] = plain(v.Field(i).Interface())
			}
		}
		return object
	}
	return v.Interface()
}
