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

// route carries the requests from one member through the relay of another.
type route struct {
	open context.Context // canceled by cut
	cut  func()
}

// routeFrom returns the route from the member with the given hexadecimal ID.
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

// Cut permanently cuts the link between two members. It requires Options.Relay.
func (l *Lab) Cut(a, b *Member) {
	a.routeFrom(strconv.FormatUint(b.ID(), 16)).cut()
	b.routeFrom(strconv.FormatUint(a.ID(), 16)).cut()
}

// Delay sets how long a message takes to travel from one member to another. It requires Options.Relay.
func (l *Lab) Delay(oneWay time.Duration) { l.delay.Store(int64(oneWay)) }

// delayResponse delays the header by a round trip, and each chunk of the body by the one-way delay.
// Members stream raft messages in response bodies that never end.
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
		_, readErr = io.Copy(line, body) // returns when the request is canceled, at the latest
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

// delayLine queues everything written to it, along with the time at which it is due.
type delayLine struct {
	lab     *Lab
	packets chan packet
}

func (d delayLine) Write(data []byte) (int, error) {
	delay := time.Duration(d.lab.delay.Load())
	d.packets <- packet{data: bytes.Clone(data), due: time.Now().Add(delay)}
	return len(data), nil
}
