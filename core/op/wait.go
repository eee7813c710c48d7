package op

import (
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/state"
)

// Waiting describes a long poll: a command that takes items, such as jobs. The receiving node
// proposes it only when an item is ready, so waiting writes nothing. Its output without items must
// be NoItems, and its Status 204.
type Waiting struct {
	// Wait describes how a call waits.
	Wait func(in any) Wait
	// Ready counts the items that the command would take, up to limit. It must agree with the
	// handler, and return the fault with which the handler would reject the call.
	Ready func(v *View, in any, limit int) (Ready, *fault.Fault)
}

// LongPoll makes a command a long poll, with the functions of Waiting.
func LongPoll[In any](wait func(in In) Wait, ready func(v *View, in In, limit int) (Ready, *fault.Fault)) Option {
	return func(o *Operation) {
		requireType[In](o, o.Input)
		o.Waiting = &Waiting{
			Wait:  func(in any) Wait { return wait(in.(In)) },
			Ready: func(v *View, in any, limit int) (Ready, *fault.Fault) { return ready(v, in.(In), limit) },
		}
	}
}

// Wait describes a waiting call.
type Wait struct {
	// Topic names the items for which calls compete. Calls of one caller with the same Topic and
	// Filter have the same items ready.
	Topic, Filter string
	// Items is the most items that the call takes.
	Items   int
	Longest time.Duration
}

// Ready is the number of items that a call could take.
type Ready struct {
	Items int
	// Next is the earliest time at which there may be more in the same state; 0 for never.
	Next state.Time
}

// NoItems is the output of a long poll that took nothing. It is not stored for an idempotency key,
// so that a call that lost its items to another node can continue to wait.
const NoItems = "{}"
