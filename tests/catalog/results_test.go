package catalog_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

// foreignIDs are the texts whose names end in _id, although no operation of a batch can return them.
var foreignIDs = []string{"client_id", "node_id", "request_id"}

// idPaths returns the paths of all IDs in an input. A star stands for an item of a list, and a key for one of a map.
func idPaths(s *op.Shape, path []string) (paths [][]string) {
	below := func(names ...string) []string { return slices.Concat(path, names) }
	switch {
	case s.Format == "id":
		return [][]string{path}
	case s.Form == op.FormArray:
		return idPaths(s.Elem, below("*"))
	case s.Form == op.FormMap:
		return idPaths(s.Elem, below("key"))
	}

	for _, f := range s.Fields {
		isNamedID := strings.HasSuffix(f.Name, "_id") && !slices.Contains(foreignIDs, f.Name)
		switch {
		case f.Prepared || f.Secret:
		case f.TakesID || isNamedID:
			paths = append(paths, below(f.Name))
		case f.Name == "conditions":
			paths = append(paths, below(f.Name, "unless_member_of"), below(f.Name, "scope_id", "*"))
		default:
			paths = append(paths, idPaths(f.Shape, below(f.Name))...)
		}
	}

	return paths
}

// replaceAt returns an input with a value at a path, and the value that was there.
func replaceAt(in canon.Value, path []string, value canon.Value) (out, was canon.Value) {
	if len(path) == 0 {
		return value, in
	}

	if path[0] == "*" {
		items := slices.Clone(in.Elems)
		if len(items) == 0 {
			items = make([]canon.Value, 1)
		}
		items[0], was = replaceAt(items[0], path[1:], value)
		return canon.Value{Kind: canon.Array, Elems: items}, was
	}

	inner, _ := in.Get(path[0])
	inner, was = replaceAt(inner, path[1:], value)
	return canon.Value{Kind: canon.Object, Members: in.Members}.With(path[0], inner), was
}

func TestResultStandsForEachID(t *testing.T) {
	const id = "xyz_01890a5d0c1e7000a000000000000003"
	reference, _ := canon.Parse([]byte(`{"$result":[0,"id"]}`))
	earlier := [][]byte{[]byte(`{"id":"` + id + `"}`)}

	for _, o := range core.NewCatalog().Operations() {
		if o.Kind != op.KindCommand || o.Internal || o.Alone {
			continue
		}

		raw, _ := op.Marshal(o.Example)
		example, _ := canon.Parse(raw)
		for _, path := range idPaths(o.Input, nil) {
			given, was := replaceAt(example, path, reference)
			checked, f := op.CheckReferences(o, given, 1)
			if f != nil {
				t.Errorf("%s %v: CheckReferences: %v", o.Name, path, f)
				continue
			}

			// An ID that the example lacks may not fit its other fields.
			logged := given
			if in, f := op.Decode(o, checked); f == nil {
				logged, _ = op.Logged(o, given, in)
			} else if was.Text != "" {
				t.Errorf("%s %v: the example with a reference is refused: %v", o.Name, path, f)
			}

			resolved, f := op.Resolve(o, logged, earlier, feature.NestedResults.Level())
			if _, got := replaceAt(resolved, path, canon.Value{}); f != nil || got.Text != id {
				t.Errorf("%s %v: resolved to %s with the fault %v, want %s", o.Name, path, got.Append(nil), f, id)
			}
		}
	}
}

func runResultsBatch(t *testing.T, as op.Runner, operations string) (results []map[string]any, _ error) {
	t.Helper()
	var items []op.Item
	if err := json.Unmarshal([]byte(operations), &items); err != nil {
		t.Fatal(err)
	}

	reply, err := as.Run(t.Context(), &op.Call{Items: items})
	if err != nil {
		return nil, err
	}

	var out struct{ Results []map[string]any }
	err = json.Unmarshal(reply.Output, &out)
	return out.Results, err
}

const nestedResults = `[
	{"op": "scope.create", "input": {"name": "staff"}},
	{"op": "principal.create", "input": {"kind": "user", "display_name": "Ann"}},
	{"op": "principal.create", "input": {"kind": "user", "display_name": "Bob"}},
	{"op": "scope.add_members", "input": {"id": {"$result": [0, "id"]}, "members": [
		{"principal_id": {"$result": [1, "id"]}, "role": "member"},
		{"principal_id": {"$result": [2, "id"]}, "role": "member"}]}},
	{"op": "object.create", "input": {"type": "note", "data": {"of": {"$result": [0, "id"]}}}},
	{"op": "rule.create", "input": {"name": "plan", "rule_type": "access", "effect": "deny",
		"conditions": {"object_type": " note", "paths": ["plan"], "unless_member_of": {"$result": [0, "id"]}},
		"targets": [
			{"target_type": "principal", "target_id": {"$result": [1, "id"]}},
			{"target_type": "principal", "target_id": {"$result": [2, "id"]}},
			{"target_type": "object", "target_id": {"$result": [4, "id"]}}]}},
	{"op": "rule.bind", "input": {"id": {"$result": [5, "id"]}, "target_type": "scope",
		"target_id": {"$result": [0, "id"]}}}]`

func TestNestedResults(t *testing.T) {
	for name, s := range map[string]*testkit.Solo{"plain": testkit.New(t), "sealed": testkit.NewSealed(t)} {
		root := s.As(s.Root)
		results, err := runResultsBatch(t, root, nestedResults)
		if err != nil {
			t.Fatalf("%s: batch: %v", name, err)
		}

		conditions := results[5]["conditions"].(map[string]any)
		if conditions["unless_member_of"] != results[0]["id"] || conditions["object_type"] != "note" {
			t.Errorf("%s: got the conditions %v, want the scope %v and the type note", name, conditions, results[0]["id"])
		}

		bindings, _ := json.Marshal(s.Call(root, "rule.bindings", `{"id":%q}`, results[5]["id"]))
		for _, i := range []int{0, 1, 2, 4} {
			if id := results[i]["id"].(string); !strings.Contains(string(bindings), `"target_id":"`+id) {
				t.Errorf("%s: rule.bindings returned %s, want the target %s", name, bindings, id)
			}
		}

		if data, _ := json.Marshal(results[4]["data"]); string(data) != `{"of":{"$result":[0,"id"]}}` {
			t.Errorf("%s: the object has the data %s, want them as they were sent", name, data)
		}
	}
}

func TestNestedResultOfTheWrongKindChangesNothing(t *testing.T) {
	s := testkit.New(t)
	wrong := strings.Replace(nestedResults, `member_of": {"$result": [0,`, `member_of": {"$result": [4,`, 1)
	_, err := runResultsBatch(t, s.As(s.Root), wrong)
	testkit.ExpectCode(t, "a batch with an object in unless_member_of", err, fault.ValidationFailed)

	if count := s.Call(s.As(s.Root), "object.count", `{}`)["count"]; count != 0.0 {
		t.Errorf("object.count returned %v, want 0", count)
	}
}

func TestNestedResultsNeedTheirLevel(t *testing.T) {
	s := testkit.At(t, feature.NestedResults.Level()-1)
	_, err := runResultsBatch(t, s.As(s.Root), nestedResults)
	testkit.ExpectCode(t, "a batch with nested references", err, fault.FeatureLevel)
}
