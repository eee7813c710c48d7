// Package lan provides a virtual network for the nodes of a test run. Each host is a Linux network
// namespace. This process forwards all packets between them, and can drop or delay them per
// direction. The kernel removes the network when the process exits. It requires /dev/net/tun and
// permission to create network namespaces: root, possibly only within a user namespace.
package lan

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"sync"
	"time"
)

// Network connects hosts. It is safe for concurrent use.
type Network struct {
	hosts []*Host

	mu     sync.Mutex // guards paths, links and random
	paths  map[[2]int]Path
	links  map[[2]int]Link // by client and server
	random *rand.Rand
}

// Host is a namespace in which processes can run, with its own loopback interface and an address in
// the network.
type Host struct {
	// Address is its IPv4 address.
	Address string
	space   *namespace
	port    *os.File
}

// New creates a network of n hosts. The seed determines which packets are dropped.
func New(n int, seed uint64) (*Network, error) {
	w := &Network{paths: map[[2]int]Path{}, links: map[[2]int]Link{}, random: rand.New(rand.NewPCG(seed, 0x1A))}
	for i := range n {
		h := &Host{Address: address(i)}
		var err error
		if h.space, h.port, err = newNamespace(h.Address); err != nil {
			return nil, errors.Join(fmt.Errorf("lan: %w", err), w.Close())
		}
		w.hosts = append(w.hosts, h)
	}
	for i := range w.hosts {
		go w.forward(i)
	}
	return w, nil
}

// Possible returns the reason why no network can be created on this machine; nil if there is none.
func Possible() error {
	w, err := New(1, 0)
	if err != nil {
		return err
	}
	return w.Close()
}

// Addresses returns the range of the addresses of hosts. Each network has its own, which only its
// hosts can reach.
func Addresses() netip.Prefix { return netip.MustParsePrefix("10.83.0.0/24") }

func address(i int) string { return fmt.Sprintf("10.83.0.%d", i+1) }

// Host returns the host with index i.
func (w *Network) Host(i int) *Host { return w.hosts[i] }

// Set changes the path from one host to another. Delayed packets still arrive late.
func (w *Network) Set(from, to int, p Path) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.paths[[2]int{from, to}] = p
}

// SetLink changes the TCP connections that one host opens to another. For them it replaces the paths
// of Set.
func (w *Network) SetLink(client, server int, l Link) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.links[[2]int{client, server}] = l
}

// decide draws the fate of a packet.
func (w *Network) decide(from, to int, packet []byte) fate {
	w.mu.Lock()
	defer w.mu.Unlock()
	if tcp := segment(packet); tcp != nil {
		if l, ok := w.links[[2]int{from, to}]; ok && fromClient(tcp) {
			return l.Requests.decide(w.random)
		}
		if l, ok := w.links[[2]int{to, from}]; ok && !fromClient(tcp) {
			return l.Answers.decide(w.random)
		}
	}
	return w.paths[[2]int{from, to}].decide(w.random)
}

// maxPacket is the maximum size of a packet.
const maxPacket = 1 << 16

// forward forwards the packets of one host until its port is closed.
func (w *Network) forward(from int) {
	buffer := make([]byte, maxPacket)
	for {
		n, err := w.hosts[from].port.Read(buffer)
		if err != nil {
			return
		}
		packet := buffer[:n]
		to, ok := destination(packet)
		if !ok || to >= len(w.hosts) {
			continue
		}
		f := w.decide(from, to, packet)
		if f.truncated {
			packet = truncate(packet)
		}
		for _, delay := range f.delays {
			if delay == 0 {
				w.deliver(to, packet)
				continue
			}
			held := slices.Clone(packet)
			time.AfterFunc(delay, func() { w.deliver(to, held) })
		}
	}
}

// deliver sends a packet to a host. It drops the packet if the host cannot receive it.
func (w *Network) deliver(to int, packet []byte) { _, _ = w.hosts[to].port.Write(packet) }

// Close removes the hosts and disconnects their processes.
func (w *Network) Close() error {
	var all error
	for _, h := range w.hosts {
		all = errors.Join(all, h.port.Close(), h.space.close())
	}
	return all
}

// Start starts a command on the host.
func (h *Host) Start(cmd *exec.Cmd) error { return h.space.runInside(cmd.Start) }

// Dial connects from within the host, for example to its loopback interface, which paths do not
// affect.
func (h *Host) Dial(ctx context.Context, network, address string) (conn net.Conn, err error) {
	// The dialer resolves names on other threads, which are outside of the namespace.
	if _, err := netip.ParseAddrPort(address); err != nil {
		return nil, fmt.Errorf("lan: hosts have no names: %w", err)
	}
	err = h.space.runInside(func() error {
		conn, err = (&net.Dialer{}).DialContext(ctx, network, address)
		return err
	})
	return conn, err
}

// Listen opens a TCP port of the host for this process.
func (h *Host) Listen(address string) (l net.Listener, err error) {
	err = h.space.runInside(func() error {
		l, err = net.Listen("tcp", address)
		return err
	})
	return l, err
}
