package op

import (
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// AccessDenied is returned by handlers that check access themselves, because the rule cannot be
// declared in Access. The pipeline records it in the audit trail like its own denials.
type AccessDenied struct { //nolint:errname // it is read with its package, like fault.Fault
	Fault    *fault.Fault
	Action   string
	Target   Target
	Decision Decision
	// Metadata is added to the audit entry of a command, for example a reason that the caller may not learn.
	Metadata []fault.Member
}

func (r *AccessDenied) Error() string { return r.Fault.Error() }

// Unwrap returns the fault for the caller.
func (r *AccessDenied) Unwrap() error { return r.Fault }

// DeniedAsNotFound returns the error for an action on a target that the caller may not see.
func DeniedAsNotFound(action string, target Target, d Decision) *AccessDenied {
	return &AccessDenied{Fault: NotFound(), Action: action, Target: target, Decision: d}
}

// ActionAccessCheck is the action of the audit entries of checks and denials.
const ActionAccessCheck = "access_check"

// DeniedRecord returns the record of a denied request: the requested action, its target
// and, if a rule denied it, that rule.
func DeniedRecord(action, operation string, target Target, d *Decision) Record {
	r := Record{
		Action: ActionAccessCheck, Operation: operation, Entity: target.Entity, TargetType: target.Entity, TargetID: target.ID,
		Denied: true, Metadata: []fault.Member{{Name: "requested_action", Value: action}},
	}
	if r.Entity == "" {
		r.Entity, r.TargetType, r.TargetID = "operation", "operation", urn.ID(operation)
	}
	if target.Entity == EntityScope {
		r.ScopeID = target.ID
	}
	if d != nil && d.AuditAction != "" {
		r.Action = d.AuditAction
	}
	if d != nil && d.MissingScope != "" {
		r.Metadata = append(r.Metadata, fault.Member{Name: "key_lacks", Value: string(d.MissingScope)})
	}
	if d != nil && d.DeniedBy != "" {
		r.Metadata = append(r.Metadata, fault.Member{Name: "denied_by", Value: string(d.DeniedBy)})
	}
	return r
}

// Decide evaluates the caller's access as of this transaction.
func (tx *Tx) Decide(action string, need Level, target Target) Decision {
	return tx.View().Decide(action, need, target)
}

// RequireLevel returns an *AccessDenied unless the caller has the given level on the target.
func (tx *Tx) RequireLevel(action string, need Level, target Target) error {
	return tx.View().RequireLevel(action, need, target)
}

// CheckRules returns an *AccessDenied if a rule denies the action. Use it if the caller is allowed
// by something other than a level on the target.
func (tx *Tx) CheckRules(action string, target Target) error {
	return tx.View().CheckRules(action, target)
}

// RequirePermission returns an *AccessDenied unless the caller has at least one of the permissions.
func (tx *Tx) RequirePermission(action string, target Target, some ...Permission) error {
	if tx.Caller.HoldsAny(some...) {
		return nil
	}
	return missingPermission(action, target, some[:1])
}

// RequireAll returns an *AccessDenied unless the caller has all of the permissions. It is required
// before the caller grants them or manages a principal that has them. Cluster administrators pass.
func (tx *Tx) RequireAll(action string, target Target, some ...Permission) error {
	missing := slices.DeleteFunc(slices.Clone(some), func(p Permission) bool { return tx.Caller.HoldsAny(p, Administer) })
	if len(missing) == 0 {
		return nil
	}
	return missingPermission(action, target, missing)
}

// RequireGrantable is like RequireAll, but also rejects permissions that the caller holds only
// temporarily, since granting them would make them permanent. Administrators whose own permission
// does not expire pass.
func (tx *Tx) RequireGrantable(action string, target Target, some ...Permission) error {
	if err := tx.RequireAll(action, target, some...); err != nil {
		return err
	}

	if tx.Caller.HoldsPermanently(Administer) {
		return nil
	}

	// At earlier levels, temporary administrators can grant permissions too.
	if tx.Caller.Holds(Administer) && !feature.LastingGrants.Enabled(tx) {
		return nil
	}

	passing := slices.DeleteFunc(slices.Clone(some), tx.Caller.HoldsPermanently)
	if len(passing) == 0 {
		return nil
	}
	f := fault.New(fault.PermissionDenied, "your own permission is temporary and can't be passed on; ask an administrator with a permanent one").With("missing_permissions", slicesx.Strings(passing))
	return &AccessDenied{Fault: f, Action: action, Target: target, Decision: Decision{Visible: true, MissingPermissions: passing}}
}

func missingPermission(action string, target Target, missing []Permission) error {
	d := Decision{Visible: true, MissingPermissions: missing}
	return &AccessDenied{Fault: d.Fault(None), Action: action, Target: target, Decision: d}
}

// Decide evaluates the caller's access, based on the current rights.
func (v *View) Decide(action string, need Level, target Target) Decision {
	d := v.Authorizer.Decide(v.Now, v.request(action, need, target))
	if d.Offered && v.OmitsOffers() {
		v.NoteOmitted()
	}
	return d
}

// DecideAt evaluates the caller's access, based on the rights of an earlier revision and a time.
func (v *View) DecideAt(past state.View, at state.Time, action string, need Level, target Target) Decision {
	r := v.request(action, need, target)
	r.Time, r.Past = at, true
	return v.Authorizer.Decide(past, r)
}

// RequireLevel returns an *AccessDenied unless the caller currently has the given level on the
// target.
func (v *View) RequireLevel(action string, need Level, target Target) error {
	r := v.request(action, need, target)
	return r.demand(v.Authorizer.Decide(v.Now, r))
}

// CheckRules returns an *AccessDenied if a rule currently denies the action. Use it if the caller
// is allowed by something other than a level on the target.
func (v *View) CheckRules(action string, target Target) error {
	r := v.request(action, None, target)
	return r.forbidden(v.Authorizer.DeniedByRule(v.Now, r))
}

// CheckEffect returns an *AccessDenied if a rule would deny the caller an action that its call has as an effect. need is the level
// of that action. The caller has its right by the action of the call, so only rules can refuse here, and only from feature level 12.
func (v *View) CheckEffect(action string, need Level, target Target) error {
	return v.CheckEffectOf(v.Caller.ID, action, need, target)
}

// CheckEffectOf is CheckEffect for a principal whose earlier decision the call carries out, such as the author of an invitation.
func (v *View) CheckEffectOf(principal urn.ID, action string, need Level, target Target) error {
	r := v.request(action, need, target)
	r.Principal, r.Agent, r.Blocks = principal, v.Caller.AgentOf(principal), principal == v.Caller.ID
	r.Effect = true
	r.AllData = r.AllData && principal == v.Caller.ID
	rule, denied := v.Authorizer.DeniedByRule(v.Now, r)
	r.Need = None // the fault names no level
	return r.forbidden(rule, denied)
}

// RuleDeniesRead reports whether a rule denies the caller read access to an object, directly or through a scope. It uses the rights
// at the revision of the view, so that a rebuilt output equals the first one.
func (v *View) RuleDeniesRead(object urn.ID) bool {
	r := v.request("read", Read, Object(object))
	r.Time, r.Past = v.At, v.Past()
	_, denied := v.Authorizer.DeniedByRule(v.View, r)
	return denied || v.Authorizer.Decide(v.View, r).DeniedBy != ""
}

// RequireForStage is RequireLevel on a scope for moving an object to a stage. Rules also apply to the object, its type and the stage.
// The target of a denial is the scope.
func (v *View) RequireForStage(action string, need Level, scope urn.ID, object Target, stage string) error {
	r := v.request(action, need, Target{Entity: EntityScope, ID: scope, Type: object.Type})
	r.Stage, r.Moved = stage, object.ID
	if err := r.demand(v.Authorizer.Decide(v.Now, r)); err != nil {
		return err
	}
	onObject := r
	onObject.Target, r.Need = object, None
	return r.forbidden(v.Authorizer.DeniedByRule(v.Now, onObject))
}

func (v *View) request(action string, need Level, target Target) Request {
	return Request{
		Principal: v.Caller.ID, Agent: v.Caller.AgentOf(v.Caller.ID), Action: action, Target: target, Need: need,
		Time: v.Time, Environment: v.Environment(), OrgID: v.OrgID(), OrgKey: v.Caller.OrgID != "", Brief: !v.AllReasons, ByLink: v.ByLink,
		Blocks: !v.IgnoresBlocks, OmitsOffers: v.OmitsOffers(), PublicIn: v.PublicIn, AllData: v.Caller.AllData,
		OmitsInherited: v.OmitsInherited,
	}
}

func (r Request) demand(d Decision) error {
	if f := d.Fault(r.Need); f != nil {
		return &AccessDenied{Fault: f, Action: r.Action, Target: r.Target, Decision: d}
	}
	return nil
}

func (r Request) forbidden(rule urn.ID, denied bool) error {
	if !denied {
		return nil
	}
	return r.demand(Decision{Visible: true, DeniedBy: rule})
}

// Require returns an *AccessDenied unless the caller may call an operation. It is for commands that have the effect of another one.
func Require(o *Operation, v *View, in any) error {
	d := Authorize(o, *v, in)
	if f := d.Fault(o.Need); f != nil {
		return &AccessDenied{Fault: f, Action: o.Action, Target: TargetOf(o, in), Decision: *d}
	}
	return nil
}

// AtItem adds the position in an input list to err: it prefixes the pointers of its items and sets
// the member index.
func AtItem(err error, list string, index int) error {
	f, ok := fault.Of(err)
	if !ok {
		return err
	}
	at := "/" + list + "/" + strconv.Itoa(index)
	for i := range f.Items {
		f.Items[i].Pointer = at + f.Items[i].Pointer
	}
	if len(f.Items) == 0 {
		_ = f.At(fault.Item{Pointer: at, Code: string(f.Code), Detail: f.Detail})
	}
	_ = f.With("index", int64(index)) // err wraps or equals f
	return err
}
