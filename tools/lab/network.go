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

// route carries one member's requests through another member's relay.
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

// delayResponse delays the response header by a round trip and each chunk of the body by the one-way
// delay. The body needs its own delay because members stream Raft messages in responses that never end.
func (l *Lab) delayResponse(response *http.Response) error {
	time.Sleep(2 * time.Duration(l.delay.Load()))

	body := response.Body
	reader, writer := io.Pipe()
	response.Body = reader
	const maxInFlight = 256 // packets; writes block while the queue is full
	line := delayLine{lab: l, packets: make(chan packet, maxInFlight)}

	var readErr error
	go func() {
		defer close(line.packets)
		defer body.Close()
		_, readErr = io.Copy(line, body) // returns when the body ends or the request is canceled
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

// packet is a chunk of a response body, along with the time at which to deliver it.
type packet struct {
	data []byte
	due  time.Time
}

// delayLine is a writer that queues each write as a packet, due after the lab's one-way delay.
type delayLine struct {
	lab     *Lab
	packets chan packet
}

func (d delayLine) Write(data []byte) (int, error) {
	delay := time.Duration(d.lab.delay.Load())
	d.packets <- packet{data: bytes.Clone(data), due: time.Now().Add(delay)}
	return len(data), nil
}
