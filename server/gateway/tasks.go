package gateway

import (
	"context"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
)

// The methods in this file implement runner.Store, for background tasks.

// System returns a runner of internal commands, which act as the cluster itself. Only
// background tasks of this node may have it.
func (g *Gateway) System() op.Runner { return g.internal }

// Sealer returns the keys of the cluster, for views that outlive a call.
func (g *Gateway) Sealer() op.Sealer { return g.sealer }

// Look calls fn with the newest state that this node has published, confirmed or
// not. It is for background tasks, whose commands check the state again.
func (g *Gateway) Look(fn func(v state.View) error) (err error) {
	s, err := g.states.open(context.Background())
	if fault.Is(err, fault.NoLeader) {
		return nil // nothing has been written yet
	}
	if err != nil {
		return err
	}
	defer s.close()
	defer state.Guard(&err)
	return fn(s.view)
}

// Confirmed calls fn with the newest confirmed state, without a caller.
func (g *Gateway) Confirmed(ctx context.Context, fn func(v *op.View) error) error {
	if err := g.config.Log.Confirm(ctx); err != nil {
		return err
	}
	return g.queries.environment.forTask(ctx, fn)
}

// Unconfirmed calls fn with the newest published state, which can be outdated.
func (g *Gateway) Unconfirmed(ctx context.Context, fn func(v *op.View) error) error {
	return g.queries.environment.forTask(ctx, fn)
}

// Leading calls fn with the newest published state under a recent confirmation that this node leads. It waits while the
// cluster is paused.
func (g *Gateway) Leading(ctx context.Context, fn func(v *op.View) error) error {
	for {
		if err := g.lease.confirm(ctx); err != nil {
			return err
		}
		seen, paused := g.Published(), false
		err := g.queries.environment.forTask(ctx, func(v *op.View) error {
			if _, paused = system.Paused(v); paused {
				return nil
			}
			return fn(v)
		})
		if err != nil || !paused {
			return err
		}
		if err := g.WaitChange(ctx, seen); err != nil {
			return err
		}
	}
}

// forTask calls fn with the newest published state, without a caller and with the keys of the cluster.
func (n *environment) forTask(ctx context.Context, fn func(v *op.View) error) error {
	return n.states.read(ctx, func(s *openState) error { return fn(n.view(ctx, s, &op.Call{}, &op.Caller{})) })
}

// ReadRecorder returns the function that records reads of objects, which a task made for the caller of v, like the reads of a
// query. The task must call it before the content leaves the node; v need not be open then.
func (g *Gateway) ReadRecorder(v *op.View, o *op.Operation, records []op.Record) func(context.Context) error {
	var result queryResult
	all := *v
	all.AllReasons = true // each scope may have a policy
	for i, r := range records {
		decision := all.Decide("read", op.Read, op.Target{Entity: r.Entity, ID: r.TargetID})
		result.addRecords(v, records[i:i+1], &decision)
	}
	q := &query{call: &op.Call{Trace: v.Trace}, operation: o, caller: v.Caller}
	return func(ctx context.Context) error { return g.queries.record(ctx, q, &result) }
}

// Published returns the newest revision that this node has published.
func (g *Gateway) Published() uint64 { return g.config.Engine.Published() }

// WaitChange returns when a later revision is published, or with the error of the context.
func (g *Gateway) WaitChange(ctx context.Context, after uint64) error {
	for ctx.Err() == nil {
		if g.config.Log.WaitRevision(ctx, after+1) == nil { // the log limits the time of one wait
			return nil
		}
	}
	return ctx.Err()
}

// Now returns the time of the cluster.
func (g *Gateway) Now() time.Time { return g.config.Clock() }
