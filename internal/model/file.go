package model

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/document"
)

// maxFile limits the size of a model and of each of its schemas.
const maxFile = 2 << 20

// sections are the members at the top of a file.
var sections = []string{"app", "scopes", "types", "rules", "roles", "mail_templates", "cluster"}

var appName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_.-]{0,63}$`)

const appNameRule = "use up to 64 letters, digits and the characters _ . -"

// file is a model as it is written. Its records have the fields of their operations, which no store has validated.
type file struct {
	app     string
	records records
	// places has the place of each record, and of its fields that are not directly below it.
	places map[identity]map[string]place
	// warnings are likely mistakes that even a strict check accepts.
	warnings Problems
	// types are the names in the section types.
	types []string
	root  place
}

// locate returns the place of a JSON Pointer into the fields of a record.
func (f *file) locate(id identity, pointer string) place {
	places, ok := f.places[id]
	if !ok {
		return f.root
	}

	for prefix := pointer; prefix != ""; prefix = prefix[:max(strings.LastIndexByte(prefix, '/'), 0)] {
		if at, ok := places[prefix]; ok {
			return at.below(pointer[len(prefix):])
		}
	}

	return places[""].below(pointer)
}

// node is a value of a file.
type node struct {
	place
	text json.RawMessage
	// name is its name in the object that contains it.
	name string
}

func (n node) value() (v any) {
	_ = decode(n.text, &v) // the document is valid JSON

	return v
}

// reader converts the values of a file to records, and collects their mistakes.
type reader struct {
	*file
	getenv   func(string) (string, bool)
	problems Problems
}

// readFile reads the model in a file, or in stdin if the name is -. Its error is Problems.
func readFile(name string, stdin io.Reader, getenv func(string) (string, bool)) (*file, error) {
	root, err := readDocument(name, stdin)
	if err != nil {
		return nil, Problems{unreadable(name, err)}
	}

	f := &file{records: records{}, places: map[identity]map[string]place{}, root: root.place}
	r := &reader{file: f, getenv: getenv}
	r.readSections(root)
	if r.problems != nil {
		return nil, r.problems.sorted()
	}

	return f, nil
}

func readDocument(name string, stdin io.Reader) (node, error) {
	source := stdin
	if name != "-" || stdin == nil {
		opened, err := os.Open(name)
		if err != nil {
			return node{}, err
		}
		defer opened.Close() //nolint:errcheck // it was only read

		source = opened
	}

	raw, err := io.ReadAll(io.LimitReader(source, maxFile+1))
	if err != nil {
		return node{}, err
	}

	if len(raw) > maxFile {
		return node{}, errors.New("has more than 2 MiB; move schemas to files of their own")
	}

	found, err := document.ParseLarge(name, raw)
	if err != nil {
		return node{}, err
	}

	if len(found) > 1 {
		return node{}, &document.LineError{Line: found[1].Line(""), Problem: "begins a second document; keep one"}
	}

	return node{place: place{file: name, doc: found[0]}, text: found[0].Text}, nil
}

// unreadable returns the problem for an error of readDocument.
func unreadable(name string, err error) Problem {
	p := Problem{File: name, Code: "malformed-file", Detail: err.Error()}
	if e, ok := errors.AsType[*document.LineError](err); ok {
		p.Line = e.Line
		p.Detail = e.Problem
	}

	if e, ok := errors.AsType[*fs.PathError](err); ok {
		p.Detail = "cannot be read: " + e.Err.Error()
	}

	return p
}

func (r *reader) report(n node, detail, fix string) {
	r.problems = append(r.problems, n.problem(codeInvalid, detail, fix))
}

// members returns the members of an object, sorted by name. Null has none.
func (r *reader) members(n node) (members []node) {
	var texts map[string]json.RawMessage
	if n.text != nil && json.Unmarshal(n.text, &texts) != nil {
		r.report(n, strings.TrimSpace(n.name+" must have names with values"), "write a line NAME: VALUE for each")
	}

	for name, text := range texts {
		members = append(members, node{n.below("/" + canon.Pointer(name)), text, name})
	}

	slices.SortFunc(members, func(a, b node) int { return strings.Compare(a.name, b.name) })

	return members
}

// known returns the members of an object by name, and reports those with other names.
func (r *reader) known(n node, names []string) map[string]node {
	found := map[string]node{}
	for _, m := range r.members(n) {
		if slices.Contains(names, m.name) {
			found[m.name] = m
			continue
		}

		fix, ok := excluded[m.name]
		if !ok {
			fix = suggestion(m.name, names)
		}

		r.report(m, fmt.Sprintf("unknown field %q", m.name), fix)
	}

	return found
}

// excluded has the fixes for the fields that a model cannot have.
var excluded = map[string]string{
	"seal_content": "sealing cannot be undone, so turn it on with weir cluster configure",
	"members":      "a model has no members; add them with weir scope add-member",
	"webhooks":     "webhooks act for their owners, so create them with weir webhook create",
	"schedules":    "schedules act for their owners, so create them with weir schedule create",
}

// named returns the members of a section under their stored names.
func (r *reader) named(section node) (members []node) {
	seen := map[string]bool{}
	for _, m := range r.members(section) {
		m.name = canon.NormalizeText(m.name)
		_, notID := urn.TypeOf(urn.ID(m.name))

		switch {
		case m.name == "":
			r.report(m, "the name is empty", "choose a name")
		case seen[m.name]:
			r.report(m, fmt.Sprintf("another name differs from %q only in spaces or in its encoding", m.name), "keep one")
		case notID == nil:
			r.report(m, "a model contains no IDs", "choose a name")
		case strings.Contains(m.name, "/") && section.name != "types":
			r.report(m, fmt.Sprintf("the name %q contains a slash", m.name), "use a hyphen")
		default:
			seen[m.name] = true
			members = append(members, m)
		}
	}

	return members
}

// add adds a record with some members as its fields.
func (r *reader) add(id identity, at node, members map[string]node) object {
	fields := object{}
	for name, m := range members {
		fields[name] = m.value()
	}

	r.records[id] = &record{identity: id, fields: fields}
	r.places[id] = map[string]place{"": at.place}

	return fields
}

// addPlain adds a record whose members are the fields of its operation.
func (r *reader) addPlain(id identity, at node) object {
	return r.add(id, at, r.known(at, namesOf(id.kind.fields())))
}

func (r *reader) readSections(root node) {
	top := r.known(root, append(slices.Clone(sections), "$schema"))
	r.readApp(root, top["app"])

	for _, n := range r.named(top["scopes"]) {
		r.readScope(n)
	}

	for _, n := range r.named(top["types"]) {
		r.readType(n)
	}

	for _, n := range r.named(top["rules"]) {
		r.readRule("", n)
	}

	for _, n := range r.named(top["roles"]) {
		r.addPlain(identity{roleKind, n.name}, n)
	}

	for _, n := range r.named(top["mail_templates"]) {
		r.readTemplate(n)
	}

	if n, ok := top["cluster"]; ok {
		r.readSettings(n)
	}
}

func (r *reader) readSettings(n node) {
	for name, value := range r.addPlain(identity{kind: clusterKind}, n) {
		if value == nil {
			r.report(node{place: n.below("/" + name)}, name+" has no value", "write one, or remove the line")
		}
	}
}

func (r *reader) readApp(root, n node) {
	r.app = asText(n.value())

	switch {
	case n.text == nil:
		r.report(root, "the model has no app", "begin the file with a line such as app: crm")
	case !appName.MatchString(r.app):
		r.report(n, "app must be a name", appNameRule+", in quotes if it looks like a number")
	}
}

func (r *reader) readScope(n node) {
	fields := r.addPlain(identity{scopeKind, n.name}, n)
	if fields["name"] == nil {
		fields["name"] = n.name
	}

	switch public := fields["public"].(type) {
	case string:
		fields["public"] = object{"read": public}
	case bool:
		at := node{place: n.below("/public")}
		r.report(at, "public must name the readers", "write users or anyone, or omit it for a private scope")
	}
}

func (r *reader) readType(n node) {
	r.types = append(r.types, n.name)
	members := r.known(n, append(namesOf(contractKind.fields()), "unique", "rules"))

	constraints := r.named(members["unique"])
	if len(constraints) > unique.MaxPerType {
		r.report(members["unique"], fmt.Sprintf("a type can have %d unique constraints", unique.MaxPerType), "remove one")
	}

	for _, m := range constraints {
		if strings.HasSuffix(m.name, nextSuffix) {
			r.report(m, "names that end with "+nextSuffix+" are reserved", "choose another name")
		}

		r.addPlain(identity{uniqueKind, n.name + "/" + m.name}, m)
	}

	for _, m := range r.named(members["rules"]) {
		r.readRule(n.name, m)
	}

	count := len(members)
	delete(members, "unique")
	delete(members, "rules")
	if len(members) > 0 || count == 0 {
		r.readContract(n, members)
	}
}

func (r *reader) readContract(n node, members map[string]node) {
	id := identity{contractKind, n.name}
	fields := r.add(id, n, members)

	// The text keeps the order of the properties.
	fields["schema"] = op.JSON("{}")
	if written, ok := members["schema"]; ok {
		schema := r.readSchema(written)
		fields["schema"] = schema.text
		r.places[id]["/schema"] = schema.place
	}

	r.checkGrants(members["grants"])

	for _, item := range asList(fields["references"]) {
		if reference := asObject(item); reference != nil && reference["existing"] == nil {
			reference["existing"] = true
		}
	}
}

// readSchema returns a schema, which may be in another file.
func (r *reader) readSchema(n node) node {
	value := n.value()
	if value == nil {
		r.report(n, "schema is empty", "indent the schema below it, name its file, or write {} to accept all data")
	}

	name, inFile := value.(string)
	if !inFile {
		return n
	}

	if !filepath.IsAbs(name) {
		name = filepath.Join(filepath.Dir(n.file), strings.ReplaceAll(name, `\`, "/"))
	}

	schema, err := readDocument(name, nil)
	if e, ok := errors.AsType[*fs.PathError](err); ok {
		r.report(n, fmt.Sprintf("the schema %s cannot be read: %v", name, e.Err), "name a file relative to the model")
	} else if err != nil {
		r.problems = append(r.problems, unreadable(name, err))
	}

	return schema
}

// variable matches ${NAME}, each other text that begins like it, and the escape $${. The ${{ of a price is text.
var variable = regexp.MustCompile(`\$\$\{|\$\{([A-Za-z_][A-Za-z0-9_]*)\}|\$\{[^{]`)

func (r *reader) readTemplate(n node) {
	fields := r.addPlain(identity{templateKind, n.name}, n)
	for name, value := range fields {
		if text, ok := value.(string); ok {
			fields[name] = r.expand(node{place: n.below("/" + name)}, text)
		}
	}
}

// expand replaces the variables in a text.
func (r *reader) expand(at node, text string) string {
	return variable.ReplaceAllStringFunc(text, func(match string) string {
		if match == "$${" {
			return "${"
		}

		name := variable.FindStringSubmatch(match)[1]
		if name == "" {
			r.report(at, "${ does not begin a variable", "write ${NAME}, or $${ for the text itself")
			return match
		}

		value, ok := r.getenv(name)
		if !ok {
			r.report(at, "the environment variable "+name+" is not set", "set it, or write $${ for the text itself")
		} else if value == "" {
			empty := at.problem("variable-empty", "the environment variable "+name+" is empty", "check its value")
			r.warnings = append(r.warnings, empty)
		}

		return value
	})
}
