//go:build e2e

package acceptance_test

import (
	"net/url"
	"strings"
	"testing"
)

// tenant is an organization that owns the objects of its members.
type tenant struct {
	id, membership string
	member         person
	// key is a key of the owner that is restricted to the organization.
	key person
}

func (p person) tenant(t *testing.T) tenant {
	t.Helper()
	x := tenant{id: p.must(t, "POST", "/v1/orgs", object{"owns_objects": true})["org"].(object)["id"].(string), member: user(t, "member")}
	x.membership = p.must(t, "POST", "/v1/orgs/"+x.id+"/members", object{"usr_id": x.member.id, "role": "admin"})["id"].(string)
	x.member.acceptOffers(t)
	x.key = person{id: p.id, token: p.must(t, "POST", "/v1/principals/"+p.id+"/keys", object{"name": "k", "org_id": x.id})["token"].(string)}
	return x
}

func TestA6_01ObjectsBelongToTheTenant(t *testing.T) {
	shareCluster(t)
	owner, note := user(t, "owner"), object{"type": "note", "data": object{}}
	a, b := owner.tenant(t), owner.tenant(t)
	made := a.member.ask(t, "POST", "/v1/objects", note)
	if made.status != 201 || made.decode(t)["org_id"] != a.id {
		t.Fatalf("%v; want 201 with the org_id %s", made, a.id)
	}
	inA, inB := a.key.note(t, object{}), b.key.note(t, object{})
	a.member.project(t, a.id, made.decode(t)["id"].(string), "read")
	if personal := b.member.must(t, "POST", "/v1/objects", note, "Weir-Org", "none"); personal["org_id"] != nil {
		t.Errorf("a personal object: %v", personal)
	}
	a.key.ask(t, "POST", "/v1/objects", note, "Weir-Org", b.id).is(t, 400, "malformed-request")
	for node := range 3 {
		for _, path := range []string{"/v1/objects", "/v1/access/visible", "/v1/audit/entries?actor_id=" + owner.id} {
			if both := string(owner.at(t, node, "GET", path, nil).body); !strings.Contains(both, inA) || !strings.Contains(both, inB) {
				t.Errorf("%s without an organization: %s", path, both)
			}
			for _, got := range []answer{b.key.at(t, node, "GET", path, nil), owner.at(t, node, "GET", path, nil, "Weir-Org", b.id)} {
				if text := string(got.body); !strings.Contains(text, inB) || strings.Contains(text, inA) || strings.Contains(text, a.id) {
					t.Errorf("%v; want only %s", got, inB)
				}
			}
		}
		for caller, want := range map[person]int{owner: 3, a.key: 2, b.key: 1} {
			if got := caller.at(t, node, "GET", "/v1/objects/count", nil); int(num(got.good(t)["count"])) != want {
				t.Errorf("%v; want %d", got, want)
			}
		}
	}
}

func TestA6_02ForeignObjectsAreNotFound(t *testing.T) {
	shareCluster(t)
	const unknown = "obj_01890a5d0c1e7000a0000000000000ff"
	owner := user(t, "owner")
	a, b := owner.tenant(t), owner.tenant(t)
	foreign := a.key.note(t, object{})
	owner.everywhere(t, "GET", "/v1/objects/"+foreign, nil, 200, "") // each node caches the response
	for i, r := range []struct{ method, path, body, ifMatch string }{
		{"GET", "/v1/objects/ID", "", ""},
		{"PUT", "/v1/objects/ID", `{"data":{}}`, `"7"`},
		{"PATCH", "/v1/objects/ID", `{"a":1}`, `"1"`},
		{"DELETE", "/v1/objects/ID", "", ""},
		{"POST", "/v1/objects/ID/restore", `{}`, ""},
		{"GET", "/v1/objects/ID/access", "", ""},
		{"POST", "/v1/scopes/" + b.id + "/projections", `{"object_id":"ID"}`, ""},
		{"POST", "/v1/shares", `{"object_type":"obj","object_id":"ID","relation":"viewer","expires_in":60}`, ""},
		{"GET", "/v1/tuples?object_type=obj&object_id=ID", "", ""},
		{"POST", "/v1/rollbacks", `{"target":"ID","at":"1"}`, ""},
		{"POST", "/v1/batch", `{"operations":[{"op":"object.delete","input":{"id":"ID"}}]}`, ""},
	} {
		for j, s := range []stranger{{person: b.member}, {person: b.key}, {person: owner, header: header{"Weir-Org", b.id}}} {
			ask := func(id string) answer {
				var body any
				if r.body != "" {
					body = strings.ReplaceAll(r.body, "ID", id)
				}
				more := append(header{"If-Match", r.ifMatch}, s.header...)
				if r.method == "PATCH" {
					more = append(more, "Content-Type", "application/merge-patch+json")
				}
				return s.at(t, (i+j)%3, r.method, strings.ReplaceAll(r.path, "ID", id), body, more...)
			}
			got, want := ask(foreign), ask(unknown)
			got.is(t, 404, "not-found")
			if got.blind() != want.blind() {
				t.Errorf("%s\nfor an unknown ID:\n%s", got.blind(), want.blind())
			}
		}
	}

	// Neither a stored response nor a cursor crosses over to the other organization.
	note, once := object{"type": "note", "data": object{}}, random()
	a.key.must(t, "POST", "/v1/objects", note, "Idempotency-Key", once)
	if got := b.key.ask(t, "POST", "/v1/objects", note, "Idempotency-Key", once); got.code(t) != "idempotency-key-reused" {
		t.Errorf("%v; want idempotency-key-reused", got)
	}
	next := "/v1/objects?limit=1&cursor=" + url.QueryEscape(a.key.must(t, "GET", "/v1/objects?limit=1", nil)["next_cursor"].(string))
	a.key.must(t, "GET", next, nil)
	b.key.everywhere(t, "GET", next, nil, 400, "invalid-cursor")
}

func TestA6_02FormerMembersLoseTheirObjects(t *testing.T) {
	shareCluster(t)
	owner := user(t, "owner")
	x := owner.tenant(t)
	path := "/v1/objects/" + x.member.note(t, object{})
	x.member.everywhere(t, "GET", path, nil, 200, "")
	owner.must(t, "POST", "/v1/memberships/"+x.membership+"/admin-remove", nil)
	x.member.everywhere(t, "GET", path, nil, 404, "not-found")
	x.member.everywhere(t, "DELETE", path, nil, 404, "not-found")
	owner.ask(t, "POST", path+"/transfer", object{"owner_id": "root"}).is(t, 409, "org-mismatch")
	owner.must(t, "POST", path+"/transfer", object{"owner_id": owner.id})
	owner.everywhere(t, "GET", path, nil, 200, "")
}
