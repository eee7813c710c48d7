package quota

import (
	"cmp"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/billing"
	"github.com/weir-store/weir/core/tenancy/stored"
	"github.com/weir-store/weir/core/urn"
)

// EnforceStored is the part of Enforce for the quotas with counters. A command whose items fail separately calls it after each item.
func EnforceStored(tx *op.Tx) *fault.Fault {
	for _, c := range stored.Update(tx, creatorCounters(tx)) {
		var f *fault.Fault
		switch {
		case c.OrgID != "":
			f = checkStored(tx, c)
		case c.After.Objects > c.Before.Objects:
			f = checkCreator(tx, c)
		}
		if f != nil {
			return f
		}
	}
	return nil
}

// checkStored checks the counter of an organization. Its limits apply once all earlier objects count.
func checkStored(tx *op.Tx, c stored.Change) *fault.Fault {
	all := limitsOf(tx, c.OrgID, tx.Time())
	check := func(metric string, before, after int64) *fault.Fault {
		switch l, ok := all.of(metric); {
		case !ok || after <= before || !l.Near(after) || !stored.ProgressOf(tx).Complete:
		case l.Refuses(after):
			return l.Refusal(before)
		default:
			l.Observe(tx, c.OrgID, after)
		}
		return nil
	}
	return cmp.Or(check(StoredObjects, c.Before.Objects, c.After.Objects), check(StoredBytes, c.Before.Bytes, c.After.Bytes))
}

// CheckUpload refuses an upload of a number of bytes to an object before they are sent, if they cannot fit now.
func CheckUpload(v state.View, at state.Time, object urn.ID, size int64) error {
	if h, ok := objects.Find(v, object); ok && stored.ProgressOf(v).Complete {
		l, limited := limitsOf(v, h.OrgID, at).of(StoredBytes)
		if used := stored.Of(v, h.OrgID).Bytes; limited && l.Refuses(used+size) {
			return l.Refusal(used)
		}
	}
	return nil
}

// counterPrefix begins the names of the counters of a quota rule. The principal follows.
func counterPrefix(q rules.Quota) string { return q.Binding + "." + q.Type + "\x00" }

// creatorCounters returns a function with the counters of the quota rules that apply to the creator of a new object.
func creatorCounters(tx *op.Tx) func(*objects.Header) []string {
	var last objects.Header // bulk commands create objects that are alike
	var names []string
	return func(h *objects.Header) []string {
		if h.Type == last.Type && h.CreatedBy == last.CreatedBy && h.OnBehalfOf == last.OnBehalfOf || !rules.LimitsCreators(tx) {
			return names
		}
		last, names = *h, nil
		add := func(targetType, targetID string, creator urn.ID) {
			for _, q := range rules.QuotasOn(tx, targetType, targetID, h.Type) {
				names = append(names, counterPrefix(q)+string(creator))
			}
		}
		user := cmp.Or(h.OnBehalfOf, h.CreatedBy)
		add(rules.TargetObjectType, h.Type, user)
		add(rules.TargetPrincipal, string(user), user)
		if tx.Caller.Agent != nil {
			add(rules.TargetPrincipal, string(h.CreatedBy), h.CreatedBy)
		}
		return names
	}
}

// checkCreator checks the counter of a quota rule, unless its binding or its type has changed since.
func checkCreator(tx *op.Tx, c stored.Change) *fault.Fault {
	binding, _, _ := strings.Cut(c.Name, ".")
	if q, ok := rules.QuotaOf(tx, urn.ID(binding)); ok && strings.HasPrefix(c.Name, counterPrefix(q)) && c.After.Objects > q.Max {
		return refusedByRule(q, c.Before.Objects, "a rule limits the active objects of this type that a principal has created to %d; delete one first")
	}
	return nil
}

// refusedByRule returns the fault of a quota rule. The detail has a verb for the limit.
func refusedByRule(q rules.Quota, used int64, detail string) *fault.Fault {
	f := billing.Limit{Metric: Objects, Limit: q.Max}.Refusal(used).With("window", billing.NoWindow).With("object_type", q.Type).With("policy", string(q.RuleID))
	f.Detail = fault.New(f.Code, detail, q.Max).Detail
	return f
}
