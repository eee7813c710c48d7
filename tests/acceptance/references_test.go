//go:build e2e

package acceptance_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/weir-store/weir/jepsen/nemesis"
)

// TestCascade deletes an article with the comments of 100 users, kills the leader during the cascade, and undoes the deletion.
func TestCascade(t *testing.T) {
	startsNodes(t)
	r := newRig(t, nemesis.Options{Binary: filepath.Join(dir, "weir")})
	s := &side{Processes: r.Processes, dir: r.dir}
	s.unstable.Store(true)
	const each = 100
	root := s.root()
	root.must(t, "PUT", "/v1/contracts/comment", object{"schema": object{}, "references": []object{{"path": "data.article", "type": "article", "on_delete": "cascade"}}})
	blog := root.must(t, "POST", "/v1/scopes", object{"name": "Blog"})["id"].(string)
	root.must(t, "PATCH", "/v1/scopes/"+blog, object{"public": object{"read": "users", "share": "users"}})
	author := s.user(t)
	article := author.must(t, "POST", "/v1/objects", object{"type": "article", "data": object{}, "scope_id": blog})["id"].(string)
	comment := object{"type": "comment", "data": object{"article": article, "text": "Thanks!"}}
	for range 100 {
		s.user(t).must(t, "POST", "/v1/objects/bulk", object{"items": slices.Repeat([]object{comment}, each), "scope_id": blog})
	}
	comments := func(want int) string {
		return difference(author.must(t, "GET", "/v1/objects/count?type=comment&scope_id="+blog, nil), object{"count": float64(want)})
	}
	if problem := comments(100 * each); problem != "" {
		t.Fatal(problem)
	}

	leader, began := r.leader(t), time.Now()
	author.ask(t, "DELETE", "/v1/objects/"+article, nil).is(t, 204, "")
	report := fmt.Sprintf("%d comments: the deletion returned after %v", 100*each, time.Since(began))
	noError(t, r.Kill(leader))
	settle(t, func() string { return comments(0) })
	report += fmt.Sprintf(", the cascade ended after %v", time.Since(began))
	noError(t, r.Restart(t.Context(), leader))

	tokenFile := filepath.Join(t.TempDir(), "token")
	noError(t, os.WriteFile(tokenFile, []byte(author.token), 0o600))
	began = time.Now()
	s.weir(t, "undo", "--yes", "--token-file", tokenFile)
	t.Logf("%s, and the undo took %v", report, time.Since(began))
	if problem := comments(100 * each); problem != "" {
		t.Error(problem)
	}
	r.agree(t)
}

// TestRestrictUnderConcurrentWrites lets the clients of one user refer to a few targets and delete them, on all nodes at once.
func TestRestrictUnderConcurrentWrites(t *testing.T) {
	startsNodes(t)
	r := newRig(t, nemesis.Options{Binary: filepath.Join(dir, "weir")})
	s := &side{Processes: r.Processes, dir: r.dir}
	const typ = "part"
	ann := s.user(t)
	s.root().must(t, "PUT", "/v1/contracts/"+typ, object{"schema": object{}, "references": []object{{"path": "data.uses", "type": typ, "on_delete": "restrict"}}})
	const rounds = 60
	var deleted int
	for round := range rounds {
		target := ann.must(t, "POST", "/v1/objects", object{"type": typ, "data": object{}})["id"].(string)
		editable := ann.must(t, "POST", "/v1/objects", object{"type": typ, "data": object{}})["id"].(string)
		calls := []struct {
			method, path string
			body         any
		}{
			{"DELETE", "/v1/objects/" + target, nil},
			{"POST", "/v1/objects", object{"type": typ, "data": object{"uses": target}}},
			{"PUT", "/v1/objects/" + editable, object{"data": object{"uses": []string{target}}}},
		}
		succeeded := make([]bool, len(calls))
		var clients sync.WaitGroup
		for i, c := range calls {
			clients.Go(func() {
				a, err := ann.send(t.Context(), (round+i)%3, c.method, c.path, c.body, "")
				if err != nil || a.status >= 300 && a.status != 409 && a.status != 422 {
					t.Errorf("%s %s: %v, %v", c.method, c.path, a, err)
				}
				succeeded[i] = a.status < 300
			})
		}
		clients.Wait()
		if succeeded[0] == (succeeded[1] || succeeded[2]) {
			t.Fatalf("either the deletion or a reference must win: %v", succeeded)
		}
		if succeeded[0] {
			deleted++
		}
	}
	t.Logf("the deletion won %d of %d rounds", deleted, rounds)
	if failing := ann.ask(t, "POST", "/v1/contracts/"+typ+"/check", object{}).items(t); len(failing) > 0 {
		t.Errorf("dangling references: %v", failing)
	}
}
