package exchange

import (
	"iter"

	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Withheld is the outcome of an object in the outgoing scope that the terms, a rule or a leaked secret keep from leaving.
const Withheld = "withheld"

// maxWithheld is the number of withheld objects that precede the batches in the traffic.
const maxWithheld = 20

// withheld returns the item of a share whose object may not leave.
func (s *Selection) withheld(p *tenancy.Projection) (Item, bool) {
	h, reason := s.judge(p.ObjectID)
	if f, known := s.Leaks(p.ObjectID); known && f.Visible(s.view) {
		reason = string(fault.SecretLeakDetected)
	}
	if reason == "" || reason == reasonGone || s.connector.InForce == "" || s.connector.Ended() {
		return Item{}, false
	}
	return Item{At: p.ProjectedAt, Direction: Sent, Kind: wire.KindObject, ObjectID: string(h.ID), Type: h.Type, Version: h.Version, Outcome: Withheld, Code: reason}, true
}

// allWithheld returns a page of the withheld objects, newest first.
func (s *Selection) allWithheld(paging op.Paging) (op.Page[Item], error) {
	if paging.Cursor != "" && !urn.IsValid(urn.ID(paging.Cursor), urn.PrefixObject) {
		return op.Page[Item]{}, op.ForeignCursor()
	}
	rows := tenancy.Listed(s.view, s.connector.OutgoingScopeID(), op.ObjectQuery{After: urn.ID(paging.Cursor), Reverse: true})
	return op.PageBy(rows.Each, paging, s.withheld, func(p *tenancy.Projection) op.Cursor { return op.Cursor(p.ObjectID) }), nil
}

// someWithheld returns the selected object if it is withheld, or else the first objects with a type outside the terms.
func (s *Selection) someWithheld(in *TrafficInput) (items []Item) {
	if in.Direction == Received {
		return nil
	}
	var shares []*tenancy.Projection
	if id := urn.ID(in.ObjectID); id == "" {
		shares = state.Take(s.outsideTerms(), op.PageScan)
	} else if urn.IsValid(id, urn.PrefixObject) {
		if p, ok := tenancy.Projected(s.view, s.connector.OutgoingScopeID(), id); ok {
			shares = append(shares, p)
		}
	}
	for _, p := range shares {
		if i, ok := s.withheld(p); ok && in.selects(&i) {
			items = append(items, i)
			if len(items) == maxWithheld {
				break
			}
		}
	}
	return items
}

// outsideTerms returns the shares of the types that may not leave. It reads one share of each other type.
func (s *Selection) outsideTerms() iter.Seq[*tenancy.Projection] {
	list := func(q op.ObjectQuery) iter.Seq[*tenancy.Projection] {
		return tenancy.Listed(s.view, s.connector.OutgoingScopeID(), q).Each
	}
	return func(yield func(*tenancy.Projection) bool) {
		for p, ok := state.First(list(op.ObjectQuery{ByType: true})); ok; p, ok = state.First(list(op.ObjectQuery{ByType: true, After: p.ObjectID})) {
			if s.judgeType(p.ObjectType) == "" {
				p, _ = state.First(list(op.ObjectQuery{Type: p.ObjectType, Reverse: true}))
			} else if !yield(p) {
				return
			}
		}
	}
}
