package guards

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// queriedOrgs limits the organizations of a caller whose contracts a query is compared with.
const queriedOrgs = 32

// queryExaminer compares the paths of a query with contracts. Unlike the examiner of a guard, it reads no sample of
// data, since it runs for each query.
type queryExaminer struct {
	v  *op.View
	in *objects.ListInput
	// isCareful makes it look for the objects that the contracts of organizations do not describe, which takes longer.
	isCareful bool

	// orgs is the result of findOrgs, which is called for the first entry of types.
	orgs  []urn.ID
	types map[string]*queriedType
	// checked are the types that checkType has seen.
	checked []string

	found []finding
	// omitted is the reason why contracts were left out.
	omitted string
}

// queriedType has the contracts of a type that the caller reads. fields is nil if there are none.
type queriedType struct {
	*fields
	references []contract.ObjectReference
}

// OfQuery implements objects.Wiring.ExamineQuery.
func OfQuery(v *op.View, in *objects.ListInput, mentions []search.Mention) (_ []op.GuardFinding, omitted string) {
	switch {
	case len(mentions) == 0:
		return nil, ""
	case v.Caller.ID == op.Visitor:
		return nil, "visitors may not read them; log in"
	case !mayReadModel(v, contract.Entity, ""):
		return nil, "your key may not read them; give it the permission scope contract.get"
	}

	examine := func(isCareful bool) *queryExaminer {
		e := &queryExaminer{v: v, in: in, isCareful: isCareful, types: map[string]*queriedType{}}
		for _, m := range mentions {
			e.examine(m)
		}

		return e
	}

	e := examine(false)
	if len(e.found) > 0 && v.OrgID() == "" {
		e = examine(true)
	}

	return e.found, e.omitted
}

func (e *queryExaminer) add(all ...finding) {
	for _, f := range all {
		if !slices.Contains(e.found, f) {
			e.found = append(e.found, f)
		}
	}
}

// findOrgs returns the organizations whose objects the query can find: the call's, the scope's, or else all that the
// caller has joined. A stranger's offer must not cause or prevent a finding.
func (e *queryExaminer) findOrgs() (orgs []urn.ID) {
	v := e.v
	if org := v.OrgID(); org != "" || e.in.AllData {
		return []urn.ID{org}
	}

	scope := op.Scope(e.in.ScopeID)
	seesScope := e.in.ScopeID != "" && v.Decide("read", op.Read, scope).Allowed

	subject := tenancy.SubjectOf(v.Now, v.Caller.ID)
	subject.EachJoinedOrg(v.Now, v.Time, func(org *tenancy.Header, _ tenancy.Role) bool {
		if !seesScope || v.Authorizer.InOrg(v.Now, scope, org.ID) {
			orgs = append(orgs, org.ID)
		}

		return len(orgs) <= queriedOrgs
	})

	return orgs
}

func (e *queryExaminer) typeOf(name string) *queriedType {
	if t, known := e.types[name]; known {
		return t
	}

	t := &queriedType{}
	if name == "" {
		return t
	}

	if len(e.types) == 0 {
		e.orgs = e.findOrgs()
	}

	e.types[name] = t
	contracts := e.contractsOf(name)
	for _, c := range contracts {
		t.references = append(t.references, c.References...)
	}

	if len(contracts) > 0 {
		t.fields = declaredFields(e.v, name, contracts)
	}

	return t
}

// contractsOf returns all contracts that can describe the objects of a type, or none, since any could declare a path.
func (e *queryExaminer) contractsOf(typ string) (all []*contract.Contract) {
	size := 0
	for _, org := range append([]urn.ID{""}, e.orgs...) {
		c, ok := contract.FindActive(e.v.Now, typ, org)
		if ok && org != op.Personal && mayReadModel(e.v, contract.Entity, org) && !slices.Contains(all, c) {
			all = append(all, c)
			size += len(c.Schema)
		}
	}

	switch {
	case len(e.orgs) > queriedOrgs || size > comparedSchemaBytes:
		e.omitted = "your organizations are too many, or their contracts too large; name one with the header Weir-Org"
		return nil
	case !e.isCareful || len(all) == 0:
		return all
	case e.in.AllData:
		return append(all, contractsOfTenants(e.v, typ, "")...)
	case all[0].OrgID != "" && e.in.ScopeID == "" && e.hasObjectsOutside(typ, all):
		e.omitted = "some objects of the type " + strconv.Quote(typ) + " have none; name an organization with Weir-Org"
		return nil
	}

	return all
}

// hasObjectsOutside reports whether one of the caller's newest objects of a type is in the organization of none of some
// contracts.
func (e *queryExaminer) hasObjectsOutside(typ string, contracts []*contract.Contract) bool {
	for h := range newestObjects(e.v, typ, typedObjects) {
		if !slices.ContainsFunc(contracts, func(c *contract.Contract) bool { return c.OrgID == h.OrgID }) {
			return true
		}
	}

	return false
}

// examine adds the findings of a mention.
func (e *queryExaminer) examine(m search.Mention) {
	pointer := "/" + m.Parameter
	if m.Type != "" && (m.Route != nil || e.in.Strict || e.resemblesContract(m.Type)) {
		e.checkType(m.Type, pointer)
	}

	if m.Route == nil {
		return
	}

	if m.Type == "" && e.in.Type == "" && m.Route.HasSteps() && m.Parameter != "expand" {
		e.checkRenamed(m.Route[0], pointer)
	}

	if m.Route[0].InData() {
		t, ok := e.follow(m, pointer)
		if path := m.Route.Last(); ok && path.InData() {
			e.add(t.ofUse(m, path, pointer)...)
		}
	}

	if m.Other != nil && m.Role != search.Timed {
		e.compareKinds(m, pointer)
	}

	switch {
	case m.Other != nil && m.Role == search.Equated:
		e.compareTargets(m, e.identifiedBy(*m.Other, pointer), pointer)
	case m.Type != "" && m.Role == search.Followed: // referrers of the listed objects
		e.compareTargets(m, e.in.Type, pointer)
	}
}

// checkRenamed adds a finding if a query without a type steps from a field that some type has renamed. Only a query of
// that type follows its other paths.
func (e *queryExaminer) checkRenamed(path search.Path, pointer string) {
	for _, typ := range typesWithContracts(e.v, "") {
		if renamedFields(e.v, typ).Aliases(path[1:]) != nil {
			e.add(finding{
				Code: "type-needed", Pointer: pointer,
				Detail: fmt.Sprintf("the type %q has renamed %s, and the step ignores its other paths", typ, spellNames(path[1:])),
				Fix:    "name the type of the objects",
			})
		}
	}
}

// checkType adds a finding for a type in a query, if the caller knows no such type. An application without
// contracts can well ask for a type that has no objects yet, so only a similar name is suspicious there.
func (e *queryExaminer) checkType(name, pointer string) {
	if slices.Contains(e.checked, name) {
		return
	}

	e.checked = append(e.checked, name)
	if e.typeOf(name).fields != nil || e.omitted != "" || isTypeUsed(e.v, name) {
		return
	}

	found := ofDataType(e.v, name, onlyOrg(e.orgs), pointer)
	if found == nil && e.typeOf(e.in.Type).fields != nil {
		found = []finding{{
			Code: "type-unknown", Pointer: pointer,
			Detail: fmt.Sprintf("the type %q has no contract, and no objects that you can read", name),
			Fix:    "correct the type, or give it a contract",
		}}
	}

	e.add(found...)
}

// resemblesContract reports whether another type with a similar name has a contract. Unlike checkType, it reads no
// objects, which would make each empty list slow.
func (e *queryExaminer) resemblesContract(name string) bool {
	types := typesWithContracts(e.v, onlyOrg(e.findOrgs()))
	if slices.Contains(types, name) {
		return false
	}

	_, ok := closestName(name, types)

	return ok
}

// onlyOrg returns the organization in a list of one, or else op.Personal.
func onlyOrg(orgs []urn.ID) urn.ID {
	if len(orgs) != 1 {
		return op.Personal
	}

	return cmp.Or(orgs[0], op.Personal)
}

// follow checks the paths of a route, and returns the type of its last one. It returns false if that has no contract,
// or if a path is wrong.
func (e *queryExaminer) follow(m search.Mention, pointer string) (*queriedType, bool) {
	t := e.typeOf(cmp.Or(m.Type, e.in.Type))

	for i, path := range m.Route {
		if t.fields == nil || !path.InData() {
			return t, t.fields != nil
		}

		if found := t.ofPath(path, pointer); found != nil {
			e.add(found...)
			return t, false
		}

		if i < len(m.Route)-1 {
			e.add(t.checkHoldsIDs(t.current(path[1:]), "a step", pointer)...)
			t = e.typeOf(t.targetOf(path[1:]))
		}
	}

	return t, true
}

// targetOf returns the type to which a field refers; empty if the contracts declare none, or different ones.
func (t *queriedType) targetOf(names []string) (typ string) {
	for _, r := range t.references {
		switch {
		case !t.renamed.Of(r.Names).Has(names):
		case typ != "" && typ != r.Type:
			return ""
		default:
			typ = r.Type
		}
	}

	return typ
}

// ofPath returns a finding if a path leads to no declared field.
func (t *queriedType) ofPath(path search.Path, pointer string) []finding {
	names := path[1:]
	for n := 1; n < len(names); n++ {
		if t.targetOf(names[:n]) == "" {
			continue
		}

		rest := names[n:]
		if len(rest) > 1 && rest[0] == search.Data {
			rest = rest[1:]
		}

		meant := spellNames(names[:n]) + "->" + spellNames(rest)
		if slices.Equal(rest, []string{"id"}) {
			meant = spellNames(names[:n])
		}

		return []finding{{
			Code: "path-enters-reference", Pointer: pointer,
			Detail: fmt.Sprintf("%s has the ID of an object, so %s is always missing", spellNames(names[:n]), spellNames(names)),
			Fix:    "write " + meant,
		}}
	}

	if !t.declared || t.targetOf(names) != "" {
		return nil
	}

	return t.check([]datapath.Path{datapath.Of(names...)}, pointer)
}
