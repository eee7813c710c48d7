// Package exchange implements the clients of two clusters that exchange objects through a connector.
package exchange

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
	"github.com/weir-store/weir/jepsen/workload"
)

// Lease is the lease of the connector, which is the shortest possible one.
const Lease = 10 * time.Second

const (
	// writers and readers are the numbers of clients in each direction.
	writers, readers = 2, 3
	// operator is the number of the client that suspends and restores.
	operator = writers + readers
	// suspendEvery is the mean time between short suspensions by one side.
	suspendEvery = 12 * time.Second
)

// Workload is the traffic of a connector. Both arrays are indexed by cluster: directions by the sender.
type Workload struct {
	sides      [2]*side
	directions [2]*direction
}

// Connector returns the id of the connector in a cluster.
func (w *Workload) Connector(side int) urn.ID { return w.sides[side].connector }

// Run runs all clients until the context ends or, unless calls is 0, they have made that many calls.
func (w *Workload) Run(ctx context.Context, seed uint64, calls int) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	group, ctx := errgroup.WithContext(ctx)
	var clients sync.WaitGroup
	var made atomic.Int64
	for i, d := range w.directions {
		for client := range writers + readers {
			r := rand.New(rand.NewPCG(seed, uint64(i<<8|client)))
			turn := func(ctx context.Context) history.Outcome { return d.read(ctx, client, r) }
			if client < writers {
				turn = (&writer{direction: d, client: client, random: r}).turn
			}
			clients.Go(func() {
				for ctx.Err() == nil && (calls == 0 || made.Add(1) <= int64(calls)) {
					d.sender.pace(ctx, r, turn)
				}
			})
		}
		group.Go(func() error { return w.suspendBriefly(ctx, i, rand.New(rand.NewPCG(seed, uint64(i<<8|operator)))) })
	}
	clients.Wait()
	cancel()
	return group.Wait()
}

// pace makes one call, which continues after the context has ended, and pauses.
func (s *side) pace(ctx context.Context, r *rand.Rand, turn func(context.Context) history.Outcome) {
	one, cancel := s.Within(ctx)
	defer cancel()
	if outcome := turn(one); outcome == history.Nothing || outcome == history.Unknown {
		sleep.For(ctx, workload.Backoff)
	}
	s.Rest(ctx, r)
}

func (w *Workload) suspendBriefly(ctx context.Context, side int, r *rand.Rand) error {
	for sleep.For(ctx, time.Duration(r.Int64N(int64(2*suspendEvery)))) {
		if err := w.Suspend(ctx, side, time.Duration(r.Int64N(int64(time.Second)))); err != nil {
			return err
		}
	}
	return nil
}

// Suspend suspends the connector at one side, and resumes it after a while or when the context ends.
func (w *Workload) Suspend(ctx context.Context, side int, length time.Duration) error {
	s := w.sides[side]
	s.operating.Lock()
	defer s.operating.Unlock()
	err := w.record(ctx, side, model.SuspendConnector, func() error { return s.insist(context.WithoutCancel(ctx), s.admin, s.suspend) })
	if err != nil {
		return err
	}
	sleep.For(ctx, length)
	return w.resume(context.WithoutCancel(ctx), side)
}

func (w *Workload) resume(ctx context.Context, side int) error {
	s := w.sides[side]
	return w.record(ctx, side, model.ResumeConnector, func() error { return s.insist(ctx, s.admin, s.resume) })
}

// Backup records the backup of a cluster. Afterwards it changes an object of the backup and waits for
// its copy, so that a restore takes back a version that the partner holds. Other faults may prevent that.
func (w *Workload) Backup(ctx context.Context, side int, r *rand.Rand, backup func() error) error {
	d := w.directions[side]
	probe := &writer{direction: d, client: operator + side, random: r}
	id, outcome := probe.change(ctx, model.WriteOriginal, "")
	if outcome == history.OK {
		_, outcome = probe.change(ctx, model.ProjectOriginal, id)
	}
	if err := w.record(ctx, side, model.BackupCluster, backup); err != nil || outcome != history.OK {
		return err
	}
	if _, outcome := probe.change(ctx, model.WriteOriginal, id); outcome == history.OK {
		d.await(ctx, id, 2)
	}
	return nil
}

// Restore records the restore of a cluster from its newest backup, and resumes the cluster and the connector.
func (w *Workload) Restore(ctx context.Context, side int, restore func() error) error {
	s := w.sides[side]
	s.operating.Lock()
	defer s.operating.Unlock()
	if err := w.record(ctx, side, model.RestoreCluster, restore); err != nil {
		return err
	}
	err := s.insist(ctx, s.Root, func(ctx context.Context, r op.Runner) error {
		_, err := system.Resume.Call(ctx, r, system.PauseInput{})
		return err
	})
	if err != nil {
		return fmt.Errorf("exchange: resume cluster %s: %w", s.name, err)
	}
	return w.resume(ctx, side)
}

// record runs a step of an operator, and adds it to the histories of both directions.
func (w *Workload) record(ctx context.Context, side int, step model.ExchangeStep, run func() error) (err error) {
	within := func(d int, inner func() error) error {
		w.directions[d].history.Do(ctx, operator+side, model.ExchangeInput{Step: step, AtSender: d == side}, func(context.Context) (model.ExchangeOutput, error) {
			err = inner()
			return model.ExchangeOutput{}, err
		})
		return err
	}
	if err := within(0, func() error { return within(1, run) }); err != nil {
		return fmt.Errorf("exchange: %s at %s: %w", step, w.sides[side].name, err)
	}
	return nil
}
