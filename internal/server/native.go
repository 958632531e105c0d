// SPDX-License-Identifier: Apache-2.0

package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
)

// nativeMetrics streams a member's own /metrics, fetched with the cluster's credentials. The url parameter
// must be one of the cluster's known endpoints and defaults to the local member.
func (s *server) nativeMetrics(w http.ResponseWriter, r *http.Request) {
	c, release, ok := s.findCluster(w, r)
	if !ok {
		return
	}
	defer release()

	urls := r.URL.Query()["url"]
	if len(urls) == 0 && c.monitor != nil {
		urls = []string{c.monitor.config.LocalEndpoint()}
	}
	if len(urls) != 1 || urls[0] == "" {
		http.Error(w, "the url parameter must be given exactly once; /sd/native lists the endpoints", http.StatusBadRequest)
		return
	}

	endpoint := strings.TrimSuffix(urls[0], "/")
	isKnown := slices.ContainsFunc(c.endpoints(), func(e etcd.Endpoint) bool { return e.URL == endpoint })
	if !isKnown {
		message := fmt.Sprintf("%.200q is not an endpoint of cluster %s; /sd/native lists the endpoints", endpoint, c.name)
		http.Error(w, message, http.StatusNotFound)
		return
	}

	ctx, cancel := context.WithTimeout(r.Context(), s.timeout(r))
	defer cancel()

	resp, err := c.monitor.etcd.Metrics(ctx, endpoint)
	if err != nil {
		code := http.StatusBadGateway
		if errors.Is(err, context.DeadlineExceeded) || ctx.Err() != nil {
			code = http.StatusGatewayTimeout
		}
		http.Error(w, err.Error(), code)
		return
	}
	defer resp.Body.Close()

	header := w.Header()
	header.Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
	header.Set("X-Content-Type-Options", "nosniff")

	// A client that stops reading must not keep its connection forever.
	if deadline, ok := ctx.Deadline(); ok {
		_ = http.NewResponseController(w).SetWriteDeadline(deadline.Add(time.Second))
	}

	if _, err := io.Copy(w, resp.Body); err != nil {
		s.log.Debug("failed to forward etcd's metrics", "cluster", c.name, "url", endpoint, "err", err)
		panic(http.ErrAbortHandler) // abort the connection so that a partial response does not look complete
	}
}
