package guards

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
)

// OfContract returns the findings of a contract that the caller may read. An archived one has none.
func OfContract(v *op.View, c *contract.Contract) []op.GuardFinding {
	return append(ofContract(v, c, true), ofGrants(v, c, false)...)
}

// ofContractSet returns the findings of contract.set. They also cover the other guards that its schema affects.
func ofContractSet(v *op.View, in contract.SetInput, out contract.Contract) []finding {
	c, ok := contract.FindVersion(v, out.ID, out.Version) // the output lacks the parsed paths
	if !ok {
		return nil
	}

	found := slices.Concat(ofContract(v, c, in.References != nil), ofInvalidObjects(v, c))
	found = slices.Concat(found, ofGrants(v, c, in.Grants == nil), ofLiftedRules(v, c, &out))
	found = slices.Concat(ofRemovedEntries(out.RemovedRenames), found, ofOldPaths(v, c), ofConflicts(v, c))

	f := fieldsUnder(v, c)
	if in.References == nil && in.Renamed != nil {
		found = append(found, ofEarlierReferrers(v, c)...)
	}

	if in.References != nil {
		found = slices.Concat(found, ofUnreadReferrers(v, c, found), ofCopiedTargets(v, c))
	} else {
		for _, r := range c.References {
			found = append(found, ofStrandedPath(f, r.Names, "the reference to the type "+strconv.Quote(r.Type))...)
		}
	}

	for _, owner := range readableModels(v, unique.Ops.Noun, c.OrgID) {
		for _, constraint := range unique.OfType(v, c.Type, owner) {
			for _, names := range constraint.Members {
				found = append(found, ofStrandedPath(f, names, "the unique constraint "+strconv.Quote(constraint.Name))...)
			}
		}
	}

	return append(found, rulesWithUndeclaredPaths(v, c.Type, c.OrgID, f)...)
}

func ofContract(v *op.View, c *contract.Contract, withReferences bool) []finding {
	if c.Status != contract.Active {
		return nil
	}

	found := slices.Concat(ofContractType(v, c), ofSchema(v, c), ofMisspeltProperties(v, c), ofRenamed(v, c))
	found = append(found, ofLabel(v, c)...)
	if withReferences {
		found = slices.Concat(found, ofReferences(v, c), ofEarlierReferrers(v, c), ofPersonalTargets(v, c))
	}

	return append(found, ofOwnership(v, c.OrgID, "the contract does not cover them")...)
}

// ofContractType is ofDataType for the type of a contract. Of two contracts for similar types, it suspects the later
// one, unless its type is in use.
func ofContractType(v *op.View, c *contract.Contract) []finding {
	if found := slices.Concat(ofWildcard(v, c.Type, "/type"), ofTypeID(v, c.Type, "/type")); found != nil {
		return found
	}

	if found := ofUnusedType(v, c.Type, "/type"); found != nil || isTypeUsed(v, c.Type) {
		return found
	}

	if len(readableContracts(v, c.Type, c.OrgID)) > 1 {
		return nil // the cluster has a contract for the same type
	}

	meant, ok := closestName(c.Type, typesWithContracts(v, c.OrgID))
	isEarlier := func(other *contract.Contract) bool { return other.ID < c.ID }
	if !ok || !slices.ContainsFunc(readableContracts(v, meant, c.OrgID), isEarlier) {
		return nil
	}

	return misspeltType("/type", meant, "you can see no objects of the type %q, and %q already has a contract", c.Type)
}

// fieldsUnder returns the fields that a version of a contract declares, together with the cluster's contract.
func fieldsUnder(v *op.View, c *contract.Contract) *fields {
	all := []*contract.Contract{c}
	if c.OrgID != "" {
		all = append(all, readableContracts(v, c.Type, "")...)
	}

	return declaredFields(v, c.Type, all)
}

// declaredOrSampled is fieldsUnder, or the fields of a sample of objects if the contracts declare none.
func declaredOrSampled(v *op.View, c *contract.Contract) *fields {
	if f := fieldsUnder(v, c); f.declared {
		return f
	}

	return sampledFields(v, c.Type)
}

func ofReferences(v *op.View, c *contract.Contract) (found []finding) {
	if len(c.References) == 0 {
		return nil
	}

	f := declaredOrSampled(v, c)
	for i, r := range c.References {
		at := "/references/" + strconv.Itoa(i)
		found = append(found, f.check([]datapath.Path{datapath.Of(r.Names...)}, at+"/path")...)
		found = append(found, f.checkHoldsIDs(f.current(r.Names), "a reference", at+"/path")...)
		if r.Type == c.Type {
			continue
		}

		for _, x := range ofDataType(v, r.Type, c.OrgID, at+"/type") {
			// The field warning begins with the same text, so the command line prints only the finding.
			x.Detail = fmt.Sprintf("a reference has the target type %s, which has no contract", r.Type)
			if x.Code == "type-wildcard" {
				x.Fix = "name one type, and use a field for each type of target"
			}

			found = append(found, x)
		}
	}

	return found
}

// checkHoldsIDs returns a finding if the field of a guard can have neither a text nor a list of texts.
func (f *fields) checkHoldsIDs(names []string, guard, pointer string) []finding {
	nodes := f.follow(names)
	if len(nodes) <= len(names) || f.budget.isSpent() {
		return nil
	}

	n := nodes[len(names)]
	items := n.itemKinds &^ arrayKind
	kinds := n.kinds&^arrayKind | items
	if kinds == 0 || kinds&stringKind != 0 || (n.kinds&arrayKind != 0 && items == 0) {
		return nil
	}

	fix := "give the field the type string, or name another field"
	if kinds&objectKind != 0 {
		fix = "name the field within it that has the ID"
	}

	return []finding{{
		Code: "path-not-id", Pointer: pointer,
		Detail: fmt.Sprintf("%s needs an ID or a list of IDs, but %s holds other values", guard, spellNames(names)),
		Fix:    fix,
	}}
}

// ofStrandedPath returns a finding if a new schema does not declare the path of a stored guard.
func ofStrandedPath(f *fields, names []string, guard string) []finding {
	if len(f.check([]datapath.Path{datapath.Of(names...)}, "")) == 0 {
		return nil
	}

	fix := "declare the field, or change the guard"
	if meant, ok := f.correct(names); ok {
		fix = "declare the field, or change the guard to " + spellNames(meant)
	}

	return []finding{{
		Code: "guard-path-undeclared", Pointer: "/schema",
		Detail: fmt.Sprintf("%s has the path %s, which the schema does not declare", guard, spellNames(names)), Fix: fix,
	}}
}
