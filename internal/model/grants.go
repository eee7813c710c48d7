package model

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/urn"
)

// grantFields returns the fields of a grant in an input.
func grantFields() []*op.Field {
	byName, _ := contract.Set.Input.Field("grants")

	return slices.DeleteFunc(slices.Clone(byName.Elem.Fields), func(f *op.Field) bool { return f.Name == "build" })
}

// checkGrants reports each empty when, and each to_scope that is neither the organization nor a scope of the model.
func (r *reader) checkGrants(grants node) {
	known := []string{contract.ToOrganization}
	for _, scope := range r.records.sorted(scopeKind) {
		known = append(known, scope.name)
	}

	for _, grant := range r.members(grants) {
		fields := asObject(grant.value())
		if when, ok := fields["when"]; ok && (when == nil || when == "") {
			r.report(node{place: grant.below("/when")}, fmt.Sprintf("when of the grant %s is empty", grant.name),
				"write a condition, or remove when to give access to all objects of the type")
		}

		name := canon.NormalizeText(asText(fields["to_scope"]))
		at := node{place: grant.below("/to_scope")}

		switch {
		case name == "":
		case !slices.Contains(known, name):
			r.report(at, fmt.Sprintf("to_scope of the grant %s: the model has no scope %q", grant.name, name),
				suggestion(name, known)+", or declare it in the section scopes")
		case name == contract.ToOrganization && slices.Contains(known[1:], name):
			r.report(at, "to_scope: organization is the organization of each object, but a scope has that name too",
				"give the scope another name")
		}
	}
}

// fixOfReceiver returns the likely fix for a value of to that is not a path into the data, or an empty text.
func fixOfReceiver(to string) string {
	switch {
	case to == contract.ToOrganization:
		return "write to_scope: " + to
	case to != "" && !strings.ContainsAny(to, ". "):
		return "write data." + to
	default:
		return ""
	}
}

// storedGrants returns the grants in an output, with the names of the application's scopes in place of IDs and keys.
func (s *stored) storedGrants(output any) object {
	names := map[string]string{}
	for name, id := range s.scopeIDs() {
		if name != contract.ToOrganization {
			names[id] = name
			names[s.app+"/"+name] = name
		}
	}

	grants := object{}
	for name, grant := range asObject(output) {
		grants[name] = except(asObject(grant), "build")
	}

	return withGrantScopes(grants, names)
}

// withGrantScopes returns grants with each scope replaced: a name by its ID, or an ID by its name.
func withGrantScopes(grants any, replacements map[string]string) object {
	all := merged(asObject(grants))
	for name, grant := range all {
		if scope := canon.NormalizeText(asText(asObject(grant)["to_scope"])); scope != "" {
			if scope != contract.ToOrganization {
				scope = replaced([]string{scope}, replacements)[0]
			}

			all[name] = merged(asObject(grant), object{"to_scope": scope})
		}
	}

	return all
}

// openingsOf returns the grants and the references with inherit in the fields of a stored contract. The name of a scope
// stands for its ID.
func openingsOf(fields object) (all []contract.Opening) {
	references := asObject(fields["references"])
	for _, path := range sortedNames(references) {
		if r := asObject(references[path]); r["inherit"] == true {
			grant := contract.DataGrant{To: path, Names: namesIn(path), Level: op.Read.String()}
			all = append(all, contract.Opening{DataGrant: grant, TargetType: asText(r["type"])})
		}
	}

	grants := asObject(fields["grants"])
	for _, name := range sortedNames(grants) {
		all = append(all, contract.Opening{Name: name, DataGrant: dataGrant(asObject(grants[name]))})
	}

	return all
}

func dataGrant(fields object) contract.DataGrant {
	g := contract.DataGrant{
		To: asText(fields["to"]), ToScope: asText(fields["to_scope"]), ScopeID: urn.ID(asText(fields["to_scope"])),
		Level: asText(fields["level"]), When: asText(fields["when"]),
	}

	if g.To != "" {
		g.Names = namesIn(g.To)
	}

	if predicate, f := search.ParsePredicate(g.When, "", false); g.When != "" && f == nil {
		for _, path := range predicate.Paths() {
			if path.InData() {
				g.Tested = append(g.Tested, []string(path[1:]))
			}
		}
	}

	return g
}

// withoutOpenings returns the fields of a contract without the grants and the inherit for which omit holds.
func withoutOpenings(fields object, omit func(contract.Opening) bool) object {
	grants := merged(asObject(fields["grants"]))
	references := merged(asObject(fields["references"]))
	for _, o := range openingsOf(fields) {
		switch {
		case !omit(o):
		case o.TargetType == "":
			delete(grants, o.Name)
		default:
			references[o.To] = merged(asObject(references[o.To]), object{"inherit": false})
		}
	}

	return merged(fields, object{"grants": grants, "references": references})
}

// hasOpening reports whether a contract has an opening of another of its versions, in which it has some other fields.
func hasOpening(fields object, o contract.Opening, other object) bool {
	return slices.ContainsFunc(openingsOf(fields), func(own contract.Opening) bool {
		return o.Continues(&own, renamesIn(fields).fields(), renamesIn(other).fields())
	})
}

// widerOpenings returns the openings of a contract that are new or changed, or that a rename gives further paths.
func widerOpenings(from, to object) []contract.Opening {
	before := renamesIn(from).fields()
	after := renamesIn(to).fields()
	gainsEntries := !equal(keptRenames(from, to), merged(renamesIn(from)))

	return slices.DeleteFunc(openingsOf(to), func(o contract.Opening) bool {
		return hasOpening(from, o, to) && (!gainsEntries || !o.ReadsOtherPaths(before, after))
	})
}

// describeOpening returns the name of an opening in a sentence.
func describeOpening(o contract.Opening) string {
	if o.TargetType != "" {
		return "inherit of " + o.To
	}

	return "the grant " + o.Name
}

// openingPointer returns the place of an opening in the fields of a contract.
func openingPointer(o contract.Opening) string {
	if o.TargetType != "" {
		return "/references"
	}

	return "/grants/" + canon.Pointer(o.Name)
}

// omitForeignGrants removes the grants to scopes that are not in the file, with a finding for each.
func (p *puller) omitForeignGrants() {
	for _, c := range p.records.sorted(contractKind) {
		file := *c
		file.fields = withoutOpenings(c.fields, func(o contract.Opening) bool {
			scope := p.records[identity{scopeKind, o.ToScope}]
			if o.ToScope == "" || o.ToScope == contract.ToOrganization || scope != nil {
				return false
			}

			const format = "the file lacks the grant %s of the type %s, because %s is not an active scope of the model"
			p.findings = append(p.findings, Problem{
				Code: "not-in-file", Detail: fmt.Sprintf(format, o.Name, c.name, o.ToScope),
				Fix: "give the grant a scope of this application, since an apply with --prune removes it",
			})

			return true
		})
		p.records[c.identity] = &file
	}
}
