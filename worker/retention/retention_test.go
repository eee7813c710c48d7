package retention_test

import (
	"flag"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/lifecycle"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/retentiontest"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/retention"
	"github.com/weir-store/weir/worker/runner"
)

var retentionMany = flag.Int("objects", 1200, "the number of old objects in TestManyObjects")

func TestManyObjects(t *testing.T) {
	t.Parallel()
	w := retentiontest.New(t)
	old := w.Create(w.Alice, objects.CreateInput{Type: "log"}, *retentionMany)
	held, racing, heldLater := old[0], old[1], old[2]
	testkit.Do(t, w.Admin(), audit.Place.Call, audit.PlaceInput{Name: "first", TargetID: held})
	deletes, purges := w.Rule(w.Admin(), "delete", ""), w.Rule(w.Admin(), "purge", "")
	w.Clock.Advance(retentiontest.Day + time.Hour)
	young := w.Create(w.Alice, objects.CreateInput{Type: "log"}, 1)[0]
	if p := testkit.Do(t, w.Admin(), lifecycle.PreviewRule.Call, deletes); int(p.Count) != min(*retentionMany-1, 100_000) || p.Held != 1 || len(p.SampleIDs) > 0 {
		t.Errorf("%+v", p)
	}

	step := w.Plan(deletes)
	testkit.Do(t, w.Alice, objects.Update.Call, objects.UpdateInput{ID: racing, Data: op.JSON(`{"n":1}`)})
	testkit.Do(t, w.Admin(), audit.Place.Call, audit.PlaceInput{Name: "second", TargetID: heldLater})
	testkit.Do(t, w.Gateway.System(), lifecycle.Step.Call, *step)
	began := time.Now()
	w.Finish()
	t.Log("deleted in", time.Since(began))
	last := testkit.Do(t, w.Admin(), lifecycle.PreviewRule.Call, deletes).LastRun
	testkit.EqualText(t, []uint64{last.Count, last.Held}, []int{*retentionMany - 3, 2})
	for _, id := range []urn.ID{held, racing, heldLater, young} {
		testkit.EqualText(t, w.Header(id).Lifecycle, objects.Active)
	}
	testkit.Do(t, w.Admin(), lifecycle.Run.Call, deletes)
	entries, _ := runner.Read(w.Gateway, audit.Size)
	w.Finish()
	after, _ := runner.Read(w.Gateway, audit.Size)
	testkit.EqualText(t, after, entries)

	testkit.Do(t, w.Admin(), rules.Archive.Call, rules.RuleInput{ID: deletes.ID})
	w.Clock.Advance(retentiontest.Day + time.Hour)
	step = w.Plan(purges)
	testkit.Do(t, w.Alice, objects.Restore.Call, objects.RestoreInput{ID: old[3]})
	testkit.Do(t, w.Gateway.System(), lifecycle.Step.Call, *step)
	began = time.Now()
	w.Finish()
	t.Log("purged in", time.Since(began))
	testkit.EqualText(t, testkit.Do(t, w.Admin(), lifecycle.PreviewRule.Call, purges).LastRun.Count, *retentionMany-4)
	testkit.EqualText(t, w.Rows("content_key"), 5)
}

func TestTasksDeleteAndThenPurge(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := retentiontest.New(t)
		id := w.Versioned(2, "")
		w.Clock.Advance(5 * retentiontest.Day)
		w.Rule(w.Admin(), "delete", "")
		w.Rule(w.Admin(), "purge", "")
		w.Lead(retention.Task(w.Gateway), retention.Sweeper(w.Gateway))
		after := func(d time.Duration, want string) {
			t.Helper()
			<-time.After(d)
			h := w.Header(id)
			testkit.EqualText(t, fmt.Sprint(h.Lifecycle, " ", h.ErasedAt != 0, " ", w.Rows("purge_removal")), want)
		}

		after(23*time.Hour, "active false 0")
		after(2*time.Hour, "tombstoned false 0")
		testkit.Do(t, w.Admin(), system.Pause.Call, system.PauseInput{})
		after(3*retentiontest.Day, "tombstoned false 0")
		testkit.Do(t, w.Admin(), system.Resume.Call, system.PauseInput{})
		after(time.Minute, "tombstoned true 0")
	})
}

// One owner has two organizations with much work, and the rule of the cluster fails.
func TestRetentionTenantsTakeTurns(t *testing.T) {
	t.Parallel()
	w := retentiontest.New(t)
	w.Versioned(2, "")
	w.Rule(w.Admin(), "cool", "")
	tenant := func(as op.Runner, n int) []urn.ID {
		id := testkit.Do(t, as, org.Create.Call, org.CreateInput{}).Org.ID
		w.Rule(as, "delete", id)
		return w.Create(retentiontest.InOrg(as, id), objects.CreateInput{Type: "note"}, n)
	}

	large, small := w.User("usr_01890a5d0c1e7000a0000000000000b1"), w.User("usr_01890a5d0c1e7000a0000000000000b2")
	first, second, other := tenant(large, 501), tenant(large, 1), tenant(small, 1)
	w.Clock.Advance(2 * retentiontest.Day)
	w.Files.Down.Store(true)
	if worked, _, err := retention.NewRounds(w.Gateway).Next(t.Context()); !worked || !fault.Is(err, fault.DependencyUnavailable) {
		t.Fatal(worked, err)
	}

	var got []string
	for _, id := range []urn.ID{first[0], first[500], second[0], other[0]} {
		got = append(got, w.Header(id).Lifecycle)
	}

	testkit.EqualText(t, got, "[tombstoned active active tombstoned]")
}
