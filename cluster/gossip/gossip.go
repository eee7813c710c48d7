// Package gossip finds the other nodes and whether they are alive. It grants nothing: Raft's
// configuration contains the members, and certificates on another port prove which nodes
// belong to the cluster.
package gossip

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

const (
	// reclaim is how long a name stays bound to the address of a dead node. A node counts as
	// dead after several seconds of silence, so this need not be long.
	reclaim = time.Second
	// leaveTimeout bounds the announcement that this node leaves.
	leaveTimeout = time.Second
)

// Meta is the announcement of a node. Encoded it has at most 512 bytes.
type Meta struct {
	// Server is the Raft server id.
	Server string `json:"s"`
	// Cluster is the cluster's id; empty while the node belongs to none.
	Cluster string `json:"c,omitempty"`
	// Level is the newest feature level that the node knows.
	Level uint64 `json:"l,omitempty"`
	// Address is its cluster address, HTTP its address for clients.
	Address string `json:"a"`
	HTTP    string `json:"h,omitempty"`
	// Local is the IP address of the machine if it differs from the one announced for gossip,
	// which may come from an outdated name. This package sets it.
	Local string `json:"i,omitempty"`
	// Expect is the number of nodes that form a new cluster; 0 if the node does not take part.
	Expect int `json:"e,omitempty"`
	// Sees identifies the set of nodes with which it would form the cluster.
	Sees string `json:"v,omitempty"`
}

// Config configures the gossip of a node.
type Config struct {
	// Bind is the host:port to listen on. Port 0 takes a free one.
	Bind string
	// Advertise is the host:port to announce; if it is empty, the address that is listened on.
	// A name is resolved again and again. Until that succeeds, the address that is listened on
	// is announced.
	Advertise string
	// Keys encrypt the gossip; messages are sent with the first one. Each has 16, 24 or 32 bytes.
	Keys [][]byte
	// Seeds are gossip addresses of other nodes. Names are resolved at each attempt.
	Seeds []string
	// Memory is the file that stores the addresses of the other nodes for the next start; empty
	// for none.
	Memory string
	// Resolver resolves names; nil for the system resolver.
	Resolver *net.Resolver
	Meta     Meta
	// Heard receives what other nodes Tell and must not keep the slice; nil ignores it.
	Heard func(message []byte)
	Log   *slog.Logger
}

// Gossip is a running member.
type Gossip struct {
	ring      *memberlist.Keyring
	transport *transport
	log       *slog.Logger
	heard     func(message []byte)
	stop      context.CancelFunc
	done      sync.WaitGroup
	// updating serializes the calls of UpdateNode, which reads and writes the address of this node.
	updating sync.Mutex

	mu      sync.Mutex
	list    *memberlist.Memberlist // replaced when this node moves
	meta    Meta
	addr    string                        // announced by this node
	paths   map[string]memberlist.Address // of the other live nodes, by server id
	peers   map[string]Meta               // of the live nodes, by server id
	last    map[string][]string           // the last cluster addresses of all other nodes, by server id
	changed chan struct{}                 // closed and replaced when a member changes
	// conflicts are the second addresses that were reported, by server id.
	conflicts map[string]string
}

// Start joins the gossip in the background and returns immediately.
func Start(c Config) (*Gossip, error) {
	if len(c.Keys) == 0 {
		return nil, errors.New("gossip: no key given")
	}
	ring, err := memberlist.NewKeyring(c.Keys, c.Keys[0])
	if err != nil {
		return nil, fmt.Errorf("gossip: keys: %w", err)
	}
	if c.Resolver == nil {
		c.Resolver = net.DefaultResolver
	}
	ctx, cancel := context.WithCancel(context.Background())
	g := &Gossip{
		ring: ring, log: c.Log, heard: c.Heard, stop: cancel, meta: c.Meta,
		paths: map[string]memberlist.Address{}, peers: map[string]Meta{}, last: map[string][]string{}, conflicts: map[string]string{}, changed: make(chan struct{}),
	}
	if g.transport, err = listen(ctx, c.Resolver, c.Bind, c.Log); err != nil {
		cancel()
		return nil, err
	}
	s, err := newSeeker(g, c)
	if err == nil {
		s.locate(ctx)
		g.list, err = g.create()
	}
	if err != nil {
		cancel()
		return nil, errors.Join(err, g.transport.NetTransport.Shutdown())
	}
	g.done.Go(func() { s.run(ctx) })
	return g, nil
}

// create starts memberlist at the current address.
func (g *Gossip) create() (*memberlist.Memberlist, error) {
	conf := memberlist.DefaultLANConfig()
	// The server id, because two nodes may share a host name.
	conf.Name = g.meta.Server
	// A constant, because the cluster's id is unknown before the cluster is formed.
	conf.Label = "weir"
	conf.DeadNodeReclaimTime = reclaim
	conf.Delegate, conf.Events, conf.Conflict = g, g, g
	conf.Merge, conf.Alive = g, g
	conf.LogOutput = lines{g.log}
	conf.Keyring, conf.Transport = g.ring, g.transport
	list, err := memberlist.Create(conf)
	if err != nil {
		return nil, fmt.Errorf("gossip: start: %w", err)
	}
	return list, nil
}

// move announces another address of this node. To the other nodes it leaves and comes back:
// they accept no other address of a live node.
func (g *Gossip) move() error {
	old := g.members()
	if err := old.Leave(leaveTimeout); err != nil {
		g.log.Debug("left without an announcement", "error", err)
	}
	if err := old.Shutdown(); err != nil {
		return fmt.Errorf("gossip: stop: %w", err)
	}
	g.mu.Lock()
	clear(g.peers) // the other nodes announce themselves again
	clear(g.paths)
	g.announce()
	g.mu.Unlock()
	list, err := g.create()
	if err != nil {
		return err
	}
	g.mu.Lock()
	g.list = list
	g.mu.Unlock()
	return g.update() // it may have changed since create
}

func (g *Gossip) members() *memberlist.Memberlist {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.list
}

// Addr returns the address that this member announces.
func (g *Gossip) Addr() string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.addr
}

// Update changes what this node announces about itself.
func (g *Gossip) Update(change func(*Meta)) error {
	g.mu.Lock()
	before := g.meta
	change(&g.meta)
	same := g.meta == before
	g.mu.Unlock()
	if same {
		return nil
	}
	return g.update()
}

func (g *Gossip) update() error {
	g.updating.Lock()
	defer g.updating.Unlock()

	if err := g.members().UpdateNode(leaveTimeout); err != nil {
		return fmt.Errorf("gossip: update: %w", err)
	}
	return nil
}

// Peers returns what the live nodes, including this one, announce, sorted by server id.
func (g *Gossip) Peers() []Meta {
	g.mu.Lock()
	defer g.mu.Unlock()
	peers := []Meta{g.meta}
	for id, meta := range g.peers {
		if id != g.meta.Server {
			peers = append(peers, meta)
		}
	}
	slices.SortFunc(peers, func(a, b Meta) int { return strings.Compare(a.Server, b.Server) })
	return peers
}

// Tell sends a message of at most 1,200 bytes to all other live nodes. It may get lost.
func (g *Gossip) Tell(message []byte) {
	g.mu.Lock()
	paths, list := slices.Collect(maps.Values(g.paths)), g.list
	g.mu.Unlock()
	for _, path := range paths {
		if err := list.SendToAddress(path, message); err != nil {
			g.log.Debug("failed to send a message", "address", path.Addr, "error", err)
		}
	}
}

// Addresses returns possible addresses of a server's cluster port: the one that the server
// last announced, and the same port at the IP addresses that it has for gossip and on its
// machine, which need no name service. It includes servers that are silent now.
func (g *Gossip) Addresses(server string) []string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.last[server]
}

// Changed returns a channel that is closed by the next change of a peer.
func (g *Gossip) Changed() <-chan struct{} {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.changed
}

// Close announces that this node leaves, and stops.
func (g *Gossip) Close() error {
	g.stop()
	g.done.Wait()
	if g.transport.closing.Swap(true) {
		return nil
	}
	if err := g.list.Leave(leaveTimeout); err != nil {
		g.log.Debug("left without an announcement", "error", err)
	}
	if err := g.list.Shutdown(); err != nil {
		return fmt.Errorf("gossip: stop: %w", err)
	}
	return nil
}

// Rekey replaces the keys; messages are sent with the first one. It adds all keys before it
// uses the first, and removes the old ones after that.
func (g *Gossip) Rekey(keys [][]byte) error {
	if len(keys) == 0 {
		return errors.New("gossip: no key given")
	}

	for _, key := range keys {
		if err := g.ring.AddKey(key); err != nil {
			return fmt.Errorf("gossip: keys: %w", err)
		}
	}

	if err := g.useOnly(keys); err != nil {
		return fmt.Errorf("gossip: keys: %w", err)
	}
	return nil
}

// useOnly selects the first of the keys, and removes all other keys than these from the ring.
//
// RemoveKey shifts the later keys within a slice that receivers read without a lock, so it is safe only for the last
// key. UseKey copies the slice, and moves a key to the front.
func (g *Gossip) useOnly(keys [][]byte) error {
	isOld := func(key []byte) bool {
		return !slices.ContainsFunc(keys, func(current []byte) bool { return bytes.Equal(current, key) })
	}

	for {
		ring := g.ring.GetKeys()
		if !slices.ContainsFunc(ring, isOld) {
			return g.ring.UseKey(keys[0])
		}

		var err error
		if last := ring[len(ring)-1]; isOld(last) {
			err = g.ring.RemoveKey(last)
		} else {
			err = g.ring.UseKey(last)
		}
		if err != nil {
			return err
		}
	}
}

// Keys returns the current keys; messages are sent with the first one.
func (g *Gossip) Keys() [][]byte { return g.ring.GetKeys() }

// Seeds returns the gossip addresses of the live nodes, including this one.
func (g *Gossip) Seeds() []string {
	g.mu.Lock()
	defer g.mu.Unlock()

	addresses := []string{g.addr}
	for _, path := range g.paths {
		addresses = append(addresses, path.Addr)
	}
	slices.Sort(addresses)
	return addresses
}
