package tenancy

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry"
	"github.com/weir-store/weir/core/urn"
)

// CreateInput is the input of Create.
type CreateInput struct {
	Name        string  `json:"name" op:"required,min=1,max=128" doc:"display name; need not be unique"`
	ParentID    urn.ID  `json:"parent_id,omitempty" op:"id=scp|org" doc:"ID of the parent scope, of which you must be an administrator; if absent, the organization of the API key or the header Weir-Org, else none"`
	Description string  `json:"description,omitempty" op:"max=4096" doc:"purpose of the scope"`
	Metadata    op.JSON `json:"metadata,omitempty" op:"max=16KiB" doc:"your own data, a JSON object"`
	ModelKey    string  `json:"model_key,omitempty" op:"max=400,schema=2,since=13" doc:"a unique key in the model of an application, such as crm/staff; only for cluster administrators, and outside organizations"`
}

// Create creates a scope with the caller as its owner. A child scope requires admin on the
// parent, because its members can read what is shared into the parent.
var Create = op.NewCommand(Ops, op.Spec[CreateInput, Scope]{
	Name:    "create",
	Schema:  2,
	Summary: "Create a scope; you become its owner.",
	Route:   "POST /v1/scopes",
	Status:  201,
	Access:  op.Anyone("scope_create").Impersonable().Delegable(),
	Faults: []fault.Code{
		fault.NotFound, fault.PermissionDenied, fault.ScopeFrozen, fault.OrgNotActive, fault.LimitExceeded,
		fault.PreconditionFailed, fault.AlreadyExists,
	},
	Example: CreateInput{Name: "Team", Description: "Shared files of the team", Metadata: op.JSON(`{"color":"blue"}`)},
	Result:  example,
	Undo:    op.Reversible("scope.archive"),
}, func(tx *op.Tx, in CreateInput) (Scope, error) {
	if org := tx.View().OrgID(); in.ParentID == "" && org != op.Personal {
		in.ParentID = org
	}
	h := &Header{
		ID: tx.NewID(urn.PrefixScope), Kind: KindPlain, ParentID: in.ParentID, OwnerID: tx.Caller.ID, Name: in.Name,
		Description: in.Description, Metadata: in.Metadata, CreatedAt: tx.Time(), Version: 1,
	}
	if in.ParentID != "" {
		if err := tx.RequireLevel("scope_create", op.Admin, op.Scope(in.ParentID)); err != nil {
			return Scope{}, err
		}
		parent, f := findOpen(tx, in.ParentID)
		if f != nil {
			return Scope{}, f
		}
		if parent.ConnectorID() != "" {
			return Scope{}, parent.connectorError("the scopes of a connector cannot have child scopes; add members or groups to the scope itself")
		}
		if f := parent.environmentError("it cannot have child scopes"); f != nil {
			return Scope{}, f
		}
		if parent.Kind == KindPlugin {
			return Scope{}, fault.New(fault.PreconditionFailed, "the scope belongs to a plugin, so it cannot have child scopes")
		}
		if h.Depth = parent.Depth + 1; h.Depth > MaxDepth {
			return Scope{}, fault.New(fault.LimitExceeded, "scopes can be nested at most %d levels deep; choose a parent further up", MaxDepth).With("max_depth", int64(MaxDepth))
		}
	}

	if err := h.checkModelKey(tx, "scope_create", in.ModelKey, true); err != nil {
		return Scope{}, err
	}

	h.ModelKey = in.ModelKey
	if f := h.create(tx); f != nil {
		return Scope{}, f
	}
	if m := grant(tx, h.ID, tx.Caller.ID, Owner, 0).EffectiveIn(tx, h, tx.Time()); m.Status != StatusActive {
		return Scope{}, fault.New(fault.PreconditionFailed, "only members of the organization can create scopes below it; hosts must set X-Act-As")
	}
	return h.shown(), nil
})

// create stores a new scope, registers it and adds an audit record.
func (h *Header) create(tx *op.Tx) *fault.Fault {
	e, f := registry.Register(tx, urn.URN{Kind: "scope", Namespace: "tenancy", Name: string(h.ID), Version: 1}, op.EntityScope, h.ID)
	if f != nil {
		return f
	}
	h.EntryID = e.ID
	headers.Insert(tx.Tx, h)
	tx.Record(op.Record{Action: "scope_create", Entity: op.EntityScope, TargetID: h.ID, ScopeID: h.ID, After: h})
	return nil
}

// findOpen returns a scope that accepts new members, scopes and shares.
func findOpen(tx *op.Tx, id urn.ID) (*Header, *fault.Fault) {
	h, ok := Find(tx, id)
	if !ok {
		return nil, op.NotFound()
	}
	f := h.CheckOpen(tx)
	return h, f
}

// CheckOpenScope returns an error if a scope or an organization is missing, frozen or archived.
func CheckOpenScope(tx *op.Tx, id urn.ID) error {
	_, f := findOpen(tx, id)
	return f.ErrorOrNil()
}
