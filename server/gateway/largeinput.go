package gateway

import (
	"context"
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/server/timeslice"
)

// A call is large from this number of bytes or operations on. Checking it can then take milliseconds.
const (
	largeInput = 32 << 10
	largeBatch = 16
)

// inputTurn lets the checks of a large command take turns on the cores, like a long query. The zero value does nothing.
type inputTurn struct{ slices *timeslice.Call }

// turnFor returns the turn for the checks of a command, which must be ended. Small commands and revocations need none.
func (r *stateReader) turnFor(ctx context.Context, call *op.Call, caller *op.Caller) (inputTurn, error) {
	if len(call.Items) < largeBatch && inputSize(call) < largeInput || r.onlyRevokes(call) {
		return inputTurn{}, nil
	}
	tenant, err := r.tenantOfCall(ctx, call, caller)
	if err != nil {
		return inputTurn{}, err
	}
	return inputTurn{r.scheduler.Begin(tenant, callerName(limitedAs(caller), call.Address))}, nil
}

func (r *stateReader) onlyRevokes(call *op.Call) bool {
	return !slices.ContainsFunc(operationsOf(r.catalog, call), func(o *op.Operation) bool { return !o.Relief })
}

// tenantOfCall returns the tenant of a call that has no open state.
func (r *stateReader) tenantOfCall(ctx context.Context, call *op.Call, caller *op.Caller) (string, error) {
	s, err := r.openAsWritten(ctx)
	if err != nil {
		return "", err
	}
	defer s.close()
	c := s.compute(ctx, call, caller)
	err = c.findTenant()
	return c.tenant, err
}

// yield returns when the call may go on.
func (t inputTurn) yield(ctx context.Context) error {
	if t.slices == nil {
		return nil
	}
	return awaitSlice(ctx, t.slices)
}

// pause must be called before the call waits for something else, or starts a computation.
func (t inputTurn) pause() {
	if t.slices != nil {
		t.slices.Pause()
	}
}

func (t inputTurn) end() {
	if t.slices != nil {
		t.slices.End()
	}
}

// inputSize returns the approximate length of the inputs of a call.
func inputSize(call *op.Call) int {
	size := max(len(call.Input), call.Parsed.MinSize())
	for i := range call.Items {
		size += len(call.Items[i].Input)
	}
	return size
}
