//go:build e2e

package acceptance_test

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// lacks checks that the call was denied and that the problem names the missing permission.
func (a answer) lacks(t *testing.T, permission string) {
	t.Helper()
	a.is(t, 403, "permission-denied")
	if missing, _ := a.decode(t)["missing_permissions"].([]any); !slices.Contains(missing, any(permission)) {
		t.Errorf("%v; want %s among the missing permissions", a, permission)
	}
}

// Administration requires a permission, from a role or directly. Administrators have no access
// to objects of others.
func TestA1_04AdministrationTakesItsPermission(t *testing.T) {
	shareCluster(t)
	ann := newcomer(t, "ann")
	ann.ask(t, "GET", "/v1/admin/users", nil).lacks(t, "user.read")
	root().must(t, "PUT", "/v1/admin/users/"+ann.id+"/roles/support", object{"reason": "first line"})
	for node := range 3 {
		ann.at(t, node, "GET", "/v1/admin/users?count=exact&order=-id&limit=1", nil).good(t)
		ann.at(t, node, "GET", "/v1/admin/nodes", nil).lacks(t, "ops.read")
	}
	if roles := ann.must(t, "GET", "/v1/auth/me", nil)["roles"].([]any); !slices.Equal(roles, []any{"user", "support"}) {
		t.Errorf("her roles are %v", roles)
	}
	owner, bob, eve := newcomer(t, "owner"), newcomer(t, "bob"), newcomer(t, "eve")
	scope, id := owner.scope(t, ""), owner.note(t, object{})
	owner.add(t, scope, bob, "viewer")
	owner.project(t, scope, id, "read")
	change := object{"data": object{"a": 1}}
	owner.ask(t, "PUT", "/v1/objects/"+id, change).is(t, 200, "")
	bob.ask(t, "PUT", "/v1/objects/"+id, change).is(t, 403, "permission-denied")
	eve.ask(t, "PUT", "/v1/objects/"+id, change).is(t, 404, "not-found")
}

// A permission revoked on one node is ineffective on the others with the next call, whether by
// removing a role from a user, changing a role, or a rollback.
func TestA1_04RolesEndEverywhereAtOnce(t *testing.T) {
	shareCluster(t)
	ann := newcomer(t, "ann")
	name := "desk-" + random()[:8]
	of, desk := "/v1/admin/users/"+ann.id+"/roles/"+name, "/v1/admin/roles/"+name
	root().must(t, "POST", "/v1/admin/roles", object{"name": name, "permissions": []string{"user.read"}})
	sees := func(yes bool) {
		t.Helper()
		for node := range 3 {
			a := ann.at(t, node, "GET", "/v1/admin/users/"+ann.id, nil)
			if yes {
				a.good(t)
			} else {
				a.lacks(t, "user.read")
			}
		}
	}
	for round := range 10 {
		root().at(t, round%3, "PUT", of, object{}).good(t)
		sees(true)
		root().at(t, round%3, "DELETE", of+"?reason=over", nil).is(t, 204, "")
		sees(false)
	}
	root().must(t, "PUT", of, object{})
	sees(true)
	root().at(t, 0, "PATCH", desk, object{"permissions": []string{"user.unlock"}}).good(t)
	sees(false)
	root().at(t, 1, "PATCH", desk, object{"permissions": []string{"user.read"}}).good(t)
	sees(true)
	root().at(t, 2, "DELETE", desk, nil).is(t, 204, "")
	sees(false)
}

// All administrative routes reject callers without permission, for any target.
func TestA1_04EachRouteOfAdministration(t *testing.T) {
	shareCluster(t)
	ann := user(t, "ann")
	n := 0
	for _, r := range routes(t) {
		if !strings.HasPrefix(r.path, "/v1/admin/") {
			continue
		}
		n++
		t.Run(r.method+" "+r.path, func(t *testing.T) {
			for _, values := range []map[string]string{nil, {"id": ann.id}} {
				if strings.Contains(r.path, "/users/") || values == nil {
					a := ann.ask(t, r.method, r.fill(values)+r.query(), r.input())
					a.is(t, 403, "permission-denied")
					if a.decode(t)["missing_permissions"] == nil {
						t.Errorf("%v names no permission", a)
					}
				}
			}
		})
	}
	if n < 30 {
		t.Errorf("the document has %d routes of administration", n)
	}
	for _, path := range []string{
		"users", "users/" + ann.id, "users/" + ann.id + "/roles", "users/" + ann.id + "/sessions", "users/" + ann.id + "/api-keys",
		"tenants", "roles", "roles/admin", "permissions", "nodes", "config", "diagnostics", "checks", "audit/entries", "audit/verify?from=1&to=2",
	} {
		root().ask(t, "GET", "/v1/admin/"+path, nil).good(t)
	}
}

// Administrators of API keys have no access to the data of others: a key that they create for
// a user is invalid until the user accepts it.
func TestA1_06KeysForOthersWaitForTheirOwner(t *testing.T) {
	shareCluster(t)
	keeper, ann, eve := newcomer(t, "keeper"), newcomer(t, "ann"), newcomer(t, "eve")
	note, name := ann.note(t, object{"secret": 1}), "keys-"+random()[:8]
	root().must(t, "POST", "/v1/admin/roles", object{"name": name, "permissions": []string{"apikey.manage"}})
	root().must(t, "PUT", "/v1/admin/users/"+keeper.id+"/roles/"+name, object{})
	wanted := object{"name": "backup", "scopes": []string{"object.read"}, "owner": ann.id}
	eve.ask(t, "POST", "/v1/auth/api-keys", wanted).lacks(t, "apikey.manage")
	made := keeper.must(t, "POST", "/v1/auth/api-keys", wanted)
	program, path := person{token: made["key"].(string)}, "/v1/auth/api-keys/"+made["id"].(string)
	program.everywhere(t, "GET", "/v1/objects/"+note, nil, 401, "api-key-invalid")
	program.ask(t, "POST", path+"/accept", nil).is(t, 401, "api-key-invalid")
	for _, other := range []person{keeper, eve} {
		other.ask(t, "POST", path+"/accept", nil).is(t, 404, "not-found")
	}
	offers := ann.ask(t, "GET", "/v1/auth/api-keys", nil).items(t)
	if !slices.ContainsFunc(offers, func(k object) bool {
		return k["id"] == made["id"] && k["status"] == "pending" && k["offered_by"] == keeper.id
	}) {
		t.Errorf("ann is offered %v", offers)
	}
	ann.must(t, "POST", path+"/accept", nil)
	program.everywhere(t, "GET", "/v1/objects/"+note, nil, 200, "")
	keeper.ask(t, "POST", path+"/rotate", object{}).is(t, 404, "not-found")
	path = "/v1/auth/api-keys/" + keeper.must(t, "POST", "/v1/auth/api-keys", wanted)["id"].(string)
	ann.ask(t, "DELETE", path, nil).is(t, 204, "")
	ann.ask(t, "POST", path+"/accept", nil).is(t, 409, "precondition-failed")
}

// A temporary cluster administrator has no permissions after the end.
func TestA1_04AdministrationForATimeEnds(t *testing.T) {
	shareCluster(t)
	guest, ann := newcomer(t, "guest"), newcomer(t, "ann")
	of := "/v1/admin/users/" + guest.id + "/roles/admin"
	root().must(t, "PUT", of, object{"expires_at": time.Now().Add(time.Hour).UTC().Format(time.RFC3339)})
	guest.must(t, "GET", "/v1/admin/users/"+ann.id, nil)
	guest.ask(t, "PUT", of, object{}).lacks(t, "cluster.admin")
	guest.ask(t, "POST", "/v1/principals/"+ann.id+"/permissions", object{"permission": "cluster.admin"}).lacks(t, "cluster.admin")
	guest.ask(t, "POST", "/v1/admin/roles", object{"name": "mine-" + random()[:8], "permissions": []string{"user.write"}}).lacks(t, "user.write")
	guest.ask(t, "POST", "/v1/objects/"+ann.note(t, object{})+"/transfer", object{"owner_id": guest.id}).lacks(t, "cluster.admin")
	key := guest.must(t, "POST", "/v1/principals/"+ann.id+"/keys", object{"name": "mine"})["token"].(string)
	person{token: key}.everywhere(t, "GET", "/v1/me", nil, 401, "api-key-invalid")
}

// Granting a role requires a recent login, and revoking one ends the user's sessions.
func TestA1_04SessionsAndRoles(t *testing.T) {
	shareCluster(t)
	email := someone(t)
	ann, _ := login(t, email, goodPassword)
	of := "/v1/admin/users/" + ann.id + "/roles/admin"
	root().must(t, "PUT", of, object{})
	ann.must(t, "PUT", "/v1/admin/users/"+newcomer(t, "bob").id+"/roles/auditor", object{})
	root().ask(t, "DELETE", of, nil).is(t, 204, "")
	ann.everywhere(t, "GET", "/v1/auth/me", nil, 401, "session-revoked")
}
