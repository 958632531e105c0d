// SPDX-License-Identifier: Apache-2.0

package app

import (
	"log/slog"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"
)

// limitedLog rate-limits log messages about requests, so that a client cannot flood the log.
type limitedLog struct {
	log        *slog.Logger
	limiter    *rate.Limiter
	suppressed atomic.Int64
}

// newLimitedLog allows a burst of 20 messages, and then one message every 10 seconds.
func newLimitedLog(log *slog.Logger) *limitedLog {
	return &limitedLog{log: log, limiter: rate.NewLimiter(rate.Every(10*time.Second), 20)}
}

// next returns the logger to use for one message. The logger discards the message if the limit has
// been reached, and otherwise adds the number of messages suppressed since the previous one.
func (l *limitedLog) next() *slog.Logger {
	if !l.limiter.Allow() {
		l.suppressed.Add(1)
		return slog.New(slog.DiscardHandler)
	}

	if count := l.suppressed.Swap(0); count > 0 {
		return l.log.With("suppressed", count)
	}
	return l.log
}
