//go:build e2e

package acceptance_test

import (
	"bytes"
	"strings"
	"testing"
)

// create returns an item of a batch that creates an object.
func create(n int) object {
	return object{"op": "object.create", "input": object{"type": "note", "data": object{"n": n}}}
}

// share returns an item of a batch that shares the result of item k.
func share(k int, scope string) object {
	return object{"op": "scope.project", "input": object{"id": scope, "object_id": object{"$result": []any{k, "id"}}, "level": "read"}}
}

// owns counts the objects of a user, which fit on one page.
func (p person) owns(t *testing.T) int {
	t.Helper()
	return len(p.ask(t, "GET", "/v1/objects?owned_only=true", nil).items(t))
}

func TestBatches(t *testing.T) {
	shareCluster(t)
	alice, bob := newcomer(t, "alice"), newcomer(t, "bob")
	scope := alice.scope(t, "")
	alice.add(t, scope, bob, "viewer")
	got := alice.must(t, "POST", "/v1/batch", object{"operations": []object{create(1), create(2), share(1, scope)}})
	results, _ := got["results"].([]any)
	if len(results) != 3 {
		t.Fatalf("the batch gives %v", got)
	}
	shared := results[1].(object)["id"].(string)
	for node := range 3 {
		if a := bob.at(t, node, "GET", "/v1/objects/"+shared, nil); a.status != 200 {
			t.Errorf("the shared object: %v", a)
		}
	}
	if n := alice.owns(t); n != 2 {
		t.Errorf("there are %d objects", n)
	}
	data := object{"ref": object{"$result": []any{0, "id"}}}
	kept := alice.must(t, "POST", "/v1/batch", object{"operations": []object{create(5), {"op": "object.create", "input": object{"type": "n", "data": data}}}})
	if ref := kept["results"].([]any)[1].(object)["data"].(object)["ref"]; ref.(object)["$result"] == nil {
		t.Errorf("$result inside data became %v", ref)
	}
}

func TestBatchPutsNewIDsIntoData(t *testing.T) {
	shareCluster(t)
	alice := newcomer(t, "alice")

	line := create(2)
	line["ids"] = object{"/data/invoice": 0}
	for node := range 3 {
		a := alice.at(t, node, "POST", "/v1/batch", object{"operations": []object{create(1), line}})
		results, _ := a.good(t)["results"].([]any)
		if len(results) != 2 || results[1].(object)["data"].(object)["invoice"] != results[0].(object)["id"] {
			t.Errorf("the batch at node %d gives %v, want a line with the ID of the first object", node, a)
		}
	}

	for _, ids := range []any{[]string{"/data/invoice"}, object{"/data/invoice": "0"}, object{"/data/invoice": 0.5}} {
		line["ids"] = ids
		if a := alice.ask(t, "POST", "/v1/batch", object{"operations": []object{create(1), line}}); a.status != 422 {
			t.Errorf("the batch with the ids %v gives %v, want 422", ids, a)
		}
	}
}

func TestBatchesFailAsOne(t *testing.T) {
	shareCluster(t)
	alice, bob := newcomer(t, "alice"), newcomer(t, "bob")
	scope, shared := alice.scope(t, ""), alice.note(t, object{})
	foreign := bob.scope(t, "")
	rows := []struct {
		name  string
		third any
		// status and code are the expected result of the third item alone.
		status int
		code   string
		index  int64
	}{
		{"a scope that is not hers", share(1, foreign), 404, "not-found", 2},
		{"a stale version", object{"op": "object.update", "input": object{"id": shared, "data": object{}, "version": 7}}, 409, "version-conflict", 2},
		{"an unknown field", object{"op": "object.create", "input": object{"type": "n", "data": object{}, "x": 1}}, 422, "validation-failed", 2},
		{"a result of later", share(2, scope), 422, "-", 2},
		{"a result that is no id", object{"op": "scope.project", "input": object{"id": scope, "object_id": object{"$result": []any{0, "type"}}}}, 422, "-", 2},
		{"an unknown operation", object{"op": "object.fly", "input": object{}}, 422, "-", 2},
		{"a query", object{"op": "object.list", "input": object{}}, 422, "-", 2},
		{"an operation of the system", object{"op": "audit.checkpointed", "input": object{}}, 422, "-", 2},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			a := alice.ask(t, "POST", "/v1/batch", object{"operations": []any{create(3), create(4), row.third}})
			code := row.code
			if code == "-" {
				code = a.code(t)
			}
			a.is(t, row.status, code)
			p := a.decode(t)
			if place := a.place(t); num(p["index"]) != row.index && !strings.HasPrefix(place, "/operations/2") {
				t.Errorf("%v names neither index nor place", a)
			}
			if n := alice.owns(t); n != 1 {
				t.Errorf("there are %d objects after a batch that failed", n)
			}
		})
	}
}

func TestBatchesRepeated(t *testing.T) {
	shareCluster(t)
	alice := newcomer(t, "alice")
	key := random()
	in := object{"operations": []object{create(6), create(7)}}
	first := alice.ask(t, "POST", "/v1/batch", in, "Idempotency-Key", key)
	again := alice.ask(t, "POST", "/v1/batch", in, "Idempotency-Key", key)
	if first.status != 200 || !bytes.Equal(first.body, again.body) || alice.owns(t) != 2 {
		t.Errorf("%v, then %v; %d objects", first, again, alice.owns(t))
	}
	alice.ask(t, "POST", "/v1/batch", object{"operations": []object{}}).is(t, 422, "validation-failed")
	many := make([]object, 101)
	for i := range many {
		many[i] = create(i)
	}
	if a := alice.ask(t, "POST", "/v1/batch", object{"operations": many}); a.status != 422 {
		t.Errorf("101 operations: %v", a)
	}
}
