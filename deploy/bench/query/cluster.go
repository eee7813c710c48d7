package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/internal/process"
	"github.com/weir-store/weir/internal/sleep"
)

// Each node has ten ports.
const (
	apiPort = iota
	clusterPort
	gossipPort
	profilePort
)

// patience is the time limit of a start and of a first answer.
const patience = 5 * time.Minute

// cluster is three nodes with tickets.
type cluster struct {
	saved
	binary, dir string
	nodes       [3]*process.Node
	root        *client.Client
	// measured is the node that gets the queries.
	measured int
	// used reports whether the nodes have loaded tickets or answered queries since they started.
	used bool
}

func (c *cluster) address(node, port int) string {
	return fmt.Sprint("127.0.0.1:", c.Port+10*node+port)
}

// urls returns the URLs of all nodes, beginning with one of them.
func (c *cluster) urls(first int) (urls []string) {
	for n := range c.nodes {
		urls = append(urls, "http://"+c.address((first+n)%len(c.nodes), apiPort))
	}
	return urls
}

// startNode returns when a node is ready.
func (c *cluster) startNode(ctx context.Context, n int) error {
	name := fmt.Sprint("node", n+1)
	join := c.address(0, gossipPort) + "," + c.address(1, gossipPort) + "," + c.address(2, gossipPort)
	cmd := exec.Command(c.binary, append([]string{
		"serve", "--node-id", name, "--data", filepath.Join(c.dir, name), "--listen", c.address(n, apiPort), "--cluster-listen", c.address(n, clusterPort),
		"--gossip-listen", c.address(n, gossipPort), "--profile-listen", c.address(n, profilePort), "--join", join, "--bootstrap-expect", "3",
		"--log-level", "warn", "--shutdown-delay", "0s",
	}, strings.Fields(os.Getenv("WEIR_SERVE_FLAGS"))...)...)
	cmd.Env = append(os.Environ(), "WEIR_ROOT_KEY="+c.RootKey, "WEIR_CLUSTER_KEY="+c.ClusterKey)
	c.nodes[n] = process.New(name, c.urls(n)[0], filepath.Join(c.dir, name+".log"))
	if err := c.nodes[n].Start(cmd); err != nil {
		c.nodes[n] = nil
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	return c.nodes[n].Ready(ctx)
}

// each calls fn for all nodes in parallel.
func (c *cluster) each(ctx context.Context, fn func(ctx context.Context, node int) error) error {
	group, ctx := errgroup.WithContext(ctx)
	for n := range c.nodes {
		group.Go(func() error { return fn(ctx, n) })
	}
	return group.Wait()
}

// start starts all nodes together, so none of them finds a cache to copy.
func (c *cluster) start(ctx context.Context) error {
	if err := c.each(ctx, c.startNode); err != nil {
		return err
	}
	c.used = false
	return errors.Join(c.lead(ctx), c.settle(ctx))
}

func (c *cluster) stop() error {
	return c.each(context.Background(), func(_ context.Context, n int) error {
		if c.nodes[n] == nil {
			return nil
		}
		return c.nodes[n].Stop()
	})
}

// emptyCaches restarts the nodes, unless they are unused.
func (c *cluster) emptyCaches(ctx context.Context) error {
	if !c.used {
		return nil
	}
	if err := c.stop(); err != nil {
		return err
	}
	return c.start(ctx)
}

// lead makes the first node the leader, so that the measured node has the same address and role in all phases.
func (c *cluster) lead(ctx context.Context) error {
	status, err := system.StatusQuery.Call(ctx, c.root, system.StatusInput{})
	if err == nil && status.LeaderID != c.nodes[0].Name {
		_, err = system.Transfer.Call(ctx, c.root, system.TransferInput{NodeID: c.nodes[0].Name})
	}
	return err
}

// settle waits up to a minute until the nodes use less than a fifth of a core, so that compactions disturb no measurement.
func (c *cluster) settle(ctx context.Context) error {
	const step = 500 * time.Millisecond
	var before float64
	for range time.Minute / step {
		now, err := c.cpuSeconds(ctx)
		if err != nil || before > 0 && now-before < step.Seconds()/5 {
			return err
		}
		before = now
		sleep.For(ctx, step)
	}
	fmt.Println("the nodes are still busy after a minute without calls")
	return nil
}

func (c *cluster) cpuSeconds(ctx context.Context) (sum float64, _ error) {
	for n := range c.nodes {
		m, err := c.metrics(ctx, n)
		if err != nil {
			return 0, err
		}
		sum += m["process_cpu_seconds_total"]
	}
	return sum, nil
}

// metrics returns the metrics of a node, without the prefix weir_.
func (c *cluster) metrics(ctx context.Context, node int) (map[string]float64, error) {
	s, err := c.connect(node, c.RootKey, "/metrics", nil)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	if err := s.Call(ctx); err != nil {
		return nil, fmt.Errorf("metrics: %w", err)
	}
	values := map[string]float64{}
	for line := range strings.Lines(string(s.body)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		values[strings.TrimPrefix(name, "weir_")], _ = strconv.ParseFloat(value, 64) // 0 for comments
	}
	return values, nil
}

// memory describes the memory of the measured node.
func (c *cluster) memory(ctx context.Context) string {
	m, err := c.metrics(ctx, c.measured)
	if err != nil {
		return err.Error()
	}
	return fmt.Sprintf("search_cache_bytes %.1f MiB, %.0f evictions, resident %.0f MiB",
		m["search_cache_bytes"]/(1<<20), m["search_evictions_total"], m["process_resident_memory_bytes"]/(1<<20))
}
