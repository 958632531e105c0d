// SPDX-License-Identifier: Apache-2.0

package app

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"os"

	"github.com/etcdops/etcdops/internal/config"
)

// SetPaused pauses or resumes the serve process that is running on this host with configFile, and returns
// a one-line confirmation that names the host. It works even if a cluster's settings are invalid.
func SetPaused(ctx context.Context, configFile string, paused bool) (string, error) {
	stateDir, err := config.StateDir(configFile)
	if err != nil {
		return "", usageError{err}
	}

	host, _ := os.Hostname()
	host = cmp.Or(host, "this host")

	path := "/-/resume"
	result := "resumed on " + host
	if paused {
		path = "/-/pause"
		result = fmt.Sprintf("paused on %s: no runs will start until you run etcd_remediator resume", host)
	}

	api, cleanup, err := dialServe(ctx, stateDir)
	if err != nil {
		return "", fmt.Errorf("cannot reach etcd_remediator serve on %s "+
			"(is it running as this user and with this configuration file?): %w", host, err)
	}
	defer cleanup()

	if _, err := api.send(ctx, http.MethodPost, path, nil); err != nil {
		return "", fmt.Errorf("etcd_remediator serve on %s: %w", host, err)
	}
	return result, nil
}
