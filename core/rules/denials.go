package rules

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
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
	// Org is the organization of the target. It needs to be set only if Denials.NeedOrg is true.
	Org urn.ID
	// Home is the environment that the object is in.
	Home urn.ID
	// Group is the group by which the principal has access, if any. The rules of groups that it has not accepted apply only then.
	Group urn.ID
	// Stage is the target of a move in a pipeline.
	Stage string
	// Parent is the parent of an Object that is a file. Rules that match either of them apply.
	Parent     urn.ID
	ParentType string
	// Effect reports that Action is not the action of the call, but an effect of it, such as the update that a rollback writes.
	// Rules with effects: false do not apply then.
	Effect bool
	// Time and HiddenScopes come from op.Request. They decide whether the principal moderates the object.
	Time         state.Time
	HiddenScopes op.ScopeSet
	// Public reports that the access is public. The principal then counts as a user, whatever else it is.
	Public bool
}

// facts returns the attributes of the request without a scope.
func (r *Request) facts() facts {
	f := facts{
		attrAction: one(r.Action), attrPrincipalKind: one(r.PrincipalKind), attrObjectType: one(r.ObjectType), attrStage: one(r.Stage),
	}
	if r.Agent != "" {
		f[attrPrincipalKind] = []string{r.PrincipalKind, identity.KindAgent}
	}
	if r.Public && r.PrincipalKind != identity.KindUser {
		f[attrPrincipalKind] = append(f[attrPrincipalKind], identity.KindUser)
	}
	if r.Parent != "" {
		f[attrObjectType] = []string{r.ObjectType, r.ParentType}
		if r.Action == "delete" || r.Action == "restore" || r.Action == "rollback" { // of a file, they change the parent
			f[attrAction] = []string{r.Action, "update"}
		}
	}
	return f
}

// applying removes the rules that do not apply to an effect from a list, if the request is about one.
func (r *Request) applying(list []*row) []*row {
	if !r.Effect {
		return list
	}
	return slices.DeleteFunc(list, func(rule *row) bool { return rule.Body.CallsOnly })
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

// targets returns the targets of a request other than scopes, with the groups of the principal.
func (b *ruleCache) targets(r *Request) []target {
	own := r.targets()
	return append(own[:], b.groupTargets(r.Principal, b.byOffer(r))...)
}

// groupsOf returns the groups of the principal, if rules can be bound to them.
func (b *ruleCache) groupsOf(principal urn.ID) []relation.Group {
	if !b.hasGroups && b.bound(TargetPrincipal) && feature.Groups.Enabled(b.view) {
		b.groups, b.hasGroups = relation.Groups(b.view, principal), true
	}
	return b.groups
}

// byOffer reports whether a request has its access by a group that the principal has not accepted.
func (b *ruleCache) byOffer(r *Request) bool {
	return r.Group != "" && slices.ContainsFunc(b.groupsOf(r.Principal), func(g relation.Group) bool { return g.Offered && g.ID == r.Group })
}

// groupTargets returns the accepted groups of the principal, and with offers also the others.
func (b *ruleCache) groupTargets(principal urn.ID, offers bool) (all []target) {
	for _, g := range b.groupsOf(principal) {
		if !g.Offered || offers {
			all = append(all, target{TargetPrincipal, string(g.ID)})
		}
	}
	return all
}

// groupRulesKey is the question for the rules of the groups of a principal.
type groupRulesKey struct {
	principal          urn.ID
	offers, redactions bool
}

// general returns the rules of all targets, in their order.
func (b *ruleCache) general(r *Request) (all []*row) {
	for _, t := range r.targets() {
		all = append(all, b.rules(t)...)
	}
	all = append(b.withoutOwn(r, all), b.reaching(r.Org)...)
	if len(b.groupsOf(r.Principal)) == 0 {
		return all
	}
	q := groupRulesKey{r.Principal, b.byOffer(r), b.redactions}
	ofGroups, known := b.ofGroups[q]
	if !known {
		ofGroups = state.OncePerCommand(b.view, q, q.find)
		b.ofGroups[q] = ofGroups
	}
	return append(all, ofGroups...)
}

// withoutOwn removes the rules that belong to the object from a list, if the principal moderates the object. The owner could
// otherwise publish something that the members of the scope can neither see nor remove. It also does so for a recovery.
func (b *ruleCache) withoutOwn(r *Request, list []*row) []*row {
	if !slices.ContainsFunc(list, (*row).belongsToObject) {
		return list
	}

	if !r.moderates(b.view) && !r.isRecovery(b.view) {
		return list
	}

	return slices.DeleteFunc(list, (*row).belongsToObject)
}

func (r *row) belongsToObject() bool { return r.ObjectID != "" }

// moderatorKey is the question of Request.moderates.
type moderatorKey struct {
	principal, object urn.ID
	hidden            op.ScopeSet
}

func (r *Request) moderates(v state.View) bool {
	q, at := moderatorKey{r.Principal, cmp.Or(r.Parent, r.Object), r.HiddenScopes}, r.Time
	return state.OncePerCommand(v, q, func(v state.View) bool { return tenancy.Moderates(v, q.principal, q.object, at, q.hidden) })
}

// find returns the rules without duplicates. It has a ruleCache of its own, since the result must depend on all rows that it needs.
func (q groupRulesKey) find(v state.View) (found []*row) {
	b, seen := newRuleCache(v, loadCounts(v), q.redactions), map[urn.ID]bool{}
	for _, t := range b.groupTargets(q.principal, q.offers) {
		for _, r := range b.rules(t) {
			if !seen[r.ID] {
				found, seen[r.ID] = append(found, r), true
			}
		}
	}
	return found
}

// ruleCache reads and caches the access rules, or the redaction rules, of each target in one view, for requests of one
// principal.
type ruleCache struct {
	view       state.View
	count      *counts
	redactions bool
	keep       func(r *row) bool
	read       map[target][]*row
	ofGroups   map[groupRulesKey][]*row
	// groups are the groups of the principal, once hasGroups is set.
	groups    []relation.Group
	hasGroups bool
}

// newRuleCache returns a cache of the rules that deny, or of those that hide.
func newRuleCache(v state.View, count *counts, redactions bool) ruleCache {
	b := ruleCache{view: v, count: count, redactions: redactions, keep: (*row).denies, read: map[target][]*row{}, ofGroups: map[groupRulesKey][]*row{}}
	if redactions {
		b.keep = (*row).hides
	}
	return b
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
		for _, r := range boundRules(b.view, t, b.redactions) {
			if b.keep(r) {
				found = append(found, r)
			}
		}
		b.read[t] = found
	}
	return found
}

// The questions for the rules of a target and for one rule.
type (
	boundKey struct {
		target     target
		redactions bool
	}
	ruleKey urn.ID
)

// boundRules returns the access rules or the redaction rules of a target. Calls share the result.
func boundRules(v state.View, t target, redactions bool) []*row {
	state.Charge(v, state.RecordWork/4)
	k := state.Key(key.RuleRoster, t.kind, t.id)
	list, ok := targetRuleTable.Peek(v, k)
	if !ok || len(list.Rules)+len(list.Redactions) == 0 {
		return nil
	}

	state.Charge(v, len(list.Rules)+len(list.Redactions))
	return state.OncePerCommand(v, boundKey{t, redactions}, func(v state.View) (found []*row) {
		list, _ := targetRuleTable.Peek(v, k) // read again, so that the result depends on it
		ids := list.Rules
		if redactions {
			ids = list.Redactions
		}
		state.Charge(v, state.RecordWork+len(ids)*2*state.StepWork)
		for _, id := range ids {
			if r := state.OncePerCommand(v, ruleKey(id), ruleKey(id).find); r != nil {
				found = append(found, r)
			}
		}
		return found
	})
}

func (id ruleKey) find(v state.View) *row {
	r, ok := rows.Peek(v, rows.Key(urn.ID(id)))
	if !ok {
		return nil
	}
	state.Charge(v, r.work())
	return r
}

// Denials evaluates the access rules of one view that deny. It caches the rules, so one value can
// be used for a whole list of one principal. A nil *Denials denies nothing.
type Denials struct {
	// IsMember reports whether the principal is a member of the scope in a condition unless_member_of. It must be set before a request is evaluated.
	IsMember func(scope urn.ID) bool
	book     ruleCache
	// through has the results of DeniesThrough for the request last, by scope. Many reasons for access can name one scope.
	last    Request
	through map[urn.ID]*row
}

// LoadDenials returns the Denials of a view, or nil if there are none, after reading a single small
// row. Rules with when do not count, since they match in no decision.
func LoadDenials(v state.View) *Denials {
	count := loadCounts(v)
	if count.Denials == count.OnData {
		return nil
	}
	return newDenials(v, count)
}

// LoadForData returns the Denials of a view for Denials.OnData.
func LoadForData(v state.View) *Denials { return newDenials(v, loadCounts(v)) }

func newDenials(v state.View, count *counts) *Denials {
	return &Denials{book: newRuleCache(v, count, false), through: map[urn.ID]*row{}}
}

// AnyDenies reports whether an active rule without when denies anything.
func AnyDenies(v state.View) bool {
	count := loadCounts(v)

	return count.Denials > count.OnData
}

// BoundToObjects reports whether rules may be bound to single objects.
func (d *Denials) BoundToObjects() bool { return d.book.bound(TargetObject) }

// BoundTo reports whether a rule that denies is bound to an object.
func (d *Denials) BoundTo(object urn.ID) bool {
	return len(d.book.rules(target{TargetObject, string(object)})) > 0
}

// Denies reports whether a rule denies the request regardless of the reason for access.
func (d *Denials) Denies(r *Request) (rule urn.ID, denied bool) {
	if d == nil {
		return "", false
	}
	list, f := d.book.general(r), r.facts()
	d.book.chargeMatch(list)
	list = r.applying(list)
	d.addMemberships(list, &f)
	return firstMatch(list, &f).verdict()
}

// DeniesThrough reports whether a rule denies access through a scope: a rule that is bound to the
// scope, or one whose conditions match there. roles returns the roles of the principal in the
// scope; it is called only if a rule needs them.
func (d *Denials) DeniesThrough(r *Request, scope urn.ID, roles func(scope urn.ID) []string) (rule urn.ID, denied bool) {
	if d == nil || scope == "" {
		return d.Denies(r)
	}
	request := *r
	if !d.book.byOffer(r) {
		request.Group = ""
	}
	if request != d.last {
		d.last = request
		clear(d.through)
	}
	state.Charge(d.book.view, state.StepWork)
	top, known := d.through[scope]
	if !known {
		top = d.matchThrough(&request, scope, roles)
		d.through[scope] = top
	}
	return top.verdict()
}

// matchThrough returns the rule of DeniesThrough, or nil.
func (d *Denials) matchThrough(r *Request, scope urn.ID, roles func(scope urn.ID) []string) *row {
	list := append(d.book.general(r), d.book.rules(target{TargetScope, string(scope)})...)
	return d.matchIn(list, r, scope, roles)
}

// DeniesIn reports whether a rule that is bound to an organization, and names the action, denies it there.
// roles is as for DeniesThrough.
func (d *Denials) DeniesIn(r *Request, org urn.ID, roles func(scope urn.ID) []string) (rule urn.ID, denied bool) {
	list := slices.DeleteFunc(slices.Clone(d.book.rules(target{TargetScope, string(org)})), func(bound *row) bool { return !bound.has(attrAction) })
	return d.matchIn(list, r, org, roles).verdict()
}

// matchIn returns the first rule of a list that matches a request in a scope, or nil.
func (d *Denials) matchIn(list []*row, r *Request, scope urn.ID, roles func(scope urn.ID) []string) *row {
	d.book.chargeMatch(list)
	f := r.facts()
	f[attrScopeID] = one(string(scope))
	if slices.ContainsFunc(list, (*row).needsRole) {
		f[attrRole] = roles(scope)
	}
	list = r.applying(list)
	d.addMemberships(list, &f)
	return firstMatch(list, &f)
}

// chargeMatch charges the comparison of a request with some rules.
func (b *ruleCache) chargeMatch(list []*row) { state.Charge(b.view, (4+len(list))*state.StepWork) }

func (r *row) needsRole() bool { return r.has(attrRole) }

// has reports whether the rule has a condition on an attribute.
func (r *row) has(a attribute) bool {
	return slices.ContainsFunc(r.Body.When, func(c condition) bool { return c.Attribute == a })
}

func (r *row) verdict() (urn.ID, bool) {
	if r == nil {
		return "", false
	}
	return r.ID, true
}

// firstMatch returns the first matching rule in the order of reports.
func firstMatch(list []*row, f *facts) (top *row) {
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
