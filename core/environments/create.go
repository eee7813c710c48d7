package environments

import (
	"cmp"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/record"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Member is a first member of an environment.
type Member struct {
	PrincipalID urn.ID       `json:"principal_id" op:"required,id=principal" doc:"the member"`
	Role        tenancy.Role `json:"role,omitempty" doc:"owner, admin, editor, member, viewer or guest; viewer if absent"`
	ExpiresAt   state.Time   `json:"expires_at,omitzero" doc:"when the membership expires; never if absent"`
}

// CreateInput is a new environment.
type CreateInput struct {
	Name        string     `json:"name" op:"required,compared,min=1,max=128" doc:"display name; need not be unique"`
	Description string     `json:"description,omitempty" op:"max=4096" doc:"purpose of the environment"`
	Metadata    op.JSON    `json:"metadata,omitempty" op:"max=16KiB" doc:"your own data, a JSON object"`
	ExpiresAt   state.Time `json:"expires_at,omitzero" doc:"when it is discarded; by default in 7 days, and for a branch never"`
	Keep        bool       `json:"keep,omitempty" doc:"never expire"`
	Members     []Member   `json:"members,omitempty" op:"max=100" doc:"members besides you, as in scope.add_member"`
	ObjectIDs   []urn.ID   `json:"object_ids,omitempty" op:"max=100,id=obj" doc:"objects of yours that the members can read, as in scope.project"`
	RuleIDs     []urn.ID   `json:"rule_ids,omitempty" op:"max=100,id=rul" doc:"rules to bind to the environment, as in rule.bind"`
	Branch      bool       `json:"branch,omitempty" op:"schema=2,since=12" doc:"create a branch: calls in it change outside objects as drafts, which you review and merge"`
}

// Create creates an environment with the caller as its owner.
var Create = op.NewCommand(Ops, op.Spec[CreateInput, Environment]{
	Name: "create", Since: feature.Environments, Schema: 2, Summary: "Create an environment; you become its owner.",
	Route: "POST /v1/environments", Status: 201,
	Doc: "It belongs to the organization that a new object would belong to. If a member, an object or a rule is refused, nothing is created. " +
		"Manage its members later with the operations on its scope.",
	Access: op.Anyone(ActionCreate).Delegable().InHandler("every active principal, except guests of the organization", fault.NotFound, fault.PermissionDenied),
	Faults: []fault.Code{
		fault.LimitExceeded, fault.ScopeFrozen, fault.OrgNotActive, fault.TenantContextMissing, fault.PrincipalInactive, fault.InvalidRole,
		fault.PreconditionFailed, fault.IsolationViolation, fault.OrgMismatch, fault.ImportedObject,
	},
	Example: CreateInput{Name: Example.Name}, Result: Example, Undo: op.Reversible("environment.discard"),
	Validate: func(in *CreateInput) *fault.Fault { return checkKeep(in.Keep, in.ExpiresAt) },
}, func(tx *op.Tx, in CreateInput) (none Environment, _ error) {
	org, err := orgOfNew(tx)
	if err != nil {
		return none, err
	}
	id := tx.NewID(urn.PrefixEnvironment)
	if in.Branch {
		id = id.AsBranch()
		in.Keep = in.ExpiresAt == 0
	}
	e := &Environment{
		Header:      record.Header{ID: id, Name: in.Name, OwnerID: tx.Caller.ID, ScopeID: objects.HomeOf(id), OrgID: org, Status: record.Active, CreatedAt: tx.Time()},
		Description: in.Description, Metadata: in.Metadata, Branch: in.Branch,
	}
	e.Metadata = canon.OrEmptyObject(e.Metadata)
	if err := e.setExpiry(tx, &in.Keep, in.ExpiresAt); err != nil {
		return none, err
	}
	if _, err := store.Commit(tx, ActionCreate, e, nil); err != nil {
		return none, err
	}
	if f := tenancy.CreateEnvironmentScope(tx, e.scope()); f != nil {
		return none, f
	}
	return e.shown(), in.fill(tx, e)
})

// orgOfNew returns the organization of a new environment, if the caller may create one there.
func orgOfNew(tx *op.Tx) (urn.ID, error) {
	id, err := tx.OrgOfNew()
	org, ok := tenancy.Find(tx, id)
	if err != nil || !ok {
		return "", err
	}
	if _, role, _ := tenancy.OrgRank(tx, org, tx.Caller.ID, tx.Time()); role == tenancy.Guest {
		f := fault.New(fault.PermissionDenied, "guests of an organization cannot create environments in it; ask a member to create one")
		return "", &op.AccessDenied{Fault: f, Action: ActionCreate, Target: op.Scope(id), Decision: op.Decision{Visible: true}}
	}
	return id, tx.CheckRules(ActionCreate, op.Scope(id))
}

// fill adds the members, objects and rules. The rules come last, since they could deny the others.
func (in *CreateInput) fill(tx *op.Tx, e *Environment) error {
	for i, m := range in.Members {
		if f := tenancy.CheckExpiry(m.Role, m.ExpiresAt); f != nil {
			return op.AtItem(f, "members", i)
		}
		add := tenancy.AddInput{ID: e.ScopeID, PrincipalID: m.PrincipalID, Role: cmp.Or(m.Role, tenancy.Viewer), ExpiresAt: m.ExpiresAt}
		if err := perform(tx, tenancy.Add.Operation, add); err != nil {
			return op.AtItem(err, "members", i)
		}
	}
	for i, id := range in.ObjectIDs {
		if err := perform(tx, tenancy.Project.Operation, tenancy.ProjectInput{ID: e.ScopeID, ObjectID: id}); err != nil {
			return op.AtItem(err, "object_ids", i)
		}
	}
	for i, id := range in.RuleIDs {
		if err := perform(tx, rules.Bind.Operation, rules.BindInput{ID: id, TargetType: rules.TargetEnvironment, TargetID: string(e.ID)}); err != nil {
			return op.AtItem(err, "rule_ids", i)
		}
	}
	return nil
}

// perform runs another command with its check of access.
func perform(tx *op.Tx, o *op.Operation, in any) error {
	state.Charge(tx, 4*state.RecordWork)
	if err := op.Require(o, tx.View(), in); err != nil {
		return err
	}
	_, err := op.Execute(o, tx, in)
	return err
}
