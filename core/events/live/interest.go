package live

import (
	"maps"
	"slices"

	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// These limit the memory of a list. Beyond them, more changes concern it.
const (
	maxScopes = 1000
	// A stream with more than fullLists lists divides these two among them.
	maxReferences    = 2000
	maxSubqueryBytes = 128 << 10
	fullLists        = 5
)

// limit returns the part of maxReferences or maxSubqueryBytes that the list gets.
func (l *list) limit(most int) int { return most * fullLists / max(l.siblings, fullLists) }

// caller has the tokens of a caller in one state, which its lists share.
type caller struct {
	revision uint64
	reach    *reach
	subjects tokens
	// hiding are the redaction rules of its principals and scopes.
	hiding []redaction.Rule
}

func newCaller(v *op.View) *caller {
	c := &caller{revision: v.Revision(), reach: reachOf(v, maxScopes)}
	c.subjects = c.reach.subjects(v)

	redactions := rules.LoadRedactions(v.Now)
	c.hiding = slices.Concat(
		rulesOf(redactions, rules.TargetPrincipal, c.reach.principals...),
		rulesOf(redactions, rules.TargetScope, c.reach.scopes...),
		rulesOf(redactions, rules.TargetEnvironment, v.Environment()),
	)

	return c
}

// interest describes the changes that may concern a list, so that a few comparisons rule out the others.
type interest struct {
	caller *caller
	// subjects count in addition to the caller's.
	subjects     tokens
	dependencies []*dependency

	// shown has the objects of the page. isOpen reports that they are not known, so that any object can be among them.
	shown  tokens
	isOpen bool
	// reached has the objects that the list looks up by their IDs, and links those that give access to them.
	reached, links tokens
	// reachedTypes, which can have anyType and anyImport, stands for further ones that the caller reads. isPublic adds
	// the public ones.
	reachedTypes tokens
	isPublic     bool

	// isBlind reports that the audit trail must record each test of content. Notices then depend on no content.
	isBlind bool
	// inBranch reports that the list can have a draft with other data in place of an object.
	inBranch bool
}

// dependency is an objects.Dependency with its tokens.
type dependency struct {
	*objects.Dependency
	// verdict is the effect of a change of its objects.
	verdict verdict
	// typ is anyType for a list without one.
	typ     token
	holders tokens
	// readsAll adds the holders of the caller.
	readsAll bool
	// weight is the work of its filter for 16 bytes of data; 0 if the data cannot rule out an object.
	weight int
	// mask hides all that a rule of the caller can hide.
	mask *redaction.Mask
}

// load computes the interest of the list in a state. It runs the list if that depends on the objects of its page.
func (l *list) load(r *reading, of *op.View) {
	l.revision = of.Revision()
	l.page = ""
	l.interest = interest{caller: r.callerIn(of)}
	l.subjects.addLineage(of.Now, l.in.ScopeID)
	l.subjects.addLineage(of.Now, objects.HomeOf(l.in.EnvironmentID))

	if v, err := l.view(of); err == nil { // otherwise only a change of access can help
		l.loadDependencies(v)
	}

	l.subjects = l.subjects.sorted()
}

func (l *list) loadDependencies(v *op.View) {
	all, _ := l.in.Dependencies(v)
	if all == nil {
		return
	}

	l.isPublic = v.PublicIn != ""
	l.inBranch = v.Branch() != ""
	l.isBlind = v.Caller.AllData || slices.ContainsFunc(all, func(d *objects.Dependency) bool {
		return isStrict(d.View(v), d.In.Type)
	})

	through, _ := objects.ParseThrough(l.in.Through)
	l.reachByID(v, through)

	hasSteps := slices.ContainsFunc(all, (*objects.Dependency).HasSteps)
	hasTargets := l.in.Expand != "" || hasSteps
	hasReferrers := slices.ContainsFunc(all, func(d *objects.Dependency) bool { return d.Use == objects.AsReferrers })
	if hasTargets || hasReferrers {
		l.loadPage(v, hasTargets, hasSteps)
	}

	for _, d := range all {
		effect := changedPage
		switch {
		case d.HasSteps(): // whether an object matches depends on others
			effect = undecided
		case d.Use == objects.InSubquery, (hasTargets || hasReferrers) && d.Use != objects.AsReferrers:
			effect = changedInterest
		}

		if l.isBlind {
			d.IgnoreContent()
		}

		l.addDependency(v, d, effect)
	}

	l.reachImports(v, all)

	// A filter without the values of its subqueries only matches more.
	_ = runQuery(v, func(v *op.View) error { return all[0].Resolve(v, l.limit(maxSubqueryBytes)) })

	l.reached = l.reached.sorted()
	l.links = l.links.sorted()
}

// reachImports adds the imports by which the conditions of a list translate IDs.
func (l *list) reachImports(v *op.View, all []*objects.Dependency) {
	for _, d := range all {
		l.reachByID(v, d.NamedImports)
		if d.ComparesReferences {
			l.reachedTypes = append(l.reachedTypes, anyImport).sorted()
		}
	}
}

// isStrict reports whether a read policy records the queries that test the content of a type, or of any if it is empty.
func isStrict(v *op.View, typ string) bool {
	if typ == "" || typ == objects.FileType { // the policy of its object covers a file
		return reads.HasPolicies(v.Now)
	}

	return slices.ContainsFunc(append(objects.Types(v.Now, typ), typ), func(stored string) bool {
		return reads.ListsAreStrict(v, stored)
	})
}

// loadPage runs the list for the objects of its page, and for the targets of its references.
func (l *list) loadPage(v *op.View, hasTargets, hasSteps bool) {
	var a answer
	if !l.isBlind {
		a = l.answer(v)
	}

	// With public access, a target can be in any public scope, whose policy the list does not name.
	mayBeStrict := hasSteps && v.PublicIn != "" && reads.HasScopePolicies(v.Now)
	if mayBeStrict || slices.ContainsFunc(a.targets.types, func(typ string) bool { return isStrict(v, typ) }) {
		l.isBlind = true
		a = answer{}
	}

	l.page = a.digest
	l.isOpen = a.digest == ""
	l.shown.add(a.shown...)
	l.shown = l.shown.sorted()

	l.reachByID(v, slices.Sorted(maps.Keys(a.targets.found)))
	l.reachByID(v, slices.Sorted(maps.Keys(a.targets.missing)))

	if (hasTargets && l.isOpen) || len(a.targets.missing) > l.limit(maxReferences) {
		l.reachedTypes = append(l.reachedTypes, anyType)
	}

	if len(a.targets.found) > l.limit(maxReferences) {
		for _, typ := range a.targets.types {
			l.reachedTypes = append(l.reachedTypes, withTargetType(v, typ)...)
		}
	}

	l.reachedTypes = l.reachedTypes.sorted()
	l.subjects = append(l.subjects, l.reachedTypes...)
}

// withTargetType returns the tokens of a type, and of the one from whose objects it inherits access.
func withTargetType(v *op.View, typ string) tokens {
	if reference, ok := grants.Inherited(v.Now, typ); ok {
		return tokens{typeToken(typ), typeToken(reference.TargetType)}
	}

	return tokens{typeToken(typ)}
}

// reachByID adds some objects that the list gets by their IDs, with all on which the access to them depends.
func (l *list) reachByID(v *op.View, ids []urn.ID) {
	var held holders
	for _, id := range ids {
		if h, ok := objects.Find(v.Now, id); ok {
			held.add(v.Now, h)
			l.subjects.add(h.OrgID)
			l.subjects = append(l.subjects, typeToken(h.Type))
		}
	}

	for _, id := range held.objects {
		l.subjects = append(l.subjects, typeToken(state.OrZero(objects.Find(v.Now, id)).Type))
	}

	for _, scope := range held.scopes { // it can become public
		l.subjects.addLineage(v.Now, scope)
	}

	l.reached.add(ids...)
	l.links.add(held.objects...)
}

func (l *list) addDependency(v *op.View, of *objects.Dependency, effect verdict) {
	in := of.In
	d := &dependency{Dependency: of, verdict: effect, typ: anyType, holders: tokens{everyone}}
	if in.Type != "" {
		d.typ = typeToken(in.Type)
	}

	switch {
	case v.Caller.AllData:
		d.holders = tokens{anyObject}
		l.subjects = append(l.subjects, anyScope)
	case in.Through != "":
		d.holders = slices.Clone(l.reached)
	case in.EnvironmentID != "":
		d.holders = l.caller.reach.inScope(v, objects.HomeOf(in.EnvironmentID))
	case in.OwnedOnly:
		d.holders.add(v.Caller.ID)
	case in.ScopeID != "":
		d.holders = l.caller.reach.inScope(v, in.ScopeID)
	default:
		d.readsAll = true
	}

	switch {
	case !of.Inherits(v):
	case l.isOpen:
		d.holders = append(d.holders, anyObject)
	case of.Use == objects.InOrder: // an object has the holders of its target
		d.holders = append(d.holders, l.dependencies[0].holders...)
	default:
		d.holders = append(d.holders, l.shown...)
	}

	if text := l.in.Filter + l.in.Search; text != "" && !l.isBlind && of.Use != objects.InOrder {
		d.weight = len(text)
		d.mask = l.callerMask(v, in.Type)
	}

	d.holders = d.holders.sorted()
	l.dependencies = append(l.dependencies, d)
	l.subjects = append(l.subjects, d.typ)
	l.subjects = append(l.subjects, withTargetType(v, in.Type)...)
}

// callerMask returns dependency.mask for a type.
func (l *list) callerMask(v *op.View, typ string) *redaction.Mask {
	if l.caller.reach.incomplete && rules.Redacts(v.Now) {
		return redaction.Everything()
	}

	return widestMask(v.Now, typ, l.caller.hiding)
}

// mayConcern returns false only if a change cannot have changed the answer of the list. work, unless nil, is the budget
// for filters, which match everything once it is spent.
func (l *list) mayConcern(c *change, work *int) bool {
	if c.Revision <= l.revision {
		return false
	}

	if l.hasSubject(c) {
		return true
	}

	for _, o := range c.objects {
		if l.reaches(o) || l.links.has(o.token) {
			return true
		}

		if slices.ContainsFunc(l.dependencies, func(d *dependency) bool { return l.covers(d, o, work) }) {
			return true
		}
	}

	return false
}

func (i *interest) hasSubject(c *change) bool {
	return c.subjects.meets(i.caller.subjects) || c.subjects.meets(i.subjects)
}

// reaches reports whether the list may get an object by its ID.
func (i *interest) reaches(o *changedObject) bool {
	if i.reached.has(o.token) || (o.origin != o.token && i.reached.has(o.origin)) {
		return true
	}

	if !i.reachedTypes.has(o.typ) && !i.reachedTypes.has(anyType) && !i.reachesAsImport(o) {
		return false
	}

	held := o.holders().tokens

	return held.meets(i.caller.reach.holders) || (i.isPublic && held.has(anyPublic))
}

func (i *interest) reachesAsImport(o *changedObject) bool {
	return o.header.IsImport() && i.reachedTypes.has(anyImport)
}

// covers reports whether an object may be one of a dependency, before or after its change.
func (i *interest) covers(d *dependency, o *changedObject, work *int) bool {
	if d.typ != o.typ && d.typ != anyType {
		return false
	}

	if held := o.holders().tokens; !held.meets(d.holders) && (!d.readsAll || !held.meets(i.caller.reach.holders)) {
		return false
	}

	if d.Use == objects.AsReferrers {
		return i.isOpen || i.inBranch || o.open().isGone || o.open().references.meets(i.shown)
	}

	if d.weight == 0 || i.inBranch || o.open().isGone {
		return true
	}

	c := o.open()
	if work != nil {
		*work -= d.weight * (4 + c.size/16)
		if *work < 0 {
			return true
		}
	}

	return slices.ContainsFunc(c.sides, func(side *search.Document) bool { return d.MayMatch(side, c.mask, d.mask) })
}

// countsFor reports whether the list counts the referrers of an object.
func (i *interest) countsFor(id urn.ID) bool { return i.isOpen || i.shown.hasID(id) }
