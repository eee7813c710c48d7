package impersonation

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Item is the representation of an impersonation in responses.
type Item struct {
	Record
	Active  bool       `json:"active" doc:"whether it is in force"`
	Address *op.Sealed `json:"ip" doc:"IP address from which it was started; null if the node cannot decrypt it"`
	Agent   *op.Sealed `json:"user_agent" doc:"client program with which it was started, as sent by the client"`
}

// TableColumns implements op.Listed.
func (Item) TableColumns() []string {
	return []string{"id", "actor_name!", "user_name!", "active!", "mode", "reason", "started_at", "expires_at"}
}

// item returns the representation of an impersonation at a time. It includes the reason of
// its end even if the end is not recorded yet.
func (r *Record) item(v state.View, t state.Time) Item {
	x := Item{Record: *r}
	x.EndReason = r.endReason(v, t)
	x.Active = x.EndReason == ""
	if x.EndReason == ByTime {
		x.EndedAt, x.EndedBy = r.ExpiresAt, op.System
	}
	x.Address = optional.Of(r.Address)
	x.Agent = optional.Of(r.Agent)
	return x
}

// visibleTo reports whether the caller may see an impersonation. Callers see their own;
// cluster administrators and auditors see all.
func (r *Record) visibleTo(c *op.Caller) bool {
	return r.ActorID == c.ID || c.HoldsAny(op.Administer, op.ReadAudit)
}

// GetInput selects an impersonation.
type GetInput struct {
	ID urn.ID `json:"id" op:"path,id=imp" doc:"the impersonation"`
}

// Get returns an impersonation.
var Get = op.NewQuery(Ops, op.Spec[GetInput, Item]{
	Name:    "get",
	Summary: "Show an impersonation.",
	Route:   "GET /v1/admin/impersonations/{id}",
	Access:  op.Holding("read", op.Impersonate, op.Administer, op.ReadAudit),
	Faults:  []fault.Code{fault.NotFound},
	Example: GetInput{ID: example.ID},
	Result:  Item{Record: example, Active: true},
}, func(v *op.View, in GetInput) (Item, error) {
	r, ok := find(v, in.ID)
	if !ok || !r.visibleTo(&v.Caller) {
		return Item{}, op.NotFound()
	}
	return r.item(v, v.At), nil
})

// ListInput selects a page of impersonations.
type ListInput struct{ op.Paging }

// List lists impersonations, including ended ones.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Item]]{
	Name:    "list",
	Summary: "List impersonations, newest first, including ended ones.",
	Doc:     "You see your own impersonations. Cluster administrators and principals with the permission audit.read see all.",
	Route:   "GET /v1/admin/impersonations",
	Aliases: []string{"GET /v1/admin/audit/reports/impersonations"},
	Access:  op.Holding("list", op.Impersonate, op.Administer, op.ReadAudit),
	Result:  op.NewPage([]Item{{Record: example, Active: true}}, ""),
	Cursor:  []string{urn.PrefixImpersonation},
}, func(v *op.View, in ListInput) (op.Page[Item], error) {
	show := func(r *Record) (Item, bool) { return r.item(v, v.At), r.visibleTo(&v.Caller) }
	return op.PageOf(records.Before(v, urn.ID(in.Cursor)), in.Paging, show), nil
})

// Usage returns the number of impersonations in force, and the highest number that one
// principal started within the last hour.
func Usage(v state.View, t state.Time) (active, most uint64) {
	for _, r := range listOpen(v) {
		if r.endReason(v, t) == "" {
			active++
		}
	}
	began := map[urn.ID]uint64{}
	for r := range records.Before(v, "") {
		if r.StartedAt <= t-state.Hour {
			break
		}
		began[r.ActorID]++
		most = max(most, began[r.ActorID])
	}
	return active, most
}

var example = Record{
	ID: "imp_01890a5d0c1e7000a000000000000070", ActorID: "root", CredentialID: "pat_01890a5d0c1e7000a000000000000002", UserID: "alice", Mode: ModeRead,
	Reason: "Invoices are missing after an upgrade", Ticket: "SUP-1204", StartedAt: sample.Time, ExpiresAt: 1767226200000000,
}
