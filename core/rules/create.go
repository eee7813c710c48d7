package rules

import (
	"cmp"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// CreateInput describes a new rule.
type CreateInput struct {
	Name        string   `json:"name" op:"required,min=1,max=128" doc:"the name; it need not be unique"`
	Description string   `json:"description,omitempty" op:"max=4096" doc:"the description"`
	Type        string   `json:"rule_type" op:"required,enum=access|sharing|visibility|ownership|constraint|redaction|retention|rate_limit|quota|feature_flag" doc:"the type, which can't be changed later; the first five types control access in the same way, redaction hides fields, retention removes old objects, and quota limits their number; feature_flag has no effect, see setting.set for flags"`
	Effect      string   `json:"effect" op:"required,enum=allow|deny" doc:"deny restricts access; allow grants none and only appears in evaluations; redaction, retention and quota rules ignore it"`
	Priority    int64    `json:"priority,omitempty" op:"min=-1000000,max=1000000" doc:"the position in lists and reports, highest first"`
	Conditions  op.JSON  `json:"conditions,omitempty" op:"compared=object_type,scopes=scope_id|unless_member_of,max=16KiB" doc:"for access rules, any of action, principal_kind, object_type, scope_id, role and stage, each with a string or a list of alternatives. All conditions must match; without conditions the rule always matches. With paths, a list of up to 64 such as data.status or data.lines.price, it matches only a create that sets one and an update that changes one. With when, a filter such as old.data.status = 'paid' that can compare two paths and knows old., me and first_owner_id, it denies only a create, update, delete or restore whose data match; this needs a rule of the cluster or of an organization. With unless_member_of, a scope, it does not match its accepted members other than guests. For redaction: redactions, which maps paths such as data.ssn to {strategy, replacement, mask_char, visible_chars}, and any of object_type, principal_kind and role. For retention: retention, which is {action, after_days} with the action cool, delete or purge, and optionally object_type, in which weir.file selects files. For quota: object_type, and quota, which is {max_count}"`
	ScopeID     urn.ID   `json:"scope_id,omitempty" op:"id=scp|org" doc:"restrict the rule to this scope and those below it, whose administrators can then create and change it"`
	ObjectID    urn.ID   `json:"object_id,omitempty" op:"id=obj" doc:"restrict the rule to this object, whose owner can then create and change it"`
	Effects     *bool    `json:"effects,omitempty" op:"schema=2,since=12" doc:"false limits the rule to the calls whose own action it names, so that a rule against update or delete allows rollbacks; true if absent"`
	Reach       string   `json:"reach,omitempty" op:"enum=scope|organization,schema=3,since=13" doc:"organization makes a rule that is bound to an organization cover all of its objects and scopes, by every way of access, owners included; scope, the default, covers only access through the organization itself"`
	Targets     []Target `json:"targets,omitempty" op:"max=100,schema=3,since=13" doc:"the targets to bind the rule to, as with rule.bind; if one fails, no rule is created"`
	ModelKey    string   `json:"model_key,omitempty" op:"max=400,schema=4,since=13" doc:"a unique key in the model of an application, such as crm/contact/hide-mobile; only for rules of the cluster"`
	Message     string   `json:"message,omitempty" op:"max=500,schema=5,since=13" doc:"the text that a denial by the rule shows to the caller"`
	op.Strictness
}

// Create creates a rule. It has no effect until it is bound to a target.
var Create = op.NewCommand(Ops, op.Spec[CreateInput, Rule]{
	Name:    "create",
	Schema:  5,
	Summary: "Create a rule, and bind it to its targets.",
	Doc: "A rule has no effect until it is bound to a target. " +
		"Without scope_id or object_id, the rule belongs to the cluster and requires the permission cluster.admin.",
	Route:  "POST /v1/rules",
	Status: 201,
	Access: op.Anyone("rule_change"),
	Faults: []fault.Code{
		fault.NotFound, fault.PermissionDenied, fault.ValidationFailed, fault.PayloadTooLarge, fault.FeatureLevel,
		fault.LimitExceeded, fault.AlreadyExists,
	},
	Example: CreateInput{Name: "No services", Type: "access", Effect: Deny, Conditions: op.JSON(`{"action":["delete","update"],"principal_kind":"service"}`)},
	Result:  example,
	Undo:    op.Reversible("rule.archive"),
	Validate: func(in *CreateInput) *fault.Fault {
		if in.ScopeID != "" && in.ObjectID != "" {
			return fault.InvalidInput("/object_id", "one-of", "specify either scope_id or object_id, but not both")
		}
		for i, t := range in.Targets {
			if f := t.target().check(); f != nil {
				return atTarget(f, i)
			}
		}
		if !controlsAccess(in.Type) { // the log has redaction rules of earlier levels, which are unchecked
			return nil
		}
		_, f := parse(in.Conditions, feature.PathReadings.Level())
		return f
	},
	Prepare: func(env op.Env, in *CreateInput) (string, error) {
		if in.Type == TypeRetention { // nodes of earlier releases would reject the log entry in another way
			err := op.Inspect(env, func(v *op.View) error {
				return system.CheckLevel(v, "the rule type retention", feature.Retention.Level()).ErrorOrNil()
			})
			if err != nil {
				return "", err
			}
		}
		return "", prepareConditions(env, &in.Conditions, func(*op.View) string { return in.Type })
	},
	Frozen: op.ByOperator.ForHolders(op.Administer),
}, func(tx *op.Tx, in CreateInput) (Rule, error) {
	content, f := compose(in.Type, in.Effect, in.Priority, in.Conditions, tx.FeatureLevel())
	if f == nil {
		f = content.setEffects(in.Type, in.Effects)
	}

	if f != nil {
		return Rule{}, f
	}

	r := &row{
		ID: tx.NewID(urn.PrefixRule), Name: in.Name, Description: in.Description, Type: in.Type, ScopeID: in.ScopeID, ObjectID: in.ObjectID,
		Body: content, Lifecycle: Active, CreatedAt: tx.Time(), CreatedBy: tx.Caller.ID,
		MayCoverFiles: in.Type == TypeRetention && feature.FileRetention.Enabled(tx),
	}

	if f := cmp.Or(r.Body.setReach(r, in.Reach), r.Body.setMessage(r.Type, in.Message), content.checkOnData(r)); f != nil {
		return Rule{}, f
	}

	if err := r.checkHome(tx); err != nil {
		return Rule{}, err
	}

	if err := r.setModelKey(tx, in.ModelKey); err != nil {
		return Rule{}, err
	}

	if f := content.checkExemptScope(tx, ""); f != nil {
		return Rule{}, f
	}

	e, f := registry.Register(tx, urn.URN{Kind: "rule", Namespace: "rules", Name: string(r.ID), Version: 1}, Entity, r.ID)
	if f != nil {
		return Rule{}, f
	}

	r.EntryID = e.ID
	r.append(tx, "created")
	if err := r.put(tx, nil); err != nil {
		return Rule{}, err
	}

	r.record(tx, "rule_change", nil)
	if err := r.bindAll(tx, in.Targets); err != nil {
		return Rule{}, err
	}

	return r.output(tx), nil
})

// checkHome returns an error unless the caller may create the rule in its home.
func (r *row) checkHome(tx *op.Tx) error {
	right, ok := r.homeRight()
	if !ok && !tx.Caller.Holds(op.Administer) {
		return fault.New(fault.PermissionDenied, "rules of the cluster require the permission cluster.admin; for your own rules, specify scope_id or object_id")
	}
	home := target{TargetScope, string(r.ScopeID)}
	if r.ObjectID != "" {
		home = target{TargetObject, string(r.ObjectID)}
	}
	if ok && !home.exists(tx.View()) {
		return op.NotFound()
	}
	if tx.Caller.Holds(op.Administer) {
		return nil
	}
	return tx.RequireLevel("rule_change", right.Level, right.Target)
}

// compose validates the content of a new version at a feature level.
func compose(kind, effect string, priority int64, raw op.JSON, level uint64) (body, *fault.Fault) {
	b := body{Effect: effect, Priority: priority}
	var f *fault.Fault
	if !controlsAccess(kind) {
		b.Other = canon.OrEmptyObject(raw)
		if kind == TypeRedaction && feature.RedactionRules.EnabledAt(level) {
			f = b.parseRedaction(level)
		}
		if kind == TypeQuota && feature.QuotaRules.EnabledAt(level) {
			b.Quota = parseQuota(b.Other)
		}
		if kind == TypeRetention {
			_, f = parseRetention(b.Other)
		}
		return b, f
	}
	b.When, f = parse(raw, level)
	return b, f
}
