package forward

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net"
	"strings"
	"sync"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/internal/buffer"
	"github.com/weir-store/weir/internal/span"
)

// perConnection is the number of calls of one peer that are carried out at once. It is far above the number of commands that may
// wait on the leader, so that they cannot hold up the calls of other tenants.
const perConnection = 64 << 10

// Handler carries out a call of the node with the given node-id. An error that is not a
// fault reaches the caller as an internal one.
type Handler func(ctx context.Context, node string, payload []byte) ([]byte, error)

// Server answers the calls of other nodes.
type Server struct {
	// Tracer traces the calls that are part of a trace; nil for none.
	Tracer trace.Tracer
	// Reuse releases the memory of each payload and reply after the answer. The handlers must keep and share neither.
	Reuse bool

	handlers map[string]Handler
	log      *slog.Logger
	ctx      context.Context
	cancel   context.CancelFunc
	running  sync.WaitGroup
}

// NewServer returns a server with these handlers, by method.
func NewServer(handlers map[string]Handler, log *slog.Logger) *Server {
	s := &Server{handlers: handlers, log: log}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	return s
}

// peered is a connection that knows the node-id of its peer.
type peered interface{ Peer() string }

// Serve accepts connections, which must have the method Peer, until the listener closes.
func (s *Server) Serve(l net.Listener) {
	for {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		s.running.Go(func() { s.serve(conn) })
	}
}

// Close cancels the calls in progress and waits for them. The owner of the listener must
// close the connections first.
func (s *Server) Close() {
	s.cancel()
	s.running.Wait()
}

// session is one connection of a peer.
type session struct {
	server  *Server
	conn    net.Conn
	node    string
	sender  *sender
	mu      sync.Mutex
	cancels map[uint64]context.CancelFunc
	calls   sync.WaitGroup
}

func (s *Server) serve(conn net.Conn) {
	p := &session{server: s, conn: conn, sender: newSender(conn), node: conn.(peered).Peer(), cancels: map[uint64]context.CancelFunc{}}
	ctx, cancel := context.WithCancel(s.ctx)
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() }) // ends the read below
	err := p.receive(ctx)
	cancel() // no caller waits for the answers
	p.calls.Wait()
	stop()
	_ = conn.Close() // the peer is gone or broke the protocol
	if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, net.ErrClosed) {
		s.log.Warn("connection of a peer ended", "peer", p.node, "error", err)
	}
}

func (p *session) receive(ctx context.Context) error {
	r := bufio.NewReader(p.conn)
	slots := make(chan struct{}, perConnection)
	for {
		f, err := readFrame(r)
		if err != nil {
			return err
		}
		switch f.kind {
		case kindCancel:
			p.mu.Lock()
			if cancel := p.cancels[f.id]; cancel != nil {
				cancel()
			}
			p.mu.Unlock()
		case kindCall:
			c, err := decodeCall(f.body)
			if err != nil {
				return err
			}
			slots <- struct{}{}
			callCtx, done := p.begin(ctx, f.id, c)
			p.calls.Go(func() {
				defer func() { <-slots }()
				defer done()
				p.answer(callCtx, f.id, c)
				if p.server.Reuse {
					buffer.Release(f.body)
				}
			})
		default:
			return errFrame
		}
	}
}

// begin returns the context of a call. It ends at the caller's deadline, when the caller
// cancels, and with the connection.
func (p *session) begin(ctx context.Context, id uint64, c call) (context.Context, func()) {
	var cancel context.CancelFunc
	if c.milliseconds > 0 {
		const day = uint64(24 * time.Hour / time.Millisecond)
		ctx, cancel = context.WithTimeout(ctx, time.Duration(min(c.milliseconds, day))*time.Millisecond)
	} else {
		ctx, cancel = context.WithCancel(ctx)
	}
	p.mu.Lock()
	p.cancels[id] = cancel
	p.mu.Unlock()
	return ctx, func() {
		p.mu.Lock()
		delete(p.cancels, id)
		p.mu.Unlock()
		cancel()
	}
}

// handle carries out a call as part of its caller's trace.
func (p *session) handle(ctx context.Context, c call) (reply []byte, err error) {
	method, parent, _ := strings.Cut(c.method, " ")
	handler := p.server.handlers[method]
	if handler == nil {
		return nil, fault.New(fault.FeatureLevel, "this node does not know the call")
	}
	if parent != "" && p.server.Tracer != nil {
		var s trace.Span
		ctx, s = p.server.Tracer.Start(span.Take(ctx, parent), "peer "+method, trace.WithSpanKind(trace.SpanKindServer))
		defer func() { span.End(s, err) }()
	}
	return handler(ctx, p.node, c.payload)
}

func (p *session) answer(ctx context.Context, id uint64, c call) {
	reply := frame{kind: kindReply, id: id}
	var err error
	reply.body, err = p.handle(ctx, c)
	if err != nil {
		f, ok := fault.Of(err)
		if !ok {
			p.server.log.Error("call from a peer failed", "peer", p.node, "method", c.method, "error", err)
			f = fault.InternalOf(err)
		}
		reply.kind = kindFault
		if reply.body, err = json.Marshal(f); err != nil {
			p.server.log.Error("failed to encode a fault", "method", c.method, "error", err)
			return
		}
	}
	p.mu.Lock()
	calls := len(p.cancels)
	p.mu.Unlock()
	err = p.sender.send(reply, calls)
	if p.server.Reuse {
		buffer.Release(reply.body)
	}
	if err != nil {
		_ = p.conn.Close() // half a frame cannot be used: the caller learns that the answer is lost
	}
}

// Decode reads the payload of a call as JSON.
func Decode(payload []byte, into any) error {
	if json.Unmarshal(payload, into) != nil {
		return fault.New(fault.MalformedRequest, "the call cannot be read")
	}
	return nil
}

// JSON returns the handler of a method whose payload and result are JSON.
func JSON[In, Out any](handle func(context.Context, In) (Out, error)) Handler {
	return func(ctx context.Context, _ string, payload []byte) ([]byte, error) {
		var in In
		if err := Decode(payload, &in); err != nil {
			return nil, err
		}
		out, err := handle(ctx, in)
		if err != nil {
			return nil, err
		}
		return json.Marshal(out)
	}
}
