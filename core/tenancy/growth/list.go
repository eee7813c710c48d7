package growth

import (
	"cmp"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// Use is the use of one limit by one owner or organization.
type Use struct {
	OwnerID      urn.ID     `json:"owner_id,omitempty" doc:"the principal; absent for an organization"`
	Services     bool       `json:"services,omitempty" doc:"true for the budget that the service accounts and connectors in the organizations of the principal share"`
	Public       string     `json:"public,omitempty" doc:"flag_keys or links for the budget that these public credentials share; absent for the owner's own"`
	OrgID        urn.ID     `json:"org_id,omitempty" doc:"the organization"`
	Setting      string     `json:"setting" doc:"the name of the limit in cluster.configure"`
	Used         int64      `json:"used" doc:"the current number, or for a limit per hour an estimate for the last 60 minutes"`
	Limit        int64      `json:"limit" doc:"the value of the limit"`
	Exempt       bool       `json:"exempt,omitempty" doc:"true if the limit does not apply to this owner"`
	LimitedUntil state.Time `json:"limited_until,omitzero" doc:"the time until which the work waits or is refused, for a limit per hour that is used up"`
}

// Columns implements op.Tabular.
func (Use) Columns() []string {
	return []string{"owner_id", "services", "public", "org_id", "setting", "used", "limit", "limited_until"}
}

// TableColumns implements op.Listed.
func (Use) TableColumns() []string {
	return []string{"owner_name", "services?", "public?", "org_id?", "setting!", "used!", "limit!", "limited_until?"}
}

// ListInput is the input of List.
type ListInput struct {
	Setting string `json:"setting,omitempty" op:"query,compared,max=64" doc:"only the limits whose name contains this text, such as schedule"`
	Top     int    `json:"top,omitempty" op:"query,min=1,max=1000" doc:"the number of results; default 20"`
}

// Uses is the result of List.
type Uses struct {
	Items []Use  `json:"items" op:"max=1000" doc:"the uses, in the order of their share of the limit"`
	Work  []Work `json:"work,omitempty" op:"max=1003,title=work of the last five minutes,show=source|rank|owner_id|services|commands|apply_ms" doc:"the sources of the recent commands, as measured by the node that answers; absent with setting, and for the past"`
}

// List returns the owners and organizations that are nearest to their limits.
var List = op.NewQuery(system.Ops, op.Spec[ListInput, Uses]{
	Name:    "growth",
	Summary: "Show which owners and organizations cause the most growth.",
	Doc:     "It lists the use of the limits on schedules, jobs, notifications, webhooks and writes. Change them with cluster.configure. It also lists the tenants whose commands took the most time.",
	Route:   "GET /v1/cluster/growth",
	Aliases: []string{"GET /v1/admin/growth"},
	Access:  op.Holding("read", op.ReadOps, op.Administer),
	Result:  Uses{Items: []Use{{OwnerID: "alice", Setting: "max_schedule_bytes_per_hour", Used: 30 << 20, Limit: 128 << 20}}},
}, func(v *op.View, in ListInput) (Uses, error) {
	r := ranking{v: v, setting: strings.ToLower(strings.ReplaceAll(in.Setting, "-", "_")), top: cmp.Or(in.Top, 20), uses: []Use{}}
	for _, rate := range rates {
		r.add(&rate.metric, func(u *usage) int64 { return u.lastHour(v.Time) })
	}
	for _, count := range counts {
		r.add(&count.metric, func(u *usage) int64 { return u.Used })
	}
	return Uses{Items: r.uses, Work: recentWork(v, r.setting, r.top)}, nil
})

// ranking keeps the largest uses.
type ranking struct {
	v       *op.View
	setting string
	top     int
	uses    []Use
}

func (r *ranking) add(m *metric, used func(*usage) int64) {
	ofOwner, ofOrg := m.limits(system.LimitsOf(r.v).TenantLimits)
	for u := range table.Under(r.v, m.name) {
		org := urn.IsValid(u.Subject, urn.PrefixOrg)
		use := Use{Setting: m.setting(org), Used: used(u), Limit: ofOwner}
		if org {
			use.OrgID, use.Limit = u.Subject, ofOrg
		} else {
			use.setPayer(string(u.Subject))
		}
		at, _ := slices.BinarySearchFunc(r.uses, use, func(a, b Use) int { return cmp.Compare(b.share(), a.share()) })
		if at == r.top || use.Used == 0 || !strings.Contains(use.Setting, r.setting) {
			continue
		}
		if use.Exempt = !org && !use.Services && !m.applies(r.v, r.v.Time, use.OwnerID); !use.Exempt {
			use.LimitedUntil = u.until(r.v.Time, use.Limit)
		}
		r.uses = slices.Insert(r.uses, at, use)
		r.uses = r.uses[:min(len(r.uses), r.top)]
	}
}

// setPayer sets the members that the name of a budget consists of.
func (u *Use) setPayer(name string) {
	for _, kind := range []op.Public{op.FlagKeys, op.Links} {
		if owner, ok := strings.CutSuffix(name, string(kind.Of(""))); ok {
			name, u.Public = owner, string(kind)
		}
	}
	owner, services := strings.CutSuffix(name, servicesSuffix)
	u.OwnerID, u.Services = urn.ID(owner), services
}

// share returns the used part of the limit, as the time in which an hourly limit allows that much.
func (u Use) share() state.Time { return scale(state.Hour, u.Used, u.Limit) }
