package gateway

import (
	"cmp"
	"context"
	"errors"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/memory"
)

const (
	// defaultCallMemory is the default of Config.CallMemory.
	defaultCallMemory = 512 << 20

	// A row that a call has read can be in its output, and in the encoding of that.
	copiesOfRow = 3
	// maxRowMemory covers the largest output. A call that reads more does not keep its rows.
	maxRowMemory = 24 << 20
	// memoryStep is the least growth that a computation reports.
	memoryStep = 16 << 10
	// repeatRoom is the least room with which a call starts again. It is enough for a full page with included objects.
	repeatRoom = 16 << 20
)

// footprint estimates the memory of the computations on one open state, and adds it to the lease of their call.
type footprint struct {
	lease *memory.Lease
	// rows is for the rows that were read. working is the largest size that op.Turn.Use has reported.
	rows, working int64
	// reported is the part that the lease has.
	reported int64
}

func (f *footprint) addRow(size int) error {
	f.rows = min(f.rows+copiesOfRow*int64(size), maxRowMemory)
	return f.report()
}

func (f *footprint) use(size int) error {
	f.working = max(f.working, int64(size))
	return f.report()
}

func (f *footprint) report() error {
	growth := f.rows + f.working - f.reported
	if growth < memoryStep {
		return nil
	}

	if err := f.lease.Use(growth); err != nil {
		return err
	}

	f.reported += growth

	return nil
}

// runWithRoom runs a call. If a computation finds no room in the memory of the node, the call waits for it and starts
// again. It holds only its input while it waits, and no state, turn or place of a limit.
func runWithRoom[T any](ctx context.Context, call *op.Call, run func(context.Context, *op.Call) (T, error)) (T, error) {
	lease := memory.Of(call)
	if lease == nil {
		return run(ctx, call)
	}

	defer func(free bool) { call.Free = free }(call.Free)
	input := lease.Used()

	for {
		lease.Repeatable = true
		result, err := run(ctx, call)

		shortage, isShort := errors.AsType[*memory.ShortageError](err)
		if !isShort {
			return result, err
		}

		lease.Set(input)
		if err := lease.Reserve(ctx, max(2*(shortage.Size-input), repeatRoom)); err != nil {
			return result, err
		}

		call.Free = true // the first attempt was charged
	}
}

// isShortage reports whether err ends an attempt that runWithRoom repeats.
func isShortage(err error) bool {
	_, ok := errors.AsType[*memory.ShortageError](err)
	return ok
}

// setRepeatable states whether a call may start again when it finds no room.
func setRepeatable(call *op.Call, repeatable bool) {
	if lease := memory.Of(call); lease != nil {
		lease.Repeatable = repeatable
	}
}

// memoryTenant returns the tenant for the memory of a call. It can precede the authentication, so that a body counts
// before it is read. The answer grants nothing, so the state need not be confirmed.
func (g *Gateway) memoryTenant(call *op.Call) memory.Tenant {
	tenant := memory.Tenant{Name: cmp.Or(call.Queue, networkTenant+network(call.Address)), Visitor: true}
	hasCredential := call.Token != "" || call.Proof != nil
	if !hasCredential && call.Principal == "" {
		return tenant
	}

	// A call that fails here fails again in its own stages.
	_ = g.states.read(context.Background(), func(s *openState) error {
		caller := op.Caller{ID: call.Principal} // of a forwarded command
		if hasCredential {
			found, f := g.authenticator.callerIn(s.view, s.time, new(*call))
			if f != nil {
				return f
			}

			caller = found
		}

		name, err := tenantOf(s, &caller)
		if err == nil {
			tenant = memory.Tenant{Name: string(name)}
		}

		return err
	})

	return tenant
}
