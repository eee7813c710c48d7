package review_test

import (
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/core/access/review"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

// expectPages checks the readers on each page of access.who.
func expectPages(t *testing.T, as op.Runner, in review.WhoInput, want ...[]urn.ID) {
	t.Helper()

	var got [][]urn.ID
	for more := true; more && len(got) <= len(want); {
		page := testkit.Do(t, as, review.Readers.Call, in)
		var readers []urn.ID
		for _, r := range page.Items {
			readers = append(readers, r.PrincipalID)
		}

		if len(readers) > 0 {
			got = append(got, readers)
		}
		in.Cursor = string(page.NextCursor)
		more = page.HasMore
	}

	if !slices.EqualFunc(got, want, slices.Equal) {
		t.Errorf("the pages of access.who have the readers %v, want %v", got, want)
	}
}

func TestPageEndsAtAConnector(t *testing.T) {
	t.Parallel()
	solo, script := testkit.NewScripted(t)
	s := story.New(t, solo)
	id := func(name string) urn.ID { return urn.ID(s.Names[name]) }

	connector := script.NewImporter(id("org"), id("una"))
	s.Names["outgoing"] = string(connector.Outgoing)
	s.Play(`una scope.add_member {"id":"$outgoing","principal_id":"$ada","role":"editor"}
		ada object.create {"type":"note","data":{},"scope_id":"$outgoing"} note=id`)

	in := review.WhoInput{ID: id("note"), Paging: op.Paging{Limit: 1}}
	expectPages(t, solo.Admin(), in, []urn.ID{id("ada")}, []urn.ID{connector.PrincipalID}, []urn.ID{id("una")})
}

// Scopes count for the rows that a page reads, even if they add no reader.
func TestPageEndsAmongManyScopes(t *testing.T) {
	t.Parallel()
	s := sharing{testkit.New(t), t}
	object, scope := s.share()
	s.User("pat")

	var last urn.ID
	for range op.PageScan/2 + 1 { // each has a second row, for the membership of its owner
		last = testkit.Do(t, s.Admin(), tenancy.Create.Call, tenancy.CreateInput{Name: "below", ParentID: scope}).ID
	}
	testkit.Do(t, s.Admin(), tenancy.Add.Call, tenancy.AddInput{ID: last, PrincipalID: "pat"})

	// A further member moves the end of the page by one row, from a scope to a membership or the reverse.
	expectPages(t, s.Admin(), review.WhoInput{ID: object}, []urn.ID{"root"}, []urn.ID{"pat"})
	s.User("sam")
	testkit.Do(t, s.Admin(), tenancy.Add.Call, tenancy.AddInput{ID: scope, PrincipalID: "sam"})
	expectPages(t, s.Admin(), review.WhoInput{ID: object}, []urn.ID{"root", "sam"}, []urn.ID{"pat"})
}

// A node without the audit index searches about 68,000 entries for a page.
func TestHistoryContinuesAfterManyEntries(t *testing.T) {
	t.Parallel()
	solo, script := testkit.NewScripted(t)
	solo.Configure(func(c *gateway.Config) { c.AuditIndex = nil })
	s := sharing{solo, t}
	object, scope := s.share()
	s.User("pat")
	s.Clock.Advance(time.Minute)

	for range 340 {
		script.Change(func(tx *op.Tx) {
			for range 200 {
				tx.Record(op.Record{Action: "update", Entity: op.EntityPrincipal, TargetID: "other"})
			}
		})
	}
	testkit.Do(t, s.Admin(), tenancy.Add.Call, tenancy.AddInput{ID: scope, PrincipalID: "pat"})

	in := review.HistoryInput{PrincipalID: "pat", ObjectID: object}
	first := testkit.Do(t, s.Admin(), review.History.Call, in)
	if len(first.Items) != 1 || !first.HasMore {
		t.Fatalf("the first page of the history is %+v, want the answer at the start and a cursor", first)
	}

	in.Cursor = string(first.NextCursor)
	if got := testkit.Do(t, s.Admin(), review.History.Call, in).Items; len(got) != 1 || !got[0].Allowed {
		t.Errorf("the second page of the history has %+v, want the beginning of the access", got)
	}
}
