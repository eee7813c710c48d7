package temporal

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// A rollback can give the public more to read without changing a scope: by a share, data, a contract or a rule. The
// mode fields refuses that. The other modes are released with this behavior, so they only warn. A deleted object has
// kept its access, so all modes restore it with a warning.

// maxRuleTargets limits the bindings of one rule that are examined.
const maxRuleTargets = 1000

var (
	publishesShare = fault.Reason("rollback-publishes-share", "the undo would share the object into a public scope, "+
		"and no undo widens public access; share it with scope.project")
	publishesData = fault.Reason("rollback-publishes-data", "the earlier data would make the object public, and no "+
		"undo widens public access; set them with object.patch")
	publishesType = fault.Reason("rollback-publishes-type", "the undo would restore a grant to a public scope, and no "+
		"undo widens public access; add the grant with contract.set")
	publishesHidden = fault.Reason("rollback-publishes-hidden", "the undo would lift a rule from a public scope or "+
		"object, and no undo widens public access; use rule.update, rule.unbind or rule.archive")

	publicIsBack = fault.Reason("rollback-public-restored", "the rollback restores a deleted object that was public, "+
		"so the public reads it again")
	publicWidens = fault.Reason("rollback-public-widens", "the rollback gives the public more to read, by a share, "+
		"data, a grant or the end of a rule; the mode fields refuses such changes")
	publicMayWiden = fault.Reason("rollback-public-may-widen", "the undo lifts a rule from a type or an organization; "+
		"if the rule covered public objects, it no longer restricts their readers")
)

// publicGrant is a way in which a public scope gets objects.
type publicGrant struct {
	scope urn.ID
	// when is the condition of a contract's grant.
	when string
}

// publicAccess is the effect of one entity on public readers.
type publicAccess struct {
	grants []publicGrant
	// ignoresData is set for an object whose type has no grants. Only its restore can make it public.
	ignoresData bool
	// rule is set if it can restrict public readers. targets are its bindings that depend on the entity.
	rule    *rules.Stored
	targets []rules.Target

	indirect indirectAccess
}

// findPublicAccess returns the public access that the entity of each step gives before the rollback.
func (r *rollback) findPublicAccess() map[*step]publicAccess {
	if !feature.RollbackEffects.Enabled(r.tx) {
		return nil
	}

	all := make(map[*step]publicAccess, len(r.steps))
	hasGrants := map[string]bool{}
	for _, s := range r.steps {
		if s.entity == objects.Past && len(s.entries) > 0 {
			typ := s.entries[0].TargetType
			if _, known := hasGrants[typ]; !known {
				hasGrants[typ] = grants.Applies(r.tx, typ, "")
			}

			if !hasGrants[typ] {
				all[s] = publicAccess{ignoresData: true}
				continue
			}
		}

		rule, targets := s.restriction(r.tx)
		all[s] = publicAccess{
			grants: s.publicGrants(r.tx), rule: rule, targets: targets, indirect: s.indirectAccess(r.tx),
		}
	}

	return all
}

// publicGrants returns the ways in which an object, a share or a contract gives objects to public scopes.
func (t target) publicGrants(v state.View) (all []publicGrant) {
	switch t.entity.Name {
	case op.EntityObject:
		if h, ok := objects.Find(v, t.id); ok {
			return publicGrantsOf(v, h)
		}
	case tenancy.EntityProjection:
		if p, ok := tenancy.FindProjection(v, t.id); ok && p.Live() {
			all = append(all, publicGrant{scope: p.ScopeID})
		}
	case contract.Entity:
		for _, o := range state.OrZero(contract.Find(v, t.id)).Openings() {
			all = append(all, publicGrant{scope: o.ScopeID, when: o.When})
		}
	}

	return onlyPublic(v, all)
}

// publicGrantsOf is publicGrants for an object. A file counts as content of its object, so it has none.
func publicGrantsOf(v state.View, h *objects.Header) (all []publicGrant) {
	if h.Lifecycle != objects.Active || h.IsFile() {
		return nil
	}

	for p := range tenancy.Published(v, h.ID) {
		all = append(all, publicGrant{scope: p.ScopeID})
	}

	for held := range grants.Of(v, h) {
		if held.IsToScope() {
			all = append(all, publicGrant{scope: held.Receivers[0].ID})
		}
	}

	if inherited, ok := grants.Target(v, h); ok { // a target inherits from no further object
		all = append(all, publicGrantsOf(v, inherited)...)
	}

	return onlyPublic(v, all)
}

func onlyPublic(v state.View, all []publicGrant) []publicGrant {
	return slices.DeleteFunc(all, func(g publicGrant) bool { return !isPublicScope(v, g.scope) })
}

func isPublicScope(v state.View, id urn.ID) bool { return id != "" && tenancy.PublicOf(v, id) != nil }

// isPublicObject reports whether an object, or the object of a file, is in a public scope.
func isPublicObject(v state.View, id urn.ID) bool {
	return len(target{objects.Past, objects.Granting(v, id)}.publicGrants(v)) > 0
}

// restriction returns the rule of a rule or an active binding, with its targets, if it can restrict public readers.
func (t target) restriction(v state.View) (*rules.Stored, []rules.Target) {
	id := t.id
	var targets []rules.Target
	switch t.entity.Name {
	case rules.Entity:
	case rules.EntityBinding:
		k, _ := t.entity.Load(v, t.id)
		b, ok := k.State.(*rules.Binding)
		if !ok || k.Ended {
			return nil, nil
		}

		id = b.RuleID
		targets = []rules.Target{{TargetType: b.TargetType, TargetID: b.TargetID}}
	default:
		return nil, nil
	}

	rule, ok := rules.FindStored(v, id)
	if !ok || !rule.RestrictsPublic() {
		return nil, nil
	}

	if targets == nil {
		targets = rule.Targets(v, maxRuleTargets)
	}

	return rule, targets
}

// checkPublicAccess examines the state after all steps, since one step can end the access that another restores. It
// returns errRepeat if a step must fail.
func (r *rollback) checkPublicAccess(before map[*step]publicAccess) (repeat error) {
	if !feature.RollbackEffects.Enabled(r.tx) {
		return nil
	}

	for _, s := range r.done {
		if warning := s.indirectWarning(r.tx, before[s].indirect); warning != "" {
			r.warn(warning)
		}

		reason := r.widening(s, before[s])
		if reason == "" {
			continue
		}

		if reason == publicIsBack {
			r.warn(reason)
			continue
		}

		if r.in.Mode != Fields {
			r.warn(publicWidens)
			continue
		}

		for _, c := range s.commandsToKeep() {
			r.lessons.refused[c.key] = &refusal{s.target, s.conflict(reason)}
			repeat = errRepeat
		}
	}

	return repeat
}

// widening returns the reason why a step that is done gives the public more to read; empty if it does not.
func (r *rollback) widening(s *step, before publicAccess) string {
	if r.liftsRule(&before) {
		return publishesHidden
	}

	isNew := func(g publicGrant) bool { return !slices.Contains(before.grants, g) }
	switch {
	case before.ignoresData && !s.before.Ended, !slices.ContainsFunc(s.publicGrants(r.tx), isNew):
		return ""
	case s.entity.Name == tenancy.EntityProjection:
		return publishesShare
	case s.entity.Name == contract.Entity:
		return publishesType
	case s.before.Ended:
		return publicIsBack
	}

	return publishesData
}

// liftsRule reports whether a rule has stopped restricting a public scope or object. For a type or an organization it
// only warns, since the caller may not see their objects.
func (r *rollback) liftsRule(before *publicAccess) bool {
	if before.rule == nil {
		return false
	}

	now, isActive := rules.FindStored(r.tx, before.rule.ID)
	isKept := isActive && now.Covers(before.rule)
	for _, t := range before.targets {
		state.Charge(r.tx, 2*state.RecordWork)
		if isKept && now.IsBoundTo(r.tx, t) {
			continue
		}

		id := urn.ID(t.TargetID)
		isOrg := t.TargetType == rules.TargetScope && urn.IsValid(id, urn.PrefixOrg)
		switch {
		case isOrg || t.TargetType == rules.TargetObjectType:
			r.warn(publicMayWiden)
		case t.TargetType == rules.TargetScope && isPublicScope(r.tx, id):
			return true
		case t.TargetType == rules.TargetObject && isPublicObject(r.tx, id):
			return true
		}
	}

	return false
}

// revertShare is op.Entity.Revert for a share in the mode fields. It has a check of its own, because the shares of a
// merge are restored after checkPublicAccess.
func (s *step) revertShare(tx *op.Tx, past state.View) error {
	wasPublic := len(s.publicGrants(tx)) > 0
	if err := s.entity.Revert(tx, s.id, past); err != nil {
		return err
	}

	if !wasPublic && len(s.publicGrants(tx)) > 0 {
		return s.conflict(publishesShare)
	}

	return nil
}
