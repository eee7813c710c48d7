// Package review lists the readers of an object, now or in the past, and the changes of access.
package review

import (
	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// Ops are the operations of access.Ops, including the operations of this package.
var Ops = access.Ops

// period is a part of the past.
type period struct {
	start moment
	until state.Time
}

// checkPeriod returns a fault if a period ends before it starts.
func checkPeriod(since, until state.Time) *fault.Fault {
	if since == 0 || until == 0 || since <= until {
		return nil
	}
	return fault.New(fault.MalformedRequest, "the period ends before it starts").
		At(fault.Item{Parameter: "until", Code: "inverted-range", Detail: "must not be before since"})
}

// newPeriod returns the period between two times. Without since it starts with the audit trail, and
// without until it ends at the time of the view.
func newPeriod(v *op.View, since, until state.Time) (period, *fault.Fault) {
	if since > v.At {
		return period{}, fault.New(fault.MalformedRequest, "since is in the future").
			At(fault.Item{Parameter: "since", Code: "bad-since", Detail: "must not be in the future"})
	}
	if until == 0 || until > v.At {
		until = v.At
	}
	revision, start := audit.Start(v.Now)
	switch {
	case since >= start:
		revision, start = audit.RevisionAt(v.Now, since), since
	case (since != 0 || until < start) && audit.Pruned(v.Now) > 0:
		return period{}, fault.New(fault.StateCompacted, "the audit trail of that time was pruned; ask for a later time")
	}
	return period{moment{revision, start, audit.SizeAt(v.Now, revision)}, until}, nil
}

// changes returns the changes in the period after an audit entry, except changes to the data of
// objects that change no access. A new version of an import can end its withdrawal.
func (p *period) changes(v *op.View, after uint64) *audit.Changes {
	return audit.FindChanges(v, after, p.until, func(c *audit.Change) bool {
		if c.Entity != op.EntityObject || c.Action != "update" {
			return true
		}
		h, ok := objects.Find(v.Now, c.TargetID)
		return ok && (h.IsImport() || grants.ChangedAt(v, c.Revision, h))
	})
}
