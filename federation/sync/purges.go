package sync

import (
	"slices"
	"time"

	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// longestPurgePause is the longest time between two rounds through the unconfirmed purges.
const longestPurgePause = 10 * time.Minute

// purgeRounds repeats the purges that a partner has not confirmed: it had no support for them, or still had a shared
// key, or an epoch has ended before the receipt.
type purgeRounds struct {
	// after is the position in the current round.
	after urn.ID
	next  time.Time
	pause time.Duration
	// alarm wakes the lane at next; it may be nil.
	alarm *time.Timer
}

// wakeAtNext sends a signal when the next round is due. A lane without changes would otherwise never begin it.
func (r *purgeRounds) wakeAtNext(wake signal) {
	if r.alarm == nil {
		r.alarm = time.AfterFunc(time.Until(r.next), wake.send)
	} else {
		r.alarm.Reset(time.Until(r.next))
	}
}

// due returns the objects whose purge belongs in the next batch. It signals wake when it may have further ones.
func (r *purgeRounds) due(v *op.View, c *call, wake signal) []urn.ID {
	if c.flow.Out.Purges == 0 {
		*r = purgeRounds{}
		return nil
	}

	if due := exchange.Purges(v, c.ID, exchange.PurgeDue, ""); len(due) > 0 {
		return due
	}

	if time.Now().Before(r.next) {
		r.wakeAtNext(wake)
		return nil
	}

	// A new identity of the partner wakes the lane.
	if !slices.Contains(c.PartnerExtensions(v), wire.ExtensionPurge) {
		r.next = time.Now().Add(longestPause)
		return nil
	}

	sent := exchange.Purges(v, c.ID, exchange.PurgeSent, r.after)
	if len(sent) == wire.MaxItems {
		r.after = sent[len(sent)-1]
		return sent
	}

	r.after = ""
	r.pause = min(max(2*r.pause, firstPause), longestPurgePause)
	r.next = time.Now().Add(r.pause)
	r.wakeAtNext(wake)

	return sent
}

// offerPurges adds the next purges to the queue, unless that has a full batch of withdrawals.
func (d *dataLane) offerPurges(v *op.View, c *call) {
	if q := d.queue.Load(); q != nil && (c.flow.Out.Purges == 0 || q.withdrawals() < wire.MaxItems) {
		q.offer(v.Time, true, d.purges.due(v, c, d.work)...)
	}
}
