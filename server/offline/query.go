// Package offline works on the data of stopped nodes and on backups: it queries, verifies, restores, recovers and compacts them.
package offline

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"

	"github.com/weir-store/weir/cluster/datadir"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/badgerdb"
	"github.com/weir-store/weir/storage/readahead"
)

// Query opens the data directory of a stopped node and calls use with a runner that
// answers queries as the cluster itself, without authentication and audit records. The
// runner rejects commands, and the directory does not change.
func Query(dir string, use func(op.Runner) error) error {
	if err := datadir.CheckComplete(dir); err != nil {
		return err
	}
	if _, err := os.Stat(datadir.Engine(dir)); err != nil {
		return fmt.Errorf("%s has no data of a node: %w", dir, err)
	}

	return withOverlay(dir, nil, func(overlay string) (err error) {
		engine, err := badgerdb.Open(datadir.Engine(overlay), badgerdb.Options{Still: true})
		if err != nil {
			return fmt.Errorf("open the data of a stopped node: %w", err)
		}
		defer func() { err = errors.Join(err, engine.Close()) }()

		return use(&queryRunner{engine, core.NewCatalog()})
	})
}

// canceled replaces the error of work that was canceled by the error of its context.
func canceled(ctx context.Context, err *error) {
	if *err != nil && ctx.Err() != nil {
		*err = ctx.Err()
	}
}

// snapshotter is the part of an engine that reads need.
type snapshotter interface {
	Published() uint64
	Snapshot(revision uint64) (storage.Snapshot, error)
}

// readAheadBytes is the size of the rows that a query or a verification of the trail keeps in memory.
const readAheadBytes = 8 << 20

// revisionsOf returns the AtRevision function of an op.View over an engine.
func revisionsOf(engine snapshotter, w *state.Wiring, c *gateway.Cancellation) func(revision uint64, fn func(past state.View)) {
	return func(revision uint64, fn func(past state.View)) {
		open := func(revision uint64) storage.Snapshot {
			s, err := engine.Snapshot(revision)
			if err != nil {
				panic(&state.EngineError{Err: fmt.Errorf("open revision %d: %w", revision, err)})
			}
			return c.Over(s)
		}
		newest := open(engine.Published())
		defer newest.Close()
		past := open(revision)
		defer past.Close()
		fn(state.NewPastView(past, state.NewView(newest, w)))
	}
}

// queryRunner answers queries from an engine.
type queryRunner struct {
	engine  storage.Engine
	catalog *op.Catalog
}

// Run implements op.Runner.
func (o *queryRunner) Run(ctx context.Context, call *op.Call) (reply *op.Reply, err error) {
	q, ok := o.catalog.Lookup(call.Op)
	if !ok || q.Kind != op.KindQuery {
		return nil, fault.New(fault.NotFound, "a stopped node only answers queries")
	}
	value, f := canon.Parse(call.Input)
	if f != nil {
		return nil, f
	}
	in, f := op.Decode(q, value)
	if f != nil {
		return nil, f
	}

	err = o.withView(ctx, call.At, func(v *op.View) error {
		out, err := q.Answer(v, in)
		if err != nil {
			return err
		}

		raw, err := op.Marshal(out)
		reply = &op.Reply{Output: raw, Revision: v.Revision()}
		return err
	})
	return reply, err
}

// withView calls fn with the view of a query at a revision, or at the newest one if at is empty.
func (o *queryRunner) withView(ctx context.Context, at string, fn func(v *op.View) error) (err error) {
	defer canceled(ctx, &err)
	defer state.Guard(&err)

	rows, err := readahead.Open(ctx, o.engine, readAheadBytes)
	if err != nil {
		return fmt.Errorf("the directory has no state yet; a node writes it when it stops cleanly: %w", err)
	}
	defer rows.Close()

	newest, err := rows.Snapshot(rows.Published())
	if err != nil {
		return err
	}
	cancellation := gateway.NewCancellation(ctx)
	newest = cancellation.Over(newest)
	defer newest.Close()

	now := state.NewView(newest, o.catalog.Wiring())
	head, err := state.LoadHead(now)
	if err != nil {
		return err
	}
	v := op.View{
		View: now, Now: now, AtRevision: revisionsOf(rows, o.catalog.Wiring(), cancellation), Caller: op.Caller{ID: op.System},
		Time: head.Time, At: head.Time, Authorizer: op.AuthorizerOf(now), Catalog: o.catalog,
	}

	if at != "" {
		revision, err := strconv.ParseUint(at, 10, 64)
		if err != nil {
			return fault.New(fault.MalformedRequest, "at must be a revision for a stopped node")
		}
		past, err := rows.Snapshot(revision)
		if err != nil {
			return err
		}
		past = cancellation.Over(past)
		defer past.Close()

		v.At = audit.TimeNear(v.Now, revision)
		if revision < now.Revision() { // a view of the past caches no results
			v.View = state.NewPastView(past, v.Now)
		}
	}
	return fn(op.NewView(v, nil))
}
