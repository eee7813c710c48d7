// Package growth counts the state and the work that each owner and each organization causes, and limits them. The limits are
// system.TenantLimits. Hosts and cluster administrators are counted, but never limited.
package growth

import (
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Account names the owner of a record, and its organization if it has one.
type Account struct {
	Owner, Org urn.ID
	// Public selects the budgets of the owner's public credentials. Below feature.PublicBudgets they use the owner's.
	Public op.Public
}

// AccountOf returns the account that is charged for the calls of a caller.
func AccountOf(c *op.Caller) Account { return Account{Owner: c.Actor(), Public: c.Public()} }

// metric is the common part of a Rate and a Count.
type metric struct {
	// name is stored. With the prefix max_ or max_org_, it is the name of the limit.
	name string
	// noun names the units in messages.
	noun string
	// limits returns the limit of an owner and of an organization; 0 if organizations are not counted.
	limits func(l system.TenantLimits) (owner, org int64)
	// selfRegistered restricts the limit to the principals for which SelfRegistered is true.
	selfRegistered bool
}

type limits = system.TenantLimits

// The rates.
var (
	Writes = &Rate{metric{"write_bytes_per_hour", "bytes of writes", func(l limits) (_, _ int64) { return l.WriteBytes, 0 }, true}}
	Reads  = &Rate{metric{"read_audit_bytes_per_hour", "bytes of audit records for reads", func(l limits) (_, _ int64) { return l.ReadBytes, 0 }, true}}
	// Links is separate from Reads, so that the bearer of a share link cannot stop the queries of its creator.
	Links            = &Rate{metric{"link_audit_bytes_per_hour", "bytes of audit records for share links", func(l limits) (_, _ int64) { return l.LinkBytes, 0 }, true}}
	FileBytes        = &Rate{metric{"upload_bytes_per_hour", "bytes of files", func(l limits) (_, _ int64) { return l.UploadBytes, 0 }, true}}
	ScheduleBytes    = &Rate{metric{"schedule_bytes_per_hour", "bytes of scheduled jobs", func(l limits) (_, _ int64) { return l.ScheduleBytes, l.OrgScheduleBytes }, false}}
	InboundBytes     = &Rate{metric{"inbound_bytes_per_hour", "bytes of inbound events", func(l limits) (_, _ int64) { return l.InboundBytes, 0 }, false}}
	Recipients       = &Rate{metric{"recipients_per_hour", "notifications", func(l limits) (_, _ int64) { return l.Recipients, l.OrgRecipients }, false}}
	FailedDeliveries = &Rate{metric{"failed_deliveries_per_hour", "failed deliveries", func(l limits) (_, _ int64) { return l.FailedDeliveries, l.OrgFailedDeliveries }, false}}

	rates = []*Rate{Writes, Reads, Links, FileBytes, ScheduleBytes, InboundBytes, Recipients, FailedDeliveries}
)

// The counts.
var (
	Schedules    = &Count{metric{"schedules", "schedules", func(l limits) (_, _ int64) { return l.Schedules, l.OrgSchedules }, false}}
	Rules        = &Count{metric{"notification_rules", "notification rules", func(l limits) (_, _ int64) { return l.Rules, l.OrgRules }, false}}
	WaitingJobs  = &Count{metric{"waiting_jobs", "waiting jobs", func(l limits) (_, _ int64) { return l.WaitingJobs, l.OrgWaitingJobs }, false}}
	WaitingBytes = &Count{metric{"waiting_bytes", "bytes in waiting jobs", func(l limits) (_, _ int64) { return l.WaitingBytes, l.OrgWaitingBytes }, false}}

	counts = []*Count{Schedules, Rules, WaitingJobs, WaitingBytes}
)

// usage is the use of one metric by one owner or organization.
type usage struct {
	Metric  string `cbor:"1,keyasint"`
	Subject urn.ID `cbor:"2,keyasint"`
	// Used is the value of a Count, or the use of a Rate in the hour with the number Hour. Before is the use in the hour before.
	Used   int64 `cbor:"3,keyasint"`
	Hour   int64 `cbor:"4,keyasint,omitempty"`
	Before int64 `cbor:"5,keyasint,omitempty"`
	// RepaidAt is the time at which the whole budget of a Rate is available again, if the limit is still Limit.
	RepaidAt state.Time `cbor:"6,keyasint,omitempty"`
	Limit    int64      `cbor:"7,keyasint,omitempty"`
}

var space = key.Declare(key.Space{ID: 0xE170, Layer: "tenancy", Name: "growth", Volatile: true, Hot: true})

var table = state.NewTable(state.Spec[usage]{
	Space: space,
	Key:   func(u *usage) key.Key { return state.Key(space, u.Metric, string(u.Subject)) },
})

func (m *metric) usageOf(v state.View, subject urn.ID) *usage {
	if u, ok := table.Get(v, state.Key(space, m.name, string(subject))); ok {
		return u
	}
	return &usage{Metric: m.name, Subject: subject}
}

// subject is an owner or an organization with its limit.
type subject struct {
	id    urn.ID
	limit int64
	org   bool
}

// subjects returns the parts of an account that the metric counts; none below the feature level of the limits.
func (m *metric) subjects(v state.View, a Account) (some []subject) {
	owner, org := m.limits(system.LimitsOf(v).TenantLimits)
	if owner > 0 && a.Owner != "" {
		some = append(some, subject{a.Owner, owner, false})
	}
	if org > 0 && a.Org != "" && a.Org != op.Personal {
		some = append(some, subject{a.Org, org, true})
	}
	return some
}

// setting returns the name of the limit in cluster.configure.
func (m *metric) setting(org bool) string {
	if org {
		return "max_org_" + m.name
	}
	return "max_" + m.name
}

func (s subject) noun() string {
	if s.org {
		return "an organization"
	}
	return "a principal"
}

// applies reports whether the metric limits an owner.
func (m *metric) applies(v state.View, now state.Time, owner urn.ID) bool {
	if urn.IsValid(owner, urn.PrefixOrg) {
		owner = Creator(v, owner)
	}
	p, ok := identity.Find(v, owner)
	if ok && p.IsAgent() {
		return m.applies(v, now, p.UserID)
	}
	return ok && (!m.selfRegistered || selfRegistered(v, p)) && !p.Holds(v, now, op.ActAsHost, op.Administer)
}

// Restricted reports whether the limits for self-registered users apply to a principal.
func Restricted(v state.View, now state.Time, principal urn.ID) bool {
	return feature.TenantLimits.Enabled(v) && Writes.applies(v, now, principal)
}

// Creator returns the user that created an organization.
func Creator(v state.View, org urn.ID) urn.ID {
	return state.OrZero(tenancy.Find(v, org)).OwnerID
}

// SelfRegistered reports whether a principal is a user that no other principal created, or a service account of an organization
// that such a user created, or an agent of either.
func SelfRegistered(v state.View, principal urn.ID) bool {
	if principal == "" || principal == op.System {
		return false
	}
	p, ok := identity.Peek(v, principal)
	return ok && selfRegistered(v, p)
}

func selfRegistered(v state.View, p *identity.Principal) bool {
	if p.IsAgent() {
		return SelfRegistered(v, p.UserID)
	}
	if p.OrgID == "" {
		return p.CreatedBy == ""
	}
	return SelfRegistered(v, Creator(v, p.OrgID))
}
