package model

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	principals "github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/similar"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
)

// Model is a valid model.
type Model struct {
	App string
	// Warnings are likely mistakes. With Source.Lenient, they include the findings of its guards.
	Warnings Problems

	file *file
	// records are the records of the file as a store has them.
	records records
}

// Source is the file of a model.
type Source struct {
	// Name is the name of the file, or - for Stdin.
	Name  string
	Stdin io.Reader
	// Getenv returns the variables of mail templates. It defaults to os.LookupEnv.
	Getenv func(name string) (value string, set bool)
	// Lenient accepts a model whose guards have findings, or name kinds of principals and relations of a cluster.
	Lenient bool
}

// Load reads and checks a model. It needs no node, since it applies the file to an empty store in memory. The error for
// an invalid model is Problems.
func Load(ctx context.Context, source Source) (*Model, error) {
	if source.Getenv == nil {
		source.Getenv = os.LookupEnv
	}

	f, err := readFile(source.Name, source.Stdin, source.Getenv)
	if err != nil {
		return nil, err
	}

	m := &Model{App: f.app, file: f, records: records{}}
	err = withScratch(ctx, func(s session) error {
		if source.Lenient {
			f.introduceWords(s)
		}

		return m.check(s)
	})
	if err != nil {
		return nil, err
	}

	if m.Warnings != nil && !source.Lenient {
		return nil, m.Warnings
	}

	m.Warnings = append(m.Warnings, f.warnings...).sorted()

	return m, nil
}

// check writes the records of the file to an empty store, and reads them back with their findings.
func (m *Model) check(s session) error {
	if err := m.file.writeTo(s); err != nil {
		return err
	}

	normal, err := readStore(s, m.App, true)
	if err != nil {
		return err
	}

	for id, written := range m.file.records {
		m.records[id] = normal.records[id]
		if id.kind == clusterKind { // the other settings are not part of the model
			m.records[id].fields = except(m.records[id].fields, absent(id.kind, written.fields)...)
		}
	}

	m.Warnings = append(m.findingsIn(normal), m.file.undeclaredTargets()...).sorted()

	return nil
}

// introduceWords makes an empty store know the kinds of principals and the relations that the rules name. It ignores
// refusals, since the rule with such a word is refused too, with its line.
func (f *file) introduceWords(s session) {
	relations := object{}
	for _, rule := range f.records.sorted(ruleKind) {
		conditions := asObject(rule.fields["conditions"])
		for _, kind := range asTexts(conditions["principal_kind"]) {
			_, _ = s.call(principals.Create.Operation, object{"kind": kind})
		}

		for _, action := range asTexts(conditions["action"]) {
			known := merged(relations, object{action: []object{{"type": "this"}}})
			if _, err := s.call(tuple.Put.Operation, object{"object_type": "doc", "rules": known}); err == nil {
				relations = known
			}
		}
	}
}

// absent returns the names of the fields of a kind that a record does not set.
func absent(k *kind, fields object) []string {
	return slices.DeleteFunc(namesOf(k.fields()), func(name string) bool { return fields[name] != nil })
}

// writeTo creates the records in an empty store. It goes on after a refusal, so that one run reports all mistakes.
func (f *file) writeTo(s session) error {
	var problems Problems
	w := &writer{session: s, app: f.app, scopeIDs: map[string]string{}}
	scopes := len(f.records.sorted(scopeKind))
	for _, r := range f.records.sorted() {
		if (r.kind == ruleKind || r.fields["grants"] != nil) && len(w.scopeIDs) < scopes {
			continue // it may name the scope that was refused
		}

		err := w.create(r.identity, r.fields)
		if err == nil && r.fields["public"] != nil {
			_, err = s.call(tenancy.Update.Operation, object{"id": w.scopeIDs[r.name], "public": r.fields["public"]})
		}

		if refusal, ok := fault.Of(err); ok && refusal.Code != fault.Internal {
			problems = append(problems, f.explain(r.identity, refusal)...)
		} else if err != nil {
			return err
		}
	}

	if problems != nil {
		return problems.sorted()
	}

	return nil
}

// explain returns the problems for the refusal of a record.
func (f *file) explain(id identity, refusal *fault.Fault) (problems Problems) {
	items := refusal.Items
	if len(items) == 0 {
		items = []fault.Item{{Detail: refusal.Detail}}
	}

	for _, item := range items {
		at := f.locate(id, item.Pointer)
		field := cmp.Or(spellPointer(item.Pointer), item.Parameter)
		detail := fmt.Sprintf("%s: %s", strings.TrimSuffix(id.String()+": "+field, ": "), item.Detail)
		problems = append(problems, at.problem(string(refusal.Code), detail, likelyFix(id, item, at)))
	}

	return problems
}

// spellPointer returns a JSON Pointer into a record with dots.
func spellPointer(pointer string) string {
	names := strings.Split(strings.TrimPrefix(pointer, "/conditions"), "/")[1:]
	for i, name := range names {
		names[i] = canon.PointerName(name)
	}

	return strings.Join(names, ".")
}

// likelyFix returns a fix for a misspelt field or word, or an empty text.
func likelyFix(id identity, item fault.Item, at place) string {
	if item.Code == "unknown-field" {
		names := strings.Split(item.Pointer, "/")
		parent, ok := id.kind.operation.Input.Field(names[1])
		if !ok {
			return ""
		}

		return suggestion(names[len(names)-1], namesOf(cmp.Or(parent.Elem, parent.Shape).Fields))
	}

	if strings.HasPrefix(item.Pointer, "/grants/") && strings.HasSuffix(item.Pointer, "/to") {
		return fixOfReceiver(at.text())
	}

	_, words, isChoice := strings.Cut(item.Detail, "must be one of ")
	if !isChoice {
		return ""
	}

	if meant, ok := similar.Closest(at.text(), strings.Split(words, ", ")); ok {
		return "write " + meant
	}

	if strings.Contains(words, ", or ") { // a relation, or the kind of a principal
		return "if your cluster has this word, pass --strict=false"
	}

	return ""
}

// findingsIn returns the findings of the model's records in a store.
func (m *Model) findingsIn(store *stored) (problems Problems) {
	for _, r := range store.records.sorted() {
		if m.file.records[r.identity] == nil {
			continue
		}

		for _, x := range r.findings {
			if !m.isOwnType(r.identity, x) {
				problems = append(problems, m.file.warning(r.identity, x))
			}
		}
	}

	return problems
}

// isOwnType reports whether a finding takes the type of a contract for a misspelling of another, although the file has
// a schema for each, as for cart and card.
func (m *Model) isOwnType(id identity, x op.GuardFinding) bool {
	hasSchema := func(r *record) bool { return len(asObject(r.fields["schema"])) > 0 }
	if id.kind != contractKind || x.Code != codeTypeUnknown || x.Pointer != "/type" || !hasSchema(m.records[id]) {
		return false
	}

	return slices.ContainsFunc(m.records.sorted(contractKind), func(other *record) bool {
		return strings.HasSuffix(x.Fix, strconv.Quote(other.name)) && hasSchema(other)
	})
}

func (f *file) warning(id identity, x op.GuardFinding) Problem {
	return f.locate(id, x.Pointer).problem(x.Code, id.String()+": "+x.Detail, x.Fix)
}

// undeclaredTargets returns a finding for each reference to a type that is not in the file. A store cannot be sure of
// that mistake, because the type may get its contract later.
func (f *file) undeclaredTargets() (problems Problems) {
	for _, c := range f.records.sorted(contractKind) {
		for i, item := range asList(c.fields["references"]) {
			typ := canon.NormalizeText(asText(asObject(item)["type"]))
			if slices.Contains(f.types, typ) {
				continue
			}

			problems = append(problems, f.warning(c.identity, op.GuardFinding{
				Code: codeTypeUnknown, Pointer: "/references/" + strconv.Itoa(i) + "/type",
				Detail: fmt.Sprintf("the model has no type %q", typ),
				Fix:    suggestion(typ, f.types) + ", or declare it in the section types",
			}))
		}
	}

	return problems
}
