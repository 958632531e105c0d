// SPDX-License-Identifier: Apache-2.0

package lab

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"strconv"
	"time"
)

// route carries the requests of one member through the relay of another.
type route struct {
	open context.Context // ends with cut
	cut  func()
}

// routeFrom returns the route from the member with that hexadecimal id.
func (m *Member) routeFrom(id string) route {
	m.mu.Lock()
	defer m.mu.Unlock()

	if m.routes == nil {
		m.routes = map[string]route{}
	}
	if _, known := m.routes[id]; !known {
		open, cut := context.WithCancel(context.Background())
		m.routes[id] = route{open: open, cut: cut}
	}
	return m.routes[id]
}

// Cut cuts the link between two members for good. It needs Options.Relay.
func (l *Lab) Cut(a, b *Member) {
	a.routeFrom(strconv.FormatUint(b.ID(), 16)).cut()
	b.routeFrom(strconv.FormatUint(a.ID(), 16)).cut()
}

// Delay sets how long a message takes from one member to another. It needs Options.Relay.
func (l *Lab) Delay(oneWay time.Duration) { l.delay.Store(int64(oneWay)) }

// delayResponse delays the header by a round trip, and each part of the body by one way.
// Members send Raft messages in the bodies of responses that never end.
func (l *Lab) delayResponse(response *http.Response) error {
	time.Sleep(2 * time.Duration(l.delay.Load()))

	body := response.Body
	reader, writer := io.Pipe()
	response.Body = reader
	line := delayLine{lab: l, packets: make(chan packet, 256)}

	var readErr error
	go func() {
		defer close(line.packets)
		defer body.Close()
		_, readErr = io.Copy(line, body) // ends with the request at the latest
	}()
	go func() {
		for p := range line.packets {
			time.Sleep(time.Until(p.due))
			_, _ = writer.Write(p.data) // fails only if the receiver is gone
		}
		writer.CloseWithError(readErr)
	}()
	return nil
}

type packet struct {
	data []byte
	due  time.Time
}

// delayLine queues what is written to it.
type delayLine struct {
	lab     *Lab
	packets chan packet
}

func (d delayLine) Write(data []byte) (int, error) {
	delay := time.Duration(d.lab.delay.Load())
	d.packets <- packet{data: bytes.Clone(data), due: time.Now().Add(delay)}
	return len(data), nil
}
