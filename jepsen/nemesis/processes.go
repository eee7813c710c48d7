package nemesis

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"syscall"

	"github.com/weir-store/weir/internal/process"
	"github.com/weir-store/weir/jepsen/lan"
)

// Processes is a cluster of `weir serve` processes on this machine.
type Processes struct {
	site
	nodes   []*node
	network *lan.Network // nil if the nodes share the loopback interface
	// federated reports that the cluster is part of a Federation, which owns the network. Its nodes
	// are the hosts from firstHost on.
	federated bool
	firstHost int
}

// node is a node with the configuration for its next start.
type node struct {
	*process.Node
	at   nodeAddresses
	args []string // without addresses
	env  []string
	// api forwards from the loopback interface of this machine to the API in a namespace. It may be nil.
	api *lan.Relay

	mu       sync.Mutex // guards the rest
	previous bool
	flags    []string
	endpoint endpoint
}

// Launch starts nodes that form a cluster, and waits until all are ready.
func Launch(ctx context.Context, o Options) (p *Processes, err error) {
	p = &Processes{site: newSite(o)}
	defer func() {
		if err != nil {
			err = errors.Join(err, p.Close())
		}
	}()
	if o.Network {
		if p.network, err = lan.New(o.Nodes+o.Spare, o.Seed); err != nil {
			return p, fmt.Errorf("nemesis: %w", err)
		}
	}
	if err := p.configure(); err != nil {
		return p, err
	}
	if err := p.cutFirstStarts(ctx); err != nil {
		return p, err
	}
	err = p.startAll(ctx)
	return p, err
}

// configure prepares the addresses, files and settings of all nodes.
func (p *Processes) configure() error {
	o := p.options
	keyFile := filepath.Join(o.Dir, "cluster.key")
	if err := os.WriteFile(keyFile, []byte(p.clusterKey+"\n"), 0o600); err != nil {
		return fmt.Errorf("nemesis: %w", err)
	}
	places, err := p.assignAddresses()
	if err != nil {
		return err
	}
	for i, at := range places {
		n := &node{Node: process.New(nodeName(i), at.url, p.log(i)), at: at}
		if i < len(o.Flags) {
			n.flags = o.Flags[i]
		}
		if p.federated && p.network != nil {
			n.api, err = lan.NewRelay(0, func(ctx context.Context) (net.Conn, error) { return p.host(i).Dial(ctx, "tcp", n.at.http) })
			if err != nil {
				return err
			}
			// The node reports its address to clients, so that must be the same outside of the namespace.
			n.URL, n.at.http = "http://"+n.api.Address(), n.api.Address()
		}
		p.nodes, p.urls = append(p.nodes, n), append(p.urls, n.URL)
		data := p.disk(i)
		if o.Disk > 0 {
			data = filepath.Join(data, "node")
		}
		n.args = []string{"serve", "--node-id", n.Name, "--data", data, "--listen", n.at.http, "--cluster-key-file", keyFile}
		if i < o.Nodes {
			n.args = append(n.args, "--bootstrap-expect", strconv.Itoa(o.Nodes))
		}
		n.env = append([]string{"WEIR_ROOT_KEY=" + p.Root, "WEIR_HOST_KEY=" + p.Host, "WEIR_SHUTDOWN_DELAY=0"}, p.settings()...)
		if o.Failpoints {
			n.env = append(n.env, "WEIR_FAILPOINTS_FILE="+p.rules(i))
			if err := errors.Join(os.MkdirAll(filepath.Dir(p.rules(i)), 0o700), replace(p.rules(i), o.Rules)); err != nil {
				return fmt.Errorf("nemesis: %w", err)
			}
		}
	}
	if err := p.equip(); err != nil {
		return err
	}
	return p.mountDisks()
}

// startAll starts the nodes other than the spare ones, and waits until they are ready.
func (p *Processes) startAll(ctx context.Context) error {
	for i := range p.options.Nodes {
		if err := p.Start(i); err != nil {
			return err
		}
	}
	for i := range p.options.Nodes {
		if err := p.Ready(ctx, i); err != nil {
			return err
		}
	}
	return nil
}

// host returns the namespace of a node.
func (p *Processes) host(i int) *lan.Host { return p.network.Host(p.firstHost + i) }

// nodeAddresses contains the addresses of a node.
type nodeAddresses struct{ url, http, cluster, gossip string }

// assignAddresses assigns addresses to all nodes.
func (p *Processes) assignAddresses() (places []nodeAddresses, err error) {
	n := p.options.Nodes + p.options.Spare
	if p.network != nil {
		for i := range n {
			host := p.host(i).Address
			// Clients connect through the loopback interface of the host, which faults do not
			// affect.
			places = append(places, nodeAddresses{"http://" + host + ":8420", "127.0.0.1:8420", host + ":8421", host + ":8422"})
		}
		return places, nil
	}
	ports, err := process.FreeAddresses(3 * n)
	if err != nil {
		return nil, err
	}
	for i := range n {
		places = append(places, nodeAddresses{"http://" + ports[3*i], ports[3*i], ports[3*i+1], ports[3*i+2]})
	}
	return places, nil
}

func random(n int) string {
	b := make([]byte, n)
	_, _ = rand.Read(b) // never fails: see crypto/rand
	return hex.EncodeToString(b)
}

// Start implements Cluster.
func (p *Processes) Start(i int) error {
	n := p.nodes[i]
	n.mu.Lock()
	defer n.mu.Unlock()
	binary := p.options.Binary
	if n.previous {
		binary = p.options.Previous
	}
	cmd := p.command(binary, slices.Concat(n.args, p.addresses(n), n.flags))
	cmd.Env = append(os.Environ(), n.env...)
	if p.federated {
		cmd.Env = append(cmd.Env, "WEIR_FEDERATION_LISTEN="+n.endpoint.listen, "WEIR_FEDERATION_ADVERTISE="+n.endpoint.advertise)
	}
	killWithParent(cmd)
	start := cmd.Start
	if p.network != nil {
		start = func() error { return p.host(i).Start(cmd) }
	}
	return n.StartWith(cmd, start)
}

// Signal implements Cluster.
func (p *Processes) Signal(i int, s syscall.Signal) error {
	if s == syscall.SIGKILL {
		return p.Kill(i)
	}
	return p.nodes[i].Signal(s)
}

// Kill ends a node with SIGKILL and waits until it has exited.
func (p *Processes) Kill(i int) error { return p.nodes[i].Kill() }

// Stop ends a node with SIGTERM, and returns an error unless its exit status is 0.
func (p *Processes) Stop(i int) error { return p.nodes[i].Stop() }

// Gone implements Cluster.
func (p *Processes) Gone(i int) <-chan struct{} { return p.nodes[i].Exited() }

// Ready implements Cluster.
func (p *Processes) Ready(ctx context.Context, i int) error {
	if err := p.nodes[i].Ready(ctx); err != nil {
		return fmt.Errorf("nemesis: %w; see %s", err, p.nodes[i].Log)
	}
	return nil
}

// Close implements Cluster.
func (p *Processes) Close() error {
	var all error
	for _, n := range p.nodes {
		all = errors.Join(all, n.Kill())
		if n.api != nil {
			all = errors.Join(all, n.api.Close())
		}
	}
	if p.network != nil && !p.federated {
		all = errors.Join(all, p.network.Close())
	}
	return errors.Join(all, p.unmountDisks())
}
