package branch_test

import (
	"testing"

	"github.com/weir-store/weir/tests/heap"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

func TestMain(m *testing.M) {
	heap.Tune()
	m.Run()
}

// world has the scope team of zoe, in which ada is an admin and pat a viewer, with two tickets of zoe. ada owns the branch b, in which
// zoe is an admin, and pat and otto are editors. otto reads no ticket, and eve is a stranger.
const world = `zoe scope.create {"name":"team"} team=id
zoe scope.add_member {"id":"$team","principal_id":"$ada","role":"admin"}
zoe scope.add_member {"id":"$team","principal_id":"$pat","role":"viewer"}
zoe object.create {"type":"ticket","data":{"title":"one","status":"open","n":1,"who":{"a":1}},"scope_id":"$team","level":"admin"} one=id
zoe object.create {"type":"ticket","data":{"title":"two","status":"open"},"scope_id":"$team","level":"admin"} two=id
ada environment.create {"name":"b","branch":true} b=id home=scope_id -> branch=true expires_at=
ada scope.add_member {"id":"$home","principal_id":"$zoe","role":"admin"}
ada scope.add_member {"id":"$home","principal_id":"$pat","role":"editor"}
ada scope.add_member {"id":"$home","principal_id":"$otto","role":"editor"}`

func newWorld(t *testing.T, solo *testkit.Solo) *story.Store {
	t.Helper()
	s := story.New(t, solo)
	s.Play(world)
	return s
}

func TestDrafts(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/drafts.txt", newWorld)
}

func TestReviews(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/reviews.txt", newWorld)
}

func TestMerges(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/merges.txt", newWorld)
}
