package redaction

import (
	"cmp"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/urn"
)

// Rule is a rule that applies to a reader.
type Rule struct {
	ID urn.ID
	// Home is the scope or object whose administrators can change the rule; empty for the cluster.
	Home   urn.ID
	Fields []Field
}

// Ways are the ways of access that count for the mask of a reader.
type Ways struct {
	// Cost is the work of Combine, in units of about 30 ns: the bytes of the paths, and 32 more for each. If the work of Select is greater, that counts.
	Cost int
	// Partial reports that Select has left out ways.
	Partial bool
	rules   [][]Rule
	// renamed is set by Across.
	renamed rename.Fields
}

// maxCost limits the work of Combine for several ways, of which a reader can have thousands. The nine masks that one patch can need fit into
// the budget of its command.
const maxCost = 400_000

// examineCost is the work of Select for one rule of one way.
const examineCost = 8

// Select returns the ways of a reader, given the rules of each. If they exceed maxCost, it keeps the cheapest that fit, and at least one.
// Fewer ways cannot reveal a path, and large rules in one scope do not displace the way through another with smaller rules.
func Select(all ...[]Rule) (kept Ways) {
	if cost := costOf(all...); cost <= maxCost {
		return Ways{Cost: cost, rules: all}
	}
	type way struct {
		rules []Rule
		cost  int
	}
	sorted := slicesx.Map(all, func(rules []Rule) way { return way{rules, costOf(rules)} })
	slices.SortFunc(sorted, func(a, b way) int { return cmp.Or(cmp.Compare(a.cost, b.cost), compare(a.rules, b.rules)) })
	for _, w := range slices.CompactFunc(sorted, func(a, b way) bool { return same(a.rules, b.rules) }) {
		if kept.Cost+w.cost > maxCost && kept.rules != nil {
			kept.Partial = true
			break
		}
		kept.Cost, kept.rules = kept.Cost+w.cost, append(kept.rules, w.rules)
	}
	examined := 0
	for _, rules := range all {
		examined += len(rules)
	}
	kept.Cost = max(kept.Cost, examined*examineCost)
	return kept
}

// Combine returns the mask that hides the paths that all ways hide.
func (w Ways) Combine() *Mask {
	return w.combine(func(rules []Rule) []Rule { return withReadings(w.withRenamed(rules)) })
}

// CombineLiterally is Combine for commands below feature level 13.
func (w Ways) CombineLiterally() *Mask { return w.combine(func(rules []Rule) []Rule { return rules }) }

func (w Ways) combine(read func([]Rule) []Rule) *Mask {
	var fields []Field
	for i, rules := range w.rules {
		if i == 0 {
			fields = strictest(read(rules))
		} else if !same(rules, w.rules[i-1]) {
			fields = common(fields, strictest(read(rules)))
		}
		if len(fields) == 0 {
			break
		}
	}
	if w.Partial { // the other ways might disagree on the texts
		fields = slicesx.Map(fields, Field.WithDefaultTexts)
	}
	return newMask(fields)
}

func compare(a, b []Rule) int {
	return slices.CompareFunc(a, b, func(a, b Rule) int { return cmp.Compare(a.ID, b.ID) })
}

func same(a, b []Rule) bool { return compare(a, b) == 0 }

func costOf(ways ...[]Rule) (cost int) {
	for i, rules := range ways {
		if i > 0 && same(rules, ways[i-1]) {
			continue
		}
		for _, r := range rules {
			for j := range r.Fields {
				cost += 32 + len(r.Fields[j].Path)
			}
		}
	}
	return cost
}

// strictest returns the fields of one way in the order of their paths. For each path, the higher strategy wins, then the lower ID.
func strictest(rules []Rule) (fields []Field) {
	type candidate struct {
		*Field
		rule *Rule
	}
	var all []candidate
	for i := range rules {
		for j := range rules[i].Fields {
			all = append(all, candidate{&rules[i].Fields[j], &rules[i]})
		}
	}
	slices.SortFunc(all, func(a, b candidate) int {
		return cmp.Or(
			strings.Compare(a.Path, b.Path), cmp.Compare(b.Strategy, a.Strategy), cmp.Compare(a.rule.ID, b.rule.ID),
			cmp.Compare(a.Visible, b.Visible), strings.Compare(a.written, b.written), // two spellings in one rule
			strings.Compare(a.Replacement, b.Replacement), strings.Compare(a.MaskChar, b.MaskChar), // two names
		)
	})
	var winner candidate
	for i, c := range all {
		if i == 0 || c.Path != winner.Path {
			winner, fields = c, append(fields, *c.Field)
			continue
		}

		last := &fields[len(fields)-1]
		last.written = plainer(last.written, c.written)
		if c.rule.Home != winner.rule.Home && c.Visible != last.Visible {
			// Otherwise a tenant could edit an old rule, or add one, to undo the mask of the cluster.
			last.Visible, last.short = min(last.Visible, c.Visible), max(last.short, last.Visible, c.Visible)
		}
	}
	return fields
}

// common returns the fields that two ways both hide, each as the more revealing way shows it.
func common(a, b []Field) (both []Field) {
	for _, f := range a {
		switch other, ok := find(b, f.Path); {
		case hasParent(b, f): // so other has no effect on its own way
			both = append(both, f)
		case ok && hasParent(a, f):
			both = append(both, other)
		case ok:
			both = append(both, weaker(f, other))
		}
	}
	for _, f := range b {
		if _, ok := find(a, f.Path); !ok && hasParent(a, f) {
			both = append(both, f)
		}
	}
	slices.SortFunc(both, func(a, b Field) int { return strings.Compare(a.Path, b.Path) })
	return both
}

// weaker returns the field that reveals more. Texts on which the two disagree become the defaults, so that the administrator of one
// scope cannot choose what is read through another.
func weaker(a, b Field) Field {
	if cmp.Or(cmp.Compare(b.Strategy, a.Strategy), cmp.Compare(a.Visible, b.Visible), cmp.Compare(b.short, a.short)) < 0 {
		a, b = b, a
	}
	if a.Replacement != b.Replacement {
		a.Replacement = defaultReplacement
	}
	if a.MaskChar != b.MaskChar {
		a.MaskChar = defaultMaskChar
	}
	a.written = plainer(a.written, b.written)
	return a
}

func comparePath(f Field, path string) int { return strings.Compare(f.Path, path) }

func find(fields []Field, path string) (Field, bool) {
	at, ok := slices.BinarySearchFunc(fields, path, comparePath)
	if !ok {
		return Field{}, false
	}
	return fields[at], true
}

// hasParent reports whether one of the fields contains another.
func hasParent(fields []Field, f Field) bool {
	for i, c := range f.Path {
		if c != '.' && c != '[' {
			continue
		}

		if _, ok := find(fields, f.Path[:i]); ok {
			return true
		}

		if c == '.' && f.written != "" && hasItemsOf(fields, f.Path[:i]) {
			return true
		}
	}
	return false
}
