package objects

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// CreateInput is a new object.
type CreateInput struct {
	Type   string  `json:"type" op:"required,compared=object_type,segment,min=1,max=128" doc:"a type that your application defines, such as note or invoice"`
	Data   op.JSON `json:"data" op:"required,content,max=256KiB" doc:"the content, a JSON object"`
	Reason string  `json:"reason,omitempty" op:"content,max=1024" doc:"reason for the change, kept in the history"`
	OrgID  urn.ID  `json:"org_id,omitempty" op:"id=org,schema=2,since=7" doc:"the organization that the call creates objects in; a call for another one fails. To choose it, send the header Weir-Org"`
	// EnvironmentID, ScopeID and Level are not members of the items of CreateMany.
	EnvironmentID urn.ID `json:"environment_id,omitempty" op:"id=env,schema=3,since=11" doc:"the environment to create the object in; only its members see it"`
	ScopeID       urn.ID `json:"scope_id,omitempty" op:"id=scp|org,schema=4,since=12" doc:"a scope to share the object into; if that fails, it is not created"`
	Level         string `json:"level,omitempty" op:"enum=read|write|admin,schema=4,since=12" doc:"highest level for the members of the scope; read if absent"`
}

// Create creates an object that the caller owns, and shares it if the input has a scope.
var Create = op.NewCommand(Ops, op.Spec[CreateInput, Object]{
	Name:    "create",
	Schema:  4,
	Summary: "Create an object that you own.",
	Doc: "Only you can see it unless you share it. It belongs to the organization in the header Weir-Org, or to the organization of your API key. Without either, it belongs to your only " +
		"organization if that has owns_objects, else to none. With environment_id, it belongs to the organization of the environment, in which you need the level write. " +
		"With scope_id, you need the rights and the permission scope for scope.project. " + ScopeSelectsOrg +
		scopeInBranch,
	Route:    "POST /v1/objects",
	Status:   201,
	Access:   op.On(op.Anyone("create"), func(in CreateInput) op.Target { return op.NewObject(in.Type) }).Impersonable().InBranches(op.OwnObjects),
	Faults:   createFaults,
	Example:  CreateInput{Type: "note", Data: op.JSON(`{"title":"draft"}`)},
	Result:   example,
	Undo:     op.Reversible("delete the object with object.delete"),
	Validate: func(in *CreateInput) *fault.Fault { return ValidateShare(in.ScopeID, in.Level, in.EnvironmentID) },
	NeedsBasis: func(v *op.View, in any) bool {
		object := in.(CreateInput)
		return CheckedNew(v.SharingInto(object.ScopeID), object.EnvironmentID)(object.Type)
	},
	Options: []op.Option{
		op.WithDraft(func(tx *op.Tx, in CreateInput) error { return draft(tx, in.EnvironmentID, in.ScopeID, in) }),
		op.WithScopeOfNew(func(in CreateInput) urn.ID { return in.ScopeID }),
		op.WithRebuild(rebuildCreated),
		op.EchoesContent,
		op.TestsContent,
	},
}, func(tx *op.Tx, in CreateInput) (Object, error) {
	if in.ScopeID != "" {
		return createShared(tx, in)
	}
	return create(tx, in, &typeLimit{})
})

// rebuildCreated is rebuild with the warning about a deprecated type.
func rebuildCreated(v *op.View, id urn.ID) Object {
	o := rebuild(v, id)
	if t, ok := FindType(v, o.Type); ok {
		o.Warning, _ = registry.CheckReference(v, t.EntryID)
	}
	return o
}

// createFaults are the faults of new objects.
var createFaults = []fault.Code{
	fault.NotFound, fault.PermissionDenied, fault.PreconditionFailed, fault.TenantContextMissing, fault.OrgNotActive, fault.ScopeFrozen, fault.AlreadyExists,
	fault.OrgMismatch, fault.FlowBlocked,
}

func create(tx *op.Tx, in CreateInput, n *typeLimit) (Object, error) {
	state.Charge(tx, changeWork)
	only := tx.Workspace()
	in.EnvironmentID = cmp.Or(in.EnvironmentID, only)
	switch {
	case only == "" || only == in.EnvironmentID:
	case tx.Caller.Confinement() != "":
		return Object{}, op.Confined("create", op.NewObject(in.Type))
	default:
		return Object{}, fault.Invalid("/environment_id", "is not the branch of the call, to which new objects belong; omit it")
	}
	org, err := orgOfNew(tx, in.EnvironmentID)
	if err != nil {
		return Object{}, err
	}
	if in.OrgID != "" && in.OrgID != org {
		return Object{}, fault.InvalidAs("/org_id", string(fault.OrgMismatch), "is not the organization of the call; send it in the header Weir-Org")
	}
	home := HomeOf(in.EnvironmentID)
	n.holding = holding{tx.Caller.ID, org}
	if home != "" {
		n.holding = holding{owner: home}
		if err := tx.CheckRules("create", op.Target{Entity: op.EntityScope, ID: home, Type: in.Type, HomeID: home}); err != nil {
			return Object{}, err
		}
	}
	if f := unreserved(tx, in.Type, "/type"); f != nil {
		return Object{}, f
	}
	warning, f := n.check(tx, in.Type)
	if f != nil {
		return Object{}, f
	}

	id, err := newObjectID(tx)
	if err != nil {
		return Object{}, err
	}

	h := newHeader(tx, id, in.Type, org, home)
	c := &Mutation{Effect: change.Create, Path: change.Request, After: h, Content: tx.TextOf(in.Data), reason: reasonOf(tx, in.Reason, created), Warning: warning}
	if err := commit(tx, c); err != nil {
		return Object{}, err
	}
	out := c.output(tx)
	if tx.Caller.PluginID != "" {
		err = state.Wired[Wiring](tx).CreatedByPlugin(tx, h)
	}
	return out, err
}

// newHeader returns the header of an object that the caller creates.
func newHeader(tx *op.Tx, id urn.ID, typ string, org, home urn.ID) *Header {
	return &Header{
		ID: id, Type: typ, OwnerID: tx.Caller.ID, Lifecycle: Active,
		CreatedAt: tx.Time(), CreatedBy: tx.Caller.Actor(), OnBehalfOf: tx.Caller.OnBehalfOf(), OrgID: org, HomeID: home,
	}
}

// CreateManyInput lists the objects to create.
type CreateManyInput struct {
	Items         []CreateInput `json:"items" op:"required,max=500" doc:"the objects, at most 500; if one is invalid, none is created"`
	EnvironmentID urn.ID        `json:"environment_id,omitempty" op:"id=env,schema=2,since=11" doc:"the environment to create the objects in; only its members see them"`
	ScopeID       urn.ID        `json:"scope_id,omitempty" op:"id=scp|org,schema=3,since=12" doc:"a scope to share the objects into; if that fails, none is created"`
	Level         string        `json:"level,omitempty" op:"enum=read|write|admin,schema=3,since=12" doc:"highest level for the members of the scope; read if absent"`
}

// CreateManyOutput lists the created objects.
type CreateManyOutput struct {
	Items []Object `json:"items" doc:"the objects, in the order of the request"`
	op.Examined
}

// SetFindings replaces the findings, and repeats them in the warning of each object.
func (o *CreateManyOutput) SetFindings(all []op.GuardFinding) {
	o.Examined.SetFindings(all)
	for i := range o.Items {
		o.Items[i].Warning = WithFindings(o.Items[i].Warning, all)
	}
}

// CreateMany creates several objects or none. Each object has its own audit entry; the
// first entry is the parent of the others.
var CreateMany = op.NewCommand(Ops, op.Spec[CreateManyInput, CreateManyOutput]{
	Name:    "create_many",
	Schema:  3,
	Summary: "Create several objects in one step; if one fails, none is created.",
	Doc: "An error names the item that caused it by its index. " +
		"With scope_id, you need the rights and the permission scope for scope.project. " + ScopeSelectsOrg +
		scopeInBranch,
	Route:    "POST /v1/objects/bulk",
	Status:   201,
	Access:   op.Anyone("create").Impersonable().InBranches(op.OwnObjects),
	Faults:   createFaults,
	Example:  CreateManyInput{Items: []CreateInput{{Type: "note", Data: op.JSON(`{"title":"draft"}`)}}},
	Result:   CreateManyOutput{Items: []Object{example}},
	Undo:     op.Reversible("delete the objects with object.delete"),
	Validate: func(in *CreateManyInput) *fault.Fault { return ValidateShare(in.ScopeID, in.Level, in.EnvironmentID) },
	NeedsBasis: func(v *op.View, in any) bool {
		checked := CheckedNew(v.SharingInto(in.(CreateManyInput).ScopeID), in.(CreateManyInput).EnvironmentID)
		return slices.ContainsFunc(in.(CreateManyInput).Items, func(item CreateInput) bool { return checked(item.Type) })
	},
	Options: []op.Option{
		op.WithDraft(func(tx *op.Tx, in CreateManyInput) error {
			return draft(tx, in.EnvironmentID, in.ScopeID, in.Items...)
		}),
		op.WithScopeOfNew(func(in CreateManyInput) urn.ID { return in.ScopeID }),
		op.EchoesContent,
		op.TestsContent,
	},
}, func(tx *op.Tx, in CreateManyInput) (CreateManyOutput, error) {
	out := CreateManyOutput{Items: make([]Object, len(in.Items))}
	if in.EnvironmentID != "" { // its errors are not about an item
		if _, err := OrgOfEnvironment(tx.View(), in.EnvironmentID); err != nil {
			return CreateManyOutput{}, err
		}
	}
	if err := mayShare(tx, in.ScopeID); err != nil {
		return CreateManyOutput{}, err
	}
	var c Creator
	for i, item := range in.Items {
		item.EnvironmentID = in.EnvironmentID
		o, err := c.Create(tx, item)
		if err != nil {
			return CreateManyOutput{}, op.AtItem(err, "items", i)
		}
		out.Items[i] = o
		if err := shareNew(tx, &out.Items[i], in.ScopeID, in.Level); err != nil {
			return CreateManyOutput{}, atShareOfItem(err, i)
		}
	}
	return out, nil
})

// atShareOfItem is op.AtItem for the error of a share. The members scope_id and level are outside of the item.
func atShareOfItem(err error, index int) error {
	f, ok := fault.Of(err)
	if ok && len(f.Items) > 0 && (f.Items[0].Pointer == "/scope_id" || f.Items[0].Pointer == "/level") {
		_ = f.With("index", int64(index)) // err wraps or equals f
		return err
	}
	return op.AtItem(err, "items", index)
}

// Creator creates the objects of one command. The zero value is ready for use.
type Creator struct{ types typeLimit }

// Create creates one object like the command Create, including its rules and callbacks. It does not share it.
func (c *Creator) Create(tx *op.Tx, in CreateInput) (Object, error) {
	if err := tx.CheckRules("create", op.NewObject(in.Type)); err != nil {
		return Object{}, err
	}
	o, err := create(tx, in, &c.types)
	if err != nil {
		return Object{}, err
	}
	return o, tx.RunCallbacks(Create.Operation, in)
}
