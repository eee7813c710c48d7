package impersonation

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

var cannotResume = fault.Reason("an impersonation that has ended stays so; start another", "an ended impersonation cannot be resumed; start a new one")

// RevokeInput selects an impersonation.
type RevokeInput struct {
	ID urn.ID `json:"id" op:"path,id=imp" doc:"the impersonation"`
}

// Revoke ends an impersonation. From this revision on, all nodes reject requests under it.
var Revoke = op.NewCommand(Ops, op.Spec[RevokeInput, op.Nothing]{
	Name:    "revoke",
	Since:   feature.Impersonation,
	Summary: "End an impersonation, with immediate effect on every node.",
	Doc:     "Only the principal that started it and cluster administrators can end an impersonation. Ending it again has no effect.",
	Route:   "DELETE /v1/admin/impersonations/{id}",
	Access:  op.Holding("revoke", op.Impersonate, op.Administer),
	Faults:  []fault.Code{fault.NotFound},
	Example: RevokeInput{ID: example.ID},
	Undo:    op.Final(cannotResume),
	Relief:  true,
}, func(tx *op.Tx, in RevokeInput) (op.Nothing, error) {
	r, ok := find(tx, in.ID)
	switch {
	case !ok || r.ActorID != tx.Caller.ID && !tx.Caller.Holds(op.Administer):
		return op.Nothing{}, op.NotFound()
	case r.EndedAt != 0:
	case r.ActorID == tx.Caller.ID:
		r.end(tx, ByHand)
	default:
		r.end(tx, ByAdmin)
	}
	return op.Nothing{}, nil
})

// StopInput is empty: the request names the impersonation in its header.
type StopInput struct{}

// Stop ends the impersonation of the request, or all impersonations of the caller if the
// request does not name one.
var Stop = op.NewCommand(Ops, op.Spec[StopInput, op.Nothing]{
	Name:    "stop",
	Since:   feature.Impersonation,
	Summary: "End your current impersonation, or all of yours if the request does not name one.",
	Route:   "POST /v1/admin/impersonate/stop",
	Access:  op.Holding("revoke", op.Impersonate, op.Administer),
	Undo:    op.Final(cannotResume),
	Relief:  true,
}, func(tx *op.Tx, _ StopInput) (op.Nothing, error) {
	in := tx.Caller.Impersonation
	endAll(tx, func(r *Record) string {
		if r.ActorID == tx.Caller.ID && (in == nil || in.ID == r.ID) {
			return ByHand
		}
		return ""
	})
	return op.Nothing{}, nil
})

// end ends an impersonation and records it. If it had expired before, the expiry is
// recorded as its end.
func (r *Record) end(tx *op.Tx, reason string) {
	before := *r
	r.close(tx, reason)
	r.record(tx, "admin.impersonation.stopped", &before)
}

func (r *Record) close(tx *op.Tx, reason string) {
	r.EndedAt, r.EndedBy, r.EndReason = tx.Time(), tx.Caller.ID, reason
	if tx.Time() >= r.ExpiresAt {
		r.EndedAt, r.EndedBy, r.EndReason = r.ExpiresAt, op.System, ByTime
	}
	records.Put(tx.Tx, r)
}

// endAll ends the impersonations for which reason returns a text.
func endAll(tx *op.Tx, reason func(r *Record) string) {
	for _, r := range listOpen(tx) {
		if text := reason(r); text != "" {
			r.end(tx, text)
		}
	}
}

// EndOf ends the impersonations by a principal, and the impersonations of a principal that is not
// active. They do not resume when the principal gets its rights back.
func EndOf(tx *op.Tx, principal urn.ID) error {
	endAll(tx, func(r *Record) string {
		switch {
		case r.ActorID == principal:
			return ActorRevoked
		case r.UserID == principal && !identity.IsActive(tx, principal):
			return TargetRevoked
		}
		return ""
	})
	return nil
}

// ExpireInput selects impersonations.
type ExpireInput struct {
	IDs []urn.ID `json:"ids" op:"required,min=1,max=100" doc:"the impersonations"`
}

// Expire records the end of impersonations that are no longer in force.
var Expire = op.NewCommand(Ops, op.Spec[ExpireInput, op.Nothing]{
	Name:    "expire",
	Since:   feature.Impersonation,
	Summary: "Record the end of expired impersonations.",
	Access:  op.Internal("revoke"),
	Example: ExpireInput{IDs: []urn.ID{example.ID}},
	Undo:    op.Final(cannotResume),
}, func(tx *op.Tx, in ExpireInput) (op.Nothing, error) {
	for _, id := range in.IDs {
		r, ok := find(tx, id)
		if !ok || r.EndedAt != 0 {
			continue
		}
		if reason := r.endReason(tx, tx.Time()); reason != "" {
			r.end(tx, reason)
		}
	}
	return op.Nothing{}, nil
})

var _ = op.NewDeadline(Ops, deadline.ForCommand(Expire, func(ids []urn.ID) ExpireInput { return ExpireInput{ids} }, expiries))

// expiries yields the times at which the open impersonations end, earliest first.
func expiries(v state.View, yield func(state.Time, string) bool) {
	all := listOpen(v)
	ends := slicesx.Map(all, func(r *Record) deadline.Key { return deadline.Key{At: r.endsAt(v), ID: string(r.ID)} })
	slices.SortStableFunc(ends, func(a, b deadline.Key) int { return cmp.Compare(a.At, b.At) })
	for _, end := range ends {
		if !yield(end.At, end.ID) {
			return
		}
	}
}

// endsAt returns the first time at which an impersonation is not in force. That is before its expiry if the credential of the
// actor ends first; a binary search finds it then.
func (r *Record) endsAt(v state.View) state.Time {
	inForce, ended := state.Time(0), r.ExpiresAt
	for t := ended - 1; t > inForce; t = (inForce + ended) / 2 {
		if r.endReason(v, t) == "" {
			inForce = t
		} else {
			ended = t
		}
	}
	return ended
}
