// Package peers connects to the other servers of a cluster, by their ids.
package peers

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/apply"
	"github.com/weir-store/weir/cluster/gossip"
	"github.com/weir-store/weir/cluster/machine"
	"github.com/weir-store/weir/cluster/mux"
	"github.com/weir-store/weir/cluster/raftgroup"
	"github.com/weir-store/weir/cluster/trust"
)

// headStart is how long an address is tried before the next one is tried as well.
const headStart = 250 * time.Millisecond

var errNoAddress = errors.New("cluster: the server has no known address")

// Options configure a Dialer.
type Options struct {
	Group *raftgroup.Group
	Mux   *mux.Mux
	// Gossip is nil on a node without it.
	Gossip *gossip.Gossip
	// Machine contains the members before Raft runs.
	Machine machine.Machine
	// Address is the Raft address of this node.
	Address raft.ServerAddress
}

// Dialer finds the addresses of servers and connects to them.
type Dialer struct{ Options }

// NewDialer returns a dialer.
func NewDialer(o Options) *Dialer { return &Dialer{o} }

// Addresses returns the addresses of a server, the most recent source first: gossip, the
// server itself if it leads, and Raft's configuration, which only a leader can correct.
// None of them is proof; see Dial.
func (d *Dialer) Addresses(id raft.ServerID) (found []string) {
	if id == d.Group.Self {
		return []string{string(d.Address)}
	}
	add := func(address string) {
		if address != "" && !slices.Contains(found, address) {
			found = append(found, address)
		}
	}
	if d.Gossip != nil {
		for _, address := range d.Gossip.Addresses(string(id)) {
			add(address)
		}
	}
	if address, leader := d.Group.Leader(); leader == id {
		add(string(address))
	}
	for _, s := range d.Members() {
		if s.ID == id {
			add(string(s.Address))
		}
	}
	return found
}

// Members returns the members as this node knows them, even before Raft runs.
func (d *Dialer) Members() []raft.Server {
	if d.Group.Started() {
		return d.Group.Servers()
	}
	c, err := apply.DecodeConfiguration(d.Machine.Position().Configuration)
	if err != nil {
		return nil // reported when the node asks the members for their logs
	}
	return c.Servers
}

// DialAny connects to a server by its id, or to any node at an address.
func (d *Dialer) DialAny(ctx context.Context, protocol, peer string, admit mux.Admit) (net.Conn, error) {
	if id := raft.ServerID(peer); len(d.Addresses(id)) > 0 {
		return d.Dial(ctx, protocol, id, admit)
	}
	return d.Mux.Dial(ctx, protocol, peer, "", admit)
}

// Dial connects to a server at any of its addresses, including those that become known
// while it waits. The server must present the certificate of its node, and it rejects
// connections that are meant for another data directory. So a wrong address costs time and
// grants nothing.
func (d *Dialer) Dial(ctx context.Context, protocol string, id raft.ServerID, admit mux.Admit) (net.Conn, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type result struct {
		conn net.Conn
		err  error
	}
	results := make(chan result)
	var tried []string
	var errs []error
	for pending := 0; ; {
		changed := d.Changed()
		untried := slices.DeleteFunc(d.Addresses(id), func(address string) bool { return slices.Contains(tried, address) })
		var next <-chan time.Time
		if len(untried) > 0 {
			address := untried[0]
			tried = append(tried, address)
			pending++
			go func() {
				conn, err := d.Mux.Dial(ctx, protocol, address, string(id), d.Expect(id, address, admit))
				select {
				case results <- result{conn, err}:
				case <-ctx.Done():
					if err == nil {
						_ = conn.Close() // another address was faster
					}
				}
			}()
		}
		if pending == 0 {
			if len(errs) == 0 {
				return nil, errNoAddress
			}
			return nil, errors.Join(errs...)
		}
		if len(untried) > 1 {
			next = time.After(headStart)
		}
		select {
		case r := <-results:
			if r.err == nil {
				return r.conn, nil
			}
			pending--
			errs = append(errs, r.err)
		case <-changed:
		case <-next:
		case <-ctx.Done():
			return nil, errors.Join(append(errs, ctx.Err())...)
		}
	}
}

// Refuses reports whether the port of a server is closed at each of its addresses.
func (d *Dialer) Refuses(ctx context.Context, id raft.ServerID) bool {
	addresses := d.Addresses(id)
	return len(addresses) > 0 && !slices.ContainsFunc(addresses, func(address string) bool { return !d.Mux.Refuses(ctx, address) })
}

// Expect returns a check that admits the node of a server as long as the server has the
// address. Connections to a former address end with the next review: the machine behind it
// may have disappeared without closing them.
func (d *Dialer) Expect(id raft.ServerID, address string, admit mux.Admit) mux.Admit {
	return func(peer trust.Name) error {
		if peer.Node != raftgroup.NodeOf(id) {
			return fmt.Errorf("%w: %q answers at the address of %q", mux.ErrRefused, peer.Node, raftgroup.NodeOf(id))
		}
		if !slices.Contains(d.Addresses(id), address) {
			return fmt.Errorf("%w: %q has moved from %s", mux.ErrRefused, peer.Node, address)
		}
		return admit(peer)
	}
}

// Changed returns a channel that is closed by the next news from gossip; nil without it.
func (d *Dialer) Changed() <-chan struct{} {
	if d.Gossip == nil {
		return nil
	}
	return d.Gossip.Changed()
}
