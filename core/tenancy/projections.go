package tenancy

import (
	"iter"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// ProjectionsInput is the input of Projections.
type ProjectionsInput struct {
	ID         urn.ID `json:"id" op:"path,id=scp|org" doc:"ID of the scope"`
	ActiveOnly *bool  `json:"active_only,omitempty" op:"query" doc:"false includes revoked shares; true if absent"`
	op.Paging
}

// Projections returns the objects that are shared into a scope, ordered by object ID. The
// caller must have a role that can read them.
var Projections = op.NewQuery(Ops, op.Spec[ProjectionsInput, op.Page[Projection]]{
	Name:    "projections",
	Summary: "List the objects that are shared into a scope.",
	Route:   "GET /v1/scopes/{id}/projections",
	Access:  op.May("list", op.Read, func(in ProjectionsInput) op.Target { return op.Scope(in.ID) }),
	Faults:  []fault.Code{fault.PermissionDenied, fault.InvalidCursor},
	Example: ProjectionsInput{ID: sample.Scope},
	Result:  op.NewPage([]Projection{exampleProjection}, ""),
}, func(v *op.View, in ProjectionsInput) (op.Page[Projection], error) {
	none := op.Page[Projection]{}
	if f := checkMember(v, in.ID, op.Read); f != nil {
		return none, f
	}
	scope, ok := Find(v, in.ID)
	if !ok {
		return none, op.NotFound()
	}

	return objects.PageByID(v, in.Paging, objects.ListByID[*Projection, Projection]{
		After:  func(object urn.ID) iter.Seq[*Projection] { return Shown(v, in.ID, object) },
		Find:   func(object urn.ID) (*Projection, bool) { return projections.Get(v, projections.Key(in.ID, object)) },
		Object: func(p *Projection) urn.ID { return p.ObjectID },
		Show: func(p *Projection) (Projection, bool) {
			s := p.shownToReaders(v, scope)
			return s, (s.Live() || (in.ActiveOnly != nil && !*in.ActiveOnly)) && !hiddenByRule(v, p.ObjectID)
		},
	})
})

// MayListShares reports whether the caller can call Projections for a scope.
func MayListShares(v *op.View, scope urn.ID) bool {
	return v.Caller.Permits(Projections.Operation) && checkMember(v, scope, op.Read) == nil
}

// hiddenByRule reports whether a rule denies the caller access to an object that would be visible
// otherwise. Shares of such an object are hidden too.
func hiddenByRule(v *op.View, object urn.ID) bool {
	return v.Decide("read", op.Read, op.Object(object)).DeniedBy != ""
}

// OfObjectInput is the input of OfObject.
type OfObjectInput struct {
	ObjectID   urn.ID `json:"object_id" op:"path,id=obj" doc:"ID of the object"`
	ActiveOnly *bool  `json:"active_only,omitempty" op:"query" doc:"false includes revoked shares; true if absent"`
	Mine       bool   `json:"mine,omitempty" op:"query" doc:"only the scopes whose shares you can list; without it, you must own the object, or administer the incoming scope of a copy"`
	op.Paging
}

// OfObject returns the scopes that an object is shared into: all to its owner, and their own to its readers. The
// admins of an incoming scope see all shares of its imports, also those that give no access at present.
var OfObject = op.NewQuery(Ops, op.Spec[OfObjectInput, op.Page[Projection]]{
	Name:    "of_object",
	Schema:  2,
	Summary: "List the scopes that an object is shared into.",
	Route:   "GET /v1/objects/{object_id}/projections",
	Access:  op.May("list", op.Read, func(in OfObjectInput) op.Target { return op.Object(in.ObjectID) }),
	Faults:  []fault.Code{fault.PermissionDenied},
	Example: OfObjectInput{ObjectID: sample.Object},
	Result:  op.NewPage([]Projection{exampleProjection}, ""),
	Cursor:  []string{urn.PrefixScope, urn.PrefixOrg},
}, func(v *op.View, in OfObjectInput) (op.Page[Projection], error) {
	if hiddenByRule(v, in.ObjectID) {
		return op.Page[Projection]{}, op.NotFound()
	}

	h, ok := objects.Find(v.Now, in.ObjectID)
	seesAll := ok && (h.OwnerID == v.Caller.ID || administersImport(v, "list", h.ID))
	switch {
	case ok && (seesAll || in.Mine):
	case ok && h.IsImport():
		const detail = "only the admins of the incoming scope can see all shares of a copy; use mine for your scopes"
		return op.Page[Projection]{}, fault.New(fault.PermissionDenied, detail)
	default:
		return op.Page[Projection]{}, fault.New(fault.PermissionDenied, "only the owner of the object can see this")
	}

	r := state.After(urn.ID(in.Cursor), key.ProjectionObject, in.ObjectID)
	show := func(p *Projection) (Projection, bool) {
		if in.Mine && checkMember(v, p.ScopeID, op.Read) != nil {
			return Projection{}, false
		}
		scope, _ := Find(v, p.ScopeID)
		s := p.shown(v, scope)
		if in.Mine {
			s = p.shownToReaders(v, scope)
		}

		return s, s.Live() || (in.ActiveOnly != nil && !*in.ActiveOnly)
	}

	cursor := func(p *Projection) op.Cursor { return op.Cursor(p.ScopeID) }
	page := op.PageBy(byObject.Scan(v, r), in.Paging, show, cursor)
	page.Warning = grantedWarning(v, h)
	if slices.ContainsFunc(page.Items, func(p Projection) bool { return p.Live() && p.isDormant(v) }) {
		page.Warning = "these shares give no access at present, because the terms of the connector lack routing; " +
			"they count again if the partner allows it, unless you end them"
	}

	return page, nil
})

// ShareInput is the input of IsProjected.
type ShareInput struct {
	ID       urn.ID `json:"id" op:"path,id=scp|org" doc:"ID of the scope"`
	ObjectID urn.ID `json:"object_id" op:"path,id=obj" doc:"ID of the object"`
}

// Share is the result of IsProjected.
type Share struct {
	IsProjected bool        `json:"is_projected" doc:"whether the object is shared into the scope"`
	Projection  *Projection `json:"projection" doc:"the share; null if there is none"`
}

// IsProjected reports whether an object is shared into a scope. The object's owner can call it,
// and members whose role can read the object.
var IsProjected = op.NewQuery(Ops, op.Spec[ShareInput, Share]{
	Name:    "is_projected",
	Summary: "Check whether an object is shared into a scope.",
	Route:   "GET /v1/scopes/{id}/projections/{object_id}",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.NotFound, fault.PermissionDenied},
	Example: ShareInput{ID: sample.Scope, ObjectID: sample.Object},
	Result:  Share{IsProjected: true, Projection: &exampleProjection},
}, func(v *op.View, in ShareInput) (Share, error) {
	administers := administersImport(v, "read", in.ObjectID)
	if !administers && v.RequireLevel("read", op.Own, op.Object(in.ObjectID)) != nil {
		if hiddenByRule(v, in.ObjectID) {
			return Share{}, nil
		}
		if err := v.RequireLevel("read", op.Read, op.Scope(in.ID)); err != nil {
			return Share{}, err
		}
		if f := checkMember(v, in.ID, op.Read); f != nil {
			return Share{}, f
		}
	}

	scope, ok := Find(v, in.ID)
	if !ok {
		return Share{}, nil
	}
	p, ok := Projected(v, in.ID, in.ObjectID)
	if !ok {
		return Share{}, nil
	}
	if s := p.shown(v, scope); s.Live() && (administers || !p.isDormant(v)) {
		return Share{IsProjected: true, Projection: &s}, nil
	}
	return Share{}, nil
})

// shown returns the projection with its effective status.
func (p *Projection) shown(v state.View, scope *Header) Projection {
	s := *p
	if h, ok := objects.Find(v, p.ObjectID); !ok || h.Lifecycle != objects.Active || !scope.Shares() {
		s.Status = StatusRevoked
	}
	if s.Live() {
		s.Public = scope.Public()
	}
	return s
}

// shownToReaders is shown for the members of the scope, to which a dormant share of an import appears as revoked.
func (p *Projection) shownToReaders(v *op.View, scope *Header) Projection {
	s := p.shown(v, scope)
	if s.Live() && p.isDormant(v) {
		s.Status = StatusRevoked
	}

	return s
}
