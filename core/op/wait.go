package op

import (
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/state"
)

// Waiting declares a long poll: a command that takes items, such as jobs. The receiving node
// proposes it only when an item is ready, so waiting writes nothing. Its output without items must
// be NoItems, and its Status 204.
type Waiting[In any] struct {
	// Wait describes how a call waits.
	Wait func(in In) Wait
	// Ready counts the items that the command would take, up to limit. It must agree with the
	// handler, and return the fault with which the handler would reject the call.
	Ready func(v *View, in In, limit int) (Ready, *fault.Fault)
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
