// SPDX-License-Identifier: Apache-2.0

package campaign

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"net"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
	"google.golang.org/protobuf/proto"

	"github.com/etcdops/etcdops/remediate"
)

// forbidden is the Step of requests that no remediator may ever send.
const forbidden = "forbidden"

// administration matches the methods that change users, roles, members, or whether authentication is enabled.
var administration = regexp.MustCompile(`^(User|Role|Member|Auth)(Add|Delete|Change|Grant|Revoke|Remove|Update|Promote|Enable|Disable)`)

// Request is a remediator request that modifies etcd.
type Request struct {
	Span       // lasts until the response arrives or the connection closes
	Remediator int
	Member     string
	Method     string           // gRPC method
	Step       string           // the kind of step that sends such requests
	Revision   int64            // target revision of a compaction
	Deletes    map[string]int64 // required mod revision for each deleted key, or 0 if unconditional
	Succeeded  bool             // etcd confirmed that it executed the request

	// What the members reported while the proxy held a request to defragment or disarm.
	Leader string
	Full   []string // members whose database takes at least 90% of the quota
}

// proxy sits between one remediator and one member. It forwards all bytes unchanged, using one
// upstream connection per client connection, and inspects the HTTP/2 frames as they pass through.
type proxy struct {
	run     *run
	server  *server
	member  string
	address string // the member's address
}

// calls are the open gRPC calls of a connection, by stream ID.
type calls map[uint32]*call

// call is a gRPC call in progress.
type call struct {
	method   string
	sent     []byte
	received []byte
	request  *Request // nil if the call only reads
}

// listen serves until ctx is canceled. It returns the URL for the remediator to connect to.
func (p *proxy) listen(ctx context.Context) (string, error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	context.AfterFunc(ctx, func() { listener.Close() })

	p.run.background.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			p.run.background.Go(func() { p.serve(ctx, client) })
		}
	})

	return "http://" + listener.Addr().String(), nil
}

// serve forwards one client connection to the member until either side closes it.
func (p *proxy) serve(ctx context.Context, client net.Conn) {
	defer client.Close()
	member, err := new(net.Dialer).DialContext(ctx, "tcp", p.address)
	if err != nil {
		return
	}
	defer member.Close()

	// Read enough to tell HTTP/2 from HTTP/1. This cannot block an HTTP/1 client, because every request is
	// longer than the HTTP/2 preface.
	head := make([]byte, len(http2.ClientPreface))
	if _, err := io.ReadFull(client, head); err != nil {
		return
	}
	if _, err := member.Write(head); err != nil {
		return
	}

	open := calls{}
	forward := func(to, from net.Conn, responses bool) {
		defer to.Close()
		if string(head) == http2.ClientPreface {
			p.copyFrames(to, from, open, responses)
		} else {
			_, _ = io.Copy(to, from)
		}
	}

	var directions sync.WaitGroup
	directions.Go(func() { forward(member, client, false) })
	directions.Go(func() { forward(client, member, true) })
	directions.Wait()

	for stream := range open {
		open.end(stream, false)
	}
}

// copyFrames copies one direction of a connection. It holds back the frame that completes a Request or,
// if responses is true, the frame that completes a Request's response.
func (p *proxy) copyFrames(to io.Writer, from io.Reader, open calls, responses bool) {
	inspect := p.inspectRequest
	if responses {
		inspect = inspectResponse
	}

	var raw bytes.Buffer
	framer := http2.NewFramer(nil, io.TeeReader(bufio.NewReader(from), &raw))
	framer.ReadMetaHeaders = hpack.NewDecoder(4096, nil) // HTTP/2's default header table size

	for {
		frame, err := framer.ReadFrame()
		if err != nil {
			return
		}

		p.run.mu.Lock()
		request := inspect(open, frame)
		p.run.mu.Unlock()

		if request != nil {
			p.run.hold(request, responses)
		}
		if p.server.disconnected.Load() {
			return
		}

		if _, err := raw.WriteTo(to); err != nil {
			return
		}
	}
}

// inspectRequest returns the request that a frame from the remediator completes, if any.
func (p *proxy) inspectRequest(open calls, frame http2.Frame) *Request {
	switch frame := frame.(type) {
	case *http2.MetaHeadersFrame:
		open[frame.StreamID] = &call{method: path.Base(frame.PseudoValue("path"))}

	case *http2.RSTStreamFrame:
		open.end(frame.StreamID, false)

	case *http2.DataFrame:
		if c := open[frame.StreamID]; c != nil {
			c.sent = append(c.sent, frame.Data()...)
			if frame.StreamEnded() {
				return p.record(c)
			}
		}
	}

	return nil
}

// inspectResponse returns the request whose response is completed by a frame from the member, if any.
func inspectResponse(open calls, frame http2.Frame) *Request {
	switch frame := frame.(type) {
	case *http2.DataFrame:
		if c := open[frame.StreamID]; c != nil && c.method == "Txn" {
			c.received = append(c.received, frame.Data()...)
		}

	case *http2.RSTStreamFrame:
		open.end(frame.StreamID, false)

	case *http2.MetaHeadersFrame:
		if frame.StreamEnded() {
			ok := slices.Contains(frame.Fields, hpack.HeaderField{Name: "grpc-status", Value: "0"})
			return open.end(frame.StreamID, ok)
		}
	}

	return nil
}

// end removes a finished call and returns its request, if it has one.
func (open calls) end(stream uint32, ok bool) *Request {
	c := open[stream]
	delete(open, stream)
	if c == nil || c.request == nil {
		return nil
	}

	c.request.To = time.Now()
	c.request.Succeeded = ok
	if ok && c.method == "Txn" {
		c.request.Succeeded = unmarshal(c.received, &pb.TxnResponse{}).GetSucceeded()
	}

	return c.request
}

// record adds a call to the facts and returns its request. It returns nil for read-only calls.
func (p *proxy) record(c *call) *Request {
	request := &Request{Span: Span{From: time.Now()}, Remediator: p.server.number, Member: p.member, Method: c.method}
	request.decode(c.sent)
	if request.Step == "" {
		return nil
	}

	c.request = request
	p.run.facts.Requests = append(p.run.facts.Requests, request)

	return request
}

// decode sets Step, Revision, and Deletes. Step stays empty for reads and for election requests.
func (r *Request) decode(body []byte) {
	switch r.Method {
	case "Defragment":
		r.Step = remediate.StepDefrag

	case "MoveLeader":
		r.Step = remediate.StepMoveLeader

	case "Compact":
		r.Step = remediate.StepCompact
		r.Revision = unmarshal(body, &pb.CompactionRequest{}).GetRevision()

	case "Alarm":
		alarm := unmarshal(body, &pb.AlarmRequest{})
		disarmsNoSpace := alarm.GetAction() == pb.AlarmRequest_DEACTIVATE && alarm.GetAlarm() == pb.AlarmType_NOSPACE
		if disarmsNoSpace {
			r.Step = remediate.StepDisarm
		} else if alarm.GetAction() != pb.AlarmRequest_GET {
			r.Step = forbidden
		}

	case "DeleteRange":
		r.addDelete(unmarshal(body, &pb.DeleteRangeRequest{}), nil)

	case "Txn":
		txn := unmarshal(body, &pb.TxnRequest{})
		for _, op := range txn.GetSuccess() {
			r.addDelete(op.GetRequestDeleteRange(), txn.GetCompare())
		}

	default:
		if administration.MatchString(r.Method) {
			r.Step = forbidden
		}
	}
}

// addDelete records the deletion of a Kubernetes key, along with the mod revision that conditions require the
// key to have. It ignores other keys, such as those of the election. A range that includes Kubernetes keys is
// recorded as an unconditional deletion of its first key.
func (r *Request) addDelete(op *pb.DeleteRangeRequest, conditions []*pb.Compare) {
	key := string(op.GetKey())
	end := string(op.GetRangeEnd())
	reachesRegistry := end == "\x00" || end > registry // "\x00" is the end of the keyspace
	spansRegistry := key < registry && reachesRegistry
	if !strings.HasPrefix(key, registry) && !spansRegistry {
		return
	}

	if r.Deletes == nil {
		r.Step = remediate.StepPrune
		r.Deletes = map[string]int64{}
	}

	r.Deletes[key] = 0
	if end != "" {
		return
	}
	for _, condition := range conditions {
		if string(condition.GetKey()) == key && condition.GetResult() == pb.Compare_EQUAL {
			r.Deletes[key] = condition.GetModRevision()
		}
	}
}

// unmarshal decodes the body of a unary call.
func unmarshal[M proto.Message](body []byte, message M) M {
	const prefixBytes = 5 // gRPC puts a compression flag and a four-byte length before the message
	if err := proto.Unmarshal(body[prefixBytes:], message); err != nil {
		panic(err) // otherwise, the checks would miss a request
	}

	return message
}
