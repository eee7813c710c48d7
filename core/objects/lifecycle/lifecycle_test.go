package lifecycle_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/objects/lifecycle"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/secrets/leak"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/tests/fixture/retentiontest"
	"github.com/weir-store/weir/tests/testkit"
)

// The objects are too few for the other limits of a step. The targets of another rule, bound after the plan, use up its work.
// The records of the holds must fit into a command that gives away the most objects, and into its rollback.
func TestAFullPageOfHeldObjectsIsTransferred(t *testing.T) {
	t.Parallel()
	w := retentiontest.New(t)
	bob := w.User("bob")
	last := w.Create(w.Alice, objects.CreateInput{Type: "log"}, 500)[499]
	for i := range 20 {
		w.Call(w.Admin(), "hold.place", `{"name":"case-%d","actor_id":"alice"}`, i)
	}
	transfer := op.Call{Op: "object.transfer_all", RequestID: "transfer"}
	testkit.Call(t, w.Alice, transfer, `{"previous_owner_id":"alice","owner_id":"bob"}`)
	w.Call(w.Admin(), "hold.place", `{"name":"bob","actor_id":"bob"}`)
	w.Call(bob, "rollback.create", `{"request_id":"transfer"}`)
	for i := range 20 {
		w.Call(w.Admin(), "hold.release", `{"name":"case-%d"}`, i)
	}
	w.Call(w.Alice, "object.delete", `{"id":%q}`, last)
	w.Refused(fault.LegalHold, w.Alice, "object.purge", `{"id":%q}`, last)
}

func TestStepEndsWhenItsWorkIsUsedUp(t *testing.T) {
	t.Parallel()
	const n = 200
	w := retentiontest.New(t)
	una := w.User("usr_01890a5d0c1e7000a0000000000000b1")
	id := testkit.Do(t, una, org.Create.Call, org.CreateInput{}).Org.ID
	rule := w.Rule(una, "delete", id)
	all := w.Create(retentiontest.InOrg(una, id), objects.CreateInput{Type: "note"}, n)
	testkit.Do(t, w.Admin(), audit.Place.Call, audit.PlaceInput{Name: "hold", TargetID: all[0]})
	w.Clock.Advance(2 * retentiontest.Day)
	step := w.Plan(rule)
	conditions := op.JSON(`{"retention":{"action":"delete","after_days":9}}`)
	longer := testkit.Do(t, una, rules.Create.Call, rules.CreateInput{Name: "longer", Type: rules.TypeRetention, Effect: rules.Deny, Conditions: conditions, ScopeID: id})
	for range 40 {
		scope := testkit.Do(t, una, tenancy.Create.Call, tenancy.CreateInput{Name: "empty", ParentID: id}).ID
		testkit.Do(t, una, rules.Bind.Call, rules.BindInput{ID: longer.ID, TargetType: rules.TargetScope, TargetID: string(scope)})
	}

	first := testkit.Do(t, w.Gateway.System(), lifecycle.Step.Call, *step)
	if first.Count == 0 || int(first.Count) >= len(step.Items)-1 {
		t.Fatalf("the first step deleted %d of %d objects", first.Count, len(step.Items))
	}

	causes := w.WatchCauses(lifecycle.Step.Name)
	w.Finish()
	last := testkit.Do(t, una, lifecycle.PreviewRule.Call, rule).LastRun
	testkit.EqualText(t, []any{last.Count, last.Held, w.Header(all[n-1]).Lifecycle, slices.Compact(causes())}, []any{n - 1, 1, "tombstoned", []urn.ID{id}})
}

func TestStepsOfAnEarlierRunChangeNothing(t *testing.T) {
	t.Parallel()
	w := retentiontest.New(t)
	id, rule := w.Versioned(1, ""), w.Rule(w.Admin(), "delete", "")
	w.Clock.Advance(2 * retentiontest.Day)
	step := w.Plan(rule)
	testkit.Do(t, w.Admin(), system.Pause.Call, system.PauseInput{})
	testkit.Do(t, w.Gateway.System(), lifecycle.Step.Call, *step)
	testkit.Do(t, w.Admin(), system.Resume.Call, system.PauseInput{})
	testkit.Do(t, w.Admin(), rules.Update.Call, rules.UpdateInput{ID: rule.ID, Priority: new(int64(1))})
	testkit.Do(t, w.Gateway.System(), lifecycle.Step.Call, *step)
	testkit.Do(t, w.Gateway.System(), lifecycle.Step.Call, *w.Plan(rule))
	testkit.EqualText(t, w.Header(id).Lifecycle, objects.Active)
}

func TestColdVersionsNeedTheFileStore(t *testing.T) {
	t.Parallel()
	w := retentiontest.New(t)
	id, deleted := w.Versioned(503, "hello"), w.Versioned(1, "")
	testkit.Do(t, w.Alice, objects.Delete.Call, objects.DeleteInput{ID: deleted})
	move := func(id urn.ID, tier string) string {
		m := testkit.Do(t, w.Alice, lifecycle.SetTier.Call, lifecycle.SetTierInput{ID: id, Tier: tier})
		return fmt.Sprint(m.Moved, " ", m.HasMore, " ", w.Rows("file_part"))
	}
	_ = testkit.Fails(t, fault.NotFound, w.User("bob"), lifecycle.SetTier.Call, lifecycle.SetTierInput{ID: id, Tier: "cold"})
	testkit.EqualText(t, len(w.Files.All()), 0)
	testkit.EqualText(t, []string{move(id, "cold"), move(id, "cold"), move(deleted, "cold")}, "[500 true 1 2 false 2 1 false 3]")
	call, end := context.WithCancel(t.Context())
	page, err := objects.Versions.Call(call, w.Alice, objects.VersionsInput{ID: id})
	end()
	testkit.EqualText(t, []any{len(page.Items), err, w.Files.Gets.Load()}, "[50 <nil> 1]")

	w.Files.Down.Store(true)
	testkit.EqualText(t, len(testkit.Do(t, w.Alice, objects.List.Call, objects.ListInput{Include: "tombstoned"}).Items), 2)
	testkit.EqualText(t, len(testkit.Do(t, w.Alice, objects.List.Call, objects.ListInput{Include: "tombstoned", Where: objects.Where{Search: "hello"}}).Items), 1)
	testkit.EqualText(t, w.Files.Gets.Load(), 1)
	_ = testkit.Fails(t, fault.DependencyUnavailable, w.Alice, objects.GetVersion.Call, objects.VersionInput{ID: id, Version: 2})
	_ = testkit.Fails(t, fault.DependencyUnavailable, w.Alice, objects.Versions.Call, objects.VersionsInput{ID: id})
	_ = testkit.Fails(t, fault.DependencyUnavailable, w.Alice, objects.Diff.Call, objects.DiffInput{ID: id, From: 2, To: 503})
	_ = testkit.Fails(t, fault.DependencyUnavailable, w.Alice, objects.Restore.Call, objects.RestoreInput{ID: deleted})
	_ = testkit.Fails(t, fault.DependencyUnavailable, w.Alice, lifecycle.SetTier.Call, lifecycle.SetTierInput{ID: id, Tier: "hot"})
	testkit.Refused(t, fault.DependencyUnavailable, w.Alice, "object.export", map[string]any{"versions": true})

	w.Files.Down.Store(false)
	testkit.EqualText(t, []string{move(id, "hot"), move(id, "hot"), move(deleted, "hot")}, "[500 true 2 2 false 1 1 false 0]")
	w.Files.Down.Store(true)
	testkit.EqualText(t, string(testkit.Do(t, w.Alice, objects.GetVersion.Call, objects.VersionInput{ID: id, Version: 2}).Data), `{"n":1,"text":"hello"}`)
}

func TestLargeVersionsMoveInSeveralCommands(t *testing.T) {
	t.Parallel()
	w, text := retentiontest.New(t), strings.Repeat("x", 255<<10)
	id := w.Versioned(36, text)
	w.Rule(w.Admin(), "cool", "")
	w.Clock.Advance(2 * retentiontest.Day)
	w.Finish()
	testkit.EqualText(t, w.Rows("file_part"), 2)
	for more := true; more; {
		more = testkit.Do(t, w.Alice, lifecycle.SetTier.Call, lifecycle.SetTierInput{ID: id, Tier: "hot"}).HasMore
	}
	testkit.EqualText(t, w.Rows("file_part"), 0)
	if x := testkit.Do(t, w.Alice, objects.GetVersion.Call, objects.VersionInput{ID: id, Version: 20}); string(x.Data) != fmt.Sprintf(`{"n":19,"text":%q}`, text) {
		t.Errorf("%.40s", x.Data)
	}
}

func TestPurgeRemovesThePointersOfFindings(t *testing.T) {
	t.Parallel()
	w := retentiontest.New(t)
	id := w.Versioned(1, "")
	for _, name := range []string{"open", "dismissed"} {
		secret := testkit.Call(t, w.Alice, op.Call{Op: "secret.create"}, map[string]any{"name": name, "value": "correct-horse-battery-" + name})["id"].(string)
		w.System(leak.Report.Operation, leak.ReportInput{Found: []leak.Found{{SecretID: urn.ID(secret), Version: 1, ObjectID: id, ObjectVersion: 1, Pointer: "/data/sam"}}})
		if name == "dismissed" {
			testkit.Call(t, w.Alice, op.Call{Op: leak.Dismiss.Name}, map[string]any{"id": secret, "object_id": id})
		}
	}

	testkit.Do(t, w.Alice, objects.Delete.Call, objects.DeleteInput{ID: id})
	testkit.Do(t, w.Alice, lifecycle.Purge.Call, lifecycle.PurgeInput{ID: id})
	w.Finish()
	var pointers []string
	_ = w.Look(func(v state.View) error {
		(&state.ScanPosition{Budget: 10}).Walk(v, key.SecretFinding, func(_ key.Key, _ []byte, row any) { pointers = append(pointers, row.(*leak.Occurrence).Pointer) }, nil)
		return nil
	})

	testkit.EqualText(t, pointers, []string{"", ""})
	w.Verify()
}

// The object needs several sweeps. Its neighbour shows that they remove nothing else.
func TestPurgeLeavesNoRows(t *testing.T) {
	t.Parallel()
	w := retentiontest.New(t)
	fill := func(files int) urn.ID {
		id := w.Versioned(3, "")
		testkit.Do(t, w.Alice, lifecycle.SetTier.Call, lifecycle.SetTierInput{ID: id, Tier: "cold"})
		for i := range files {
			testkit.Call(t, w.Alice, op.Call{Op: blob.Put.Name, Body: strings.NewReader("bytes"), BodySize: 5}, map[string]any{"id": id, "key": fmt.Sprint(i)})
		}
		testkit.Do(t, w.Alice, blob.CreateUpload.Call, blob.CreateUploadInput{ObjectID: id, Key: "later", Length: new(int64(5))})
		return id
	}

	count := func() (all []int) {
		for _, name := range []string{"content_key", "file_name", "file_content", "file_part", "upload", "purge_removal"} {
			all = append(all, w.Rows(name))
		}
		return all
	}

	neighbour := fill(1)
	before := count()
	id := fill(250)
	testkit.Do(t, w.Alice, objects.Delete.Call, objects.DeleteInput{ID: id, Reason: "private"})
	testkit.Do(t, w.Alice, lifecycle.Purge.Call, lifecycle.PurgeInput{ID: id})
	testkit.Do(t, w.Gateway.System(), lifecycle.Sweep.Call, lifecycle.SweepInput{})
	testkit.EqualText(t, w.Rows("purge_removal"), 1)
	w.Finish()
	testkit.EqualText(t, count(), before)
	_ = w.Look(func(v state.View) error {
		for x := range objects.VersionsOf(v, id) {
			testkit.EqualText(t, int(x.StoredSize())+len(x.SealedReason)+len(x.Body.Digest), 0)
		}
		for x := range objects.Tombstones(v, id) {
			testkit.EqualText(t, len(x.Reason)+len(x.SealedReason), 0)
		}
		return nil
	})

	testkit.Do(t, w.Alice, objects.Versions.Call, objects.VersionsInput{ID: neighbour})
	w.Verify()
}
