package quota

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// shareBudget is the number of shares that one command reads for quota rules. Any user can bind such a rule to a scope, and the shares
// of deleted objects stay in the index.
const shareBudget = 3 * rules.MaxShared

const tooManyShares = "a rule limits the objects of this type in the scope to %d; end a share or delete an object first"

// shareQuota returns the lowest quota rule for the objects of a type in a scope.
func shareQuota(tx *op.Tx, scope urn.ID, objectType string) (rules.Quota, bool) {
	if all := rules.QuotasOn(tx, rules.TargetScope, string(scope), objectType); len(all) > 0 {
		return slices.MinFunc(all, func(a, b rules.Quota) int { return cmp.Compare(a.Max, b.Max) }), true
	}
	return rules.Quota{}, false
}

// countShares counts the shares of a type in a scope for which is reports true, up to most.
func countShares(tx *op.Tx, scope urn.ID, objectType string, most int64, budget *int, is func(next func() *tenancy.Projection) bool) (n int64, _ *fault.Fault) {
	rows := tenancy.Listed(tx, scope, op.ObjectQuery{Type: objectType})
	defer rows.Close()
	for n < most && rows.Next() {
		if *budget--; *budget < 0 {
			return n, fault.New(fault.LimitExceeded, "the quota rules of the scopes need more than %d shares to be counted; end the shares of deleted objects, or change fewer scopes at once", shareBudget)
		}
		if is(rows.Row) {
			n++
		}
	}
	return n, nil
}

// checkShares checks the quota rules of a scope after a command has added shares of a type.
func checkShares(tx *op.Tx, scope urn.ID, objectType string, added int64, budget *int) *fault.Fault {
	q, ok := shareQuota(tx, scope, objectType)
	if !ok {
		return nil
	}
	// The keys of the index are enough unless there are too many.
	n, f := countShares(tx, scope, objectType, q.Max+1, budget, func(func() *tenancy.Projection) bool { return true })
	if f == nil && n > q.Max {
		n, f = countActive(tx, scope, objectType, q.Max+added, budget)
	}
	if f == nil && n > q.Max {
		return refusedByRule(q, n-added, tooManyShares)
	}
	return f
}

func countActive(tx *op.Tx, scope urn.ID, objectType string, most int64, budget *int) (int64, *fault.Fault) {
	return countShares(tx, scope, objectType, most, budget, func(row func() *tenancy.Projection) bool { return shared(tx, row()) })
}

// Room counts new shares towards the hard quotas of a scope one by one, for commands whose items fail separately.
type Room struct {
	tx     *op.Tx
	scope  urn.ID
	budget int
	// used has the shares of each type with a quota rule, and under "" of all types.
	used map[string]int64
}

// RoomForObjects returns the room for objects that are shared into a scope.
func RoomForObjects(tx *op.Tx, scope urn.ID) *Room {
	return &Room{tx: tx, scope: scope, budget: shareBudget, used: map[string]int64{}}
}

// Check returns a fault if the scope has no room for one more object of a type.
func (r *Room) Check(objectType string) *fault.Fault {
	if l, ok := limitsOf(r.tx, r.scope, r.tx.Time()).of(Objects); ok && !l.Soft {
		if _, counted := r.used[""]; !counted {
			r.used[""] = used(r.tx, r.scope, Objects, r.tx.Time(), l.Limit)
		}
		if l.Refuses(r.used[""] + 1) {
			return l.Refusal(r.used[""])
		}
	}
	q, ok := shareQuota(r.tx, r.scope, objectType)
	if _, counted := r.used[objectType]; ok && !counted {
		n, f := countActive(r.tx, r.scope, objectType, q.Max, &r.budget)
		if f != nil {
			return f
		}
		r.used[objectType] = n
	}
	if ok && r.used[objectType] >= q.Max {
		return refusedByRule(q, r.used[objectType], tooManyShares)
	}
	return nil
}

// Take counts an object that has passed Check and was shared.
func (r *Room) Take(objectType string) {
	r.used[""]++
	r.used[objectType]++
}
