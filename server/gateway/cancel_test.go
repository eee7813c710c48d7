package gateway_test

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
)

// endable is a context that a test ends with an error.
type endable struct {
	context.Context
	err atomic.Pointer[error]
}

func (e *endable) Err() error {
	if err := e.err.Load(); err != nil {
		return *err
	}
	return nil
}

// A call whose context ends stops reading, closes its state and returns the reason.
func TestCanceledCallsStopReading(t *testing.T) {
	const (
		begun = 100 // reads until the context ends
		slack = 100 // reads until the call must have noticed
	)
	engine := &testkit.Reads{Engine: memdb.New()}
	s := testkit.Over(t, engine)
	alice := s.Token("alice")
	do(t, objects.CreateMany.Call, s.As(alice), objects.CreateManyInput{
		Items: slices.Repeat([]objects.CreateInput{{Type: "note", Data: op.JSON(`{}`)}}, 500),
	})
	at := strconv.FormatUint(engine.Published(), 10)
	do(t, objects.Create.Call, s.As(alice), objects.CreateInput{Type: "note", Data: op.JSON(`{}`)})
	for _, row := range []struct {
		name string
		call op.Call
	}{
		{"one walk", op.Call{Op: audit.Verify.Name, Token: s.Root}},
		{"states of the past within a query", op.Call{Op: audit.Verify.Name, Token: s.Root, Input: op.JSON(`{"bodies":true}`)}},
		{"many gets", op.Call{Op: compliance.Run.Name, Token: s.Root}},
		{"the past", op.Call{Op: compliance.Run.Name, Token: s.Root, At: at}},
		{"a list that is counted", op.Call{Op: objects.List.Name, Token: alice, Count: true}},
	} {
		for _, reason := range []error{context.Canceled, context.DeadlineExceeded} {
			t.Run(row.name+", "+reason.Error(), func(t *testing.T) {
				ctx := &endable{Context: t.Context()}
				before := engine.N.Load()
				engine.Hook = func(n int64) {
					if n == before+begun {
						ctx.err.Store(&reason)
					}
				}
				defer func() { engine.Hook = nil }()
				call := row.call
				_, err := s.Run(ctx, &call)
				read := engine.N.Load() - before
				if !errors.Is(err, reason) || !fault.Is(err, fault.HandlerTimeout) {
					t.Errorf("the call returned %v", err)
				}
				var broken *state.EngineError
				if errors.As(err, &broken) {
					t.Errorf("returned an engine error: %v", err)
				}
				if read < begun || read > begun+slack {
					t.Errorf("read %d rows, %d of them before the cancellation", read, begun)
				}
				if opened, closed, _ := s.OpenStates(); opened != closed {
					t.Errorf("opened %d states and closed %d", opened, closed)
				}
			})
		}
	}
}
