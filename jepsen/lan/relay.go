package lan

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"time"
)

// retransmission is the time after which Linux first repeats a lost packet.
const retransmission = 200 * time.Millisecond

// Relay forwards TCP connections from a loopback address to a server. It needs no privileges, and
// imitates what the two ends observe of a Link: a cut holds the data back, and a loss delays it.
// Duplicates and reordering have no effect on a stream.
type Relay struct {
	listener net.Listener
	dial     func(ctx context.Context) (net.Conn, error)
	stop     context.CancelFunc
	running  sync.WaitGroup

	mu      sync.Mutex // guards the rest
	link    Link
	changed chan struct{} // closed when link changes
	random  *rand.Rand
}

// NewRelay listens on a free loopback port, and calls dial for each connection. The seed determines
// which data is delayed or truncated.
func NewRelay(seed uint64, dial func(ctx context.Context) (net.Conn, error)) (*Relay, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("lan: %w", err)
	}
	ctx, stop := context.WithCancel(context.Background())
	r := &Relay{listener: listener, dial: dial, stop: stop, changed: make(chan struct{}), random: rand.New(rand.NewPCG(seed, 0x1B))}
	r.running.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			r.running.Go(func() { r.serve(ctx, client) })
		}
	})
	return r, nil
}

// Address returns the address on which the relay listens.
func (r *Relay) Address() string { return r.listener.Addr().String() }

// Set changes how open and future connections are treated.
func (r *Relay) Set(l Link) {
	r.mu.Lock()
	defer r.mu.Unlock()
	close(r.changed)
	r.link, r.changed = l, make(chan struct{})
}

// Close closes the listener and all connections.
func (r *Relay) Close() error {
	r.stop()
	err := r.listener.Close()
	r.running.Wait()
	return err
}

// serve forwards a connection until one side ends it.
func (r *Relay) serve(ctx context.Context, client net.Conn) {
	server, err := r.dial(ctx)
	if err != nil {
		_ = client.Close() // this reports the error to the client
		return
	}
	ctx, end := context.WithCancel(ctx)
	r.running.Go(func() { defer end(); r.copy(ctx, server, client, func(l Link) Path { return l.Requests }) })
	r.running.Go(func() { defer end(); r.copy(ctx, client, server, func(l Link) Path { return l.Answers }) })
	<-ctx.Done()
	_ = errors.Join(client.Close(), server.Close()) // the connection is over in any case
}

// copy forwards one direction of a connection.
func (r *Relay) copy(ctx context.Context, to, from net.Conn, direction func(Link) Path) {
	buffer := make([]byte, maxPacket)
	for {
		n, err := from.Read(buffer)
		f, ok := r.await(ctx, direction) // a cut also holds back the end of the stream
		if err != nil || !ok {
			return
		}
		if f.truncated {
			n /= 2
		}
		if _, err := to.Write(buffer[:n]); err != nil || f.truncated {
			return
		}
	}
}

// await waits until the next piece of data may pass. It returns false if the context ends first.
func (r *Relay) await(ctx context.Context, direction func(Link) Path) (f fate, ok bool) {
	for {
		r.mu.Lock()
		f = direction(r.link).decide(r.random)
		changed := r.changed
		r.mu.Unlock()
		pause := retransmission
		if len(f.delays) > 0 {
			pause = f.delays[0]
		}
		if pause == 0 {
			return f, true
		}
		select {
		case <-ctx.Done():
			return f, false
		case <-changed:
		case <-time.After(pause):
			if len(f.delays) > 0 {
				return f, true
			}
		}
	}
}
