package guards

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/urn"
)

// rulePath is a path that a rule hides or protects, with its place in the input.
type rulePath struct{ text, pointer string }

// paths returns the paths that a rule hides or protects.
func (r *examinedRule) paths() (all []rulePath) {
	if r.ControlsAccess() {
		for i, text := range r.values("paths") {
			all = append(all, rulePath{text, r.pointer("paths", i)})
		}

		all = append(all, r.testedPaths()...)
	}

	if r.Type == rules.TypeRedaction && r.Parsed {
		hidden, _ := r.conditions.Get("redactions")
		for _, m := range hidden.Members {
			all = append(all, rulePath{m.Name, "/conditions/redactions/" + canon.Pointer(m.Name)})
		}
	}

	return all
}

// mayBeForFiles reports whether a path can be meant for the metadata of files, since the objects have no such field.
func (f *fields) mayBeForFiles(p rulePath) bool {
	inMetadata := slices.ContainsFunc(datapath.Readings(p.text), objects.InMetadata)

	return inMetadata && !f.has(datapath.Of(objects.MemberMetadata))
}

// typesOf returns the types of the objects that a rule covers. The empty one stands for all.
func (e *ruleExaminer) typesOf(r *examinedRule) []string {
	all := r.values("object_type")
	if len(all) > 0 {
		return all
	}

	for _, t := range r.targets {
		types := e.typesOfTarget(t)
		if types == nil {
			types = []string{""}
		}

		all = append(all, types...)
	}

	return slicesx.SortUnique(all)
}

// ofPaths returns a finding for each path of a rule that leads to a field in none of its types.
func (e *ruleExaminer) ofPaths(r *examinedRule) (all []finding) {
	paths := r.paths()
	if len(paths) == 0 {
		return nil
	}

	// undeclared has the findings of each path in the last type. A path is possible or known if it is so in any type.
	undeclared := make([][]finding, len(paths))
	possible := make([]bool, len(paths))
	known := make([]bool, len(paths))
	entersList := make([]bool, len(paths))

	org := e.orgOf(r)
	if org == "" && !r.spansOrgs() {
		org = op.Personal
	}

	for _, typ := range e.typesOf(r) {
		f, ok := e.fieldsOf(typeIn{typ, org})
		if !ok {
			return []finding{{
				Code: "not-examined", Pointer: "/conditions",
				Detail: "the call has reached its limit before the paths of the rule were compared with the data",
				Fix:    "ask for fewer rules at a time, or split the rule by type",
			}}
		}

		for i, p := range paths {
			undeclared[i] = f.ofRulePath(p)
			possible[i] = possible[i] || undeclared[i] == nil
			known[i] = known[i] || slices.ContainsFunc(datapath.Readings(p.text), f.has)
			entersList[i] = entersList[i] || slices.ContainsFunc(datapath.Readings(p.text), f.entersList)
		}

		all = append(all, f.ofOtherCases(paths)...)
	}

	for i, p := range paths {
		var found []finding
		if !possible[i] {
			found = undeclared[i]
		}

		if found == nil && !known[i] {
			found = ofNotation(p)
		}

		if found == nil && r.Type == rules.TypeRedaction {
			found = ofLiteralPath(e.v, p, entersList[i])
		}

		all = append(all, found...)
	}

	return all
}

// spansOrgs reports whether a rule is bound to a type or a principal, and so can cover objects of any organization.
func (r *examinedRule) spansOrgs() bool {
	return r.ScopeID == nil && slices.ContainsFunc(r.targets, func(t rules.Target) bool {
		return t.TargetType == rules.TargetObjectType || t.TargetType == rules.TargetPrincipal
	})
}

// ofRulePath returns a finding unless an object or one of its files can have a field at a path.
func (f *fields) ofRulePath(p rulePath) []finding {
	isTested := p.pointer == whenPointer // a predicate reads all fields of a file, and only in a rule that names files
	if (isTested && f.typ == objects.FileType) || (!isTested && f.mayBeForFiles(p)) {
		return nil
	}

	if f.typ == objects.FileType {
		return []finding{{
			Code: "path-undeclared", Pointer: p.pointer,
			Detail: "rules cover only the metadata of a file", Fix: "write a path that begins with data.metadata",
		}}
	}

	return f.check(datapath.Readings(p.text), p.pointer)
}

// An examiner keeps this many bytes of parsed schemas and objects, and parses at most that many.
const (
	maxCachedFields = 16 << 20
	maxParsedFields = 1 << 30
)

// fieldsOf returns the fields of a type, or false if the examiner has parsed too much.
func (e *ruleExaminer) fieldsOf(t typeIn) (*fields, bool) {
	if f := e.fields[t]; f != nil {
		return f, true
	}

	if e.parsed > maxParsedFields {
		return nil, false
	}

	if e.cached > maxCachedFields {
		clear(e.fields)
		e.cached = 0
	}

	f := &fields{typ: t.typ, root: &fieldNode{}}
	if t.typ != objects.FileType {
		f = fieldsOf(e.v, t.typ, t.org)
	}

	e.fields[t] = f
	e.cached += f.size
	e.parsed += f.size
	op.TurnOf(e.v).Use(e.cached)

	return f, true
}

// has reports whether a path leads to a known field.
func (f *fields) has(path datapath.Path) bool { return len(f.follow(path.Names())) > len(path) }

// ofOtherCases returns a finding for each path whose field also occurs in another case, which no path covers. Imports
// of several files cause that.
func (f *fields) ofOtherCases(paths []rulePath) (all []finding) {
	if f.declared || f.typ == "" {
		return nil
	}

	var covered [][]string
	for _, p := range paths {
		covered = append(covered, slicesx.Map(datapath.Readings(p.text), datapath.Path.Names)...)
	}

	for _, p := range paths {
		for _, path := range datapath.Readings(p.text) {
			other, ok := f.otherCase(path.Names())
			if ok && !slices.ContainsFunc(covered, func(names []string) bool { return slices.Equal(names, other) }) {
				all = append(all, finding{
					Code: "path-other-case", Pointer: p.pointer,
					Detail: fmt.Sprintf("some objects of the type %q have %s, which the rule omits", f.typ, spellNames(other)),
					Fix:    "add that path too",
				})
			}
		}
	}

	return all
}

// otherCase returns a field of the sample that differs from a known one only in the case of its last name.
func (f *fields) otherCase(names []string) (other []string, ok bool) {
	nodes := f.follow(names)
	last := len(names) - 1
	if len(nodes) <= len(names) || !f.budget.spend(len(nodes[last].names)) {
		return nil, false
	}

	for _, name := range nodes[last].names {
		if name != names[last] && strings.EqualFold(name, names[last]) && len(nodes[last].members[name].values) > 0 {
			return append(slices.Clone(names[:last]), name), true
		}
	}

	return nil, false
}

// entersList reports whether a path steps into a known list that it does not mark with [*].
func (f *fields) entersList(path datapath.Path) bool {
	for i, n := range f.follow(path.Names())[1:] {
		if i < len(path)-1 && n.kinds&arrayKind != 0 && path[i].Lists == 0 {
			return true
		}
	}

	return false
}

// ofNotation returns a finding for a path of an unknown field that looks like another notation.
func ofNotation(p rulePath) []finding {
	names := datapath.NamesOf(p.text)
	isIndex := func(name string) bool { return strings.Trim(name, "0123456789") == "" }

	var problem string
	switch {
	case strings.Contains(p.text, "`"):
		return nil
	case strings.Contains(p.text, "/"):
		problem = "is not a JSON Pointer, so / is a part of a name"
	case strings.ContainsAny(p.text, ",;"):
		problem = "is one path, and not a list of several"
	case strings.ContainsAny(p.text, `*"'`) && strings.ContainsAny(strings.Join(names, ""), `*"'`):
		problem = "has neither wildcards nor quotes, so these characters are a part of a name"
	case strings.EqualFold(names[0], datapath.Data) && (len(names) == 1 || names[0] != datapath.Data):
		problem = fmt.Sprintf("names a field %s inside of the data", names[0])
	case len(names) > 1 && slices.ContainsFunc(names[1:], isIndex):
		problem = "has a number as the name of a field, but a path steps into all items of a list by itself"
	case !strings.Contains(p.text, ".") && slices.Contains([]string{"owner_id", "created_by"}, p.text):
		problem = "names a field inside of the data, and not the property of the object"
	default:
		return nil
	}

	return []finding{{
		Code: "path-notation", Pointer: p.pointer, Detail: fmt.Sprintf("the path %.200q %s", p.text, problem),
		Fix: "write each path as in a filter, such as data.contacts.email, and put an unusual name in backquotes",
	}}
}

// ofLiteralPath returns a finding for a path in the spelling of filters, if commands still read it literally.
func ofLiteralPath(v *op.View, p rulePath, entersList bool) []finding {
	isLiteral := len(datapath.Readings(p.text)) < 2 && !entersList
	if isLiteral || feature.PathReadings.Enabled(v.Now) {
		return nil
	}

	return []finding{{
		Code: "upgrade-pending", Pointer: p.pointer,
		Detail: fmt.Sprintf("below feature level 13, the replies of changes and connectors still show %.200s", p.text),
		Fix:    "run weir db migrate, or write the path without data and with [*] after each list",
	}}
}

// rulesWithUndeclaredPaths returns a finding for each path of a rule that a new contract does not declare. f has its
// fields.
func rulesWithUndeclaredPaths(v *op.View, typ string, org urn.ID, f *fields) (all []finding) {
	e := newRuleExaminer(v)
	earlier := earlierFields(v, typ, org)

	for _, stored := range rules.WithPaths(v, typ, org) {
		r := newExaminedRule(v, stored)
		types := e.typesOf(r)
		if of := e.orgOf(r); org != "" && of != "" && of != org {
			continue
		}

		if !slices.Contains(types, typ) && !slices.Contains(types, "") {
			continue
		}

		for _, p := range r.paths() {
			readings := datapath.Readings(p.text)

			// In a rule for several types, the path may be meant for another one.
			isMeant := slices.Equal(types, []string{typ}) && !f.mayBeForFiles(p)
			isMeant = isMeant || slices.ContainsFunc(readings, earlier.has)
			if isMeant && f.check(readings, "") != nil && len(all) < maxRuleFindings {
				all = append(all, finding{
					Code: "guard-path-undeclared", Pointer: "/schema",
					Detail: fmt.Sprintf("the rule %q (%s) names %.200s, which the schema does not declare", r.Name, r.ID, p.text),
					Fix:    "declare the field; if it has a new path, add an entry to renamed in the contract of the cluster",
				})
			}
		}
	}

	return all
}

// earlierFields returns the fields of the previous version of a contract.
func earlierFields(v *op.View, typ string, org urn.ID) *fields {
	var earlier []*contract.Contract
	for _, c := range contract.Applying(v, typ, org) {
		if previous, ok := contract.FindVersion(v, c.ID, c.Version-1); ok && c.OrgID == org {
			earlier = append(earlier, previous)
		}
	}

	return declaredFields(v, typ, earlier)
}
