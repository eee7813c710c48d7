package rules

import (
	"cmp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/urn"
)

// UpdateInput contains the changes to a rule; absent fields are unchanged.
type UpdateInput struct {
	ID         urn.ID  `json:"id" op:"path,id=rul" doc:"the rule ID"`
	Conditions op.JSON `json:"conditions,omitempty" op:"compared=object_type,scopes=scope_id|unless_member_of,max=16KiB" doc:"the complete new conditions; an empty object always matches. The condition when stays unless you set it, or remove it with null"`
	Effect     string  `json:"effect,omitempty" op:"enum=allow|deny" doc:"allow or deny"`
	Priority   *int64  `json:"priority,omitempty" op:"min=-1000000,max=1000000" doc:"the position in lists and reports, highest first"`
	Effects    *bool   `json:"effects,omitempty" op:"schema=2,since=12" doc:"false limits the rule to the calls whose own action it names, so that a rule against update or delete allows rollbacks"`
	Reach      string  `json:"reach,omitempty" op:"enum=scope|organization,schema=3,since=13" doc:"organization makes a rule that is bound to an organization cover all of its objects and scopes, by every way of access, owners included; scope, the default, covers only access through the organization itself"`
	Reason     string  `json:"reason,omitempty" op:"max=1024" doc:"the reason, for the history"`
	Version    uint64  `json:"version,omitempty" op:"min=1" doc:"the expected current version; the request fails if it has changed"`

	ModelKey op.Patch[string] `json:"model_key,omitzero" op:"max=400,schema=4,since=13" doc:"a unique key in the model of an application, only for rules of the cluster; null or an empty text removes it. It can also be changed while the rule is archived"`
	Message  op.Patch[string] `json:"message,omitzero" op:"max=500,schema=5,since=13" doc:"the text that a denial by the rule shows to the caller; null or an empty text removes it"`
	op.Strictness
}

// Update adds a new version of a rule, which takes effect immediately.
var Update = op.NewCommand(Ops, op.Spec[UpdateInput, Rule]{
	Name:    "update",
	Schema:  5,
	Summary: "Update a rule by adding a new version.",
	Route:   "PATCH /v1/rules/{id}",
	Access:  op.Anyone("rule_change"),
	Faults: []fault.Code{
		fault.NotFound, fault.PermissionDenied, fault.PreconditionFailed, fault.VersionConflict, fault.ValidationFailed,
		fault.PayloadTooLarge, fault.LimitExceeded, fault.AlreadyExists,
	},
	Example:   UpdateInput{ID: exampleID, Conditions: op.JSON(`{"action":"delete"}`), Reason: "updates are fine"},
	Result:    example,
	Undo:      op.Reversible("rule.update with the previous values"),
	Versioned: true,
	Prepare: func(env op.Env, in *UpdateInput) (string, error) {
		return "", prepareConditions(env, &in.Conditions, func(v *op.View) string {
			if r, ok := find(v, in.ID); ok && r.readable(v) {
				return r.Type
			}
			return "" // apply rejects the call and adds an audit entry
		})
	},
	Frozen: op.ByOperator.ForHolders(op.Administer),
}, func(tx *op.Tx, in UpdateInput) (Rule, error) {
	r, err := findManaged(tx, in.ID, "rule_change")
	if err != nil {
		return Rule{}, err
	}

	if r.Lifecycle != Active && !in.namesOnlyKey() {
		return Rule{}, notActive()
	}

	if f := tx.CheckVersion(r.Version, in.Version); f != nil {
		return Rule{}, f
	}

	before := *r
	content, f := in.over(r, tx.FeatureLevel())
	if f != nil {
		return Rule{}, f
	}

	if err := r.setModelKey(tx, in.ModelKey.Or(r.ModelKey)); err != nil {
		return Rule{}, err
	}

	if content.equal(&r.Body) && r.ModelKey == before.ModelKey {
		return r.output(tx), nil
	}

	if f := content.checkExemptScope(tx, r.Body.exemptScope()); f != nil {
		return Rule{}, f
	}

	r.Body = content
	r.append(tx, in.Reason)
	if err := r.put(tx, &before); err != nil {
		return Rule{}, err
	}

	r.record(tx, "rule_change", &before)
	return r.output(tx), nil
})

func (in *UpdateInput) namesOnlyKey() bool {
	namesContent := len(in.Conditions) > 0 || in.Effect != "" || in.Priority != nil || in.Effects != nil || in.Reach != ""
	return in.ModelKey.Given && !namesContent && !in.Message.Given
}

// over returns the content of the rule after the update.
func (in *UpdateInput) over(r *row, level uint64) (body, *fault.Fault) {
	if in.namesOnlyKey() { // a rule of an earlier level would be read anew
		return r.Body, nil
	}

	effect := cmp.Or(in.Effect, r.Body.Effect)
	priority := optional.Or(in.Priority, r.Body.Priority)
	conditions := r.Body.conditions()
	if len(in.Conditions) > 0 {
		conditions = in.Conditions
	}

	if controlsAccess(r.Type) && feature.DataRules.EnabledAt(level) {
		conditions = r.Body.keepWhen(conditions)
	}

	content, f := compose(r.Type, effect, priority, conditions, level)
	if f != nil {
		return content, f
	}
	content.CallsOnly = r.Body.CallsOnly
	content.WholeOrg = r.Body.WholeOrg
	f = cmp.Or(content.setEffects(r.Type, in.Effects), content.setReach(r, in.Reach),
		content.setMessage(r.Type, in.Message.Or(r.Body.Message)), content.checkOnData(r))

	return content, f
}

var archivedRule = fault.Reason("the rule is archived; roll its archiving back first", "the rule is archived; restore it with a rollback first")

func notActive() *fault.Fault {
	return fault.New(fault.PreconditionFailed, "%s", archivedRule)
}
