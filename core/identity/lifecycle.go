package identity

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// LifecycleInput selects a principal.
type LifecycleInput struct {
	ID     urn.ID `json:"id" op:"path,id=principal" doc:"the principal"`
	Reason string `json:"reason,omitempty" op:"max=1024,schema=2,since=4" doc:"reason for the change, recorded in the audit trail"`
}

var lifecycleAccess = op.Or(op.Holding("lifecycle_change", op.WriteUsers, op.Administer),
	Managers, func(v *op.View, in LifecycleInput) *op.Decision { return Managed(v, "lifecycle_change", in.ID) })

// Suspend suspends a principal until it is resumed: its keys are rejected, its memberships
// and relationships have no effect, and it cannot get new ones. Only the row of the
// principal changes.
var Suspend = op.NewCommand(Ops, op.Spec[LifecycleInput, Principal]{
	Name:    "suspend",
	Schema:  2,
	Summary: "Suspend a principal. It cannot act until it is resumed.",
	Doc: "Its API keys are rejected immediately on every node. Its objects, memberships, relationships and relation tuples are kept; they have no " +
		"effect while it is suspended, and take effect again when it is resumed. The last active cluster administrator cannot be suspended. The " +
		"only owner of a scope can be; the scope then cannot be managed until the principal is resumed.",
	Route:     "POST /v1/principals/{id}/suspend",
	Aliases:   []string{"POST /v1/admin/users/{id}/suspend"},
	Access:    lifecycleAccess,
	Faults:    []fault.Code{fault.InvalidTransition, fault.PreconditionFailed, fault.VersionConflict},
	Example:   LifecycleInput{ID: "alice"},
	Result:    exampleIn(Suspended),
	Undo:      op.Reversible("principal.resume"),
	Relief:    true,
	Versioned: true,
	Frozen:    op.EndsAccess,
}, func(tx *op.Tx, in LifecycleInput) (Principal, error) { return move(tx, in, Suspended, Active) })

// Disable suspends a principal like Suspend, for operations of other packages.
func Disable(tx *op.Tx, in LifecycleInput) error {
	if _, err := move(tx, in, Suspended, Active); err != nil {
		return err
	}
	return tx.RunCallbacks(Suspend.Operation, in)
}

// Resume resumes a suspended principal, with everything that was not removed in the
// meantime.
var Resume = op.NewCommand(Ops, op.Spec[LifecycleInput, Principal]{
	Name:      "resume",
	Schema:    2,
	Summary:   "Resume a suspended principal.",
	Route:     "POST /v1/principals/{id}/resume",
	Aliases:   []string{"POST /v1/admin/users/{id}/restore"},
	Access:    lifecycleAccess,
	Faults:    []fault.Code{fault.InvalidTransition, fault.PreconditionFailed, fault.VersionConflict},
	Example:   LifecycleInput{ID: "alice"},
	Result:    exampleIn(Active),
	Undo:      op.Reversible("principal.suspend"),
	Versioned: true,
	Frozen:    op.ByOperator.ForHolders(op.Administer),
}, func(tx *op.Tx, in LifecycleInput) (Principal, error) { return move(tx, in, Active, Suspended) })

// ArchiveInput selects a principal, and new owners for its scopes and organizations.
type ArchiveInput struct {
	ID         urn.ID      `json:"id" op:"path,id=principal" doc:"the principal"`
	TransferTo urn.ID      `json:"transfer_to,omitempty" op:"id=principal" doc:"new owner of each scope and organization that would be left without an owner"`
	Successors []Successor `json:"successors,omitempty" op:"max=100" doc:"new owners for individual organizations and scopes, instead of transfer_to; at most 100"`
	ObjectsTo  urn.ID      `json:"objects_to,omitempty" op:"id=principal,schema=3,since=7" doc:"new owner of all objects of the principal; at most 500 objects"`
}

// Successor is the new owner of an organization or a scope.
type Successor struct {
	OrgID urn.ID `json:"org_id" op:"required,id=org|scp|env,below=12:org" doc:"the organization; from feature level 12 also a scope or an environment"`
	UsrID urn.ID `json:"usr_id" op:"required,id=principal,below=12:usr" doc:"the new owner; for an organization, a user"`
}

// Archive archives a principal permanently. The packages that have owners check in
// their callbacks that nothing is left without one.
var Archive = op.NewCommand(Ops, op.Spec[ArchiveInput, Principal]{
	Name:    "archive",
	Schema:  3,
	Summary: "Archive a principal. It can never act again.",
	Doc: "Only a rollback restores an archived principal. The last active cluster administrator cannot be archived. If the principal " +
		"is the only active owner of a scope or organization that is not archived, set transfer_to, or successors for its organizations: they " +
		"become owners in the same step. Its memberships in organizations end permanently; those in scopes are restored with the principal. Its " +
		"objects are kept and stay shared; objects_to gives them a new owner in the same step, and object.transfer_all does so later.",
	Route: "POST /v1/principals/{id}/archive",
	Access: op.Or(op.Holding("lifecycle_change", op.Administer),
		Managers, func(v *op.View, in ArchiveInput) *op.Decision { return Managed(v, "lifecycle_change", in.ID) }),
	Faults: []fault.Code{
		fault.InvalidTransition, fault.PreconditionFailed, fault.PrincipalInactive, fault.SoleOwner, fault.MembershipNotActive, fault.NotFound,
		fault.VersionConflict, fault.OrgMismatch, fault.OrgNotActive, fault.ScopeFrozen,
	},
	Example: ArchiveInput{ID: "alice", TransferTo: "bob"},
	Result:  exampleIn(Archived),
	Undo:    op.Reversible("roll back the audit entry of the archiving"),
	Relief:  true,
	Validate: func(in *ArchiveInput) *fault.Fault {
		const detail = "must be another principal"
		self := func(field string) *fault.Fault {
			return fault.InvalidAs("/"+field, "self", detail)
		}
		switch in.ID {
		case in.TransferTo:
			return self("transfer_to")
		case in.ObjectsTo:
			return self("objects_to")
		}
		for i, s := range in.Successors {
			if s.UsrID == in.ID {
				f := fault.InvalidAs("/usr_id", "self", detail)
				_ = op.AtItem(f, "successors", i) // adds to the fault itself
				return f
			}
		}
		return nil
	},
	Versioned: true,
	Frozen:    op.Only(op.EndsAccess.ForHolders(op.Administer), "without `objects_to`", onlyArchives),
}, func(tx *op.Tx, in ArchiveInput) (Principal, error) {
	succeeded := in.TransferTo != "" || in.ObjectsTo != "" || len(in.Successors) > 0
	if succeeded && !Manages(tx, "lifecycle_change", in.ID) { // the successors get their rights permanently
		if err := tx.RequireGrantable("ownership_transfer", op.Principal(in.ID), op.Administer); err != nil {
			return Principal{}, err
		}
	}
	return move(tx, LifecycleInput{ID: in.ID}, Archived, Active, Suspended)
})

// move changes the lifecycle of a principal to a new one, if it is currently in one of
// from.
func move(tx *op.Tx, in LifecycleInput, to string, from ...string) (Principal, error) {
	p, ok := Find(tx, in.ID)
	if !ok || p.OrgID != "" && !tx.View().InOrg(op.Scope(p.OrgID)) {
		return Principal{}, op.NotFound()
	}
	if f := p.CheckOrdinary(); f != nil {
		return Principal{}, f
	}
	if err := p.CheckCovered(tx, "lifecycle_change"); err != nil {
		return Principal{}, err
	}
	if f := tx.CheckVersion(p.Version, 0); f != nil {
		return Principal{}, f
	}
	if !slices.Contains(from, p.Lifecycle) {
		return Principal{}, fault.New(fault.InvalidTransition, "the principal is %s, which does not allow this change", p.Lifecycle).With("lifecycle", p.Lifecycle)
	}
	if to == Active {
		if err := p.CheckDelegation(tx, "lifecycle_change"); err != nil {
			return Principal{}, err
		}
	}
	before := *p
	p.setLifecycle(to, tx.Time())
	if f := before.checkLastAdmin(tx, p); f != nil {
		return Principal{}, f
	}
	tx.SetReason(in.Reason)
	p.change(tx, "lifecycle_change", before, fault.Member{Name: "lifecycle", Value: to})
	return *p, nil
}

// setLifecycle changes the lifecycle of a principal.
func (p *Principal) setLifecycle(lifecycle string, at state.Time) {
	if lifecycle == Archived && p.Lifecycle != Archived {
		p.Archivals = append(slices.Clone(p.Archivals), at)
	}
	p.Lifecycle = lifecycle
}

// change stores a changed principal and records the change.
func (p *Principal) change(tx *op.Tx, action string, before Principal, more ...fault.Member) {
	p.write(tx)
	tx.Record(op.Record{Action: action, Entity: op.EntityPrincipal, TargetID: p.ID, ScopeID: p.OrgID, Before: &before, After: p, Metadata: more})
}

func (p *Principal) write(tx *op.Tx) {
	p.Version++
	principals.Put(tx.Tx, p)
}

// exampleIn returns the example principal with another lifecycle.
func exampleIn(lifecycle string) Principal {
	p := Example
	p.Lifecycle, p.Version = lifecycle, 2
	return p
}

func onlyArchives(_ *op.Tx, in ArchiveInput) bool { return in.ObjectsTo == "" }
