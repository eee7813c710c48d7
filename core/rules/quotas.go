package rules

import (
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// TypeQuota is the type of the rules that package quota enforces.
const TypeQuota = "quota"

// MaxShared is the highest max_count that has an effect on a scope, whose shares each command counts.
const MaxShared = 10_000

// quotaTerms are the conditions of a quota rule with an effect.
type quotaTerms struct {
	Type string `cbor:"1,keyasint"`
	Max  int64  `cbor:"2,keyasint"`
}

// parseQuota returns nil for other conditions than {"object_type": …, "quota": {"max_count": …}}, which were always valid.
func parseQuota(raw []byte) *quotaTerms {
	all, _ := canon.Parse(raw)
	typ, _ := all.Get(attributeNames[attrObjectType])
	quota, _ := all.Get(TypeQuota)
	count, _ := quota.Get("max_count")
	most, err := strconv.ParseInt(count.Text, 10, 64)
	if len(all.Members) != 2 || len(quota.Members) != 1 || typ.Kind != canon.String || count.Kind != canon.Number || err != nil || most < 0 || most > canon.MaxInt {
		return nil
	}
	return &quotaTerms{typ.Text, most}
}

// limits reports whether the rule is an active quota rule with an effect.
func (r *row) limits() bool { return r != nil && r.Lifecycle == Active && r.Body.Quota != nil }

// limitsCreators reports whether the rule limits, and can be bound to types and principals.
func (r *row) limitsCreators() bool { return r.limits() && r.ScopeID == "" && r.ObjectID == "" }

// Quota is a quota rule in effect on one target.
type Quota struct {
	RuleID urn.ID
	// Binding differs for each binding, and each time that it is bound again.
	Binding string
	Type    string
	Max     int64
}

// QuotasOn returns the quota rules of an object type that are in effect on a target.
func QuotasOn(v state.View, targetType, targetID, objectType string) (found []Quota) {
	if loadCounts(v).Others == 0 {
		return nil
	}
	for _, b := range othersOn(v, target{targetType, targetID}) {
		if !b.rule.limits() || b.rule.Body.Quota.Type != objectType {
			continue
		}
		if q, ok := b.quota(v); ok {
			found = append(found, q)
		}
	}
	return found
}

// LimitsCreators reports whether any quota rule can be in effect on a type or a principal.
func LimitsCreators(v state.View) bool { return loadCounts(v).CreatorQuotas > 0 }

// QuotaOf returns the quota of a binding, if it is in effect.
func QuotaOf(v state.View, binding urn.ID) (Quota, bool) {
	if b, ok := findBinding(v, binding); ok {
		return b.quota(v)
	}
	return Quota{}, false
}

func (b *Binding) quota(v state.View) (Quota, bool) {
	state.Charge(v, state.RecordWork/4)
	r, _ := find(v, b.RuleID)
	if b.Lifecycle != Active || !r.limits() || b.TargetType == TargetScope && r.Body.Quota.Max > MaxShared {
		return Quota{}, false
	}
	return Quota{r.ID, string(b.ID) + "." + strconv.FormatUint(b.Version, 10), r.Body.Quota.Type, r.Body.Quota.Max}, true
}
