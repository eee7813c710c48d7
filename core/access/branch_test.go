package access_test

import (
	"testing"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// The write path and the lists do not rely on the decision that admits their call.
func TestDraftIsHiddenBelowTheOperations(t *testing.T) {
	t.Parallel()
	solo, script := testkit.NewScripted(t)
	s := functions.Open(t, solo)
	s.Play(`una object.create {"type":"note","data":{}} note=id
		una environment.create {"name":"b","branch":true,"members":[{"principal_id":"$zoe","role":"editor"}]} b=id
		una+b object.patch {"id":"$note","patch":{"n":1}} draft=draft.id`)
	id := func(name string) urn.ID { return urn.ID(s.Names[name]) }

	script.Change(func(tx *op.Tx) {
		draft, _ := objects.Find(tx, id("draft"))
		tx.Caller = op.Caller{ID: id("zoe")}
		err := access.CheckDraft(tx, &objects.Mutation{Before: draft, After: draft})
		testkit.ExpectCode(t, "a change of a draft whose original is hidden", err, fault.NotFound)
	})

	script.View(func(v *op.View) {
		for org, want := range map[urn.ID]bool{"": true, id("org"): false} {
			walk := access.Authorizer{}.Visible(v, op.ObjectQuery{
				Principal: id("una"), Time: v.Time, OrgID: org, HomeID: objects.HomeOf(id("b")), Homed: op.OnlyHomed, Drafts: true,
			})
			if got := walk.Next(); got != want {
				t.Errorf("a list for the organization %q has the draft: %t, want %t", org, got, want)
			}
			walk.Close()
		}
	})
}
