package model

import (
	"slices"

	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/tenancy"
)

// widens reports whether a change may allow a call that is refused today. If in doubt, it does.
func (p *Plan) widens(c *Change) bool {
	switch c.identity.kind {
	case scopeKind:
		return widensPublic(c.from["public"], c.to["public"])
	case contractKind:
		return widensContract(c.from, c.to)
	case uniqueKind:
		typ, _ := c.identity.split()
		return c.from != nil && c.stored.status != unique.Failed && p.renamesOf(typ).widenConstraint(c.from, c.to)
	case ruleKind:
		return c.from != nil && p.widensRule(c.from, c.to)
	case roleKind: // a new role has no holders
		return c.stored != nil && len(without(c.to["permissions"], c.from["permissions"])) > 0
	case clusterKind:
		return widensSettings(c.from, c.to)
	default:
		return false
	}
}

func widensPublic(from, to any) bool {
	readers := []string{"", string(tenancy.AllUsers), string(tenancy.Anyone)}
	rank := func(public any) int { return slices.Index(readers, asText(asObject(public)["read"])) }

	return rank(to) > rank(from) || (asObject(to)["share"] != nil && asObject(from)["share"] == nil)
}

func widensContract(from, to object) bool {
	if from == nil {
		return false
	}

	if to == nil || (from["mode"] == contract.ModeEnforce && to["mode"] != from["mode"]) {
		return true
	}

	entries := asObject(to["renamed"])
	for old, next := range asObject(from["renamed"]) {
		if entries[old] != next && entries[asText(next)] != old {
			return true
		}
	}

	for path, item := range asObject(from["references"]) {
		if widensReference(asObject(item), asObject(asObject(to["references"])[path])) {
			return true
		}
	}

	return false
}

func widensReference(from, to object) bool {
	ends := func(option string) bool { return from[option] == true && to[option] != true }

	deletesMore := from["on_delete"] == contract.Restrict || to["on_delete"] == contract.Cascade

	return to["type"] != from["type"] || ends("owned") || ends("all_referrers") ||
		(from["on_delete"] != to["on_delete"] && deletesMore)
}

func widensSettings(from, to object) bool {
	turns := func(name string, value any) bool { return from[name] != value && to[name] == value }
	grows := func(name string) bool { return asInteger(to[name]) > asInteger(from[name]) }

	return turns("trust_all_users", true) || turns("require_org", false) || turns("require_contracts", false) ||
		turns("secret_reveal", "on") || grows("access_token_seconds") || grows("max_tuple_depth") ||
		grows("max_tuple_fan_out")
}

// widensRule reports whether a rule may match fewer calls after a change. to is nil if it ends.
func (p *Plan) widensRule(from, to object) bool {
	was := asObject(from["conditions"])
	if was["retention"] != nil || (typeOfRule(was) == "access" && from["effect"] != rules.Deny) {
		return false
	}

	if to == nil || (from["effects"] == true && to["effects"] != true) || from["reach"] != to["reach"] {
		return true
	}

	if from["effect"] == rules.Deny && to["effect"] != rules.Deny {
		return true
	}

	for _, part := range ruleKind.parts {
		if len(without(from[part], to[part])) > 0 {
			return true
		}
	}

	// A rename counts only if it is the same for all objects that the rule covers.
	var known renames
	if types := asTexts(from["types"]); len(types) == 1 && len(bindingsOf(from, nil)) == 1 {
		known = p.renamesOf(types[0])
	}

	is := asObject(to["conditions"])

	return typeOfRule(was) != typeOfRule(is) || slices.ContainsFunc(sortedNames(is), func(name string) bool {
		return was[name] == nil || known.widenCondition(name, was[name], is[name])
	})
}

// renames are the entries of renamed that a type has after an apply.
type renames object

func (p *Plan) renamesOf(typ string) renames {
	id := identity{contractKind, typ}
	var wanted, from object
	if c := p.model.records[id]; c != nil {
		wanted = c.fields
	}

	if c := p.store.records[id]; c != nil && !p.options.Prune {
		from = c.fields
	}

	return keptRenames(wanted, from)
}

// newest returns the names that the path of a guard has after all renames.
func (r renames) newest(path string) []string {
	names := namesIn(path)
	for range len(r) {
		for _, old := range sortedNames(r) {
			if prefix := namesIn(old); hasPrefix(names, prefix) {
				names = slices.Concat(namesIn(asText(r[old])), names[len(prefix):])
			}
		}
	}

	return names
}

// namesIn returns the names of a path below the data, as a filter reads it.
func namesIn(path string) []string {
	readings := datapath.Readings(path)
	if len(readings) == 0 {
		return []string{path}
	}

	return readings[len(readings)-1].Names()
}

func hasPrefix(names, prefix []string) bool {
	return len(prefix) <= len(names) && slices.Equal(names[:len(prefix)], prefix)
}

// covers reports whether a guard of one path also guards another.
func (r renames) covers(path, other string) bool { return hasPrefix(r.newest(other), r.newest(path)) }

func (r renames) widenCondition(name string, from, to any) bool {
	switch name {
	case "paths":
		return slices.ContainsFunc(asTexts(from), func(old string) bool {
			return !slices.ContainsFunc(asTexts(to), func(path string) bool { return r.covers(path, old) })
		})
	case "redactions":
		return r.widenRedactions(asObject(from), asObject(to))
	case "quota", "rate_limit":
		return asInteger(asObject(to)["max_count"]) > asInteger(asObject(from)["max_count"]) ||
			asInteger(asObject(to)["window_seconds"]) < asInteger(asObject(from)["window_seconds"])
	default:
		return len(without(from, to)) > 0
	}
}

func (r renames) widenRedactions(from, to object) bool {
	for old, was := range from {
		hidesAsMuch := func(path string) bool {
			return r.covers(path, old) && revealed(asObject(to[path])) <= revealed(asObject(was))
		}

		if !slices.ContainsFunc(sortedNames(to), hidesAsMuch) {
			return true
		}
	}

	return false
}

// revealed ranks the strategy of a redaction by how much of a value it shows.
func revealed(redaction object) int64 {
	switch redaction["strategy"] {
	case "omit":
		return 0
	case "mask":
		return 2 + asInteger(redaction["visible_chars"])
	default:
		return 1
	}
}

// widenConstraint reports whether a unique constraint may accept more after a change. to is nil if it ends.
func (r renames) widenConstraint(from, to object) bool {
	if to == nil || (from["ignore_case"] == true && to["ignore_case"] != true) {
		return true
	}

	isNew := func(path string) bool {
		same := func(old string) bool { return slices.Equal(r.newest(old), r.newest(path)) }

		return !slices.ContainsFunc(asTexts(from["paths"]), same)
	}

	return (to["per"] != from["per"] && to["per"] != unique.PerCluster) || slices.ContainsFunc(asTexts(to["paths"]), isNew)
}
