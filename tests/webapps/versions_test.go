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
		for _, path := range versionMembers(o.Input) {
			input := exampleOf(tb, o)
			setVersion(input, path)
			name := o.Name + " with " + strings.Join(path, ".")
			calls[name] = call{Op: o.Name, Input: input}
			calls[name+" in a batch"] = call{Op: "batch", Input: object{"operations": []object{
				{"op": "object.create", "input": object{"type": "note", "data": object{}}},
				{"op": o.Name, "input": input},
			}}}
		}
	}
	return calls
}

// versionMembers returns the paths of the numbers in an input that are versions. In a path, * stands for an item of a list.
func versionMembers(s *op.Shape) (paths [][]string) {
	for _, f := range s.Fields {
		path, shape := []string{f.Name}, f.Shape
		if shape.Form == op.FormArray {
			path, shape = append(path, "*"), shape.Elem
		}
		switch {
		case f.Prepared:
		case shape.Form == op.FormInteger && strings.Contains(f.Name, "version"):
			paths = append(paths, path)
		default:
			for _, inner := range versionMembers(shape) {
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

// setVersion returns the value with a version at a path. A list keeps only its first item.
func setVersion(value any, path []string) any {
	if len(path) == 0 {
		return 3
	}
	if path[0] == "*" {
		items, _ := value.([]any)
		return []any{setVersion(append(items, nil)[0], path[1:])}
	}
	members, ok := value.(object)
	if !ok {
		members = object{}
	}
	members[path[0]] = setVersion(members[path[0]], path[1:])
	return members
}
