// SPDX-License-Identifier: Apache-2.0

// Package cli contains command-line helpers that the etcdops commands share.
package cli

import (
	"io"
	stdlog "log"
	"log/slog"

	"github.com/go-kit/log"
	sloggokit "github.com/tjhop/slog-gokit"
)

// NewLogger returns a logger that writes JSON if format is "json" and logfmt otherwise. It also redirects
// the standard logger's output to the debug level, because net/http logs harmless events there, such as
// unsolicited responses from a server.
func NewLogger(w io.Writer, level, format string) *slog.Logger {
	sink := log.NewLogfmtLogger(log.NewSyncWriter(w))
	if format == "json" {
		sink = log.NewJSONLogger(log.NewSyncWriter(w))
	}

	var minLevel slog.LevelVar
	if err := minLevel.UnmarshalText([]byte(level)); err != nil {
		minLevel.Set(slog.LevelInfo) // unreachable because the flag accepts only valid levels
	}
	logger := slog.New(sloggokit.NewGoKitHandler(sink, &minLevel))

	stdlog.SetFlags(0)
	stdlog.SetOutput(slog.NewLogLogger(logger.Handler(), slog.LevelDebug).Writer())

	return logger
}
