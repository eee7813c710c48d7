package model

import (
	"slices"
	"strings"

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
		return widensContract(c.from, c.to) || len(widerOpenings(c.from, c.to)) > 0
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

func widensPublic(from, to any) bool { return !equal(commonPublic(from, to), to) }

// commonPublic returns the public access that two settings of a scope both give.
func commonPublic(from, to any) any {
	if from == nil || to == nil {
		return nil
	}

	common := merged(asObject(to))
	if asObject(from)["read"] == string(tenancy.AllUsers) {
		common["read"] = asObject(from)["read"]
	}

	if asObject(from)["share"] == nil {
		delete(common, "share")
	}

	return common
}

func widensContract(from, to object) bool {
	if from == nil {
		return false
	}

	if to == nil || (from["mode"] == contract.ModeEnforce && to["mode"] != from["mode"]) {
		return true
	}

	known := renamesIn(to)
	for old, next := range renamesIn(from) {
		if known.last(old) != known.last(asText(next)) {
			return true
		}
	}

	for path, item := range asObject(from["references"]) {
		if widensReference(asObject(item), referenceAt(to, path, known)) {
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
	raisesLimit := func(name string) bool { return strings.HasPrefix(name, "max_") && grows(name) }

	return turns("trust_all_users", true) || turns("require_org", false) || turns("require_contracts", false) ||
		turns("secret_reveal", "on") || grows("access_token_seconds") || slices.ContainsFunc(sortedNames(to), raisesLimit)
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

	if from["rule_type"] != to["rule_type"] || (from["effect"] == rules.Deny && to["effect"] != rules.Deny) {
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

	return slices.ContainsFunc(sortedNames(is), func(name string) bool {
		return was[name] == nil || known.widenCondition(name, was[name], is[name])
	})
}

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

	return (to["per"] != from["per"] && to["per"] != unique.PerCluster) || !r.includes(from["paths"], to["paths"])
}
