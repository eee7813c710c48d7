package quota

import (
	"encoding/json"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/billing"
	"github.com/weir-store/weir/core/tenancy/stored"
	"github.com/weir-store/weir/core/urn"
)

// Quota is the quota of one metric and its current use.
type Quota struct {
	Metric   string      `json:"metric" doc:"members, open invitations, API keys of members, objects shared with the organization, stored_objects, stored_bytes, or a metric of the application"`
	Limit    *int64      `json:"limit" doc:"the quota, or else the limit of the plan; null if unlimited"`
	Used     int64       `json:"used" doc:"the current use; members, invitations, keys and objects are counted up to 10,000"`
	Soft     bool        `json:"soft" doc:"whether exceeding the quota only causes a warning"`
	ResetsAt *state.Time `json:"resets_at" doc:"when used is reset; null if it decreases only when items are removed"`
	Window   string      `json:"window,omitempty" doc:"day or month for a metric of the application"`
	// Former omits the fields soft and resets_at.
	Former bool `json:"-"`
}

// MarshalJSON omits newer fields if Former is set: the results of commands are stored, so all nodes
// must encode them in the same way.
func (q Quota) MarshalJSON() ([]byte, error) {
	if q.Former {
		return json.Marshal(struct {
			Metric string `json:"metric"`
			Limit  *int64 `json:"limit"`
			Used   int64  `json:"used"`
		}{q.Metric, q.Limit, q.Used})
	}
	type whole Quota
	return json.Marshal(whole(q))
}

// Quotas contains all quotas of an organization.
type Quotas struct {
	Items    []Quota  `json:"quotas" doc:"one item per built-in metric, and one per other limit of the plan"`
	Version  uint64   `json:"version" doc:"increased by each change; 0 if no quota was ever set"`
	Warnings []string `json:"warnings,omitempty" doc:"in the answer of quota.set: why the quotas may not cover all objects of the members"`
	op.Examined
}

// ETagVersion returns the version for the ETag header.
func (q Quotas) ETagVersion() uint64 { return q.Version }

func show(v state.View, org urn.ID, at state.Time) Quotas {
	var out Quotas
	all := limitsOf(v, org, at)
	if all.quotas != nil {
		out.Version = all.quotas.Version
	}
	for _, metric := range metrics {
		if billing.IsStored(metric) && !showsStored(v, org, all) {
			continue
		}
		q := Quota{Metric: metric, Used: used(v, org, metric, at, Most)}
		if l, ok := all.of(metric); ok {
			q.Limit, q.Soft = &l.Limit, l.Soft
		}
		out.Items = append(out.Items, q)
	}
	for _, l := range all.plan {
		if l.Window != "" {
			n, until := l.Used(v, org, at)
			out.Items = append(out.Items, Quota{Metric: l.Metric, Limit: &l.Limit, Used: n, Soft: l.Soft, ResetsAt: &until, Window: l.Window})
		}
	}
	return out
}

// showsStored reports whether the quotas of an organization include the metrics with a counter. An organization from before
// their feature level keeps its released answer until it stores an object or has such a limit.
func showsStored(v state.View, org urn.ID, all limits) bool {
	s, founded := system.Load(v)
	if !founded || !feature.Billing.Enabled(s) {
		return false
	}
	h, _ := tenancy.Find(v, org)
	_, objects := all.of(StoredObjects)
	_, bytes := all.of(StoredBytes)
	used := stored.Of(v, org)
	return h.CreatedAt >= s.OffersSince || objects || bytes || used.Objects != 0 || used.Bytes != 0
}

// Input names an organization.
type Input struct {
	ID urn.ID `json:"id" op:"path,id=org" doc:"the organization ID"`
}

// Get returns the quotas of an organization and their current use.
var Get = op.NewQuery(Ops, op.Spec[Input, Quotas]{
	Name:    "get",
	Summary: "Show the quotas of an organization and their current use.",
	Doc:     "Requires the role owner or admin in the organization, or the permission org.host, cluster.admin or billing.read.",
	Route:   "GET /v1/orgs/{id}/quotas",
	Cost:    5,
	Access:  op.May("read", op.Admin, func(in Input) op.Target { return op.Scope(in.ID) }).OrHolding(op.Administer).OrHolding(op.ReadBilling).OrHolding(op.ActAsHost).Imposed(),
	Faults:  []fault.Code{fault.NotFound},
	Example: Input{ID: sample.Org},
	Result:  example,
}, func(v *op.View, in Input) (Quotas, error) {
	if h, ok := tenancy.Find(v, in.ID); !ok || h.Kind != tenancy.KindOrg {
		return Quotas{}, op.NotFound()
	}
	return show(v, in.ID, v.At), nil
})

// SetInput contains the new quotas of an organization.
type SetInput struct {
	ID            urn.ID `json:"id" op:"path,id=org" doc:"the organization ID"`
	Members       *int64 `json:"members,omitempty" op:"min=0,max=10000" doc:"the maximum number of members; when absent, the limit of the plan applies, or none"`
	Invitations   *int64 `json:"invitations,omitempty" op:"min=0,max=10000" doc:"the maximum number of open invitations; when absent, the limit of the plan applies, or none"`
	Keys          *int64 `json:"keys,omitempty" op:"min=0,max=10000" doc:"the maximum number of API keys of all members together; when absent, the limit of the plan applies, or none"`
	Objects       *int64 `json:"objects,omitempty" op:"min=0,max=10000" doc:"the maximum number of objects shared with the organization; when absent, the limit of the plan applies, or none"`
	StoredObjects *int64 `json:"stored_objects,omitempty" op:"min=0,max=9007199254740991,schema=3,since=11" doc:"the maximum number of active objects that belong to the organization; when absent, the limit of the plan applies, or none"`
	StoredBytes   *int64 `json:"stored_bytes,omitempty" op:"min=0,max=9007199254740991,schema=3,since=11" doc:"the maximum size of all versions and files of its objects until they are purged; when absent, the limit of the plan applies, or none"`
	Version       uint64 `json:"version,omitempty" op:"min=1" doc:"the expected current version; the request fails if it has changed"`
	// Soft is sorted in the order of metrics.
	Soft []string `json:"soft,omitempty" op:"max=6,enum=members|invitations|keys|objects|stored_objects|stored_bytes,schema=2,since=5" doc:"metrics whose quota only causes a warning; none when absent"`
	op.Strictness
}

// check rejects soft metrics without a quota, and sorts the list.
func (in *SetInput) check() *fault.Fault {
	r, soft := in.row(), []string(nil)
	for _, metric := range metrics {
		if !slices.Contains(in.Soft, metric) {
			continue
		}
		if r.limit(metric) == nil {
			return fault.New(fault.ValidationFailed, "soft contains %s, which has no quota; set one or remove it from soft", metric).
				At(fault.Item{Pointer: "/soft", Code: string(fault.ValidationFailed), Detail: "contains a metric without a quota"})
		}
		soft = append(soft, metric)
	}
	in.Soft = soft
	return nil
}

func (in *SetInput) row() *row {
	return &row{OrgID: in.ID, Members: in.Members, Invitations: in.Invitations, Keys: in.Keys, Objects: in.Objects, Soft: in.Soft, StoredObjects: in.StoredObjects, StoredBytes: in.StoredBytes}
}

// Set replaces all quotas of an organization. Existing items are not affected.
var Set = op.NewCommand(Ops, op.Spec[SetInput, Quotas]{
	Name:      "set",
	Summary:   "Set the quotas of an organization.",
	Doc:       "Omitted metrics have the limit of the plan, or none. An organization that already exceeds a quota keeps its items, but can't add more. If the quota is soft, it can, and the reply has the header Quota-Warning. The answer has a warning if owns_objects is off.",
	Schema:    3,
	Route:     "PUT /v1/orgs/{id}/quotas",
	Since:     feature.Quotas,
	Access:    op.On(op.Holding("update", op.Administer, op.ActAsHost), func(in SetInput) op.Target { return op.Scope(in.ID) }).Imposed(),
	Faults:    []fault.Code{fault.NotFound, fault.VersionConflict},
	Example:   SetInput{ID: sample.Org, Members: new(int64(25))},
	Result:    example,
	Undo:      op.Reversible("quota.set"),
	Versioned: true,
	Normalize: (*SetInput).check, // earlier releases reject a log entry with more than four items in soft
	Validate:  (*SetInput).check,
	Frozen:    op.ByOperator,
}, func(tx *op.Tx, in SetInput) (Quotas, error) {
	h, ok := tenancy.Find(tx, in.ID)
	if !ok || h.Kind != tenancy.KindOrg {
		return Quotas{}, op.NotFound()
	}

	r := in.row()
	record := op.Record{Action: "update", Entity: Entity, TargetID: in.ID, ScopeID: in.ID}
	before, had := find(tx, in.ID)
	if had {
		r.Version, record.Before = before.Version, before
	}

	if f := system.CheckVersion(tx, r.Version, in.Version); f != nil {
		return Quotas{}, f
	}

	r.put(tx)
	record.After = r
	tx.Record(record)
	out := show(tx, in.ID, tx.Time())
	for i := range out.Items {
		out.Items[i].Former = !feature.SoftQuotas.Enabled(tx)
	}

	if !h.OwnsObjects && feature.Oversight.Enabled(tx) {
		out.Warnings = []string{notOwning}
	}

	return out, nil
})

// notOwning is a part of stored results, so a change needs a feature level.
const notOwning = "owns_objects is off, so objects that members create without naming the organization " +
	"are personal, and do not count towards stored_objects and stored_bytes; turn it on with org.update"

// AdminGet and AdminSet are the variants for administrators of organizations.
var (
	AdminGet = op.AdminQuery(Ops, Get, "GET /v1/admin/tenants/{id}/quotas", op.ReadOrgs, op.ActAsHost, op.Administer)
	AdminSet = op.AdminCommand(Ops, Set, 4, "PUT /v1/admin/tenants/{id}/quotas", op.WriteOrgs, op.ActAsHost, op.Administer)
)

func (r *row) put(tx *op.Tx) {
	r.Version++
	r.ChangedAt, r.ChangedBy = tx.Time(), tx.Caller.ID
	table.Put(tx.Tx, r)
}

// content is the part of quotas that a rollback restores.
type content struct {
	Members     *int64 `json:"members"`
	Invitations *int64 `json:"invitations"`
	Keys        *int64 `json:"keys"`
	Objects     *int64 `json:"objects"`
	// The others are omitted if empty, as in rows of earlier releases.
	Soft          []string `json:"soft,omitempty"`
	StoredObjects *int64   `json:"stored_objects,omitempty"`
	StoredBytes   *int64   `json:"stored_bytes,omitempty"`
}

var _ = op.NewEntity(Ops, op.Entity{
	Name: Entity,
	Load: func(v state.View, id urn.ID) (op.EntityState, bool) {
		r, ok := find(v, id)
		if !ok {
			return op.EntityState{}, false
		}
		bounds := content{r.Members, r.Invitations, r.Keys, r.Objects, r.Soft, r.StoredObjects, r.StoredBytes}
		return op.EntityState{Type: Entity, ScopeID: id, Version: r.Version, Ended: !r.limited(), State: r, Content: bounds}, true
	},
	Rights: op.Holders([]op.Permission{op.ReadAudit, op.Administer, op.ActAsHost}, op.Administer, op.ActAsHost),
	Revert: func(tx *op.Tx, id urn.ID, past state.View) error {
		now, ok := find(tx, id)
		if !ok {
			return op.NotFound()
		}
		was, had := find(past, id)
		if !had {
			was = &row{OrgID: id}
		}
		if now.same(was) {
			return op.NothingToRevert("the quotas are as they were")
		}
		back := *was
		back.Version = now.Version
		back.put(tx)
		return nil
	},
})

var example = Quotas{Version: 1, Items: []Quota{
	{Metric: Members, Limit: new(int64(25)), Used: 3},
	{Metric: Invitations, Used: 1},
	{Metric: Keys, Used: 4},
	{Metric: Objects, Limit: new(int64(10)), Used: 12, Soft: true},
	{Metric: StoredObjects, Used: 40},
	{Metric: StoredBytes, Used: 81920},
}}

var _ = op.Declare(Ops, op.Freezing{Entity: Entity, Allows: op.IfOperator})
