package acceptance_test

import (
	"context"
	"errors"
	"io/fs"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestMainJob does the five minutes of the README on three nodes, and kills the leader before the object is unshared.
func TestMainJob(t *testing.T) {
	dependOnSource(t)
	alice, bob := newcomer(t, "alice"), newcomer(t, "bob")
	note, scope := alice.note(t, object{"title": "draft"}), alice.scope(t, "")
	route := "/v1/objects/" + note
	reads := func(p person, nodes ...int) {
		t.Helper()
		for _, node := range nodes {
			if a := p.at(t, node, "GET", route, nil); a.good(t)["data"].(object)["title"] != "draft" {
				t.Error(a)
			}
		}
	}
	bob.everywhere(t, "GET", route, nil, 404, "not-found")
	alice.add(t, scope, bob, "viewer")
	alice.project(t, scope, note, "read")
	reads(bob, 0, 1, 2)
	bob.everywhere(t, "PUT", route, object{"data": object{}}, 403, "permission-denied")

	query := "/v1/objects?" + url.Values{"scope_id": {scope}, "filter": {"data.title LIKE 'dr%'"}}.Encode()
	if found := bob.ask(t, "GET", query, nil).items(t); len(found) != 1 {
		t.Errorf("the query finds %v", found)
	}

	victim := awaitLeader(t)
	if err := cluster.Kill(victim); err != nil {
		t.Fatal(err)
	}
	first, second := (victim+1)%3, (victim+2)%3
	for _, node := range []int{first, second} {
		until(t, "a read under the next leader", func(ctx context.Context) bool {
			a, err := send(ctx, node, bob.token, "GET", route, nil, nil)
			return err == nil && a.status == 200
		})
	}
	alice.at(t, first, "DELETE", "/v1/scopes/"+scope+"/projections/"+note, nil).is(t, 204, "")
	bob.at(t, second, "GET", route, nil).is(t, 404, "not-found")
	if err := errors.Join(cluster.Start(victim), cluster.Ready(t.Context(), victim)); err != nil {
		t.Fatal(err)
	}
	bob.everywhere(t, "GET", route, nil, 404, "not-found")
	reads(alice, 0, 1, 2)

	entries := root().ask(t, "GET", "/v1/audit/entries?target_id="+note, nil).items(t)
	for actor, outcome := range map[string]string{alice.id: "ok", bob.id: "denied"} {
		if !slices.ContainsFunc(entries, func(e object) bool { return e["actor_id"] == actor && e["outcome"] == outcome }) {
			t.Errorf("the audit trail has no entry of %s with the outcome %s: %v", actor, outcome, entries)
		}
	}
	sameHeads(t)
}

// dependOnSource lists the folders of the module. go test then does not use a cached result after a change of the program, which
// this package does not import.
func dependOnSource(t *testing.T) {
	t.Helper()
	err := filepath.WalkDir("../..", func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && path != "../.." && (strings.HasPrefix(d.Name(), ".") || d.Name() == "testdata") {
			return fs.SkipDir
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
