package jepsen

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/lifecycle"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/jepsen/workload"
)

// The activities that a power cut interrupts.
const (
	duringFirstStart = "first start"
	duringWrites     = "writes"
	duringCompaction = "compaction"
	duringRotation   = "rotation"
)

const (
	// cutsPerCluster is the number of power cuts after which a new cluster starts. A quarter hit its first start.
	cutsPerCluster = 8
	// maxSnapshots bounds the snapshots of a node before a cut. Each writes a table, and five tables start a compaction.
	maxSnapshots = 8
	// rotationTimeout is the time limit for a rotation of the keyring.
	rotationTimeout = 2 * time.Minute
)

// Power repeatedly cuts the power of all nodes, with the checks of Blackout. The cuts hit first starts, plain writes,
// compactions and rotations of the keyring. The content is sealed, so a lost key shows as lost writes.
func Power(ctx context.Context, c *Config, times, clients int) (*Outage, error) {
	total := &Outage{Seed: c.Seed, Times: times, Clients: clients, During: map[string]int{}, Chain: Chain{Valid: true}}
	for n := uint64(0); total.Rounds() < times; n++ {
		cuts := min(cutsPerCluster, times-total.Rounds())
		one := *c
		one.Seed = c.Seed + n
		one.Dir = filepath.Join(c.Dir, fmt.Sprintf("cluster-%d", n+1))
		one.firstCuts = cuts / 4
		if err := os.MkdirAll(one.Dir, 0o700); err != nil {
			return nil, err
		}

		work := &upkeep{random: rand.New(rand.NewPCG(one.Seed, 0xF2)), during: total.During}
		report, err := one.outage(ctx, nemesis.PowerCut, &Outage{Times: cuts - one.firstCuts, Clients: clients}, work)
		if report == nil {
			return nil, err
		}

		total.add(report)
		total.During[duringFirstStart] += one.firstCuts
		if err != nil || !report.Passed() {
			return total, err
		}

		c.say("%d of %d power cuts have lost nothing", total.Rounds(), times)
		if err := os.RemoveAll(one.Dir); err != nil {
			return total, err
		}
	}
	return total, nil
}

// add adds the result of another cluster.
func (o *Outage) add(other *Outage) {
	o.Acknowledged += other.Acknowledged
	o.Failed += other.Failed
	o.Lost = append(o.Lost, other.Lost...)
	o.Faults = append(o.Faults, other.Faults...)
	o.Chain.Entries += other.Chain.Entries
	o.Chain.Valid = o.Chain.Valid && other.Chain.Valid
}

// upkeep starts the compactions and rotations that power cuts interrupt.
type upkeep struct {
	random *rand.Rand
	// during counts the cuts by the activity that they interrupt.
	during   map[string]int
	rounds   int
	cluster  *workload.Cluster
	operator op.Runner
}

// prepare seals the cluster.
func (u *upkeep) prepare(ctx context.Context, nodes nemesis.Cluster, cluster *workload.Cluster) (err error) {
	u.cluster = cluster
	if u.operator, err = operate(nodes, cluster.Root); err != nil {
		return err
	}
	if err := u.awaitKeyring(ctx, keys.Idle); err != nil {
		return err
	}

	_, err = system.Configure.Call(ctx, u.operator, system.ConfigureInput{SealContent: new(true), KeyringCopied: true})
	return err
}

// begin starts the next activity, and returns at a random moment of it.
func (u *upkeep) begin(ctx context.Context) (err error) {
	activity := duringWrites
	switch u.rounds % 3 {
	case 0:
		activity, err = u.rotate(ctx)
	case 1:
		activity, err = u.compact(ctx)
	}
	if err != nil {
		return err
	}

	u.rounds++
	u.during[activity]++
	return nil
}

// compact has all nodes flush their engines and truncate their logs repeatedly, until the cut makes their calls fail.
func (u *upkeep) compact(ctx context.Context) (activity string, err error) {
	nodes := u.cluster.Nodes
	results := make(chan error, len(nodes)*maxSnapshots)
	for _, node := range nodes {
		go func() {
			for range maxSnapshots {
				_, err := system.TakeSnapshot.Call(ctx, u.cluster.Connect(node, u.cluster.Root), system.SnapshotInput{})
				results <- err
				if err != nil {
					return
				}
			}
		}()
	}

	for range 1 + u.random.IntN(len(nodes)*(maxSnapshots-2)) {
		if err := <-results; err != nil {
			return duringWrites, ctx.Err() // a node refuses a snapshot during an election
		}
	}
	u.pause(ctx, 30*time.Millisecond)
	return duringCompaction, nil
}

// rotate starts a rotation unless one is running, and waits for one of its steps.
func (u *upkeep) rotate(ctx context.Context) (activity string, err error) {
	if err := u.purge(ctx); err != nil {
		return "", fmt.Errorf("jepsen: purge an object: %w", err)
	}
	_, err = keys.Rotate.Call(ctx, u.operator, keys.RotateInput{WithoutBackupKeys: true})
	if err != nil && !fault.Is(err, fault.InvalidTransition) {
		return "", fmt.Errorf("jepsen: rotate the keyring: %w", err)
	}

	if u.random.IntN(2) == 0 {
		if err := u.awaitKeyring(ctx, keys.Rewriting); err != nil {
			return "", err
		}
	}
	u.pause(ctx, 500*time.Millisecond)

	status, err := keys.Status.Call(ctx, u.operator, op.Nothing{})
	if status.State == keys.Idle {
		return duringWrites, err
	}
	return duringRotation, err
}

// purge destroys an object, so that the next rotation also rewrites the tables and the logs.
func (u *upkeep) purge(ctx context.Context) error {
	o, err := objects.Create.Call(ctx, u.operator, objects.CreateInput{Type: "purged", Data: op.JSON(`{"write":0}`)})
	if err != nil {
		return err
	}
	if _, err := objects.Delete.Call(ctx, u.operator, objects.DeleteInput{ID: o.ID}); err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, rotationTimeout)
	defer cancel()

	// A new cluster refuses purges until it has sealed its earlier objects.
	for {
		_, err := lifecycle.Purge.Call(ctx, u.operator, lifecycle.PurgeInput{ID: o.ID})
		if !fault.Is(err, fault.InvalidTransition) || !sleep.For(ctx, 20*time.Millisecond) {
			return err
		}
	}
}

// awaitKeyring waits until a rotation has reached a state or has ended.
func (u *upkeep) awaitKeyring(ctx context.Context, state string) error {
	ctx, cancel := context.WithTimeout(ctx, rotationTimeout)
	defer cancel()

	for {
		status, err := keys.Status.Call(ctx, u.operator, op.Nothing{})
		if status.State == state || status.State == keys.Idle {
			return nil
		}
		if err != nil || !sleep.For(ctx, 20*time.Millisecond) {
			return fmt.Errorf("jepsen: wait until the keyring is %s: %w", state, errors.Join(err, ctx.Err()))
		}
	}
}

// pause waits for a random time.
func (u *upkeep) pause(ctx context.Context, most time.Duration) {
	sleep.For(ctx, time.Duration(u.random.Int64N(int64(most))))
}
