package rules

import (
	"slices"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// Request contains the properties of a request that rules evaluate. A condition on an empty field
// never matches.
type Request struct {
	Action        string
	Principal     urn.ID
	PrincipalKind string
	// Agent is the agent that acts for the principal, if any. Rules that match either of them apply.
	Agent       urn.ID
	Object      urn.ID
	ObjectType  string
	Environment urn.ID
	Connector   urn.ID
	// Home is the environment that the object is in.
	Home urn.ID
	// Group is the group by which the principal has access, if any. The rules of groups that it has not accepted apply only then.
	Group urn.ID
	// Stage is the target of a move in a pipeline.
	Stage string
	// Parent is the parent of an Object that is a file. Rules that match either of them apply.
	Parent     urn.ID
	ParentType string
}

// facts returns the attributes of the request without a scope.
func (r *Request) facts() facts {
	f := facts{
		attrAction: one(r.Action), attrPrincipalKind: one(r.PrincipalKind), attrObjectType: one(r.ObjectType), attrStage: one(r.Stage),
	}
	if r.Agent != "" {
		f[attrPrincipalKind] = []string{r.PrincipalKind, identity.KindAgent}
	}
	if r.Parent != "" {
		f[attrObjectType] = []string{r.ObjectType, r.ParentType}
		if r.Action == "delete" || r.Action == "restore" || r.Action == "rollback" { // of a file, they change the parent
			f[attrAction] = []string{r.Action, "update"}
		}
	}
	return f
}

// targets returns the targets of the request other than scopes.
func (r *Request) targets() [9]target {
	home := r.Home
	if home == r.Environment {
		home = ""
	}
	return [9]target{
		{TargetPrincipal, string(r.Principal)},
		{TargetObjectType, r.ObjectType},
		{TargetObject, string(r.Object)},
		{TargetEnvironment, string(r.Environment)},
		{TargetConnector, string(r.Connector)},
		{TargetEnvironment, string(home)},
		{TargetPrincipal, string(r.Agent)},
		{TargetObjectType, r.ParentType},
		{TargetObject, string(r.Parent)},
	}
}

// sinceGroups is the feature level from which access rules that are bound to a group apply to its
// members.
const sinceGroups = 7

// targets returns the targets of a request other than scopes, with the groups of the principal.
func (b *ruleCache) targets(r *Request) []target {
	own := r.targets()
	if !b.bound(TargetPrincipal) {
		return own[:]
	}
	if b.groups == nil {
		b.groups = []relation.Group{}
		if system.LevelOf(b.view) >= sinceGroups {
			b.groups = append(b.groups, relation.Groups(b.view, r.Principal)...)
		}
	}
	all := own[:]
	byOffer := slices.ContainsFunc(b.groups, func(g relation.Group) bool { return g.Offered && g.ID == r.Group })
	for _, g := range b.groups {
		if !g.Offered || byOffer {
			all = append(all, target{TargetPrincipal, string(g.ID)})
		}
	}
	return all
}

// ruleCache reads and caches the access rules, or the redaction rules, of each target in one view, for requests of one
// principal.
type ruleCache struct {
	view       state.View
	count      *counts
	redactions bool
	keep       func(r *row) bool
	read       map[target][]*row
	// groups are the groups of the principal; nil if they have not been read.
	groups []relation.Group
}

// bound reports whether rules may be bound to targets of a type.
func (b *ruleCache) bound(kind string) bool {
	if b.redactions {
		return kind != TargetPrincipal || b.count.RedactedPrincipals > 0
	}
	return b.count.Bound[slices.Index(targets, kind)] > 0
}

func (b *ruleCache) rules(t target) []*row {
	if t.id == "" || !b.bound(t.kind) {
		return nil
	}
	found, known := b.read[t]
	if !known {
		list := loadTargetRules(b.view, t)
		ids := list.Rules
		if b.redactions {
			ids = list.Redactions
		}
		for _, id := range ids {
			if r, ok := find(b.view, id); ok && b.keep(r) {
				found = append(found, r)
			}
		}
		b.read[t] = found
	}
	return found
}

// Denials evaluates the access rules of one view that deny. It caches the rules, so one value can
// be used for a whole list of one principal. A nil *Denials denies nothing.
type Denials struct{ book ruleCache }

// LoadDenials returns the Denials of a view, or nil if there are none, after reading a single small
// row.
func LoadDenials(v state.View) *Denials {
	count := loadCounts(v)
	if count.Denials == 0 {
		return nil
	}
	return &Denials{ruleCache{view: v, count: count, keep: (*row).denies, read: map[target][]*row{}}}
}

// Denies reports whether a rule denies the request regardless of the reason for access.
func (d *Denials) Denies(r *Request) (rule urn.ID, denied bool) {
	if d == nil {
		return "", false
	}
	var top *row
	f := r.facts()
	for _, t := range d.book.targets(r) {
		top = firstMatch(top, d.book.rules(t), &f)
	}
	return top.verdict()
}

// DeniesThrough reports whether a rule denies access through a scope: a rule that is bound to the
// scope, or one whose conditions match there. roles returns the roles of the principal in the
// scope; it is called only if a rule needs them.
func (d *Denials) DeniesThrough(r *Request, scope urn.ID, roles func(scope urn.ID) []string) (rule urn.ID, denied bool) {
	if d == nil || scope == "" {
		return d.Denies(r)
	}
	lists := [][]*row{d.book.rules(target{TargetScope, string(scope)})}
	for _, t := range d.book.targets(r) {
		lists = append(lists, d.book.rules(t))
	}
	f := r.facts()
	f[attrScopeID] = one(string(scope))
	if slices.ContainsFunc(lists, func(list []*row) bool { return slices.ContainsFunc(list, (*row).needsRole) }) {
		f[attrRole] = roles(scope)
	}
	var top *row
	for _, list := range lists {
		top = firstMatch(top, list, &f)
	}
	return top.verdict()
}

func (r *row) needsRole() bool {
	return slices.ContainsFunc(r.Body.When, func(c condition) bool { return c.Attribute == attrRole })
}

func (r *row) verdict() (urn.ID, bool) {
	if r == nil {
		return "", false
	}
	return r.ID, true
}

// firstMatch returns the first matching rule in the order of reports, including top.
func firstMatch(top *row, list []*row, f *facts) *row {
	for _, r := range list {
		if (top == nil || before(r, top)) && r.Body.When.hold(f) {
			top = r
		}
	}
	return top
}

// before reports the order of rules in reports: by descending priority, then by ID.
func before(a, b *row) bool {
	if a.Body.Priority != b.Body.Priority {
		return a.Body.Priority > b.Body.Priority
	}
	return a.ID < b.ID
}
