package gateway

import (
	"cmp"
	"context"
	"errors"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/memory"
	"github.com/weir-store/weir/server/timeslice"
)

// computation is the part of a query or a rehearsal that takes turns on the cores. It is the context of its views, and
// implements op.Turn. It is a field of its openState and reaches the scheduler only at its first yield, so that a short call
// neither allocates nor locks.
type computation struct {
	context.Context
	state     *openState
	principal urn.ID
	address   string
	// active reports that the computation has begun and not ended, and takes turns.
	active bool
	// footprint counts the memory, as long as the state is open.
	footprint footprint
	// tenant and slices are set by the first yield. The tenant of a public credential or a visitor is known from the start.
	tenant string
	slices *timeslice.Call
}

// compute makes the reads of the state take turns until the computation ends. The goroutine must hold no lock meanwhile.
func (s *openState) compute(ctx context.Context, call *op.Call, caller *op.Caller) *computation {
	c := &s.computation
	if c.state == nil { // a count computes several times, and services may still use the context
		*c = computation{Context: ctx, state: s, principal: limitedAs(caller), address: call.Address, tenant: call.Queue}
		c.footprint.lease = memory.Of(call)
		if caller.ID == op.Visitor { // the scheduler identifies it by its address
			c.principal = ""
		}
		s.request.computation = c
	}
	c.active = true
	return c
}

// end gives up the turn of the computation.
func (c *computation) end() {
	c.active = false
	if c.slices == nil {
		c.state.reader.noteShort(c.principal, c.address)
		return
	}
	c.slices.End()
	c.slices = nil
}

// callerName returns the name under which the scheduler knows a caller. Its short and long calls must have the same one.
func callerName(principal urn.ID, address string) string { return cmp.Or(string(principal), address) }

// noteShort keeps a core free for calls such as this one. The tasks of the cluster can wait.
func (r *stateReader) noteShort(principal urn.ID, address string) {
	if principal != op.System {
		r.scheduler.NoteShort(callerName(principal, address))
	}
}

// yield waits for the turn of the call.
func (c *computation) yield() error {
	if !c.active {
		return nil
	}
	if c.slices == nil {
		if err := c.begin(); err != nil {
			return err
		}
	}
	return awaitSlice(c.Context, c.slices)
}

// begin makes the call known to the scheduler.
func (c *computation) begin() error {
	if err := c.findTenant(); err != nil {
		return err
	}
	c.slices = c.state.reader.scheduler.Begin(c.tenant, callerName(c.principal, c.address))
	return nil
}

// awaitSlice returns when a call may compute, or with the fault that ends it.
func awaitSlice(ctx context.Context, call *timeslice.Call) error {
	switch err := call.Yield(ctx); {
	case errors.Is(err, timeslice.ErrTooMany):
		return fault.New(fault.RateLimited, "too many of your long calls are waiting on this node; send fewer at the same time").
			With("policy", "waiting_calls").With("retry_after", int64(1)).Wrap(err)
	case ctx.Err() != nil:
		return stopped(ctx.Err())
	}
	return nil
}

// findTenant sets the tenant. A call without a credential counts for its network.
func (c *computation) findTenant() error {
	if c.tenant != "" {
		return nil
	}
	if c.principal == "" {
		c.tenant = networkTenant + network(c.address)
		return nil
	}
	c.active = false // the reads of tenantOf must not yield
	tenant, err := tenantOf(c.state, &op.Caller{ID: c.principal})
	c.active, c.tenant = true, string(tenant)
	return withoutEngineError(err)
}

// Yield implements op.Turn.
func (c *computation) Yield() {
	if err := c.yield(); err != nil {
		panic(&state.EngineError{Err: err})
	}
}

// Use implements op.Turn.
func (c *computation) Use(bytes int) {
	if err := c.footprint.use(bytes); err != nil {
		panic(&state.EngineError{Err: err})
	}
}

// Pause implements op.Turn.
func (c *computation) Pause() {
	if c.slices != nil {
		c.slices.Pause()
	}
}

// Tenant implements op.Turn.
func (c *computation) Tenant() string { return c.tenant }

type computationKey struct{}

// Value implements context.Context.
func (c *computation) Value(key any) any {
	if key == (computationKey{}) {
		return c
	}
	return c.Context.Value(key)
}

// pause gives up the turn of the computation that a context belongs to, if there is one.
func pause(ctx context.Context) {
	if c, ok := ctx.Value(computationKey{}).(*computation); ok {
		c.Pause()
	}
}

// pausing waits for the log on behalf of a service that a computation may call.
type pausing struct{ gateway *Gateway }

func (p pausing) confirm(ctx context.Context) error {
	pause(ctx)
	return p.gateway.config.Log.Confirm(ctx)
}

func (p pausing) waitChange(ctx context.Context, after uint64) error {
	pause(ctx)
	return p.gateway.WaitChange(ctx, after)
}

// Calls returns the number of queries and rehearsals that the gateway has computed.
func (g *Gateway) Calls() uint64 { return g.states.scheduler.Calls() }
