package rules

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// A rule with the condition when takes no part in access decisions, since a request has no data. It is stored as its
// text, which only the receiving node parses. The write path asks for the rules whose other conditions match.

// maxWhen is the maximum size of the condition when, as for a filter.
const maxWhen = 8 << 10

// dataActions are the actions that a rule with when can deny.
var dataActions = []string{"create", "update", "delete", "restore"}

// IsDataAction reports whether a rule with when can deny an action.
func IsDataAction(action string) bool { return slices.Contains(dataActions, action) }

// DataRule is a rule that denies a change if its data meet a condition.
type DataRule struct {
	ID      urn.ID
	Version uint64
	// OrgID is the organization of the rule; empty for the cluster.
	OrgID urn.ID
	objects.DataCondition
}

// AnyOnData reports whether an active rule has the condition when. It reads a single small row.
func AnyOnData(v state.View) bool {
	t, ok := countTable.Peek(v, countsKey)

	return ok && t.OnData > 0
}

// isOnData reports whether the rule is active, and denies changes by their data.
func (r *row) isOnData() bool { return r != nil && r.denies() && r.has(attrWhen) }

// LikelyOnData reports whether a rule with when is bound to a type or to an organization, which may be empty.
func LikelyOnData(v state.View, typ string, org urn.ID) bool {
	if !AnyOnData(v) {
		return false
	}

	applies := func(r *row) bool {
		types := r.Body.When.values(attrObjectType)
		return r.isOnData() && (types == nil || slices.Contains(types, typ))
	}

	return slices.ContainsFunc(boundRules(v, target{TargetObjectType, typ}, false), applies) ||
		slices.ContainsFunc(boundRules(v, target{TargetScope, string(org)}, false), applies)
}

// Whereabouts are the scopes in which rules with when see an object, whatever the way of access.
type Whereabouts struct {
	// Org is the organization of the object, and may be empty.
	Org urn.ID
	// Others returns its home, the scopes that it is shared into, and their parents.
	Others func() []urn.ID
	// Roles is as for DeniesThrough.
	Roles func(scope urn.ID) []string
}

// OnData returns the rules with when whose other conditions match a request, in the order of reports. For a file, these
// are only the rules that name its type, since the data of other objects have other fields.
func (d *Denials) OnData(r *Request, in Whereabouts) []DataRule {
	general := d.book.general(r)
	ofOrg := d.book.rules(target{TargetScope, string(in.Org)})
	found := d.onDataIn(slices.Concat(general, ofOrg), r, in.Org, in.Roles)

	dependsOnScope := func(x *row) bool { return x.has(attrWhen) && (x.has(attrRole) || x.has(attrScopeID)) }
	general = slices.DeleteFunc(general, func(x *row) bool { return !dependsOnScope(x) })
	if len(general) > 0 || d.book.bound(TargetScope) {
		for _, scope := range in.Others() {
			bound := d.book.rules(target{TargetScope, string(scope)})
			found = append(found, d.onDataIn(slices.Concat(general, bound), r, scope, in.Roles)...)
		}
	}

	slices.SortFunc(found, compareRules)

	var all []DataRule
	for _, x := range slices.CompactFunc(found, func(a, b *row) bool { return a.ID == b.ID }) {
		if r.ObjectType != objects.FileType || d.book.namesFiles(x) {
			all = append(all, x.dataRule())
		}
	}

	return all
}

// onDataIn returns the rules of a list that have when, and whose other conditions match in a scope, which may be empty.
// It changes the list.
func (d *Denials) onDataIn(list []*row, r *Request, scope urn.ID, roles func(scope urn.ID) []string) []*row {
	d.book.chargeMatch(list)
	list = r.applying(slices.DeleteFunc(list, func(x *row) bool { return !x.has(attrWhen) }))
	if len(list) == 0 {
		return nil
	}

	f := r.facts()
	f[attrAction] = one(r.Action) // the update of a file's object is checked apart, with the data of that
	f[attrScopeID] = one(string(scope))
	f[attrWhen] = anyData
	if r.Action == "create" || r.Action == "update" {
		f[attrPaths] = []string{anyPath}
	}

	if scope != "" && slices.ContainsFunc(list, (*row).needsRole) {
		f[attrRole] = roles(scope)
	}

	d.addMemberships(list, &f)

	return slices.DeleteFunc(list, func(x *row) bool { return !x.Body.When.hold(&f) })
}

// anyData is the value of attrWhen in the facts of a request whose data are evaluated elsewhere.
var anyData = []string{""}

// namesFiles reports whether a rule is bound to the type of files, or has it in a condition.
func (b *ruleCache) namesFiles(r *row) bool {
	ofFiles := b.rules(target{TargetObjectType, objects.FileType})

	return slices.Contains(r.Body.When.values(attrObjectType), objects.FileType) ||
		slices.ContainsFunc(ofFiles, func(x *row) bool { return x.ID == r.ID })
}

func (r *row) dataRule() DataRule {
	return DataRule{ID: r.ID, Version: r.Version, OrgID: r.ScopeID, DataCondition: objects.DataCondition{
		When: r.Body.predicate(), Paths: r.Body.When.values(attrPaths), SeesAll: r.ScopeID == "",
	}}
}

// predicate returns the text of the condition when; empty without one.
func (b *body) predicate() string { return strings.Join(b.When.values(attrWhen), "") }

// whenValue returns the values of the condition when.
func whenValue(v canon.Value) ([]string, *fault.Fault) {
	if v.Kind != canon.String || v.Text == "" || len(v.Text) > maxWhen {
		return nil, invalidCondition("/when", "must be a filter of at most 8 KiB, such as old.data.status = 'paid'")
	}

	return []string{v.Text}, nil
}

// checkWhen refuses the conditions that cannot match together with when.
func (cs conditions) checkWhen() *fault.Fault {
	actions := cs.values(attrAction)
	hasPaths := cs.values(attrPaths) != nil
	isOther := func(action string) bool { // interpret adds scope_modify to update
		isUpdate := action == "write" || (action == "scope_modify" && slices.Contains(actions, "update"))
		return !IsDataAction(action) && !isUpdate
	}

	switch {
	case cs.values(attrWhen) == nil:
	case slices.ContainsFunc(actions, isOther), actions == nil && !hasPaths:
		return invalidCondition("/action", "must list only create, update, delete or restore in a rule with when, "+
			"since data are evaluated when they are written; to remove when from a rule, set it to null")
	case hasPaths && (slices.Contains(actions, "delete") || slices.Contains(actions, "restore")):
		return invalidCondition("/action", "cannot include delete or restore in a rule with paths, since they "+
			"change no path; use a second rule")
	case cs.values(attrStage) != nil:
		return invalidCondition("/stage", "cannot be combined with when, since a move changes no content")
	}

	return nil
}

// checkOnData returns a fault if a new version has when, and the rule cannot.
func (b *body) checkOnData(r *row) *fault.Fault {
	switch {
	case b.predicate() == "":
	case r.ObjectID != "" || urn.IsValid(r.ScopeID, urn.PrefixScope):
		return invalidCondition("/when", "needs a rule of the cluster or of an organization; "+
			"give the rule the organization as scope_id")
	case b.Effect != Deny:
		return invalidCondition("/when", "needs the effect deny; to give access by data, use grants in the contract")
	}

	return nil
}

// keepWhen returns new conditions with the when of the current ones, unless they have their own. Null removes it. So a
// program that does not know the condition removes no guard.
func (b *body) keepWhen(raw []byte) []byte {
	all, f := canon.Parse(raw)
	if f != nil || all.Kind != canon.Object {
		return raw
	}

	name := attributeNames[attrWhen]
	switch when, given := all.Get(name); {
	case given && when.Kind == canon.Null:
		all.Members = slices.DeleteFunc(all.Members, func(m canon.Member) bool { return m.Name == name })
	case !given && b.predicate() != "":
		all = all.With(name, texts(b.When.values(attrWhen)))
	}

	return all.Append(nil)
}

// checkPredicate parses the condition when of an input, if it has one. Replicas must not call it.
func checkPredicate(v *op.View, kind string, raw []byte) *fault.Fault {
	conditions, _ := canon.Parse(raw) // later steps refuse anything else
	when, given := conditions.Get(attributeNames[attrWhen])

	switch {
	case !given, !controlsAccess(kind):
		return nil
	case !feature.DataRules.Enabled(v):
		return invalidCondition("/when", "requires feature level 13; upgrade all nodes, then run weir db migrate")
	case when.Kind != canon.String:
		return nil
	}

	_, f := search.ParsePredicate(when.Text, "/conditions/when", true)

	return f
}
