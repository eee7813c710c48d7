// Package forward carries calls between nodes: many at a time over one connection per peer,
// each with a deadline. A fault that the peer returns arrives as the same fault. If the
// connection fails, the error shows whether the call may have been carried out.
package forward

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/internal/span"
)

// Errors of the connection, as opposed to faults that the peer returns.
var (
	// ErrUnreached reports that the peer has not received the call.
	ErrUnreached = errors.New("forward: the peer was not reached")
	// ErrLost reports that the call may have been carried out, but was not answered.
	ErrLost = errors.New("forward: no answer")
)

// Dial opens a connection to the node at an address.
type Dial func(ctx context.Context, addr string) (net.Conn, error)

// Client calls other nodes. It is safe for concurrent use.
type Client struct {
	dial   Dial
	mu     sync.Mutex
	peers  map[string]*peer
	closed bool
}

// NewClient returns a client that opens connections when it needs them.
func NewClient(dial Dial) *Client { return &Client{dial: dial, peers: map[string]*peer{}} }

// Call calls a method of the node at addr. A deadline in ctx is passed on. The handler receives the pieces of the payload joined.
func (c *Client) Call(ctx context.Context, addr, method string, payload ...[]byte) ([]byte, error) {
	reply, _, err := c.Ask(ctx, addr, method, payload...)
	return reply, err
}

// Ask is Call, and also returns the connection on which the answer came.
func (c *Client) Ask(ctx context.Context, addr, method string, payload ...[]byte) ([]byte, net.Conn, error) {
	p, err := c.peer(ctx, addr)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", ErrUnreached, err)
	}
	parent := span.Pass(ctx)
	if parent != "" {
		reply, err := p.call(ctx, method+" "+parent, payload)
		if !fault.Is(err, fault.FeatureLevel) {
			return reply, p.conn, err
		}
		// A node of the version before takes that for the name of a method, and does nothing.
	}
	reply, err := p.call(ctx, method, payload)
	return reply, p.conn, err
}

// Close closes every connection; calls in progress are lost.
func (c *Client) Close() error {
	c.mu.Lock()
	c.closed = true
	peers := c.peers
	c.peers = map[string]*peer{}
	c.mu.Unlock()
	for _, p := range peers {
		p.fail(net.ErrClosed)
	}
	return nil
}

// Disconnect closes the connection to an address, or stops opening it. Its calls in progress are lost, also those that
// wait for the peer to read. The next call opens a new connection.
func (c *Client) Disconnect(addr string, cause error) {
	c.mu.Lock()
	p := c.peers[addr]
	c.mu.Unlock()

	if p != nil {
		p.fail(cause)
	}
}

// peer returns the live connection to an address, or opens one. Simultaneous callers share
// the new connection.
func (c *Client) peer(ctx context.Context, addr string) (*peer, error) {
	c.mu.Lock()
	if c.closed {
		c.mu.Unlock()
		return nil, net.ErrClosed
	}
	p := c.peers[addr]
	fresh := p == nil || p.broken()
	var dialing context.Context
	if fresh {
		p = &peer{opened: make(chan struct{}), ended: make(chan struct{}), pending: map[uint64]chan frame{}}
		dialing, p.stopDial = context.WithCancel(ctx)
		defer p.stopDial()
		c.peers[addr] = p
	}
	c.mu.Unlock()
	if fresh {
		if conn, err := c.dial(dialing, addr); err != nil {
			p.fail(err)
		} else {
			p.begin(conn)
		}
		close(p.opened)
	}
	select {
	case <-p.opened:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if p.broken() {
		return nil, p.err
	}
	return p, nil
}

// peer is a connection and the calls that wait for answers on it.
type peer struct {
	opened   chan struct{} // closed when conn is set or dialing failed
	conn     net.Conn
	sender   *sender // of conn
	stopDial context.CancelFunc

	mu      sync.Mutex
	pending map[uint64]chan frame
	next    uint64
	ended   chan struct{} // closed when the connection can no longer be used
	err     error         // why; set before ended is closed
}

func (p *peer) broken() bool {
	select {
	case <-p.ended:
		return true
	default:
		return false
	}
}

// begin starts to use the connection, unless the client was closed meanwhile.
func (p *peer) begin(conn net.Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.broken() {
		_ = conn.Close() // nothing was sent
		return
	}
	p.conn, p.sender = conn, newSender(conn)
	go p.receive()
}

// fail closes the connection, once.
func (p *peer) fail(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.broken() {
		return
	}
	p.err = err
	close(p.ended)
	p.stopDial()
	if p.conn != nil {
		_ = p.conn.Close() // the connection is of no further use
	}
}

func (p *peer) receive() {
	r := bufio.NewReader(p.conn)
	for {
		f, err := readFrame(r)
		if err != nil {
			p.fail(err)
			return
		}
		p.mu.Lock()
		waiting := p.pending[f.id]
		delete(p.pending, f.id)
		p.mu.Unlock()
		if waiting != nil {
			waiting <- f // has room for the one answer
		}
	}
}

func (p *peer) send(f frame) error {
	p.mu.Lock()
	calls := len(p.pending)
	p.mu.Unlock()
	err := p.sender.send(f, calls)
	if err != nil {
		p.fail(err)
	}
	return err
}

func (p *peer) call(ctx context.Context, method string, payload [][]byte) ([]byte, error) {
	body := call{method: method}
	if deadline, ok := ctx.Deadline(); ok {
		body.milliseconds = uint64(max(time.Until(deadline).Milliseconds(), 1))
	}
	answer := make(chan frame, 1)
	p.mu.Lock()
	p.next++
	id := p.next
	p.pending[id] = answer
	p.mu.Unlock()
	defer func() {
		p.mu.Lock()
		delete(p.pending, id)
		p.mu.Unlock()
	}()
	// From here on bytes may have reached the peer, even if the write fails.
	if err := p.send(frame{kind: kindCall, id: id, body: body.encode(), rest: payload}); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrLost, err)
	}
	select {
	case f := <-answer:
		return decodeAnswer(f)
	case <-p.ended:
		return nil, fmt.Errorf("%w: %w", ErrLost, p.err)
	case <-ctx.Done():
		go func() { _ = p.send(frame{kind: kindCancel, id: id}) }() // saves the peer work
		return nil, fmt.Errorf("%w: %w", ErrLost, ctx.Err())
	}
}

func decodeAnswer(f frame) ([]byte, error) {
	switch f.kind {
	case kindReply:
		return f.body, nil
	case kindFault:
		var answered fault.Fault
		if err := json.Unmarshal(f.body, &answered); err != nil {
			return nil, fmt.Errorf("%w: unreadable fault: %w", ErrLost, err)
		}
		return nil, &answered
	default:
		return nil, fmt.Errorf("%w: %w: kind %d", ErrLost, errFrame, f.kind)
	}
}
