package jepsen

import (
	"context"
	"fmt"
	"time"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/jepsen/workload"
)

// connect returns the cluster as workloads use it. Its runners never retry, so that the history
// contains the outcome of each attempt.
func (c *Config) connect(cluster nemesis.Cluster, root string) (*workload.Cluster, error) {
	if err := equip(cluster, root); err != nil {
		return nil, err
	}
	if err := c.keepPossible(cluster); err != nil {
		return nil, err
	}
	clients := map[string]*client.Client{}
	for _, node := range cluster.Nodes() {
		single, err := reach(cluster, []string{node}, client.Attempts(1), client.AttemptTimeout(10*time.Second))
		if err != nil {
			return nil, err
		}

		// The client would log the findings of each call, such as that its object is sent to a partner.
		clients[node] = single.WithFindingsHandler(func(context.Context, []op.GuardFinding) {})
	}
	to := func(node, token string) op.Runner { return clients[node].WithToken(token) }
	return &workload.Cluster{Nodes: cluster.Nodes(), Root: root, Connect: to, Means: cluster.Means(), Patience: 10 * time.Second, Pause: c.Pause}, nil
}

// operate returns a runner that uses all nodes and retries, like an application.
func operate(cluster nemesis.Cluster, token string) (op.Runner, error) {
	c, err := reach(cluster, cluster.Nodes())
	if err != nil {
		return nil, err
	}
	return c.WithToken(token), nil
}

func reach(cluster nemesis.Cluster, nodes []string, options ...client.Option) (*client.Client, error) {
	if t := cluster.Means().Transport; t != nil {
		options = append(options, client.RoundTripper(t))
	}
	c, err := client.New(nodes, "", options...)
	if err != nil {
		return nil, fmt.Errorf("jepsen: %w", err)
	}
	return c, nil
}
