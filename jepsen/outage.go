package jepsen

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/jepsen/workload"
)

// Outage is the result of faults that affect all nodes repeatedly while clients write.
type Outage struct {
	Seed    uint64 `json:"seed"`
	Times   int    `json:"times"`
	Clients int    `json:"clients"`
	// Retries reports that clients retry writes on other nodes like applications.
	Retries bool `json:"retries"`
	// Acknowledged is the number of acknowledged writes, and Failed the number of the others, which may
	// have taken effect.
	Acknowledged int `json:"acknowledged"`
	Failed       int `json:"failed"`
	// Lost contains acknowledged writes that were missing afterwards.
	Lost   []string        `json:"lost"`
	Faults []nemesis.Event `json:"faults"`
	Chain  Chain           `json:"chain"`
	// During counts the cuts of Power by the activity that they interrupted. Faults omits the first starts.
	During map[string]int `json:"during,omitempty"`
}

// Rounds returns the number of completed rounds.
func (o *Outage) Rounds() int { return len(o.Faults) + o.During[duringFirstStart] }

// Passed reports whether no write was lost, the audit trail was always valid, and with retries no
// write failed.
func (o *Outage) Passed() bool {
	if o.Retries && o.Failed > 0 {
		return false
	}
	return o.Rounds() == o.Times && o.Acknowledged > 0 && len(o.Lost) == 0 && o.Chain.Valid
}

// writer is a client that repeatedly updates its own object.
type writer struct {
	id urn.ID

	mu sync.Mutex // guards the rest
	// wrote maps versions to the numbers of acknowledged writes.
	wrote  map[uint64]int
	failed int
	newest uint64
	// lost describes the writes whose version a later write got again.
	lost []string
}

// number is the data of a writer's object.
type number struct {
	Write int `json:"write"`
}

// Blackout repeatedly kills all nodes at once while clients write. After each restart it checks
// every object, and that the audit trail of each node is valid and continues the earlier one. At
// the end it checks every write.
func Blackout(ctx context.Context, c *Config, times, clients int) (*Outage, error) {
	return c.outage(ctx, nemesis.KillAll, &Outage{Times: times, Clients: clients}, nil)
}

// Rolling restarts all nodes one after the other, with the same checks as Blackout. If there is a
// previous version, the nodes are upgraded from it. No write may fail.
func Rolling(ctx context.Context, c *Config, times, clients int) (*Outage, error) {
	fault := nemesis.RestartAll
	if c.Previous != "" {
		fault = nemesis.Upgrade
	}
	return c.outage(ctx, fault, &Outage{Times: times, Clients: clients, Retries: true}, nil)
}

// outage repeats a fault while clients write. work may be nil.
func (c *Config) outage(ctx context.Context, fault nemesis.Fault, report *Outage, work *upkeep) (_ *Outage, err error) {
	c.Faults, c.Named = []nemesis.Fault{fault}, nil
	c.say("starting %d nodes in %s", c.Nodes, c.Dir)
	start, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	nodes, cluster, err := open(start, c)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, nodes.Close()) }()
	plan, err := c.plan(ctx, cluster)
	if err != nil {
		return nil, err
	}
	if work != nil {
		if err := work.prepare(ctx, nodes, cluster); err != nil {
			return nil, err
		}
		plan.Before = work.begin
	}

	writers, err := newWriters(ctx, cluster.First(cluster.Root), report.Clients)
	if err != nil {
		return nil, err
	}

	report.Seed, report.Chain, plan.Rounds = c.Seed, Chain{Valid: true}, report.Times
	plan.After = func(ctx context.Context, e nemesis.Event) error {
		for i, w := range writers {
			lost, err := w.checkNewest(ctx, cluster.Connect(cluster.Nodes[i%len(cluster.Nodes)], cluster.Root))
			if err != nil {
				return err
			}
			report.Lost = append(report.Lost, lost...)
		}
		if report.Chain, err = verifyNew(ctx, nodes, cluster, report.Chain); err != nil {
			return err
		}
		report.Faults = append(report.Faults, e)
		c.say("%d of %d: recovered in %s, %d audit entries, lost %d", len(report.Faults), report.Times,
			e.Recovery.Round(time.Millisecond), report.Chain.Entries, len(report.Lost))
		if !report.Chain.Valid || len(report.Lost) > 0 {
			return errors.New("jepsen: an acknowledged write was lost, or the audit trail is damaged")
		}
		return nil
	}
	writing, stop := context.WithCancel(ctx)
	var group sync.WaitGroup
	for i, w := range writers {
		r := cluster.Connect(cluster.Nodes[i%len(cluster.Nodes)], cluster.Root)
		if report.Retries {
			if r, err = operate(nodes, cluster.Root); err != nil {
				break
			}
		}
		group.Go(func() { w.write(writing, r) })
	}
	if err == nil {
		_, err = nemesis.Rage(ctx, nodes, c.Seed, plan)
	}
	stop()
	group.Wait()
	for _, w := range writers {
		report.Acknowledged += len(w.wrote)
		report.Failed += w.failed
		report.Lost = append(report.Lost, w.lost...)
	}

	if err == nil && work != nil {
		err = work.awaitKeyring(ctx, keys.Idle) // an interrupted rotation must end
	}
	if err == nil {
		err = report.settle(ctx, writers, cluster.First(cluster.Root))
	}
	return report, err
}

// newWriters returns n writers, each with a new object.
func newWriters(ctx context.Context, r op.Runner, n int) (writers []*writer, err error) {
	for range n {
		o, err := objects.Create.Call(ctx, r, objects.CreateInput{Type: "blackout", Data: op.JSON(`{"write":0}`)})
		if err != nil {
			return nil, fmt.Errorf("jepsen: make an object: %w", err)
		}
		writers = append(writers, &writer{id: o.ID, wrote: map[uint64]int{}})
	}
	return writers, nil
}

// write updates the object until the context ends.
func (w *writer) write(ctx context.Context, r op.Runner) {
	for n := 1; ctx.Err() == nil; n++ {
		one, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
		o, err := objects.Update.Call(one, r, objects.UpdateInput{ID: w.id, Data: op.JSON(fmt.Sprintf(`{"write":%d}`, n))})
		cancel()
		w.mu.Lock()
		if err == nil {
			w.acknowledge(n, o.Version)
		} else {
			w.failed++
		}
		w.mu.Unlock()
		if err != nil {
			sleep.For(ctx, 50*time.Millisecond)
		}
	}
}

// acknowledge records the version of a write. The caller holds mu.
func (w *writer) acknowledge(write int, version uint64) {
	if earlier, taken := w.wrote[version]; taken {
		w.lost = append(w.lost, fmt.Sprintf("%s version %d, write %d", w.id, version, earlier))
	}
	w.wrote[version] = write
	w.newest = version
}

// checkNewest checks that the object has its last acknowledged version or a later one.
func (w *writer) checkNewest(ctx context.Context, r op.Runner) (lost []string, err error) {
	w.mu.Lock()
	newest := w.newest
	w.mu.Unlock()
	o, err := objects.Get.Call(ctx, r, objects.GetInput{ID: w.id})
	if err != nil {
		return nil, fmt.Errorf("jepsen: read %s: %w", w.id, err)
	}
	if o.Version < newest {
		lost = append(lost, fmt.Sprintf("%s version %d; it is at %d", w.id, newest, o.Version))
	}
	return lost, nil
}

// settle checks every acknowledged write after all writers have stopped.
func (o *Outage) settle(ctx context.Context, writers []*writer, r op.Runner) error {
	for _, w := range writers {
		in := objects.VersionsInput{ID: w.id, Paging: op.Paging{Limit: 200}}
		for v, err := range client.Pages(ctx, r, objects.Versions, in) {
			if err != nil {
				return fmt.Errorf("jepsen: versions of %s: %w", w.id, err)
			}
			var is number
			if err := op.Unmarshal(v.Data, &is); err != nil {
				return fmt.Errorf("jepsen: version %d of %s: %w", v.Version, w.id, err)
			}
			if n, ok := w.wrote[v.Version]; ok && n == is.Write {
				delete(w.wrote, v.Version)
			}
		}
		for version, n := range w.wrote {
			o.Lost = append(o.Lost, fmt.Sprintf("%s version %d, write %d", w.id, version, n))
		}
	}
	return nil
}

// verifyNew verifies the new entries of the audit trail on every node, and that earlier entries are
// unchanged.
func verifyNew(ctx context.Context, nodes nemesis.Cluster, c *workload.Cluster, before Chain) (Chain, error) {
	now := Chain{Valid: true}
	for i, node := range c.Nodes {
		v, err := audit.Verify.Call(ctx, c.Connect(node, c.Root), audit.VerifyInput{From: before.Entries, To: now.Entries})
		if err != nil {
			return now, fmt.Errorf("jepsen: verify the trail at %s: %w", nodes.Name(i), err)
		}
		now.Entries = v.Last
		now.Heads = append(now.Heads, v.Head)
		now.Valid = now.Valid && v.Valid && v.Head == now.Heads[0]
		if before.Entries == 0 {
			continue
		}
		old, err := audit.Verify.Call(ctx, c.Connect(node, c.Root), audit.VerifyInput{From: before.Entries, To: before.Entries})
		if err != nil {
			return now, fmt.Errorf("jepsen: verify the trail at %s: %w", nodes.Name(i), err)
		}
		now.Valid = now.Valid && old.Valid && old.Head == before.Heads[0]
	}
	return now, nil
}
