package org

import (
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// EntityAuditor is the name of auditors in the audit trail.
const EntityAuditor = "auditor"

// Auditor lets a member read the audit entries of an organization and review the access in it. There is one row for each
// organization and principal, which is reused.
type Auditor struct {
	ID     urn.ID `cbor:"1,keyasint" json:"id" doc:"ID for the history and rollbacks of the entity auditor: org_id, a colon and usr_id"`
	OrgID  urn.ID `cbor:"2,keyasint" json:"org_id" doc:"ID of the organization"`
	UsrID  urn.ID `cbor:"3,keyasint" json:"usr_id" doc:"ID of the auditor"`
	Status string `cbor:"4,keyasint" json:"status" doc:"active, suspended while the member or the organization is, or revoked"`
	// Stay is Membership.Root.
	Stay      urn.ID     `cbor:"5,keyasint" json:"-"`
	GrantedBy urn.ID     `cbor:"6,keyasint" json:"granted_by" doc:"the principal that made the member an auditor"`
	GrantedAt state.Time `cbor:"7,keyasint" json:"granted_at" doc:"when the member became an auditor"`
	Version   uint64     `cbor:"8,keyasint" json:"version" doc:"incremented with each change"`
}

// TableColumns implements op.Listed.
func (Auditor) TableColumns() []string {
	return []string{"usr_id", "status", "granted_by", "granted_at", "id"}
}

var auditorsByOrg = state.IndexOn(key.AuditorOrg, func(a *Auditor) []any {
	return state.If(a.Status == tenancy.StatusActive, a.OrgID, string(a.UsrID))
})

var auditors = state.NewTable(state.Spec[Auditor]{
	Space: key.Auditor,
	Parts: func(a *Auditor) []any { return []any{string(a.UsrID), string(a.OrgID)} },
	References: func(a *Auditor, to func(key.Key)) {
		to(state.Key(key.Principal, string(a.UsrID)))
		to(state.Key(key.Scope, a.OrgID))
	},
	Indexes: []*state.Index[Auditor]{auditorsByOrg},
})

// AuditorID returns the ID of the row for a principal in an organization.
func AuditorID(org, principal urn.ID) urn.ID { return org + ":" + principal }

func findAuditor(v state.View, id urn.ID) (*Auditor, bool) {
	org, principal, _ := strings.Cut(string(id), ":")
	return auditors.Get(v, state.Key(key.Auditor, principal, org))
}

// EverAudited reports whether a principal is or was an auditor of any organization.
func EverAudited(v state.View, principal urn.ID) bool {
	return auditors.Open(v, state.Range{Prefix: state.Key(key.Auditor, string(principal))}).Exists()
}

// HasAuditor reports whether a principal is an active or suspended auditor of an organization.
func HasAuditor(v state.View, org, principal urn.ID, at state.Time) bool {
	a, ok := findAuditor(v, AuditorID(org, principal))
	return ok && a.effective(v, at).Status != tenancy.StatusRevoked
}

// Audits reports whether the caller is an active auditor of an organization that the call can reach.
func Audits(v *op.View, org urn.ID) bool {
	a, ok := findAuditor(v.Now, AuditorID(org, v.Caller.ID))
	return ok && a.effective(v.Now, v.Time).Status == tenancy.StatusActive && v.Decide("read", op.Read, op.Scope(org)).Allowed
}

// Reviews reports whether the caller may ask who has access to a target because of its organization: auditors may for
// objects and scopes, and owners for objects.
func Reviews(v *op.View, target op.Target) bool {
	id := tenancy.OrgOfTarget(v.Now, target)
	return id != "" && (Audits(v, id) ||
		target.Entity == op.EntityObject && IsOwner(v.Now, id, v.Caller.ID, v.Time) && v.Decide("access_check", op.Own, op.Scope(id)).Allowed)
}

// IsOwner reports whether a principal is an active owner of an organization. Nothing in a suspended
// organization is accessible.
func IsOwner(v state.View, id, principal urn.ID, at state.Time) bool {
	h, ok := find(v, id)
	if !ok || !h.Shares() {
		return false
	}
	_, role, active := tenancy.OrgRank(v, h, principal, at)
	return active && role == tenancy.Owner
}

// effective returns the row with the status that follows from the stay of the member.
func (a *Auditor) effective(v state.View, at state.Time) Auditor {
	out := *a
	h, _ := find(v, a.OrgID)
	switch m, ok := tenancy.Current(v, h, a.UsrID, at); {
	case !ok || m.Root != a.Stay || a.Status == tenancy.StatusRevoked:
		out.Status = tenancy.StatusRevoked
	case m.Status != tenancy.StatusActive || !h.Shares():
		out.Status = tenancy.StatusSuspended
	}
	return out
}

// grant stores the row as active for the current stay of the member.
func (a *Auditor) grant(tx *op.Tx) *fault.Fault {
	h, ok := find(tx, a.OrgID)
	if !ok {
		return op.NotFound()
	}
	if f := h.CheckOpen(tx); f != nil {
		return f
	}
	m, ok := tenancy.Stay(tx, h, a.UsrID, tx.Time())
	if !ok || relation.IsGroup(tx, a.UsrID) {
		return fault.New(fault.PreconditionFailed, "an auditor must be a user or service account with an active membership of its own; add it to the organization first")
	}
	a.Stay, a.GrantedBy, a.GrantedAt = m.Root, tx.Caller.ID, tx.Time()
	a.put(tx, tenancy.StatusActive)
	return nil
}

func (a *Auditor) put(tx *op.Tx, status string) {
	a.Status = status
	a.Version++
	auditors.Put(tx.Tx, a)
}

func (a *Auditor) record(tx *op.Tx, action string, before any) {
	tx.Record(op.Record{
		Action: action, Entity: EntityAuditor, TargetID: a.ID, ScopeID: a.OrgID, Before: before, After: a,
		Metadata: []fault.Member{{Name: "principal_id", Value: string(a.UsrID)}},
	})
}

// auditorContent is the part of an auditor that a rollback restores.
type auditorContent struct {
	// Stay is empty if the auditor was removed.
	Stay urn.ID `json:"stay"`
}

// content also accepts nil.
func (a *Auditor) content() auditorContent {
	if a == nil || a.Status == tenancy.StatusRevoked {
		return auditorContent{}
	}
	return auditorContent{a.Stay}
}

var _ = op.NewRowEntity(Ops, op.RowEntity[Auditor]{
	Name: EntityAuditor, Since: feature.AuditorRoles, Find: findAuditor,
	State: func(_ state.View, a *Auditor) op.EntityState {
		return op.EntityState{ScopeID: a.OrgID, Version: a.Version, Ended: a.Status == tenancy.StatusRevoked, State: a, Content: a.content()}
	},
	RowRights: func(_ state.View, a *Auditor) (see, revert []op.Right) {
		return []op.Right{{Target: op.Scope(a.OrgID), Level: op.Admin}, {Permission: op.Administer}}, []op.Right{{Target: op.Scope(a.OrgID), Level: op.Own}}
	},
	Revert: func(tx *op.Tx, a, was *Auditor) error {
		switch {
		case was.content() == a.content():
			return op.NothingToRevert("the auditor is unchanged")
		case was.content().Stay == "" || was.effective(tx, tx.Time()).Status == tenancy.StatusRevoked && a.content().Stay != "":
			a.put(tx, tenancy.StatusRevoked)
		case was.effective(tx, tx.Time()).Status == tenancy.StatusRevoked:
			return fault.New(fault.PreconditionFailed, "the auditor has left the organization since; use org.add_auditor")
		default:
			if f := a.grant(tx); f != nil {
				return f
			}
		}
		return nil
	},
})

// AuditorInput names an organization and one of its members.
type AuditorInput struct {
	ID    urn.ID `json:"id" op:"path,id=org" doc:"ID of the organization"`
	UsrID urn.ID `json:"usr_id" op:"path,id=usr|svc" doc:"ID of the member"`
}

var changeAuditors = op.May("membership_change", op.Own, func(in AuditorInput) op.Target { return op.Scope(in.ID) })

// AddAuditor makes a member an auditor. Repeating it changes nothing.
var AddAuditor = op.NewCommand(Ops, op.Spec[AuditorInput, Auditor]{
	Name:    "add_auditor",
	Since:   feature.AuditorRoles,
	Summary: "Make a member an auditor of an organization.",
	Doc: "For owners and hosts. An auditor reads the audit entries, access.who and access.history of the organization, without content. " +
		"It keeps its role, and remains an auditor until it is removed or leaves.",
	Route:   "PUT /v1/orgs/{id}/auditors/{usr_id}",
	Access:  changeAuditors,
	Faults:  []fault.Code{fault.NotFound, fault.PermissionDenied, fault.OrgNotActive, fault.ScopeFrozen, fault.PreconditionFailed},
	Example: AuditorInput{ID: sample.Org, UsrID: sample.User},
	Result:  exampleAuditor,
	Undo:    op.Reversible("org.remove_auditor"),
	Options: []op.Option{op.WithCheck(tenancy.CheckOpenScope)},
}, func(tx *op.Tx, in AuditorInput) (Auditor, error) {
	a := &Auditor{ID: AuditorID(in.ID, in.UsrID), OrgID: in.ID, UsrID: in.UsrID}
	var before any
	if old, ok := findAuditor(tx, a.ID); ok {
		if now := old.effective(tx, tx.Time()); now.Status == tenancy.StatusActive {
			return now, nil
		}
		before, a.Version = old, old.Version
	}
	if f := a.grant(tx); f != nil {
		return Auditor{}, f
	}
	a.record(tx, "create", before)
	return *a, nil
})

// RemoveAuditor ends the rights of an auditor. For other principals it changes nothing.
var RemoveAuditor = op.NewCommand(Ops, op.Spec[AuditorInput, op.Nothing]{
	Name:    "remove_auditor",
	Since:   feature.AuditorRoles,
	Summary: "End the rights of an auditor; its membership remains.",
	Doc:     "For owners and hosts, also in a frozen or suspended organization.",
	Route:   "DELETE /v1/orgs/{id}/auditors/{usr_id}",
	Access:  changeAuditors,
	Faults:  []fault.Code{fault.NotFound, fault.PermissionDenied},
	Example: AuditorInput{ID: sample.Org, UsrID: sample.User},
	Undo:    op.Reversible("org.add_auditor"),
	Relief:  true,
	Frozen:  op.EndsAccess,
}, func(tx *op.Tx, in AuditorInput) (op.Nothing, error) {
	if a, ok := findAuditor(tx, AuditorID(in.ID, in.UsrID)); ok && a.Status == tenancy.StatusActive {
		before := *a
		a.put(tx, tenancy.StatusRevoked)
		a.record(tx, "revoke", &before)
	}
	return op.Nothing{}, nil
})

// AuditorsInput is the input of Auditors.
type AuditorsInput struct {
	ID urn.ID `json:"id" op:"path,id=org" doc:"ID of the organization"`
	op.Paging
}

// Auditors lists the active and suspended auditors of an organization.
var Auditors = op.NewQuery(Ops, op.Spec[AuditorsInput, op.Page[Auditor]]{
	Name:    "auditors",
	Summary: "List the auditors of an organization.",
	Doc:     "For members other than guests, hosts and cluster administrators.",
	Route:   "GET /v1/orgs/{id}/auditors",
	Access:  op.May("list", op.Read, func(in AuditorsInput) op.Target { return op.Scope(in.ID) }),
	Faults:  []fault.Code{fault.PermissionDenied},
	Example: AuditorsInput{ID: sample.Org},
	Result:  op.NewPage([]Auditor{exampleAuditor}, ""),
	Cursor:  []string{urn.PrefixUser, urn.PrefixService},
}, func(v *op.View, in AuditorsInput) (op.Page[Auditor], error) {
	h, ok := find(v, in.ID)
	if !ok {
		return op.Page[Auditor]{}, op.NotFound()
	}
	if f := h.CheckList(v); f != nil {
		return op.Page[Auditor]{}, f
	}
	r := state.AfterPart(in.Cursor, key.AuditorOrg, in.ID)
	return op.PageBy(auditorsByOrg.Scan(v, r), in.Paging, func(row *Auditor) (Auditor, bool) {
		a := row.effective(v, v.At)
		return a, a.Status != tenancy.StatusRevoked
	}, func(a *Auditor) op.Cursor { return op.Cursor(a.UsrID) }), nil
})

var exampleAuditor = Auditor{
	ID: AuditorID(sample.Org, sample.User), OrgID: sample.Org, UsrID: sample.User, Status: tenancy.StatusActive,
	GrantedBy: sample.User, GrantedAt: sample.Time, Version: 1,
}

var _ = op.Declare(Ops, op.Freezing{Entity: EntityAuditor, Allows: op.IfEnded})
