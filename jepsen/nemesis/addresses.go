package nemesis

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/internal/process"
)

// addresses returns the flags with the addresses of a node and of the others.
func (p *Processes) addresses(n *node) []string {
	join := slicesx.Map(p.nodes, func(other *node) string { return p.peerAddress(other, other.at.gossip) })
	args := []string{"--cluster-listen", n.at.cluster, "--gossip-listen", n.at.gossip, "--join", strings.Join(join, ",")}
	if p.options.Hosts {
		args = append(args, "--advertise", n.Name)
	}
	return args
}

// peerAddress returns an address of a node as used by the other nodes.
func (p *Processes) peerAddress(n *node, address string) string {
	if !p.options.Hosts {
		return address
	}
	_, port, _ := net.SplitHostPort(address) // the address is valid
	return net.JoinHostPort(n.Name, port)
}

// readdress assigns new cluster and gossip ports to all nodes.
func (p *Processes) readdress() error {
	free, err := process.FreeAddresses(2 * len(p.nodes))
	if err != nil {
		return err
	}
	move := func(from, to string) string {
		host, _, _ := net.SplitHostPort(from) // both addresses are valid
		_, port, _ := net.SplitHostPort(to)
		return net.JoinHostPort(host, port)
	}
	for i, n := range p.nodes {
		n.at.cluster, n.at.gossip = move(n.at.cluster, free[2*i]), move(n.at.gossip, free[2*i+1])
	}
	return nil
}

// hosts returns the path of the hosts file of all nodes.
func (p *Processes) hosts() string { return filepath.Join(p.options.Dir, "hosts") }

// resolve writes the hosts file. It maps the name of one node to the given address, unless that is
// empty.
func (p *Processes) resolve(i int, address string) error {
	lines := []string{"127.0.0.1 localhost"}
	for k, n := range p.nodes {
		host, _, err := net.SplitHostPort(n.at.cluster)
		if err != nil {
			return fmt.Errorf("nemesis: %w", err)
		}
		if k == i && address != "" {
			host = address
		}
		lines = append(lines, host+" "+n.Name)
	}
	// Write in place: the nodes have mounted this file.
	if err := os.WriteFile(p.hosts(), []byte(strings.Join(lines, "\n")+"\n"), 0o644); err != nil {
		return fmt.Errorf("nemesis: %w", err)
	}
	return nil
}

// command returns the command for a node, which sees the nodes' hosts file instead of the machine's
// file.
func (p *Processes) command(binary string, args []string) *exec.Cmd {
	if !p.options.Hosts {
		return exec.Command(binary, args...)
	}
	const mounted = `mount --bind "$0" /etc/hosts && exec "$@"`
	return exec.Command("unshare", append([]string{"--mount", "sh", "-c", mounted, p.hosts(), binary}, args...)...)
}

// readdress kills all nodes and restarts them with other addresses.
func readdress(ctx context.Context, s *injector) error {
	nodes := s.random.Perm(len(s.Nodes()))
	if err := s.kill(nodes...); err != nil {
		return err
	}
	s.started(ctx, nodes...)
	s.last(ctx)
	if err := s.Means().Readdress(); err != nil {
		return err
	}
	return s.start(nodes...)
}

// unusedAddress is a local address on which no node listens.
const unusedAddress = "127.0.0.66"

// staleDNS restarts a node while its name resolves to an unused address.
func staleDNS(ctx context.Context, s *injector) error {
	i := s.randomNode()
	if err := s.kill(i); err != nil {
		return err
	}
	if err := s.Means().Resolve(i, unusedAddress); err != nil {
		return err
	}
	s.started(ctx, i)
	if err := s.start(i); err != nil {
		return err
	}
	s.last(ctx)
	return s.Means().Resolve(i, "")
}
