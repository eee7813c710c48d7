//go:build e2e

package webapps_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/wire"
)

// callsWithVersions returns a call for each way in which a command of the catalog can name a version: by If-Match, and by each
// member of its input, alone and in a batch. The other members come from its example.
func callsWithVersions(tb testing.TB) map[string]call {
	tb.Helper()
	calls := map[string]call{}
	for _, o := range catalog.Operations() {
		if o.Kind != op.KindCommand || o.Internal || o.Tus { // the generated clients leave tus to its own libraries
			continue
		}
		if o.Versioned {
			calls[o.Name+" with If-Match"] = call{Op: o.Name, Input: exampleOf(tb, o), IfMatch: wire.ETag(3)}
		}
		for _, path := range membersOf(o.Input, isVersion) {
			input := exampleOf(tb, o)
			setMember(input, path, 3)
			name := o.Name + " with " + strings.Join(path, ".")
			calls[name] = call{Op: o.Name, Input: input}
			calls[name+" in a batch"] = inBatch(calls[name])
		}
	}
	return calls
}

// callsWithoutVersions returns the calls that only look as if they depended on a version: reads of one, commands with the version 0,
// and commands with one in each member that belongs to the application.
func callsWithoutVersions(tb testing.TB) map[string]call {
	tb.Helper()
	calls := map[string]call{}
	for _, o := range catalog.Operations() {
		// The generated Go client has other names or types for the metadata of an upload, and for a version in the path.
		if o.Kind == op.KindStream || o.Internal || o.Tus || o.Signed || o.Intake != nil || strings.Contains(o.Path, "{version}") {
			continue
		}
		add := func(what string, path []string, value any) {
			input := exampleOf(tb, o)
			setMember(input, path, value)
			name := o.Name + " with " + what + " in " + strings.Join(path, ".")
			calls[name] = call{Op: o.Name, Input: input}
			if o.Kind == op.KindCommand {
				calls[name+" in a batch"] = inBatch(calls[name])
			}
		}
		for _, path := range membersOf(o.Input, isVersion) {
			if o.Kind == op.KindCommand {
				add("0", path, 0)
			} else {
				add("a version", path, 3)
			}
		}
		versions := object{"version": 3, "objects": []object{{"version": 3}}}
		for _, path := range membersOf(o.Input, func(_ string, s *op.Shape) bool { return s.Form == op.FormJSON || s.Form == op.FormAny }) {
			add("an object", path, versions)
		}
		for _, path := range membersOf(o.Input, func(_ string, s *op.Shape) bool { return s.Form == op.FormAny }) {
			add("a list", path, []object{versions})
		}
	}
	return calls
}

func inBatch(in call) call {
	return call{Op: "batch", Input: object{"operations": []object{
		{"op": "object.create", "input": object{"type": "note", "data": object{}}},
		{"op": in.Op, "input": in.Input},
	}}}
}

func isVersion(name string, s *op.Shape) bool {
	return s.Form == op.FormInteger && strings.Contains(name, "version")
}

// membersOf returns the paths of the members of an input that match. In a path, * stands for an item of a list.
func membersOf(s *op.Shape, matches func(name string, s *op.Shape) bool) (paths [][]string) {
	for _, f := range s.Fields {
		path, shape := []string{f.Name}, f.Shape
		if shape.Form == op.FormArray {
			path, shape = append(path, "*"), shape.Elem
		}
		switch {
		case f.Prepared:
		case matches(f.Name, shape):
			paths = append(paths, path)
		default:
			for _, inner := range membersOf(shape, matches) {
				paths = append(paths, append(path[:len(path):len(path)], inner...))
			}
		}
	}
	return paths
}

// exampleOf returns the example of an operation without versions.
func exampleOf(tb testing.TB, o *op.Operation) (input object) {
	tb.Helper()
	text, err := op.Marshal(o.Example)
	check(tb, err)
	check(tb, json.Unmarshal(text, &input))
	for _, f := range o.Input.Fields {
		if f.Prepared || input[f.Name] == nil && !f.Required || strings.Contains(f.Name, "version") && !f.Required {
			delete(input, f.Name)
		}
	}
	if o.Intake != nil {
		input["content"] = "text"
	}
	return input
}

// setMember returns the value with a member at a path. A list keeps only its first item.
func setMember(value any, path []string, member any) any {
	if len(path) == 0 {
		return member
	}
	if path[0] == "*" {
		items, _ := value.([]any)
		return []any{setMember(append(items, nil)[0], path[1:], member)}
	}
	members, ok := value.(object)
	if !ok {
		members = object{}
	}
	members[path[0]] = setMember(members[path[0]], path[1:], member)
	return members
}
