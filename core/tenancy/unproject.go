package tenancy

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// UnprojectInput is the input of Unproject.
type UnprojectInput struct {
	ID          urn.ID `json:"id" op:"path,id=scp|org" doc:"ID of the scope"`
	ObjectID    urn.ID `json:"object_id" op:"path,id=obj" doc:"ID of the object"`
	WhileFrozen bool   `json:"while_frozen,omitempty" op:"query" doc:"stop sharing although the scope is frozen; requires the owner of the object or of the scope"`
}

// Unproject ends the share of an object into a scope. The object's owner can call it, even if
// they are not a member of the scope anymore, and so can administrators of the scope. For an import,
// the admins of its incoming scope take the place of the owner. If the object is not shared, nothing changes.
var Unproject = op.NewCommand(Ops, op.Spec[UnprojectInput, op.Nothing]{
	Name:    "unproject",
	Summary: "End the share of an object into a scope; effective immediately on all nodes.",
	Route:   "DELETE /v1/scopes/{id}/projections/{object_id}",
	Access:  op.Anyone("revoke"),
	Faults:  []fault.Code{fault.NotFound, fault.PermissionDenied, fault.ScopeFrozen, fault.AlreadyTerminal},
	Example: UnprojectInput{ID: sample.Scope, ObjectID: sample.Object},
	Undo:    op.Reversible("scope.project"),
	Relief:  true,
	Options: []op.Option{op.OnRecords(checkSharer, urn.PrefixObject), op.AddsFindings},
	Frozen:  op.EndsAccess,
}, func(tx *op.Tx, in UnprojectInput) (op.Nothing, error) {
	none := op.Nothing{}
	owner := checkSharer(tx, in.ObjectID) == nil
	if !owner {
		if err := tx.RequireLevel("revoke", op.Admin, op.Scope(in.ID)); err != nil {
			return none, err
		}
	}
	// This comes before the check of the scope, so that the object's owner learns nothing about
	// scopes they cannot see.
	p, ok := Projected(tx, in.ID, in.ObjectID)
	if !ok || !p.Live() {
		return none, nil
	}
	if !owner {
		if err := tx.CheckRules("revoke", op.Object(in.ObjectID)); err != nil {
			return none, err
		}
	}
	active, err := checkFrozen(tx, in.ID, func() error {
		switch {
		case !in.WhileFrozen:
			return frozenError(StatusFrozen)
		case owner:
			return nil
		}
		return tx.RequireLevel("revoke", op.Own, op.Scope(in.ID))
	})
	if err != nil {
		return none, err
	}
	p.revoke(tx, fault.Member{Name: "while_frozen", Value: !active})
	return none, nil
})

func (p *Projection) revoke(tx *op.Tx, more ...fault.Member) {
	before := *p
	p.setRevoked(tx)
	p.save(tx, "revoke", &before, more...)
}

// UnprojectAll ends the shares of an object, also those into frozen and archived scopes. It keeps the shares of the principal except.
// It ends none and returns false if there are more than limit. The caller must check the rights.
func UnprojectAll(tx *op.Tx, object, except urn.ID, limit int) (done bool) {
	ends := func(p *Projection) bool { return p.Live() && p.ProjectedBy != except }
	live := state.Take(state.Where(state.ChargeLeftovers(tx, Shares(tx, object).Each), ends), limit+1)
	if len(live) > limit {
		return false
	}
	for _, p := range live {
		p.revoke(tx)
	}
	return true
}

// checkSharer returns an error unless the caller may end the shares of an object in any scope.
func checkSharer(tx *op.Tx, object urn.ID) error {
	if administersImport(tx.View(), "revoke", object) {
		return tx.CheckRules("revoke", op.Object(object))
	}

	return tx.RequireLevel("revoke", op.Own, op.Object(object))
}
