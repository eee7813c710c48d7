package erasure_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/erasure"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/tests/testkit"
)

// eraseWithSuccessor has an administrator erase a subject, with one successor for all the scopes.
func (w *world) eraseWithSuccessor(subject, successor string, scopes ...string) {
	w.t.Helper()
	var successors []doc
	for _, id := range scopes {
		successors = append(successors, doc{"org_id": id, "usr_id": successor})
	}
	id := w.Call(w.Admin(), "erasure.create", doc{"subject_id": subject, "reason": "r", "successors": successors})["id"].(string)
	w.lead()
	w.expect(id, erasure.Erased)
	w.verify()
}

func TestScopesAboveASuccessorNeedOneToo(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	sam, asSam := w.user()
	ann, asAnn := w.user()
	top := w.id(asSam, "scope.create", `{"name":"Top"}`)
	middle := w.id(asSam, "scope.create", `{"name":"Middle","parent_id":%q}`, top)
	below := w.id(asSam, "scope.create", `{"name":"Below","parent_id":%q}`, middle)
	beside := w.id(asSam, "scope.create", `{"name":"$","parent_id":%q}`, top)
	w.do(asSam, "scope.archive", `{"id":%q}`, middle)
	testkit.EqualText(t, w.Refused(fault.SoleOwner, w.Admin(), "erasure.create", erasureWithHeir, sam, below, ann)["scope_ids"], []string{top, middle})
	w.eraseWithSuccessor(sam, ann, top, middle, below)
	w.expectScope(beside, "erased", "archived")
	w.do(asAnn, "scope.freeze", `{"id":%q}`, top)
}

func TestOfferedOwnerIsNotASuccessor(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	sam, asSam := w.user()
	ann, asAnn := w.user()
	scope, archived := w.id(asSam, "scope.create", `{"name":"Club"}`), w.id(asSam, "scope.create", `{"name":"$"}`)
	org := w.id(asSam, "org.create", `{"name":"Acme"}`)
	w.do(asSam, "scope.add_member", membershipInside, scope, ann, "owner")
	w.do(asSam, "scope.add_member", membershipInside, archived, ann, "owner")
	w.do(asSam, "org.add_member", `{"id":%q,"usr_id":%q,"role":"owner"}`, org, ann)
	w.do(asSam, "scope.archive", `{"id":%q}`, archived)
	testkit.EqualText(t, w.do(w.Admin(), "erasure.create", dryRunOf, sam)["needs_successor"], []string{scope, org})
	w.eraseWithSuccessor(sam, ann, scope, org)
	w.expectScope(archived, "erased", "archived")
	testkit.EqualText(t, w.do(asAnn, "offer.list", `{}`)["items"], "[]")
}

func TestSuccessorKeepsAnArchivedScope(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	sam, asSam := w.user()
	ann, asAnn := w.user()
	scope, byDigits := w.id(asSam, "scope.create", `{"name":"Old"}`), w.id(asSam, "scope.create", `{"name":"Club"}`)
	env := w.id(asSam, "environment.create", `{"name":"Try"}`)
	w.do(asSam, "scope.archive", `{"id":%q}`, scope)
	w.do(asSam, "environment.discard", `{"id":%q}`, env)
	w.eraseWithSuccessor(sam, ann, scope, env, strings.TrimPrefix(byDigits, "scp_"))
	w.expectScope(scope, "Old", "archived")
	w.expectScope(byDigits, "Club", "active")
	testkit.EqualText(t, w.do(asAnn, "environment.get", `{"id":%q}`, env)["name"], "Try")
}

func TestUsersSuccessorOutlastsTheArchivingOfItsScope(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	sam, asSam := w.user()
	ann, asAnn := w.user()
	scope := w.id(asSam, "scope.create", `{"name":"Club"}`)
	w.join(asSam, asAnn, scope, ann, "viewer")
	id := w.id(asSam, "erasure.create", erasureWithHeir, sam, scope, ann)
	w.do(asSam, "scope.archive", `{"id":%q}`, scope)
	w.Clock.Advance(7 * 24 * time.Hour)
	w.lead()
	w.expect(id, erasure.Erased)
	w.expectScope(scope, "Club", "archived")
}

func TestSuccessorOfAnUnknownScopeIsRefused(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	sam, asSam := w.user()
	ann, asAnn := w.user()
	const digits = "01890a5d0c1e7000a000000000000001"
	answers := map[string]bool{}
	for _, id := range []string{"scp_" + digits, "env_" + digits, w.id(asAnn, "scope.create", `{"name":"Hidden"}`)} {
		for _, problem := range []doc{
			w.Refused(fault.ValidationFailed, w.Admin(), "erasure.create", erasureWithHeir, sam, id, ann),
			w.Refused(fault.ValidationFailed, asSam, "erasure.create", erasureWithHeir, sam, id, ann),
			w.Refused(fault.ValidationFailed, w.Admin(), "principal.archive", `{"id":%q,"successors":[{"org_id":%q,"usr_id":%q}]}`, sam, id, ann),
		} {
			testkit.EqualText(t, problem["pointer"], "/successors/0/org_id")
			answers[fmt.Sprint(problem)] = true
		}
	}
	testkit.EqualText(t, len(answers), 1)
	w.eraseWithSuccessor(sam, ann, "org_"+digits)
}
