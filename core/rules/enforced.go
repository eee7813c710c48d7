package rules

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
)

// Placement is all that decides whether a rule can deny an action: its target, and which conditions it has.
type Placement struct {
	// TargetType is the type of the target. For a scope, ScopeKind is its kind; for a type, IsSecret reports that it is
	// secret.
	TargetType, ScopeKind string
	IsSecret              bool
	// WholeOrg is ReachOrganization, and CallsOnly is effects: false.
	WholeOrg, CallsOnly bool
	// ByType reports the condition object_type, ByScope the condition role or scope_id, ByStage stage and ByPaths paths.
	ByType, ByScope, ByStage, ByPaths bool
	// ByData reports the condition when.
	ByData bool
	// ByRole reports that ByScope is set for the condition role.
	ByRole bool
	// OnlyBelow reports that the condition scope_id omits the organization of a rule with WholeOrg.
	OnlyBelow bool
}

// placement returns the Placement of the rule at a target.
func (r *row) placement(v state.View, t target) Placement {
	p := Placement{
		TargetType: t.kind, IsSecret: t == target{TargetObjectType, "secret"}, CallsOnly: r.Body.CallsOnly,
		ByType: r.has(attrObjectType), ByScope: r.has(attrRole) || r.has(attrScopeID),
		ByStage: r.has(attrStage), ByPaths: r.has(attrPaths), ByRole: r.has(attrRole), ByData: r.has(attrWhen),
	}

	if t.kind == TargetScope {
		p.ScopeKind = state.OrZero(tenancy.Find(v, urn.ID(t.id))).Kind
		p.WholeOrg = r.Body.WholeOrg && p.ScopeKind == tenancy.KindOrg
		p.OnlyBelow = p.WholeOrg && r.has(attrScopeID) && !slices.Contains(r.Body.When.values(attrScopeID), t.id)
	}

	return p
}

// ActionIn is ActionOf, which also knows the relations of tuples. tuple.check shows them to rules as actions.
func ActionIn(v *op.View, name string) Action {
	a := ActionOf(name)
	if a.On|a.Also == 0 && a.Gap == "" && tuple.Known(v, name) {
		a.On = OnOwnObject | OnScope
	}

	return a
}

// Coverage is the part of the calls with an action that a rule can deny.
type Coverage int

// The results of Action.Coverage.
const (
	NoCalls Coverage = iota
	// FurtherCalls are only the calls that Action.Gap describes.
	FurtherCalls
	MeantCalls
)

// Coverage returns which calls with the action a rule can deny.
func (a Action) Coverage(p Placement) Coverage {
	onCaller := a.DeniesCaller(p)
	switch {
	case a.Denies(p, a.On):
		return MeantCalls
	case !onCaller && !a.Denies(p, a.Also), a.AlsoAsEffect && p.CallsOnly:
		return NoCalls
	case a.Gap == "", onCaller && a.Also != 0 && !a.HostsOnly: // the caller cannot make any of the calls
		return MeantCalls
	case p.TargetType == TargetObject && a.On == OnNewObject: // only its files can be meant
		return MeantCalls
	}

	return FurtherCalls
}

// DeniesCaller reports whether a rule can deny the action whatever its call is about.
func (a Action) DeniesCaller(p Placement) bool {
	if a.Anonymous || p.ByType || p.ByScope || p.ByStage || p.ByPaths || p.ByData {
		return false
	}

	return p.TargetType == TargetPrincipal || p.TargetType == TargetEnvironment
}

// Denies reports whether a rule can deny the action on one of some subjects.
func (a Action) Denies(p Placement, on Subject) bool {
	if p.ByStage && a.Name != "stage_transition" {
		return false
	}

	if p.ByPaths {
		on &= pathSubjects[a.Name]
	}

	if p.ByData {
		return a.deniesByData(p, on)
	}

	switch p.TargetType {
	case TargetConnector:
		// A connector reads through its outgoing scope, in which it has no role.
		return a.Connectors && on&Objects != 0 && !p.ByPaths && !p.ByRole && (!p.ByScope || a.Name == "read")
	case TargetObject:
		on &= OnObject | OnOwnObject
	case TargetObjectType:
		on &= Objects | OnSecret
	case TargetScope:
		on &= a.subjectsOfScope(p)
	}

	if p.TargetType == TargetObjectType && p.IsSecret != (on == OnSecret) {
		return false
	}

	if p.ByType && a.Name != "promotion" { // which shows the type together with the scope that receives the object
		on &= Objects | OnSecret
	}

	if p.ByScope && p.TargetType != TargetScope {
		on &^= OnOwnObject | OnNewObject
	}

	return on != 0
}

// deniesByData is Denies for a rule with when, which covers each way of access to an object.
func (a Action) deniesByData(p Placement, on Subject) bool {
	if !IsDataAction(a.Name) || p.TargetType == TargetConnector || p.IsSecret {
		return false
	}

	hasNewObjects := p.ScopeKind == tenancy.KindOrg || p.ScopeKind == tenancy.KindEnvironment
	if p.TargetType == TargetObject || (p.TargetType == TargetScope && !hasNewObjects) {
		on &^= OnNewObject
	}

	return on&Objects != 0
}

// pathSubjects are the subjects whose content the condition paths can match, by action.
var pathSubjects = map[string]Subject{"create": OnNewObject | OnObject, "update": OnObject}

// subjectsOfScope returns the subjects that show the scope of a placement to rules.
func (a Action) subjectsOfScope(p Placement) Subject {
	all := OnObject | OnScope | OnSecret
	inOrg := a.InOrg && (!p.CallsOnly || p.ByPaths)

	switch {
	case p.OnlyBelow:
		return all | OnEnv
	case p.WholeOrg:
		return AnySubject
	case p.ScopeKind == tenancy.KindOrg && inOrg:
		return all | OnOrg | OnOwnObject | OnNewObject
	case p.ScopeKind == tenancy.KindOrg:
		return all | OnOrg
	case p.ScopeKind == tenancy.KindEnvironment:
		return all | OnNewObject | OnEnv
	}

	return all
}

// StopsAtOrg reports whether a rule that is bound to an organization leaves out owners or the scopes below when it
// denies the action.
func (a Action) StopsAtOrg(p Placement) bool {
	if p.ScopeKind != tenancy.KindOrg || p.WholeOrg || p.ByPaths || p.ByData || a.InOrg {
		return false
	}

	return cmp.Or(a.On, a.Also)&^OnOrg != 0
}
