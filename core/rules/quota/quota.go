// Package quota enforces the limits of organizations and the rules of the type quota. Stored objects and bytes have counters.
// Members, invitations, keys and shares also end without a write, so a command that adds one counts the existing rows.
package quota

import (
	"slices"

	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/billing"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/tenancy/stored"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops contains the operations on quotas.
var Ops = &op.Set{Noun: "quota", Group: "Cluster", Short: "Limit the resources of an organization", Doc: "Quotas limit the number of members, " +
	"invitations, API keys, shared and stored objects of an organization, and its stored bytes. They take precedence over the limits of its plan."}

// Entity is the name of quotas in the audit trail. Each one belongs to an organization.
const Entity = billing.EntityQuota

// Most is the maximum quota of a metric without a counter. It also limits the cost of counting.
const Most = billing.MaxCounted

// Metrics with quotas.
const (
	Members       = billing.Members
	Invitations   = billing.Invitations
	Keys          = billing.Keys
	Objects       = billing.Objects
	StoredObjects = billing.StoredObjects
	StoredBytes   = billing.StoredBytes
)

var metrics = billing.BuiltIn

// row contains the quotas of an organization; nil means unlimited.
type row struct {
	OrgID       urn.ID     `cbor:"1,keyasint" json:"org_id"`
	Members     *int64     `cbor:"2,keyasint" json:"members"`
	Invitations *int64     `cbor:"3,keyasint" json:"invitations"`
	Keys        *int64     `cbor:"4,keyasint" json:"keys"`
	Objects     *int64     `cbor:"5,keyasint" json:"objects"`
	ChangedAt   state.Time `cbor:"6,keyasint" json:"changed_at"`
	ChangedBy   urn.ID     `cbor:"7,keyasint" json:"changed_by"`
	Version     uint64     `cbor:"8,keyasint" json:"version"`
	// Soft lists the metrics whose quota only causes a warning, in the order of metrics.
	Soft          []string `cbor:"9,keyasint,omitempty" json:"soft,omitempty"`
	StoredObjects *int64   `cbor:"10,keyasint,omitempty" json:"stored_objects,omitempty"`
	StoredBytes   *int64   `cbor:"11,keyasint,omitempty" json:"stored_bytes,omitempty"`
}

var table = state.NewTable(state.Spec[row]{
	Space:      key.Quota,
	Key:        func(r *row) key.Key { return state.Key(key.Quota, r.OrgID) },
	References: func(r *row, to func(key.Key)) { to(state.Key(key.Scope, r.OrgID)) },
})

func find(v state.View, org urn.ID) (*row, bool) { return table.Get(v, state.Key(key.Quota, org)) }

// limit returns the quota of a metric, or nil if it is unlimited.
func (r *row) limit(metric string) *int64 {
	switch metric {
	case Members:
		return r.Members
	case Invitations:
		return r.Invitations
	case Keys:
		return r.Keys
	case StoredObjects:
		return r.StoredObjects
	case StoredBytes:
		return r.StoredBytes
	}
	return r.Objects
}

// limits are the quotas of an organization, which may be nil, and the limits of its plan.
type limits struct {
	quotas *row
	plan   []billing.Limit
}

// limitsOf returns the limits of an organization. Other scopes have none.
func limitsOf(v state.View, org urn.ID, at state.Time) limits {
	if !urn.IsValid(org, urn.PrefixOrg) {
		return limits{}
	}
	r, _ := find(v, org)
	return limits{r, billing.LimitsOf(v, org, at)}
}

// of returns the limit of a built-in metric. A quota takes precedence over the plan.
func (ls limits) of(metric string) (billing.Limit, bool) {
	if r := ls.quotas; r != nil && r.limit(metric) != nil {
		return billing.Limit{Metric: metric, Limit: *r.limit(metric), Soft: slices.Contains(r.Soft, metric)}, true
	}
	return slicesx.Find(ls.plan, func(l billing.Limit) bool { return l.Metric == metric })
}

// limited reports whether any metric has a quota.
func (r *row) limited() bool {
	return slices.ContainsFunc(metrics, func(metric string) bool { return r.limit(metric) != nil })
}

// same reports whether two rows contain the same quotas.
func (r *row) same(other *row) bool {
	return slices.Equal(r.Soft, other.Soft) && !slices.ContainsFunc(metrics, func(metric string) bool {
		a, b := r.limit(metric), other.limit(metric)
		return (a == nil) != (b == nil) || a != nil && *a != *b
	})
}

// used returns the current value of a metric. Without a counter, it counts at most up to most.
func used(v state.View, org urn.ID, metric string, at state.Time, most int64) (n int64) {
	more := func() bool { n++; return n < most }
	switch metric {
	case Members:
		tenancy.GrantsOn(v, org, "").Each(func(m *tenancy.Membership) bool {
			state.Charge(v, state.RecordWork)
			return !m.Live(at) || more()
		})
	case Invitations:
		invitation.EachOpen(v, org, at, func(*invitation.Row) bool { return more() })
	case Keys:
		tenancy.GrantsOn(v, org, "").Each(func(m *tenancy.Membership) bool {
			state.Charge(v, state.RecordWork)
			if m.Live(at) {
				apikey.EachLive(v, m.PrincipalID, at, func(c *apikey.Credential) bool { return !counts(v, c, m, at) || more() })
			}
			return n < most
		})
	case Objects:
		return countActive(v, org, allTypes, most)
	case StoredObjects:
		return stored.Of(v, org).Objects
	case StoredBytes:
		return stored.Of(v, org).Bytes
	}
	return n
}
