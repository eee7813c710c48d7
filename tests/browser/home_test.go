//go:build e2e

package browser_test

import (
	"net/http"
	"testing"

	"github.com/weir-store/weir/tests/loopback"
)

func TestHomeListsOnlyBranchesWithChanges(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	ann := w.newUser(t, "Ann Hale")
	idle, busy := newProposer(t, ann), newProposer(t, ann)
	busy.ticket(t, object{"title": "Summary"})
	p := newPage(t, w.store)
	p.signInWithKey(ann, "/")
	p.waitFor(`[aria-label=Branches] a[href$="` + busy.branch + `"]`)
	if p.has(`[aria-label=Branches] a[href$="` + idle.branch + `"]`) {
		t.Error("a branch without changes is listed for review")
	}
}

func TestHomeDoesNotListTheEndOfAStreamAsARefusal(t *testing.T) {
	t.Parallel()
	s := newStore(t, 1) // a follower also ends its streams if it loses the leader, which is not recorded as a refusal
	ann := s.newUser(t, "Ann Ives")
	session := ann.withSession(t)
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, ann.node+"/v1/events/stream", http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Authorization", "Bearer "+session.key)
	response, err := loopback.Client.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = response.Body.Close() }() // nothing is read
	if response.StatusCode != http.StatusOK {
		t.Fatalf("the stream has the status %d", response.StatusCode)
	}
	session.must(t, "POST", "/v1/auth/logout", nil)
	until(t, "the end of the stream in the trail", func() bool {
		return len(ann.items(t, "/v1/audit/entries?outcome=denied&operation=event.stream")) > 0
	})
	p := newPage(t, s)
	p.signInWithKey(ann, "/")
	p.waitText("main", "No request by you or about your objects was refused recently")
}
