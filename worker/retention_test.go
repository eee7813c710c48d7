package worker_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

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
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/storage/blobfs"
	"github.com/weir-store/weir/storage/blobfs/blobtest"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/retention"
	"github.com/weir-store/weir/worker/runner"
)

var retentionMany = flag.Int("objects", 1200, "the number of old objects in TestManyObjects")

// retentionWorld is a sealed store whose file store can fail.
type retentionWorld struct {
	*testkit.Solo
	t      *testing.T
	alice  op.Runner
	chunks *flakyChunks
}

type flakyChunks struct {
	blobtest.Memory
	down atomic.Bool
	gets atomic.Int64
}

var errDown = errors.New("the file store is down")

func (c *flakyChunks) Put(ctx context.Context, id blobfs.ChunkID, chunk []byte) error {
	if c.down.Load() {
		return errDown
	}
	return c.Memory.Put(ctx, id, chunk)
}

func (c *flakyChunks) Get(ctx context.Context, id blobfs.ChunkID) ([]byte, error) {
	c.gets.Add(1)
	if c.down.Load() {
		return nil, errDown
	}
	return c.Memory.Get(ctx, id)
}

func newRetentionWorld(t *testing.T) *retentionWorld {
	t.Helper()
	w := &retentionWorld{Solo: testkit.NewSealed(t), t: t, chunks: &flakyChunks{}}
	w.Configure(func(c *gateway.Config) { c.Chunks = w.chunks })
	w.alice = w.User("alice")
	return w
}

func retentionMust[In, Out any](w *retentionWorld, r op.Runner, call func(context.Context, op.Runner, In) (Out, error), in In) Out {
	w.t.Helper()
	return testkit.Do(w.t, r, call, in)
}

func (w *retentionWorld) create(as op.Runner, in objects.CreateInput, n int) (ids []urn.ID) {
	w.t.Helper()
	in.Data = op.JSON(`{"n":0}`)
	for len(ids) < n {
		for _, o := range retentionMust(w, as, objects.CreateMany.Call, objects.CreateManyInput{Items: slices.Repeat([]objects.CreateInput{in}, min(500, n-len(ids)))}).Items {
			ids = append(ids, o.ID)
		}
	}
	return ids
}

// versioned creates a log with a number of versions.
func (w *retentionWorld) versioned(n int, text string) urn.ID {
	w.t.Helper()
	id := w.create(w.alice, objects.CreateInput{Type: "log"}, 1)[0]
	for i := 1; i < n; i++ {
		retentionMust(w, w.alice, objects.Update.Call, objects.UpdateInput{ID: id, Data: fmt.Appendf(nil, `{"n":%d,"text":%q}`, i, text), Reason: "why"})
	}
	return id
}

// rule binds a rule with a period of one day to an organization, or to the type log.
func (w *retentionWorld) rule(as op.Runner, action string, in urn.ID) lifecycle.RuleInput {
	w.t.Helper()
	conditions := op.JSON(`{"retention":{"action":"` + action + `","after_days":1}}`)
	r := retentionMust(w, as, rules.Create.Call, rules.CreateInput{Name: action, Type: rules.TypeRetention, Effect: rules.Deny, Conditions: conditions, ScopeID: in})
	bind := rules.BindInput{ID: r.ID, TargetType: rules.TargetScope, TargetID: string(in)}
	if in == "" {
		bind.TargetType, bind.TargetID = rules.TargetObjectType, "log"
	}
	retentionMust(w, as, rules.Bind.Call, bind)
	return lifecycle.RuleInput{ID: r.ID}
}

// finish runs the rules that are due, and removes the remains of purged objects.
func (w *retentionWorld) finish() {
	w.t.Helper()
	var err error
	for r, worked := retention.NewRounds(w.Gateway), true; worked && err == nil; {
		worked, _, err = r.Next(w.t.Context())
	}
	if err := errors.Join(err, retention.Sweep(w.t.Context(), w.Gateway)); err != nil {
		w.t.Fatal(err)
	}
}

func (w *retentionWorld) plan(rule lifecycle.RuleInput) (in *lifecycle.StepInput) {
	w.t.Helper()
	if err := w.Confirmed(w.t.Context(), func(v *op.View) error { in = lifecycle.Plan(v, rule.ID); return nil }); err != nil {
		w.t.Fatal(err)
	}
	return in
}

func (w *retentionWorld) header(id urn.ID) *objects.Header {
	h, _ := runner.Read(w.Gateway, func(v state.View) *objects.Header { h, _ := objects.Find(v, id); return h })
	return h
}

// rows counts the rows in the key spaces with some names.
func (w *retentionWorld) rows(names ...string) (n int) {
	_ = w.Look(func(v state.View) error {
		for _, space := range key.Spaces() {
			if slices.Contains(names, space.Name) {
				(&state.ScanPosition{Budget: 1 << 30}).Walk(v, space, func(key.Key, []byte, any) { n++ }, nil)
			}
		}
		return nil
	})
	return n
}

func TestManyObjects(t *testing.T) {
	t.Parallel()
	w := newRetentionWorld(t)
	old := w.create(w.alice, objects.CreateInput{Type: "log"}, *retentionMany)
	held, racing, heldLater := old[0], old[1], old[2]
	retentionMust(w, w.Admin(), audit.Place.Call, audit.PlaceInput{Name: "first", TargetID: held})
	deletes, purges := w.rule(w.Admin(), "delete", ""), w.rule(w.Admin(), "purge", "")
	w.Clock.Advance(day + time.Hour)
	young := w.create(w.alice, objects.CreateInput{Type: "log"}, 1)[0]
	if p := retentionMust(w, w.Admin(), lifecycle.PreviewRule.Call, deletes); int(p.Count) != min(*retentionMany-1, 100_000) || p.Held != 1 || len(p.SampleIDs) > 0 {
		t.Errorf("%+v", p)
	}

	step := w.plan(deletes)
	retentionMust(w, w.alice, objects.Update.Call, objects.UpdateInput{ID: racing, Data: op.JSON(`{"n":1}`)})
	retentionMust(w, w.Admin(), audit.Place.Call, audit.PlaceInput{Name: "second", TargetID: heldLater})
	retentionMust(w, w.Gateway.System(), lifecycle.Step.Call, *step)
	began := time.Now()
	w.finish()
	t.Log("deleted in", time.Since(began))
	last := retentionMust(w, w.Admin(), lifecycle.PreviewRule.Call, deletes).LastRun
	testkit.EqualText(t, []uint64{last.Count, last.Held}, []int{*retentionMany - 3, 2})
	for _, id := range []urn.ID{held, racing, heldLater, young} {
		testkit.EqualText(t, w.header(id).Lifecycle, objects.Active)
	}
	retentionMust(w, w.Admin(), lifecycle.Run.Call, deletes)
	entries, _ := runner.Read(w.Gateway, audit.Size)
	w.finish()
	after, _ := runner.Read(w.Gateway, audit.Size)
	testkit.EqualText(t, after, entries)

	retentionMust(w, w.Admin(), rules.Archive.Call, rules.RuleInput(deletes))
	w.Clock.Advance(day + time.Hour)
	step = w.plan(purges)
	retentionMust(w, w.alice, objects.Restore.Call, objects.RestoreInput{ID: old[3]})
	retentionMust(w, w.Gateway.System(), lifecycle.Step.Call, *step)
	began = time.Now()
	w.finish()
	t.Log("purged in", time.Since(began))
	testkit.EqualText(t, retentionMust(w, w.Admin(), lifecycle.PreviewRule.Call, purges).LastRun.Count, *retentionMany-4)
	testkit.EqualText(t, w.rows("content_key"), 5)
}

// The objects are too few for the other limits of a step. The targets of another rule, bound after the plan, use up its work.
// The records of the holds must fit into a command that gives away the most objects, and into its rollback.
func TestAFullPageOfHeldObjectsIsTransferred(t *testing.T) {
	t.Parallel()
	w := newRetentionWorld(t)
	bob := w.User("bob")
	last := w.create(w.alice, objects.CreateInput{Type: "log"}, 500)[499]
	for i := range 20 {
		w.Call(w.Admin(), "hold.place", `{"name":"case-%d","actor_id":"alice"}`, i)
	}
	transfer := op.Call{Op: "object.transfer_all", RequestID: "transfer"}
	testkit.Call(t, w.alice, transfer, `{"previous_owner_id":"alice","owner_id":"bob"}`)
	w.Call(w.Admin(), "hold.place", `{"name":"bob","actor_id":"bob"}`)
	w.Call(bob, "rollback.create", `{"request_id":"transfer"}`)
	for i := range 20 {
		w.Call(w.Admin(), "hold.release", `{"name":"case-%d"}`, i)
	}
	w.Call(w.alice, "object.delete", `{"id":%q}`, last)
	w.Refused(fault.LegalHold, w.alice, "object.purge", `{"id":%q}`, last)
}

func TestStepEndsWhenItsWorkIsUsedUp(t *testing.T) {
	t.Parallel()
	const n = 200
	w := newRetentionWorld(t)
	una := w.User("usr_01890a5d0c1e7000a0000000000000b1")
	id := retentionMust(w, una, org.Create.Call, org.CreateInput{}).Org.ID
	rule := w.rule(una, "delete", id)
	all := w.create(inOrg{una, id}, objects.CreateInput{Type: "note"}, n)
	retentionMust(w, w.Admin(), audit.Place.Call, audit.PlaceInput{Name: "hold", TargetID: all[0]})
	w.Clock.Advance(2 * day)
	step := w.plan(rule)
	conditions := op.JSON(`{"retention":{"action":"delete","after_days":9}}`)
	longer := retentionMust(w, una, rules.Create.Call, rules.CreateInput{Name: "longer", Type: rules.TypeRetention, Effect: rules.Deny, Conditions: conditions, ScopeID: id})
	for range 40 {
		scope := retentionMust(w, una, tenancy.Create.Call, tenancy.CreateInput{Name: "empty", ParentID: id}).ID
		retentionMust(w, una, rules.Bind.Call, rules.BindInput{ID: longer.ID, TargetType: rules.TargetScope, TargetID: string(scope)})
	}
	first := retentionMust(w, w.Gateway.System(), lifecycle.Step.Call, *step)
	if first.Count == 0 || int(first.Count) >= len(step.Items)-1 {
		t.Fatalf("the first step deleted %d of %d objects", first.Count, len(step.Items))
	}
	causes := w.WatchCauses(lifecycle.Step.Name)
	w.finish()
	last := retentionMust(w, una, lifecycle.PreviewRule.Call, rule).LastRun
	testkit.EqualText(t, []any{last.Count, last.Held, w.header(all[n-1]).Lifecycle, slices.Compact(causes())}, []any{n - 1, 1, "tombstoned", []urn.ID{id}})
}

func TestStepsOfAnEarlierRunChangeNothing(t *testing.T) {
	t.Parallel()
	w := newRetentionWorld(t)
	id, rule := w.versioned(1, ""), w.rule(w.Admin(), "delete", "")
	w.Clock.Advance(2 * day)
	step := w.plan(rule)
	retentionMust(w, w.Admin(), system.Pause.Call, system.PauseInput{})
	retentionMust(w, w.Gateway.System(), lifecycle.Step.Call, *step)
	retentionMust(w, w.Admin(), system.Resume.Call, system.PauseInput{})
	retentionMust(w, w.Admin(), rules.Update.Call, rules.UpdateInput{ID: rule.ID, Priority: new(int64(1))})
	retentionMust(w, w.Gateway.System(), lifecycle.Step.Call, *step)
	retentionMust(w, w.Gateway.System(), lifecycle.Step.Call, *w.plan(rule))
	testkit.EqualText(t, w.header(id).Lifecycle, objects.Active)
}

func TestTasksDeleteAndThenPurge(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newRetentionWorld(t)
		id := w.versioned(2, "")
		w.Clock.Advance(5 * day)
		w.rule(w.Admin(), "delete", "")
		w.rule(w.Admin(), "purge", "")
		w.Lead(retention.Task(w.Gateway), retention.Sweeper(w.Gateway))
		after := func(d time.Duration, want string) {
			t.Helper()
			<-time.After(d)
			h := w.header(id)
			testkit.EqualText(t, fmt.Sprint(h.Lifecycle, " ", h.ErasedAt != 0, " ", w.rows("purge_removal")), want)
		}
		after(23*time.Hour, "active false 0")
		after(2*time.Hour, "tombstoned false 0")
		retentionMust(w, w.Admin(), system.Pause.Call, system.PauseInput{})
		after(3*day, "tombstoned false 0")
		retentionMust(w, w.Admin(), system.Resume.Call, system.PauseInput{})
		after(time.Minute, "tombstoned true 0")
	})
}

// inOrg names an organization in each call.
type inOrg struct {
	op.Runner
	id urn.ID
}

func (r inOrg) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	call.Trace.OrgID = r.id
	return r.Runner.Run(ctx, call)
}

// One owner has two organizations with much work, and the rule of the cluster fails.
func TestRetentionTenantsTakeTurns(t *testing.T) {
	t.Parallel()
	w := newRetentionWorld(t)
	w.versioned(2, "")
	w.rule(w.Admin(), "cool", "")
	tenant := func(as op.Runner, n int) []urn.ID {
		id := retentionMust(w, as, org.Create.Call, org.CreateInput{}).Org.ID
		w.rule(as, "delete", id)
		return w.create(inOrg{as, id}, objects.CreateInput{Type: "note"}, n)
	}
	large, small := w.User("usr_01890a5d0c1e7000a0000000000000b1"), w.User("usr_01890a5d0c1e7000a0000000000000b2")
	first, second, other := tenant(large, 501), tenant(large, 1), tenant(small, 1)
	w.Clock.Advance(2 * day)
	w.chunks.down.Store(true)
	if worked, _, err := retention.NewRounds(w.Gateway).Next(t.Context()); !worked || !fault.Is(err, fault.DependencyUnavailable) {
		t.Fatal(worked, err)
	}
	var got []string
	for _, id := range []urn.ID{first[0], first[500], second[0], other[0]} {
		got = append(got, w.header(id).Lifecycle)
	}
	testkit.EqualText(t, got, "[tombstoned active active tombstoned]")
}

func TestColdVersionsNeedTheFileStore(t *testing.T) {
	t.Parallel()
	w := newRetentionWorld(t)
	id, deleted := w.versioned(503, "hello"), w.versioned(1, "")
	retentionMust(w, w.alice, objects.Delete.Call, objects.DeleteInput{ID: deleted})
	move := func(id urn.ID, tier string) string {
		m := retentionMust(w, w.alice, lifecycle.SetTier.Call, lifecycle.SetTierInput{ID: id, Tier: tier})
		return fmt.Sprint(m.Moved, " ", m.HasMore, " ", w.rows("file_part"))
	}
	_ = testkit.Fails(t, fault.NotFound, w.User("bob"), lifecycle.SetTier.Call, lifecycle.SetTierInput{ID: id, Tier: "cold"})
	testkit.EqualText(t, len(w.chunks.All()), 0)
	testkit.EqualText(t, []string{move(id, "cold"), move(id, "cold"), move(deleted, "cold")}, "[500 true 1 2 false 2 1 false 3]")
	call, end := context.WithCancel(t.Context())
	page, err := objects.Versions.Call(call, w.alice, objects.VersionsInput{ID: id})
	end()
	testkit.EqualText(t, []any{len(page.Items), err, w.chunks.gets.Load()}, "[50 <nil> 1]")

	w.chunks.down.Store(true)
	testkit.EqualText(t, len(retentionMust(w, w.alice, objects.List.Call, objects.ListInput{Include: "tombstoned"}).Items), 2)
	testkit.EqualText(t, len(retentionMust(w, w.alice, objects.List.Call, objects.ListInput{Include: "tombstoned", Where: objects.Where{Search: "hello"}}).Items), 1)
	testkit.EqualText(t, w.chunks.gets.Load(), 1)
	_ = testkit.Fails(t, fault.DependencyUnavailable, w.alice, objects.GetVersion.Call, objects.VersionInput{ID: id, Version: 2})
	_ = testkit.Fails(t, fault.DependencyUnavailable, w.alice, objects.Versions.Call, objects.VersionsInput{ID: id})
	_ = testkit.Fails(t, fault.DependencyUnavailable, w.alice, objects.Diff.Call, objects.DiffInput{ID: id, From: 2, To: 503})
	_ = testkit.Fails(t, fault.DependencyUnavailable, w.alice, objects.Restore.Call, objects.RestoreInput{ID: deleted})
	_ = testkit.Fails(t, fault.DependencyUnavailable, w.alice, lifecycle.SetTier.Call, lifecycle.SetTierInput{ID: id, Tier: "hot"})
	testkit.Refused(t, fault.DependencyUnavailable, w.alice, "object.export", map[string]any{"versions": true})

	w.chunks.down.Store(false)
	testkit.EqualText(t, []string{move(id, "hot"), move(id, "hot"), move(deleted, "hot")}, "[500 true 2 2 false 1 1 false 0]")
	w.chunks.down.Store(true)
	testkit.EqualText(t, string(retentionMust(w, w.alice, objects.GetVersion.Call, objects.VersionInput{ID: id, Version: 2}).Data), `{"n":1,"text":"hello"}`)
}

func TestLargeVersionsMoveInSeveralCommands(t *testing.T) {
	t.Parallel()
	w, text := newRetentionWorld(t), strings.Repeat("x", 255<<10)
	id := w.versioned(36, text)
	w.rule(w.Admin(), "cool", "")
	w.Clock.Advance(2 * day)
	w.finish()
	testkit.EqualText(t, w.rows("file_part"), 2)
	for more := true; more; {
		more = retentionMust(w, w.alice, lifecycle.SetTier.Call, lifecycle.SetTierInput{ID: id, Tier: "hot"}).HasMore
	}
	testkit.EqualText(t, w.rows("file_part"), 0)
	if x := retentionMust(w, w.alice, objects.GetVersion.Call, objects.VersionInput{ID: id, Version: 20}); string(x.Data) != fmt.Sprintf(`{"n":19,"text":%q}`, text) {
		t.Errorf("%.40s", x.Data)
	}
}

func TestPurgeRemovesThePointersOfFindings(t *testing.T) {
	t.Parallel()
	w := newRetentionWorld(t)
	id := w.versioned(1, "")
	for _, name := range []string{"open", "dismissed"} {
		secret := testkit.Call(t, w.alice, op.Call{Op: "secret.create"}, map[string]any{"name": name, "value": "correct-horse-battery-" + name})["id"].(string)
		w.System(leak.Report.Operation, leak.ReportInput{Found: []leak.Found{{SecretID: urn.ID(secret), Version: 1, ObjectID: id, ObjectVersion: 1, Pointer: "/data/sam"}}})
		if name == "dismissed" {
			testkit.Call(t, w.alice, op.Call{Op: leak.Dismiss.Name}, map[string]any{"id": secret, "object_id": id})
		}
	}
	retentionMust(w, w.alice, objects.Delete.Call, objects.DeleteInput{ID: id})
	retentionMust(w, w.alice, lifecycle.Purge.Call, lifecycle.PurgeInput{ID: id})
	w.finish()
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
	w := newRetentionWorld(t)
	fill := func(files int) urn.ID {
		id := w.versioned(3, "")
		retentionMust(w, w.alice, lifecycle.SetTier.Call, lifecycle.SetTierInput{ID: id, Tier: "cold"})
		for i := range files {
			testkit.Call(t, w.alice, op.Call{Op: blob.Put.Name, Body: strings.NewReader("bytes"), BodySize: 5}, map[string]any{"id": id, "key": fmt.Sprint(i)})
		}
		retentionMust(w, w.alice, blob.CreateUpload.Call, blob.CreateUploadInput{ObjectID: id, Key: "later", Length: new(int64(5))})
		return id
	}
	count := func() (all []int) {
		for _, name := range []string{"content_key", "file_name", "file_content", "file_part", "upload", "purge_removal"} {
			all = append(all, w.rows(name))
		}
		return all
	}
	neighbour := fill(1)
	before := count()
	id := fill(250)
	retentionMust(w, w.alice, objects.Delete.Call, objects.DeleteInput{ID: id, Reason: "private"})
	retentionMust(w, w.alice, lifecycle.Purge.Call, lifecycle.PurgeInput{ID: id})
	retentionMust(w, w.Gateway.System(), lifecycle.Sweep.Call, lifecycle.SweepInput{})
	testkit.EqualText(t, w.rows("purge_removal"), 1)
	w.finish()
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
	retentionMust(w, w.alice, objects.Versions.Call, objects.VersionsInput{ID: neighbour})
	w.Verify()
}
