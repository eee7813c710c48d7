package quota

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// maxShares is the number of shares that one command reads for quota rules and plans. Any user can make these apply to a scope, and
// the shares of deleted objects stay in the index.
const maxShares = 3 * rules.MaxShared

// allTypes stands for the metric objects where a quota rule has its type.
const allTypes = ""

// sharesOf returns the keys of the live shares of a type in a scope. Ordering by type uses an index that omits ended ones.
func sharesOf(v state.View, scope urn.ID, objectType string) *state.Rows[tenancy.Projection] {
	return tenancy.Listed(v, scope, op.ObjectQuery{Type: objectType, ByType: true})
}

// countActive counts the shares of active objects, up to most.
func countActive(v state.View, scope urn.ID, objectType string, most int64) (n int64) {
	var deleted state.Leftovers
	for id := range objectsIn(v, scope, objectType) {
		if n >= most {
			break
		}

		if h, ok := objects.Find(v, id); ok && h.Lifecycle == objects.Active {
			state.Charge(v, state.RecordWork)
			n++
		} else {
			deleted.Charge(v, state.RecordWork)
		}
	}
	return n
}

// shareBudget is the number of shares that a command has read.
type shareBudget int

// spend counts the shares of a type, also of deleted objects. It must precede countActive.
func (b *shareBudget) spend(v state.View, scope urn.ID, objectType string) (n int64, _ *fault.Fault) {
	for range objectsIn(v, scope, objectType) {
		state.Charge(v, state.RecordWork/4)
		*b++
		if *b > maxShares {
			return n, fault.New(fault.LimitExceeded, "a call can count at most %d shares for quotas; end the shares of deleted objects, or change fewer scopes at once", maxShares)
		}

		n++
	}

	return n, nil
}

// spendForPlan is spend for the metric objects. The quotas of an administrator are exempt, as in earlier releases.
func (b *shareBudget) spendForPlan(v state.View, org urn.ID, ls limits) (f *fault.Fault) {
	if ls.quotas == nil || ls.quotas.Objects == nil {
		_, f = b.spend(v, org, allTypes)
	}
	return f
}

const tooManyShares = "a rule limits the objects of this type in the scope to %d; end a share or delete an object first"

// shareQuota returns the lowest quota rule for the objects of a type in a scope.
func shareQuota(tx *op.Tx, scope urn.ID, objectType string) (rules.Quota, bool) {
	if all := rules.QuotasOn(tx, rules.TargetScope, string(scope), objectType); len(all) > 0 {
		return slices.MinFunc(all, func(a, b rules.Quota) int { return cmp.Compare(a.Max, b.Max) }), true
	}
	return rules.Quota{}, false
}

// checkShares checks the quota rules of a scope after a command has added shares of a type.
func checkShares(tx *op.Tx, scope urn.ID, objectType string, added int64, b *shareBudget) *fault.Fault {
	q, ok := shareQuota(tx, scope, objectType)
	if !ok {
		return nil
	}
	if n, f := b.spend(tx, scope, objectType); f != nil || n <= q.Max {
		return f
	}
	if n := countActive(tx, scope, objectType, q.Max+added); n > q.Max {
		return refusedByRule(q, n-added, tooManyShares)
	}
	return nil
}

// Room counts new shares towards the hard quotas of a scope one by one, for commands whose items fail separately.
type Room struct {
	tx     *op.Tx
	scope  urn.ID
	budget shareBudget
	byType map[string]*room
}

// room is the number of shares that still fit, and the fault for the next one; nil without a limit.
type room struct {
	left int64
	full func() *fault.Fault
}

// RoomForObjects returns the room for objects that are shared into a scope.
func RoomForObjects(tx *op.Tx, scope urn.ID) *Room {
	return &Room{tx: tx, scope: scope, byType: map[string]*room{}}
}

// Check returns a fault if the scope has no room for one more object of a type.
func (r *Room) Check(objectType string) *fault.Fault {
	for _, t := range [...]string{allTypes, objectType} {
		if r.byType[t] == nil {
			r.byType[t] = r.measure(t)
		}
		if x := r.byType[t]; x.full != nil && x.left <= 0 {
			return x.full()
		}
	}
	return nil
}

// Take counts an object that has passed Check and was shared.
func (r *Room) Take(objectType string) {
	r.byType[allTypes].left--
	r.byType[objectType].left--
}

func (r *Room) measure(objectType string) *room {
	var limit int64
	var full func() *fault.Fault
	var f *fault.Fault
	if objectType == allTypes {
		ls := limitsOf(r.tx, r.scope, r.tx.Time())
		if l, limited := ls.of(Objects); limited && !l.Soft {
			limit, full = l.Limit, func() *fault.Fault { return l.Refusal(l.Limit) }
			f = r.budget.spendForPlan(r.tx, r.scope, ls)
		}
	} else if q, limited := shareQuota(r.tx, r.scope, objectType); limited {
		limit, full = q.Max, func() *fault.Fault { return refusedByRule(q, q.Max, tooManyShares) }
		_, f = r.budget.spend(r.tx, r.scope, objectType)
	}
	if f != nil {
		return &room{full: func() *fault.Fault { return f }}
	}
	return &room{left: limit - countActive(r.tx, r.scope, objectType, limit), full: full}
}
