package tenancy

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// ProjectInput is the input of Project.
type ProjectInput struct {
	ID       urn.ID `json:"id" op:"path,id=scp|org" doc:"ID of the scope"`
	ObjectID urn.ID `json:"object_id" op:"required,id=obj" doc:"ID of the object; you must be its owner, or for a copy from a partner an admin of its incoming scope"`
	Level    string `json:"level,omitempty" op:"enum=read|write|admin" doc:"highest level for the members of the scope; read if absent. Always admin if you share into a public scope without being a member"`
}

// Project shares an object into a scope, whose members can then access it. The caller must own
// the object and be at least an editor of the scope, unless all users can share into it. Sharing again changes the level.
var Project = op.NewCommand(Ops, op.Spec[ProjectInput, Projection]{
	Name:    "project",
	Summary: "Share an object into a scope.",
	Doc: "If the scope has public access with share, each user can share their own objects into it. " +
		"Agents cannot share into a public scope. If the terms of a connector have routing, the admins of its " +
		"incoming scope can share its copies for reading, into scopes of their organization that are not public.",
	Route:   "POST /v1/scopes/{id}/projections",
	Status:  201,
	Access:  op.May("projection", op.Write, func(in ProjectInput) op.Target { return op.Scope(in.ID) }).Delegable(),
	Faults:  []fault.Code{fault.NotFound, fault.PermissionDenied, fault.ScopeFrozen, fault.OrgNotActive, fault.IsolationViolation, fault.OrgMismatch, fault.ValidationFailed, fault.PreconditionFailed, fault.ImportedObject, fault.FlowBlocked},
	Example: ProjectInput{ID: sample.Scope, ObjectID: sample.Object, Level: "read"},
	Result:  exampleProjection,
	Undo:    op.Reversible("scope.unproject"),
	Explain: func(out *Projection) {
		if out.Warnings != nil {
			*out.Warnings = slicesx.Map(*out.Warnings, fault.Explain)
		}
	},
	Options: []op.Option{op.WithCheck(checkReceiving), op.OnRecords(checkShareable, urn.PrefixObject)},
}, func(tx *op.Tx, in ProjectInput) (Projection, error) {
	return ProjectWith(tx, in, state.Wired[Wiring](tx).CheckShare)
})

// ShareCheck returns an error unless a scope accepts a new share of an object, or a higher level. It runs after all other checks.
type ShareCheck func(tx *op.Tx, scope urn.ID, object *objects.Header) error

// ProjectWith is the handler of Project with another ShareCheck. It does not check the caller's level on the scope.
func ProjectWith(tx *op.Tx, in ProjectInput, check ShareCheck) (Projection, error) {
	if err := tx.RequireLevel("projection", op.Own, op.Object(in.ObjectID)); err != nil {
		return Projection{}, err
	}
	scope, err := findReceiving(tx, in.ID)
	if err != nil {
		return Projection{}, err
	}
	object, err := findShareable(tx, in.ObjectID)
	if err != nil {
		return Projection{}, err
	}
	if f := checkSameOrg(tx, in.ID, object); f != nil {
		return Projection{}, f
	}

	level := op.Read
	if in.Level != "" {
		if err := level.UnmarshalText([]byte(in.Level)); err != nil {
			return Projection{}, err
		}
	}
	if err := checkRouted(tx, scope, object, level); err != nil {
		return Projection{}, err
	}
	if level > op.Read && scope.Kind == KindEnvironment {
		return Projection{}, fault.Invalid("/level", "must be read in an environment, so that a discard leaves nothing changed outside")
	}
	if err := tx.View().RequireUnredacted("projection", object.ID); err != nil {
		return Projection{}, err
	}
	terms, err := scope.termsOfShare(tx, level)
	if err != nil {
		return Projection{}, err
	}
	if p, known := Projected(tx, scope.ID, object.ID); known && p.Live() && terms.level <= p.Level {
		return share(tx, scope, object, terms).reply(tx, scope), nil
	}

	if f := checkPersonal(tx, scope.ID, object); f != nil { // a share from before the setting can still be narrowed
		return Projection{}, f
	}
	if err := check(tx, scope.ID, object); err != nil {
		return Projection{}, err
	}
	verdict, err := proposeShare(tx, scope.ID, object, false)
	if err != nil {
		return Projection{}, err
	}

	p := share(tx, scope, object, terms)
	verdict.Record(tx)
	return p.reply(tx, scope), nil
}

// CheckShareHooks returns an error unless the hooks would allow the caller to share an object into a scope.
func CheckShareHooks(tx *op.Tx, scope urn.ID, object *objects.Header) error {
	_, err := proposeShare(tx, scope, object, false)

	return err
}

// proposeShare runs the hooks for a new share or a higher level. reverts is set for a rollback.
func proposeShare(tx *op.Tx, scope urn.ID, object *objects.Header, reverts bool) (objects.Verdict, error) {
	org, _ := OrgOf(tx, scope)
	return objects.Propose(tx, objects.Proposal{
		Point: objects.PointProject, Header: object, OrgID: org, ScopeID: scope, Version: object.Version, Effect: objects.EffectShare, Reverts: reverts,
	})
}

// share creates or updates the projection of an object into a scope.
func share(tx *op.Tx, scope *Header, object *objects.Header, terms shareTerms) *Projection {
	p, known := Projected(tx, scope.ID, object.ID)
	if known && p.Live() && p.terms() == terms {
		return p
	}

	var before *Projection
	if known {
		before = new(*p)
	} else {
		p = &Projection{ID: tx.NewID(urn.PrefixProjection), ScopeID: scope.ID, ObjectID: object.ID, ObjectType: object.Type, Outgoing: scope.IsOutgoing()}
		if object.IsImport() {
			p.ConnectorID = object.ConnectorID()
		}
	}

	if !p.Live() {
		p.setShared(tx)
	}
	p.setTerms(terms)
	p.save(tx, "projection", before)
	return p
}

// findReceiving returns a scope into which objects can be shared.
func findReceiving(tx *op.Tx, id urn.ID) (*Header, error) {
	scope, f := findOpen(tx, id)
	if f != nil {
		return nil, f
	}
	if scope.IsIncoming() {
		return nil, scope.connectorError("objects cannot be shared into the incoming scope of a connector; use its outgoing scope to send them")
	}
	return scope, nil
}

func findShareable(tx *op.Tx, id urn.ID) (*objects.Header, error) {
	object, ok := objects.Find(tx, id)
	if !ok || object.Lifecycle != objects.Active {
		return nil, fault.New(fault.IsolationViolation, "the object is deleted; restore it before sharing it")
	}
	return object, nil
}

func checkReceiving(tx *op.Tx, scope urn.ID) error {
	_, err := findReceiving(tx, scope)
	return err
}

// checkShareable returns an error unless the caller may share an object into some scope.
func checkShareable(tx *op.Tx, object urn.ID) error {
	if err := tx.RequireLevel("projection", op.Own, op.Object(object)); err != nil {
		return err
	}
	_, err := findShareable(tx, object)
	return err
}
