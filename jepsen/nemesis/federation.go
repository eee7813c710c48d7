package nemesis

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/weir-store/weir/internal/process"
	"github.com/weir-store/weir/jepsen/lan"
)

// Federation is a group of separate clusters whose federation listeners reach each other over links
// with faults. Those faults affect neither the traffic within a cluster nor its clients.
//
// The URLs of all nodes are loopback addresses of this machine, so every client and program can use
// them. Endpoints are not: connect to them only with Dial.
//
// With Options.Network, the nodes are hosts of one private network, and faults apply to packets.
// Otherwise each endpoint is a lan.Relay, which cannot distinguish its callers: the link that was
// set last for a cluster applies to all connections to it, including its own and the connections of Dial.
type Federation struct {
	Clusters []*Processes

	options Options
	network *lan.Network // nil on the loopback interface
	guest   *lan.Host    // the host of Dial and Listen

	mu     sync.Mutex // guards the rest, and the endpoints of the nodes
	relays [][]*lan.Relay
	port   int // the next port for a listener in the network
}

// federationPort is the default port of --federation-listen.
const federationPort = 8423

// LaunchFederation starts n clusters with the same options, in the folders a, b, … of Options.Dir,
// and waits until all nodes are ready. If Options.Network is not possible, they use the loopback
// interface. Connectors between them need allow_internal.
func LaunchFederation(ctx context.Context, n int, o Options) (_ *Federation, err error) {
	o.Network = o.Network && lan.Possible() == nil
	f := &Federation{options: o, relays: make([][]*lan.Relay, n), port: federationPort}
	defer func() {
		if err != nil {
			err = errors.Join(err, f.Close())
		}
	}()
	size := o.Nodes + o.Spare
	if o.Network {
		if f.network, err = lan.New(n*size+1, o.Seed); err != nil {
			return nil, fmt.Errorf("nemesis: %w", err)
		}
		f.guest = f.network.Host(n * size)
	}
	for c := range n {
		if err := f.add(c); err != nil {
			return nil, err
		}
	}
	group, ctx := errgroup.WithContext(ctx)
	for _, p := range f.Clusters {
		group.Go(func() error { return p.startAll(ctx) })
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	return f, nil
}

// ClusterName returns the name of a cluster of a federation: a, b, and so on.
func ClusterName(c int) string { return string(rune('a' + c)) }

// add configures a cluster without starting it.
func (f *Federation) add(c int) error {
	o := f.options
	o.Dir = filepath.Join(o.Dir, ClusterName(c))
	o.Env = append([]string{"WEIR_OUTBOUND_ALLOW=" + f.addresses().String()}, o.Env...)
	if err := os.MkdirAll(o.Dir, 0o700); err != nil {
		return fmt.Errorf("nemesis: %w", err)
	}
	p := &Processes{site: newSite(o), network: f.network, firstHost: c * (o.Nodes + o.Spare), federated: true}
	f.Clusters = append(f.Clusters, p)
	if err := p.configure(); err != nil {
		return err
	}
	for i := range p.nodes {
		if err := f.MoveEndpoint(c, i); err != nil {
			return err
		}
	}
	return nil
}

// addresses returns the range that contains all endpoints.
func (f *Federation) addresses() netip.Prefix {
	if f.network == nil {
		return netip.MustParsePrefix("127.0.0.1/32")
	}
	return lan.Addresses()
}

// Namespaces reports whether each node has its own network namespace.
func (f *Federation) Namespaces() bool { return f.network != nil }

// Endpoint returns the address that a node advertises to partners.
func (f *Federation) Endpoint(c, i int) string {
	n := f.Clusters[c].nodes[i]
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.endpoint.advertise
}

// endpoint contains the addresses of a federation listener.
type endpoint struct{ listen, advertise string }

// MoveEndpoint assigns a new endpoint to a node for its next start.
func (f *Federation) MoveEndpoint(c, i int) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	var e endpoint
	if f.network != nil {
		e.listen = f.nextAddress(f.Clusters[c].host(i))
		e.advertise = e.listen
	} else {
		free, err := process.FreeAddresses(1)
		if err != nil {
			return err
		}
		relay, err := lan.NewRelay(f.options.Seed, func(ctx context.Context) (net.Conn, error) { return f.Dial(ctx, "tcp", free[0]) })
		if err != nil {
			return err
		}
		f.relays[c] = append(f.relays[c], relay)
		e = endpoint{listen: free[0], advertise: relay.Address()}
	}
	n := f.Clusters[c].nodes[i]
	n.mu.Lock()
	defer n.mu.Unlock()
	n.endpoint = e
	return nil
}

// nextAddress returns an unused address of a host. The caller holds mu.
func (f *Federation) nextAddress(h *lan.Host) string {
	f.port++
	return net.JoinHostPort(h.Address, strconv.Itoa(f.port-1))
}

// Dial connects to an endpoint, or to a listener from Listen. It refuses all other hosts.
func (f *Federation) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	if at, err := netip.ParseAddrPort(address); err != nil || !f.addresses().Contains(at.Addr()) {
		return nil, fmt.Errorf("nemesis: %s is not an address of the federation", address)
	}
	if f.guest == nil {
		return (&net.Dialer{}).DialContext(ctx, network, address)
	}
	return f.guest.Dial(ctx, network, address)
}

// Listen opens a port that all nodes can reach, for a partner or proxy in this process. The caller
// closes it, after which its address is a closed port.
func (f *Federation) Listen() (net.Listener, error) {
	if f.guest == nil {
		return net.Listen("tcp", "127.0.0.1:0")
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.guest.Listen(f.nextAddress(f.guest))
}

// SetLink changes the connections that one cluster opens to another, including open ones.
func (f *Federation) SetLink(from, to int, l lan.Link) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, relay := range f.relays[to] {
		relay.Set(l)
	}
	if f.network == nil {
		return
	}
	clients, servers := f.Clusters[from], f.Clusters[to]
	for i := range clients.nodes {
		for k := range servers.nodes {
			f.network.SetLink(clients.firstHost+i, servers.firstHost+k, l)
		}
	}
}

// Disturb applies a path to all packets between two clusters.
func (f *Federation) Disturb(a, b int, p lan.Path) {
	f.SetLink(a, b, lan.Link{Requests: p, Answers: p})
	f.SetLink(b, a, lan.Link{Requests: p, Answers: p})
}

// Cut drops all packets between two clusters.
func (f *Federation) Cut(a, b int) { f.Disturb(a, b, cut) }

// CutOneWay prevents one cluster from calling another. Calls in the other direction still work.
func (f *Federation) CutOneWay(from, to int) {
	f.SetLink(from, to, lan.Link{Requests: cut, Answers: cut})
}

// Heal resets all links between the clusters.
func (f *Federation) Heal() {
	for a := range f.Clusters {
		for b := range a {
			f.Disturb(a, b, whole)
		}
	}
}

// Close kills all nodes and removes everything except their data and logs.
func (f *Federation) Close() (all error) {
	for c, p := range f.Clusters {
		all = errors.Join(all, p.Close())
		for _, relay := range f.relays[c] {
			all = errors.Join(all, relay.Close())
		}
	}
	if f.network != nil {
		all = errors.Join(all, f.network.Close())
	}
	return all
}
