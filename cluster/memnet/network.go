// Package memnet is a network inside one process whose paths can be cut, held and delayed,
// each direction separately. The real protocols run over it, so tests use the same code as on
// a real network.
package memnet

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"syscall"
	"time"

	"github.com/weir-store/weir/cluster/wakeup"
)

// ErrRefused is returned by a dial over a path that is cut, or to an address without a
// listener.
var ErrRefused = errors.New("memnet: connection refused")

// Network connects hosts, which are named by the address they listen on.
type Network struct {
	mu        sync.Mutex
	listeners map[string]*listener
	paths     map[[2]string]*Path
	ports     int
}

// New returns a network without hosts in which every path is open.
func New() *Network {
	return &Network{listeners: map[string]*listener{}, paths: map[[2]string]*Path{}}
}

// Listen opens a listener on an unused address.
func (n *Network) Listen(addr string) (net.Listener, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if _, taken := n.listeners[addr]; taken {
		return nil, fmt.Errorf("memnet: address %s is in use", addr)
	}
	l := &listener{network: n, addr: address(addr), queue: make(chan net.Conn), closed: make(chan struct{})}
	n.listeners[addr] = l
	return l, nil
}

// Dialer returns the dial function of the host with the given address.
func (n *Network) Dialer(from string) func(ctx context.Context, to string) (net.Conn, error) {
	return func(ctx context.Context, to string) (net.Conn, error) { return n.dial(ctx, nil, from, to) }
}

// dial dials for a host; nil stands for an address that never goes away.
func (n *Network) dial(ctx context.Context, host *Host, from, to string) (net.Conn, error) {
	path := n.Path(from, to)
	n.mu.Lock()
	l := n.listeners[to]
	n.ports++
	local := address(fmt.Sprintf("%s#%d", from, n.ports))
	n.mu.Unlock()
	if l == nil {
		return nil, fmt.Errorf("%w: %s has no listener: %w", ErrRefused, to, syscall.ECONNREFUSED)
	}
	near, far, err := path.connect(host, local, l.addr, l)
	if err != nil {
		return nil, err
	}
	select {
	case l.queue <- far:
		return near, nil
	case <-l.closed:
		err = fmt.Errorf("%w: %s is closing", ErrRefused, to)
	case <-ctx.Done():
		err = ctx.Err()
	}
	return nil, errors.Join(err, near.Close())
}

// Path returns the path of the connections that dialer opens to target. Neither of the two
// has to exist yet.
func (n *Network) Path(dialer, target string) *Path {
	n.mu.Lock()
	defer n.mu.Unlock()
	k := [2]string{dialer, target}
	p := n.paths[k]
	if p == nil {
		p = &Path{conns: map[*connection]struct{}{}}
		n.paths[k] = p
	}
	return p
}

// Cut cuts every path between the two groups, in both directions.
func (n *Network) Cut(group, other []string) {
	n.between(group, other, (*Path).Cut)
}

// Heal opens every path between the two groups.
func (n *Network) Heal(group, other []string) {
	n.between(group, other, (*Path).Heal)
}

func (n *Network) between(group, other []string, act func(*Path)) {
	for _, a := range group {
		for _, b := range other {
			act(n.Path(a, b))
			act(n.Path(b, a))
		}
	}
}

// Shape sets what happens to all bytes that one host sends to another, whichever of the two
// opened the connection.
func (n *Network) Shape(from, to string, s Shape) {
	out, back := n.Path(from, to), n.Path(to, from)
	out.set(func() { out.requests = s })
	back.set(func() { back.replies = s })
}

// Path carries the connections that one host opened to another. Requests are
// the bytes that the dialer writes, replies those that it reads.
type Path struct {
	mu       sync.Mutex
	cut      bool
	requests Shape
	replies  Shape
	conns    map[*connection]struct{}
	changed  wakeup.Signal
}

// Shape defines what happens to the bytes of one direction.
type Shape struct {
	// Held keeps them from arriving.
	Held bool
	// Delay is how long they travel, Jitter the largest random addition.
	Delay, Jitter time.Duration
	// Loss is the share of writes that must be sent again. As on TCP, nothing is lost for good
	// and the order is kept: what follows waits.
	Loss float64
	// Random returns random numbers in [0, 1) for jitter and loss, which need it. It is called
	// under the lock of the path.
	Random func() float64
}

// resend is how long a sender waits before it sends again, twice as long each time, and
// resends the maximum number of attempts.
const (
	resend  = 200 * time.Millisecond
	resends = 5
)

// travel returns how long the bytes of one write are in transit.
func (s *Shape) travel() time.Duration {
	d := s.Delay
	if s.Random == nil {
		return d
	}
	if s.Jitter > 0 {
		d += time.Duration(s.Random() * float64(s.Jitter))
	}
	for n := range resends {
		if s.Loss == 0 || s.Random() >= s.Loss {
			break
		}
		d += resend << n
	}
	return d
}

// Cut breaks the open connections and rejects new ones until Heal.
func (p *Path) Cut() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cut = true
	p.broken()
}

// Heal undoes Cut, holds and delays; bytes that were held arrive.
func (p *Path) Heal() {
	p.set(func() { p.cut, p.requests, p.replies = false, Shape{}, Shape{} })
}

// HoldRequests keeps what the dialer writes from arriving until Release.
func (p *Path) HoldRequests() { p.set(func() { p.requests.Held = true }) }

// HoldReplies keeps what the target writes from arriving until Release.
func (p *Path) HoldReplies() { p.set(func() { p.replies.Held = true }) }

// ReleaseReplies lets replies pass again, those that were held first.
func (p *Path) ReleaseReplies() { p.set(func() { p.replies.Held = false }) }

// Delay makes bytes written from now on arrive that much later.
func (p *Path) Delay(requests, replies time.Duration) {
	p.set(func() { p.requests.Delay, p.replies.Delay = requests, replies })
}

// AwaitHeldReplies waits until at least n bytes of replies are held.
func (p *Path) AwaitHeldReplies(ctx context.Context, n int) error {
	for {
		p.mu.Lock()
		held, changed := 0, p.changed.Next()
		for c := range p.conns {
			held += c.toDialer.size()
		}
		p.mu.Unlock()
		if held >= n {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (p *Path) set(change func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change()
	p.wake()
}

// wake notifies all connections and callers. The lock is held.
func (p *Path) wake() {
	for c := range p.conns {
		c.announce()
	}
	p.changed.Broadcast()
}

// broken breaks the open connections. The lock is held.
func (p *Path) broken() {
	for c := range p.conns {
		c.broken = true
	}
	p.wake()
}

func (p *Path) connect(from *Host, local, remote net.Addr, to *listener) (near, far *end, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.cut:
		return nil, nil, fmt.Errorf("%w: the path to %s is cut", ErrRefused, remote)
	case from != nil && from.gone(), to.gone():
		return nil, nil, fmt.Errorf("%w: one of the two hosts is gone", ErrRefused)
	}
	c := &connection{path: p}
	p.conns[c] = struct{}{}
	near = &end{c: c, in: &c.toDialer, out: &c.toTarget, inRule: &p.replies, outRule: &p.requests, local: local, remote: remote}
	far = &end{c: c, in: &c.toTarget, out: &c.toDialer, inRule: &p.requests, outRule: &p.replies, local: remote, remote: local}
	return near, far, nil
}

type address string

func (a address) Network() string { return "memnet" }
func (a address) String() string  { return string(a) }

type listener struct {
	network *Network
	addr    address
	queue   chan net.Conn
	once    sync.Once
	closed  chan struct{}
}

func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.queue:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *listener) Close() error {
	l.once.Do(func() {
		l.network.mu.Lock()
		if l.network.listeners[string(l.addr)] == l {
			delete(l.network.listeners, string(l.addr))
		}
		l.network.mu.Unlock()
		close(l.closed)
	})
	return nil
}

func (l *listener) gone() bool {
	select {
	case <-l.closed:
		return true
	default:
		return false
	}
}

func (l *listener) Addr() net.Addr { return l.addr }
