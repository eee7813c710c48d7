package sync

import (
	"context"
	"slices"
	"time"

	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// sweep is a comparison that finds only withdrawals. It precedes the comparison, whose other differences can wait long for the rate.
type sweep struct {
	*comparison
	basis   exchange.Sweep
	started time.Time
}

// findWithdrawals advances the sweep if there are withdrawals that the queue does not have, and reports whether one is running.
func (d *dataLane) findWithdrawals(ctx context.Context, c *call) (running bool, err error) {
	out := &c.flow.Out
	if out.Withdrawal == nil || !out.Withdrawal.Skipped || d.sweep != nil && d.sweep.round != out.Round {
		d.sweep = nil
	}

	if d.sweep == nil {
		if out.Withdrawal == nil || !out.Withdrawal.Skipped || time.Now().Before(d.nextSweep) || !c.reportsWithdrawals {
			return false, nil
		}
		d.sweep = &sweep{newComparison(out.Round, ""), exchange.Sweep{Revision: out.Withdrawal.Revision, At: c.at}, time.Now()}
	}

	s := d.sweep
	if s.done || len(s.differences) > 0 {
		return true, nil
	}

	err = s.advance(d.asker(ctx, c), func(below, above string) (exchange.Part, error) {
		if s.intervals[0].Count == 0 {
			return exchange.Part{}, nil // the partner has nothing to withdraw
		}
		return d.scan(ctx, below, above, nil) // the files of the partner are differences, and are judged below
	})
	if err != nil || len(s.differences) == 0 {
		return true, err
	}

	err = d.config.Store.Leading(ctx, func(v *op.View) error {
		selection := exchange.Select(v, c.Row)
		s.differences = slices.DeleteFunc(s.differences, func(id string) bool { return selection.Allows(urn.ID(id)) })
		return nil
	})
	if err != nil {
		d.sweep = nil
	}

	return true, err
}

// swept ends the sweep. The pause leaves the comparison half of the time while rules keep changing.
func (d *dataLane) swept() {
	d.sweep, d.nextSweep = nil, time.Now().Add(max(time.Since(d.sweep.started), firstPause))
}
