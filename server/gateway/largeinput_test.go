package gateway_test

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/server/timeslice"
	"github.com/weir-store/weir/tests/testkit"
)

// takeSlots takes the free slots of the scheduler for alice. No time passes, so a slot that was not released stays in use.
func takeSlots(t *testing.T, s *timeslice.Scheduler) (n int, release func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	for range runtime.GOMAXPROCS(0) {
		go func() {
			call := s.Begin("alice", "alice")
			defer call.End()
			if call.Yield(ctx) == nil && ctx.Err() == nil {
				n++
				<-ctx.Done()
			}
		}()
		synctest.Wait()
	}
	return n, func() { cancel(); synctest.Wait() }
}

func TestLargeCommandsTakeTurns(t *testing.T) {
	const missing = `{"id":"obj_01890a5d0c1e7000a000000000000001","data":{}}`
	batch := func(n int, name, input string, more ...op.Item) op.Call {
		return op.Call{Op: op.Batch, Items: append(slices.Repeat([]op.Item{{Op: name, Input: op.JSON(input)}}, n), more...)}
	}
	note := op.Item{Op: "object.create", Input: op.JSON(`{"type":"note","data":{}}`)}
	notes := func(n int, more ...op.Item) op.Call { return batch(n, note.Op, string(note.Input), more...) }
	for name, c := range map[string]struct {
		call          op.Call
		waits, cancel bool
		want          fault.Code
	}{
		"small batch":      {call: notes(15)},
		"large batch":      {call: notes(16), waits: true},
		"large input":      {call: op.Call{Op: note.Op, Input: fmt.Appendf(nil, `{"type":"note","data":{"text":"%033000d"}}`, 0)}, waits: true},
		"prepared":         {call: batch(16, "key.create", `{"id":"alice","name":"key"}`), waits: true},
		"invalid":          {call: notes(16, op.Item{Op: "object.unknown"}), waits: true, want: fault.ValidationFailed},
		"rejected":         {call: batch(16, "object.update", missing), waits: true, want: fault.NotFound},
		"canceled":         {call: notes(16), waits: true, cancel: true, want: fault.HandlerTimeout},
		"revocations":      {call: batch(16, "session.revoke_all", `{}`)},
		"not only revokes": {call: batch(16, "session.revoke_all", `{}`, note), waits: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := testkit.New(t)
				alice, scheduler := s.User("alice"), s.Scheduler()
				for range 5 { // uses up the time that a tenant gets without a slot
					call := scheduler.Begin("alice", "alice")
					t.Cleanup(call.End)
					testkit.EqualText(t, call.Yield(t.Context()), nil)
				}
				_, release := takeSlots(t, scheduler)
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				result := make(chan error, 1)
				go func() {
					_, err := alice.Run(ctx, &c.call)
					result <- err
				}()
				synctest.Wait()
				if waits := len(result) == 0; waits != c.waits {
					t.Errorf("waits: %t, want %t", waits, c.waits)
				}
				if c.cancel {
					cancel()
					synctest.Wait()
				}
				release()
				if err := <-result; c.want == "" && err != nil || c.want != "" && !fault.Is(err, c.want) {
					t.Errorf("got %v, want %q", err, c.want)
				}
				free, release := takeSlots(t, scheduler)
				release()
				if free != runtime.GOMAXPROCS(0) {
					t.Errorf("only %d slots are free after the call", free)
				}
			})
		})
	}
}
