package compliance_test

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
)

// TestCoverageReadsEntriesOnce creates many objects in one call, so that all audit entries have the
// same time. The number of reads must be proportional to the number of rows.
func TestCoverageReadsEntriesOnce(t *testing.T) {
	engine := &testkit.Reads{Engine: memdb.New()}
	s := testkit.Over(t, engine)
	testkit.Do(t, s.User("alice"), objects.CreateMany.Call, objects.CreateManyInput{
		Items: slices.Repeat([]objects.CreateInput{{Type: "note", Data: op.JSON(`{}`)}}, 500),
	})
	before := engine.N.Load()
	page, err := compliance.Run.Call(t.Context(), s.Admin(), compliance.RunInput{Checks: "trace_coverage"})
	if err != nil || len(page.Items) != 1 || page.Items[0].Outcome != compliance.Passed || page.Items[0].Checked < 1000 {
		t.Fatalf("%+v %v", page, err)
	}
	if n := engine.N.Load() - before; n > 10*int64(page.Items[0].Checked) {
		t.Errorf("%d reads for %d rows", n, page.Items[0].Checked)
	}
}

// After a clock was set back, all commands have the same time until it has caught up. Pages must
// then read the entries of that time only once.
func TestPagesOfEntriesWithOneTime(t *testing.T) {
	engine := &testkit.Walks{Engine: memdb.New()}
	s := &store{Solo: testkit.Over(t, engine), t: t}
	alice := s.User("alice")
	s.Clock.Advance(-time.Hour)
	in := objects.CreateManyInput{Items: slices.Repeat([]objects.CreateInput{{Type: "note", Data: op.JSON(`{}`)}}, 300)}
	if _, err := objects.CreateMany.Call(t.Context(), alice, in); err != nil {
		t.Fatal(err)
	}
	steps := func(budget int) int {
		before := engine.Steps
		s.inParts(budget)
		return engine.Steps - before
	}
	if whole, parts := steps(1_000_000), steps(200); parts > 2*whole {
		t.Errorf("%d steps in small pages, %d in one", parts, whole)
	}
}

// The independent computation compares each share of an object with each membership, so such rows must end a page early.
func TestPagesOfWidelySharedObjects(t *testing.T) {
	engine := &testkit.Walks{Engine: memdb.New()}
	s := testkit.Over(t, engine)
	alice := s.User("alice")
	s.User("bob")
	note := testkit.Do(t, alice, objects.Create.Call, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)}).ID
	const scopes = 80
	for i := range scopes {
		scope := testkit.Do(t, alice, tenancy.Create.Call, tenancy.CreateInput{Name: "team " + strconv.Itoa(i)}).ID
		testkit.Do(t, alice, tenancy.Add.Call, tenancy.AddInput{ID: scope, PrincipalID: "bob", Role: tenancy.Editor})
		testkit.Do(t, alice, tenancy.Project.Call, tenancy.ProjectInput{ID: scope, ObjectID: note})
	}
	before := engine.Steps
	page, err := compliance.Run.Call(t.Context(), s.Admin(), compliance.RunInput{Checks: "decision_agreement"})
	if steps, all := engine.Steps-before, scopes*scopes*scopes; err != nil || page.NextCursor == "" || steps > all/2 {
		t.Errorf("the first page took %d of %d steps, and has the cursor %q: %v", steps, all, page.NextCursor, err)
	}
}

// Each object that was created alone needs a search in the audit trail, so these searches must end a page.
func TestPagesOfEntriesWithDifferentTimes(t *testing.T) {
	for _, perCall := range []int{1, 2} {
		s := testkit.Over(t, memdb.New())
		alice := s.User("alice")
		in := objects.CreateManyInput{Items: slices.Repeat([]objects.CreateInput{{Type: "note", Data: op.JSON(`{}`)}}, perCall)}
		const calls = 2200
		for range calls {
			s.Clock.Advance(time.Second)
			testkit.Do(t, alice, objects.CreateMany.Call, in)
		}
		page := testkit.Do(t, s.Admin(), compliance.Run.Call, compliance.RunInput{Checks: "trace_coverage"})
		if checked := int(page.Items[0].Checked); checked > 2100*perCall || !page.HasMore {
			t.Errorf("with %d objects in a call, the first page checked %d rows", perCall, checked)
		}
		if all := testkit.Checks(t, s.Admin(), "trace_coverage")[0]; all.Outcome != compliance.Passed || int(all.Checked) < calls*perCall {
			t.Errorf("with %d objects in a call, all pages give %+v", perCall, all)
		}
	}
}

// A report has no further pages, so the searches must not take the place of rows.
func TestReportOfEntriesWithDifferentTimes(t *testing.T) {
	s := testkit.Over(t, memdb.New())
	alice := s.User("alice")
	for range 290 {
		s.Clock.Advance(time.Second)
		testkit.Do(t, alice, objects.Create.Call, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)})
	}
	if r := testkit.Do(t, s.Admin(), compliance.Reporting.Call, compliance.ReportInput{Parts: "checks"}); !r.Complete {
		t.Errorf("the report is incomplete:\n%s", r.Text)
	}
}
