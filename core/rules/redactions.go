package rules

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// TypeRedaction is the type of the rules that hide fields.
const TypeRedaction = "redaction"

const (
	// maxRedactions is the maximum number of redaction rules with an effect per target.
	maxRedactions = 20
	// memberRedactions is the member of the conditions with the paths.
	memberRedactions = "redactions"
)

// parseRedaction sets When and Hide from the conditions of a redaction rule. A rule without paths stays unchecked.
func (b *body) parseRedaction(level uint64) *fault.Fault {
	all, f := canon.Parse(b.Other)
	paths, ok := all.Get(memberRedactions)
	if !ok {
		return f
	}
	for _, m := range all.Members {
		switch a := attribute(max(slices.Index(attributeNames[:], m.Name), 0)); {
		case a == attrPrincipalKind, a == attrObjectType, a == attrRole:
			c := condition{Attribute: a}
			if c.AnyOf, f = a.values(m.Value, "/"+m.Name, level); f != nil {
				return f
			}
			b.When = append(b.When, c)
		case m.Name != memberRedactions:
			return invalidCondition("/"+canon.Pointer(m.Name), "unknown condition; use one of redactions, object_type, principal_kind, role")
		}
	}

	var mistake *redaction.Mistake
	if b.Hide, mistake = redaction.ParseWith(paths, pathCheck(level)); mistake != nil {
		return invalidCondition("/"+memberRedactions+mistake.Pointer, mistake.Detail)
	}
	return nil
}

// hides reports whether the rule is an active redaction rule with an effect.
func (r *row) hides() bool { return r != nil && r.Lifecycle == Active && len(r.Body.Hide) > 0 }

// enlist adds a rule that hides to the list of a target. It drops the rules that no longer do, since archiving does not visit the targets.
func (r *row) enlist(tx *op.Tx, t target) *fault.Fault {
	list := loadTargetRules(tx, t)
	state.Charge(tx, (1+len(list.Redactions))*state.RecordWork/2)
	if slices.Contains(list.Redactions, r.ID) {
		return nil
	}
	kept := slices.DeleteFunc(slices.Clone(list.Redactions), func(id urn.ID) bool {
		other, _ := find(tx, id)
		return !other.hides()
	})
	if len(kept) >= maxRedactions {
		return fault.New(fault.LimitExceeded, tooManyRules, maxRedactions).With("max_rules", int64(maxRedactions))
	}
	list.setRedactions(tx, append(kept, r.ID))
	return nil
}

// enlistAll calls enlist for the active bindings of a rule that has begun to hide.
func (r *row) enlistAll(tx *op.Tx) error {
	for b := range byRule.Under(tx, r.ID) {
		state.Charge(tx, state.RecordWork)
		if b.Lifecycle != Active {
			continue
		}
		if f := r.enlist(tx, b.target()); f != nil {
			return f
		}
	}
	return nil
}

// delist removes a rule from the list of a target, if it is there.
func (r *row) delist(tx *op.Tx, t target) {
	list := loadTargetRules(tx, t)
	if at := slices.Index(list.Redactions, r.ID); at >= 0 {
		list.setRedactions(tx, slices.Delete(slices.Clone(list.Redactions), at, at+1))
	}
}

func (r *targetRules) setRedactions(tx *op.Tx, ids []urn.ID) {
	if r.TargetType == TargetPrincipal {
		updateCounts(tx, func(t *counts) { t.RedactedPrincipals += uint64(len(ids)) - uint64(len(r.Redactions)) })
	}
	r.Redactions = ids
	r.save(tx)
}

// Unlisted reports whether the binding should hide fields, but readers would not find its rule.
func (b *Binding) Unlisted(v state.View) bool {
	r, _ := find(v, b.RuleID)
	return b.Lifecycle == Active && r.hides() && !slices.Contains(loadTargetRules(v, b.target()).Redactions, r.ID)
}

// Redactions evaluates the redaction rules of one view, for requests of one principal.
type Redactions struct{ book ruleCache }

// Redacts reports whether any rule hides fields. It reads a single small row, since it is asked for each object of each answer.
func Redacts(v state.View) bool {
	t, ok := countTable.Get(v, countsKey)
	return ok && t.Redactions > 0
}

// LoadRedactions returns the Redactions of a view, or nil if no rule hides anything.
func LoadRedactions(v state.View) *Redactions {
	count := loadCounts(v)
	if count.Redactions == 0 {
		return nil
	}
	return &Redactions{newRuleCache(v, count, true)}
}

// BoundTo returns the rules of a target, whatever their conditions are. d may be nil.
func (d *Redactions) BoundTo(targetType, targetID string) (all []redaction.Rule) {
	if d == nil {
		return nil
	}

	for _, r := range d.book.rules(target{targetType, targetID}) {
		all = append(all, redaction.Rule{ID: r.ID, Fields: r.Body.Hide})
	}

	return all
}

// OfOwner returns the rules that apply to the owner of an object of an organization, which may be empty. roles is as
// for Denials.DeniesThrough.
func (d *Redactions) OfOwner(r *Request, org urn.ID, roles func(scope urn.ID) []string) []redaction.Rule {
	found := matching(nil, d.book.rules(target{TargetPrincipal, string(r.Principal)}), new(r.facts()))

	all := d.withReaching(found, r, org, roles)
	if !slices.Contains([]string{"projection", "tuple_create", "share_create"}, r.Action) {
		return all
	}

	// A new way of access reveals nothing that a rule hides from all readers.
	hidesFromAll := func(x redaction.Rule) bool {
		return slices.ContainsFunc(d.book.reaching(org), func(rule *row) bool {
			return rule.ID == x.ID && !rule.has(attrRole) && !rule.has(attrPrincipalKind)
		})
	}

	return slices.DeleteFunc(all, hidesFromAll)
}

// withReaching appends the rules with ReachOrganization that match the reader's role in an organization.
func (d *Redactions) withReaching(
	found []redaction.Rule, r *Request, org urn.ID, roles func(scope urn.ID) []string,
) []redaction.Rule {
	list := d.book.reaching(org)
	if len(list) == 0 {
		return found
	}

	d.book.chargeMatch(list)
	f := r.facts()
	if slices.ContainsFunc(list, (*row).needsRole) {
		f[attrRole] = roles(org)
	}

	return matching(found, list, &f)
}

// Through returns the rules that apply to one way of access to an object of an organization, which may be empty. The way depends on some
// scopes. roles is as for Denials.DeniesThrough.
func (d *Redactions) Through(r *Request, org urn.ID, roles func(scope urn.ID) []string, scopes ...urn.ID) []redaction.Rule {
	general := append(d.book.general(r), d.book.rules(target{TargetScope, string(org)})...)
	d.book.chargeMatch(general)
	f := r.facts()
	found := d.withReaching(matching(nil, general, &f), r, org, roles)
	for _, scope := range scopes {
		if scope == "" {
			continue
		}
		all := append(slices.Clip(general), d.book.rules(target{TargetScope, string(scope)})...)
		d.book.chargeMatch(all)
		if slices.ContainsFunc(all, (*row).needsRole) {
			f[attrRole] = roles(scope)
		}
		found = matching(found, all, &f)
	}
	return found
}

// matching appends the rules whose conditions hold, unless they were found before.
func matching(found []redaction.Rule, list []*row, f *facts) []redaction.Rule {
	for _, r := range list {
		if r.Body.When.hold(f) && !slices.ContainsFunc(found, func(x redaction.Rule) bool { return x.ID == r.ID }) {
			found = append(found, redaction.Rule{ID: r.ID, Home: cmp.Or(r.ScopeID, r.ObjectID), Fields: r.Body.Hide})
		}
	}
	return found
}
