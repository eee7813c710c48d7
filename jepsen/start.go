package jepsen

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/internal/process"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/jepsen/lan"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/jepsen/retention"
	"github.com/weir-store/weir/jepsen/volume"
	"github.com/weir-store/weir/jepsen/workload"
)

// Kinds of nodes.
const (
	OnProcesses  = "processes"
	OnContainers = "containers"
	OnLoopback   = "loopback"
)

// Places returns all kinds of nodes.
func Places() []string { return []string{OnProcesses, OnContainers, OnLoopback} }

// smallDisk returns the size of a disk that is quick to fill and large enough for a run. The state grows by up to 1 MiB a second,
// and a node that copies it keeps its old state meanwhile. Files add up to 2 MiB a second.
func smallDisk(run time.Duration) int64 { return 512<<20 + int64(run/time.Second)*4<<20 }

// ErrImpossible is returned if none of the faults is possible on this machine.
var ErrImpossible = errors.New("jepsen: none of the faults is possible on this machine")

// open starts the nodes, connects to them and determines the possible faults. It returns an error if a fault that was
// selected by name is not possible. After an error no node is running.
func open(ctx context.Context, c *Config) (nemesis.Cluster, *workload.Cluster, error) {
	root := process.Token()
	nodes, err := launch(ctx, c, root)
	if err != nil {
		return nil, nil, err
	}
	cluster, err := c.connect(nodes, root)
	if err == nil && len(c.Faults) == 0 {
		err = ErrImpossible
	}
	if err != nil {
		return nil, nil, errors.Join(err, nodes.Close())
	}
	return nodes, cluster, nil
}

// launch starts the nodes with the means that the faults need.
func launch(ctx context.Context, c *Config, root string) (nemesis.Cluster, error) {
	o := nemesis.Options{
		Binary: c.Binary, Previous: c.Previous, Image: c.Image, Root: root, Dir: c.Dir, Nodes: c.Nodes, Seed: c.Seed, LogStore: c.LogStore,
		Failpoints: c.useFailpoints(),
		Network:    c.On == OnProcesses,
		Hosts:      slices.ContainsFunc(c.Faults, nemesis.Fault.Hosts) && os.Getuid() == 0 && runtime.GOOS == "linux",
	}
	if slices.ContainsFunc(c.Faults, nemesis.Fault.Disk) && os.Getuid() == 0 {
		o.Disk = smallDisk(c.Duration)
	}
	if slices.ContainsFunc(c.Faults, nemesis.Fault.Volumes) && c.On != OnContainers {
		c.useVolumes(&o)
	}
	if c.Sealed {
		o.Rules = retention.Failpoints
	}
	if o.Network {
		if err := lan.Possible(); err != nil {
			c.say("nodes share the loopback interface, whose links cannot be cut: %v", err)
			o.Network = false
		}
	}
	if c.On == OnContainers {
		return nemesis.LaunchContainers(ctx, o)
	}
	return nemesis.Launch(ctx, o)
}

// useVolumes puts the nodes on loop devices if that is possible.
func (c *Config) useVolumes(o *nemesis.Options) {
	if err := volume.Possible(); err != nil {
		c.say("running without loop devices: %v", err)
		return
	}

	o.Volumes = true
	o.Disk = max(smallDisk(c.Duration), 4<<30) // images are sparse
	o.FirstCuts = c.firstCuts
	if c.firstCuts > 0 {
		o.Env = []string{"WEIR_LOG_ENTRIES=64"} // so that even a short-lived cluster truncates its log
	}
}

// keepPossible removes the faults that a cluster does not support, unless they were selected by name.
func (c *Config) keepPossible(nodes nemesis.Cluster) error {
	can, cannot := nemesis.Possible(nodes, c.Faults)
	for _, f := range cannot {
		if err := c.skip(string(f), f.Needs()); err != nil {
			return err
		}
	}
	c.Faults = can

	if nodes.Means().Rules == nil {
		return c.skipWrongClocks()
	}
	return nil
}

// skipWrongClocks skips the link faults and the workload that set clocks with failpoints.
func (c *Config) skipWrongClocks() error {
	requires := nemesis.ClockStep.Needs()

	var possible []LinkFault
	for _, f := range c.LinkFaults {
		if !f.Failpoints {
			possible = append(possible, f)
		} else if err := c.skip(string(f.Name), requires); err != nil {
			return err
		}
	}
	c.LinkFaults = possible

	if c.Sealed {
		return c.skip(new(retention.Workload).Name(), requires)
	}
	return nil
}

// skip records that a part of the run is not possible. It returns an error if the part was selected by name.
func (c *Config) skip(name, requires string) error {
	if slices.Contains(c.Named, nemesis.Fault(name)) {
		return fmt.Errorf("jepsen: %s is not possible here: it requires %s", name, requires)
	}

	s := Skip{Name: name, Requires: requires}
	c.skipped = append(c.skipped, s)
	c.say("%s", s)
	return nil
}

// equip adds the means that are operations of the cluster.
func equip(nodes nemesis.Cluster, root string) error {
	operator, err := operate(nodes, root)
	if err != nil {
		return err
	}
	m := nodes.Means()
	m.Transfer = func(ctx context.Context) error {
		_, err := system.Transfer.Call(ctx, operator, system.TransferInput{})
		return err
	}
	m.Remove = func(ctx context.Context, name string) error {
		_, err := system.Remove.Call(ctx, operator, system.RemoveInput{ID: name})
		if fault.Is(err, fault.PreconditionFailed) {
			err = fmt.Errorf("%w: %w", nemesis.ErrRefused, err)
		}
		return err
	}
	m.Replicated = func(ctx context.Context) error { return replicated(ctx, operator, len(nodes.Nodes())) }
	return nil
}

// replicated waits until a number of nodes have all chunks of files. Previous versions have none.
func replicated(ctx context.Context, operator op.Runner, nodes int) error {
	for {
		s, err := system.ShowStorage.Call(ctx, operator, system.StorageInput{})
		if s.Healthy && len(s.Nodes) == nodes || fault.Is(err, fault.NotFound) || fault.Is(err, fault.FeatureLevel) {
			return nil
		}
		if !sleep.For(ctx, 100*time.Millisecond) {
			return errors.Join(fmt.Errorf("not all nodes have all chunks of files: %+v", s.Nodes), err)
		}
	}
}

// plan returns the plan for the faults of the run.
func (c *Config) plan(ctx context.Context, cluster *workload.Cluster) (nemesis.Plan, error) {
	write, err := probe(ctx, cluster)
	return nemesis.Plan{
		Faults: c.Faults, Every: c.Every, Length: c.Length, Rounds: c.Rounds,
		Leader: func(ctx context.Context) (string, error) { return leader(ctx, cluster) },
		Write:  write,
	}, err
}

// probe creates an object, and returns a function that writes it on a node.
func probe(ctx context.Context, c *workload.Cluster) (func(ctx context.Context, node int) error, error) {
	data := op.JSON(`{"probe":true}`)
	o, err := objects.Create.Call(ctx, c.First(c.Root), objects.CreateInput{Type: "probe", Data: data})
	if err != nil {
		return nil, fmt.Errorf("jepsen: create the object for probes: %w", err)
	}
	return func(ctx context.Context, node int) error {
		_, err := objects.Update.Call(ctx, c.Connect(c.Nodes[node], c.Root), objects.UpdateInput{ID: o.ID, Data: data})
		return err
	}, nil
}

// leader returns the node id of the leader.
func leader(ctx context.Context, c *workload.Cluster) (string, error) {
	var last error
	for _, node := range c.Nodes {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		status, err := system.StatusQuery.Call(ctx, c.Connect(node, c.Root), system.StatusInput{})
		cancel()
		if err != nil {
			last = err
			continue
		}
		if status.LeaderID != "" {
			return status.LeaderID, nil
		}
	}
	return "", fmt.Errorf("jepsen: no node reports a leader: %w", last)
}
