//go:build e2e

package acceptance_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/jepsen/nemesis"
)

func TestReferencesGuide(t *testing.T) {
	shareCluster(t)
	expect(t, runCommands(t, "references.md"), "/data/article", "refused\n", "restrict", "still in use\n", "undone: 2 objects", "comment")
}

func TestModellingGuide(t *testing.T) {
	shareCluster(t)
	expect(t, runCommands(t, "modelling.md"), `"title":"Raft"`, `"favourite:data.article":{"count":1}`, `"stock":0`, "sold out\n", "consensus", "not for authors\n",
		"undone: 3 objects", "comment", "favourite")
}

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
