// SPDX-License-Identifier: Apache-2.0

package app

import (
	"log/slog"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"
)

// limitedLog rate-limits log messages about requests so that a client cannot flood the log.
type limitedLog struct {
	log        *slog.Logger
	limiter    *rate.Limiter
	suppressed atomic.Int64
}

// newLimitedLog returns a limitedLog that allows a burst of 20 messages and then one every 10 seconds.
func newLimitedLog(log *slog.Logger) *limitedLog {
	return &limitedLog{log: log, limiter: rate.NewLimiter(rate.Every(10*time.Second), 20)}
}

// next returns the logger to use for a single message. If the rate limit has been reached, the logger
// discards the message. Otherwise, it reports how many messages were suppressed since the last one logged.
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
