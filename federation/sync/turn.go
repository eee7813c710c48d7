package sync

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/federation/protocol"
	"github.com/weir-store/weir/worker/runner"
)

const (
	// turnTime is the longest delay of a batch. After a second, the partner would send it to another node too.
	turnTime = 700 * time.Millisecond
	// stuckAfter is the age from which an own batch delays nothing, since it waits for another reason.
	stuckAfter = 3 * time.Second
)

// awaitTurn delays a new batch of the partner until the own batch has its receipt, if the partner's batch was the last to complete.
// Both sides cannot wait at once: a side sends a new batch only after it has stored the receipt for the one before.
func awaitTurn(ctx context.Context, store runner.Store, r *protocol.Request) {
	ctx, cancel := context.WithTimeout(ctx, turnTime)
	defer cancel()
	first := sync.OnceValue(func() wire.Mark {
		var in struct{ Statement wire.Statement }
		var b wire.Batch
		if r.Decode(&in) != nil || !wire.Decode(in.Statement.Body, &b) || len(b.Items) == 0 {
			return wire.Mark{}
		}
		return wire.Mark{Epoch: b.Epoch, Number: b.First()}
	})
	for {
		seen, waits := store.Published(), false
		err := store.Look(func(v state.View) error {
			if c, ok := connector.FindLink(v, r.Link); ok && slices.Contains(c.Partner.TLSKeys, r.Pin) {
				f := connector.FlowOf(v, c.ID)
				waits = ownTurn(f, timeOf(store.Now())) && f.In.Last.Before(first())
			}
			return nil
		})
		if err != nil || !waits || store.WaitChange(ctx, seen) != nil {
			return
		}
	}
}

func ownTurn(f *connector.Flow, now state.Time) bool {
	b := f.Out.InFlight
	return b != nil && f.In.ReceiptAt > f.Out.ReceiptAt && now-b.At < state.Time(stuckAfter.Microseconds())
}
