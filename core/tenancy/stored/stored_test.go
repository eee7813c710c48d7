package stored_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy/billing"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/orgstore"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
)

// modelled is the state of an object from which the test computes the expected counts of objects and bytes.
type modelled struct {
	inOrg, deleted, purged bool
	environment            string
	// last is the size of the newest version, and bytes the size of all versions.
	last, bytes int
	// files has the bytes of each file that is not purged.
	files map[string]int
}

// storedWalk makes random changes, and keeps a model of them.
type storedWalk struct {
	*world
	random    *rand.Rand
	objects   map[string]*modelled
	discarded map[string]uint64 // by environment: the revision before its discard, or 0
}

func storedPick[V any](r *rand.Rand, m map[string]V) string {
	return slices.Sorted(maps.Keys(m))[r.IntN(len(m))]
}

func (w *storedWalk) data() string { return `{"a":"` + strings.Repeat("x", w.random.IntN(300)) + `"}` }

func (w *storedWalk) add(as op.Runner, environment string) {
	data, more := w.data(), ""
	if environment != "" {
		more = fmt.Sprintf(`,"environment_id":%q`, environment)
	}
	id := w.NewID(as, "object.create", `{"type":"note","data":%s%s}`, data, more)
	w.objects[id] = &modelled{inOrg: as == w.Ann, environment: environment, last: len(data), bytes: len(data), files: map[string]int{}}
}

// change makes a change that all feature levels have.
func (w *storedWalk) change(id string, o *modelled) {
	switch n := w.random.IntN(4); {
	case o.deleted:
		w.Call(w.Private, "object.restore", `{"id":%q}`, id)
		o.deleted, o.bytes = false, o.bytes+o.last
	case n == 0:
		w.Call(w.Private, "object.delete", `{"id":%q}`, id)
		o.deleted = true
	case n == 1 && !o.inOrg:
		w.Call(w.Private, "org.adopt", `{"id":%q,"object_ids":[%q]}`, w.Org, id)
		o.inOrg = true
	default:
		data := w.data()
		w.Call(w.Private, "object.update", `{"id":%q,"data":%s}`, id, data)
		o.last, o.bytes = len(data), o.bytes+len(data)
	}
}

func (w *storedWalk) step() {
	id, environment := storedPick(w.random, w.objects), storedPick(w.random, w.discarded)
	o := w.objects[id]
	ended := o.deleted || w.discarded[o.environment] != 0
	switch n := w.random.IntN(14); {
	case n == 0:
		w.add(w.Private, "")
	case n == 1:
		w.add(w.Ann, "")
	case n <= 3 && w.discarded[environment] == 0:
		w.add(w.Ann, environment)
	case n <= 3:
		w.Undo(w.Ann, "environment", environment, w.discarded[environment])
		w.discarded[environment] = 0
	case n == 4 && w.discarded[environment] == 0:
		w.discarded[environment] = w.Engine.Published()
		w.Call(w.Ann, "environment.discard", `{"id":%q}`, environment)
	case o.purged:
	case n <= 6 && ended:
		w.Call(w.Private, "object.purge", `{"id":%q}`, id)
		o.purged = true
	case w.discarded[o.environment] != 0:
	case n == 7 && !ended && o.environment != "":
		w.Call(w.Ann, "environment.promote", `{"id":%q,"object_ids":[%q]}`, o.environment, id)
		o.environment = ""
	case n <= 9 && !ended:
		w.changeFile(id, o)
	case n == 10 && !ended && o.environment == "":
		was, before := *o, w.Engine.Published()
		w.change(id, o)
		if o.deleted || o.last != was.last {
			w.Undo(w.Private, "object", id, before)
			o.deleted, o.last, o.bytes = false, was.last, o.bytes+was.last
		}
	default:
		w.change(id, o)
	}
}

func (w *storedWalk) changeFile(parent string, o *modelled) {
	if len(o.files) > 0 && w.random.IntN(3) == 0 {
		file := storedPick(w.random, o.files)
		w.Call(w.Private, "object.delete", `{"id":%q}`, file)
		w.Call(w.Private, "object.purge", `{"id":%q}`, file)
		delete(o.files, file)
		return
	}
	n := w.random.IntN(5000)
	file := testkit.Call(w.t, w.Private, op.Call{Op: "file.put", Body: strings.NewReader(strings.Repeat("x", n)), BodySize: int64(n)}, storedDoc{"id": parent, "key": fmt.Sprint(n % 2)})
	data, err := op.Marshal(file["data"])
	if err != nil {
		w.t.Fatal(err)
	}
	o.files[file["id"].(string)] += n + len(data)
}

func (w *storedWalk) compare() {
	w.t.Helper()
	var active, bytes int
	for _, o := range w.objects {
		if o.inOrg && !o.purged {
			for _, n := range o.files {
				bytes += n
			}
			bytes += o.bytes
			if !o.deleted && w.discarded[o.environment] == 0 {
				active++
			}
		}
	}
	w.ExpectUsed(active, bytes)
}

// The walk begins at feature level 10, and goes on during the recount and during the compliance check.
func TestCountsFollowTheModel(t *testing.T) {
	t.Parallel()
	for seed := range uint64(size.Of(2, 6)) {
		w := &storedWalk{world: newWorld(t, testkit.At(t, 10)), random: rand.New(rand.NewPCG(seed, 1)), objects: map[string]*modelled{}, discarded: map[string]uint64{}}
		for i := range 20 {
			w.add([]op.Runner{w.Ann, w.Private}[i%2], "")
			if i == 9 { // so that the recount stops among the others
				w.Call(w.Private, "object.create_many", `{"items":[%s]}`, strings.Repeat(","+orgstore.Note, 495)[1:])
			}
			id := storedPick(w.random, w.objects)
			w.change(id, w.objects[id])
		}

		w.Call(w.Admin(), "cluster.raise_level", `{"level":11}`)
		for range 3 {
			for range 20 {
				id := storedPick(w.random, w.objects)
				w.change(id, w.objects[id])
			}
			w.add(w.Ann, "")
			w.System(billing.Recount.Operation, op.Nothing{})
		}

		w.compare()
		w.Seal()
		for range 2 {
			w.discarded[w.NewID(w.Ann, "environment.create", `{"name":"try"}`)] = 0
		}

		for range 250 {
			w.step()
			w.compare()
		}

		testkit.EqualText(t, w.verify(100, w.step), "passed")
	}
}

func TestLimitsApplyAfterTheRecount(t *testing.T) {
	t.Parallel()
	w := newWorld(t, testkit.At(t, 10))
	long, large := w.CreateNote(w.Ann), `{"a":"`+strings.Repeat("x", 200_000)+`"}`
	for range 30 { // more than one step reads
		w.Call(w.Ann, "object.update", `{"id":%q,"data":%s}`, long, large)
	}
	testkit.Refused(t, fault.FeatureLevel, w.Admin(), "quota.set", storedDoc{"id": w.Org, "stored_objects": 1})
	testkit.EqualText(t, len(w.Call(w.Ann, "quota.get", `{"id":%q}`, w.Org)["quotas"].([]any)), 4)
	w.Call(w.Admin(), "cluster.raise_level", `{"level":11}`)
	w.limit(`"stored_objects":0`)
	testkit.EqualText(t, string(w.System(billing.Recount.Operation, op.Nothing{})), `{"complete":false}`)
	w.CreateNote(w.Ann)
	testkit.EqualText(t, len(w.warnings("usage_integrity")), 1)
	for range 2 {
		testkit.EqualText(t, string(w.System(billing.Recount.Operation, op.Nothing{})), `{"complete":true}`)
		w.ExpectUsed(2, 14+30*len(large))
	}
	w.exceeds("stored_objects 0 2", w.Ann, "object.create", orgstore.Note)
}

func TestComplianceFindsAWrongCount(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	w := newWorld(t, s)
	id := w.CreateNote(w.Ann)
	w.CreateNote(w.Ann)
	script.NewImporter(urn.ID(w.Org), orgstore.AnnID).ReceiveMany("note", 3)
	w.ExpectUsed(2, 14)
	testkit.EqualText(t, w.verify(1, func() {}), "passed")
	script.Change(func(tx *op.Tx) {
		h, _ := objects.Find(tx, urn.ID(id))
		h.Delete(tx, "")
		tx.TakeUpdates()
	})
	testkit.EqualText(t, w.verify(1, func() {}), "failed")
}

func TestEveryWayToAddAnObjectIsLimited(t *testing.T) {
	t.Parallel()
	w := newWorld(t, testkit.NewSealed(t))
	environment := w.NewID(w.Ann, "environment.create", `{"name":"try"}`)
	w.Call(w.Ann, "object.create", `{"type":"note","data":{"a":1},"environment_id":%q}`, environment)
	deleted, personal := w.CreateNote(w.Ann), w.CreateNote(w.Private)
	before := w.Engine.Published()
	w.Call(w.Ann, "object.delete", `{"id":%q}`, deleted)
	w.Call(w.Ann, "environment.discard", `{"id":%q}`, environment)
	w.limit(`"stored_objects":2`)
	for _, dryRun := range []bool{true, false} {
		out := w.Call(w.Ann, "object.import", `{"items":[%s,%[1]s,%[1]s],"dry_run":%t}`, orgstore.Note, dryRun)
		testkit.EqualText(t, statuses(out), "[created created quota-exceeded]")
	}
	const full = "stored_objects 2 2"
	w.exceeds(full, w.Bob, "object.create", orgstore.Note)
	w.exceeds(full, w.Ann, "object.create_many", `{"items":[%s,%[1]s]}`, orgstore.Note)
	w.exceeds(full, w.Ann, "object.restore", `{"id":%q}`, deleted)
	w.exceeds(full, w.Ann, "rollback.create", `{"target":%q,"at":"%d"}`, deleted, before)
	w.exceeds(full, w.Ann, "rollback.create", `{"target":%q,"at":"%d","dry_run":true}`, deleted, before)
	w.exceeds(full, w.Ann, "rollback.create", `{"entity":"environment","target":%q,"at":"%d"}`, environment, before)
	w.exceeds(full, w.Private, "org.adopt", `{"id":%q,"object_ids":[%q]}`, w.Org, personal)
	w.CreateNote(w.Private)
	w.ExpectUsed(2, 28)

	// Beyond a lower limit, all commands pass that add no object.
	w.limit(`"stored_objects":3`)
	id := w.CreateNote(w.Ann)
	w.limit(`"stored_objects":1`)
	w.Call(w.Ann, "object.update", `{"id":%q,"data":{}}`, id)
	if _, err := w.put(id, "a", 10); err != nil {
		t.Error(err)
	}
	exchange := []op.Item{{Op: "object.create", Input: op.JSON(orgstore.Note)}, {Op: "object.delete", Input: op.JSON(`{"id":"` + id + `"}`)}}
	if _, err := w.Ann.Run(t.Context(), &op.Call{Op: op.Batch, Items: exchange}); err != nil {
		t.Error(err)
	}
	w.Verify()
}

func TestBytesCountUntilThePurge(t *testing.T) {
	t.Parallel()
	w := newWorld(t, testkit.NewSealed(t))
	id := w.CreateNote(w.Ann)
	w.limit(`"stored_bytes":2000`)
	if _, err := w.put(id, "a", 1000); err != nil {
		t.Fatal(err)
	}

	_, before := w.Used()
	w.Call(w.Ann, "file.update", `{"id":%q,"path":"a","metadata":{"b":1}}`, id)
	_, used := w.Used()
	if before < 1007 || used-before > 200 {
		t.Errorf("%d bytes after the upload, and %d after a change of its metadata", before, used)
	}

	full := fmt.Sprint("stored_bytes 2000 ", used)
	body := strings.NewReader(strings.Repeat("x", 1000))
	_, err := testkit.Try(t, w.Ann, op.Call{Op: "file.put", Body: body, BodySize: 1000}, storedDoc{"id": id, "key": "b"})
	if !fault.Is(err, fault.QuotaExceeded) || body.Len() != 1000 {
		t.Errorf("%v, after %d bytes were read", err, 1000-body.Len())
	}

	if _, err = testkit.Try(t, w.Ann, op.Call{Op: "file.put", Body: body, BodySize: -1}, storedDoc{"id": id, "key": "b"}); !fault.Is(err, fault.QuotaExceeded) {
		t.Errorf("an upload of unknown size: %v", err)
	}

	w.exceeds(full, w.Ann, "upload.create", `{"object_id":%q,"key":"b","length":1000}`, id)
	w.exceeds(full, w.Ann, "object.update", `{"id":%q,"data":{"a":%q}}`, id, strings.Repeat("x", 1000))
	w.Call(w.Ann, "object.delete", `{"id":%q,"reason":"obsolete"}`, id)
	w.ExpectUsed(0, used)
	w.Call(w.Ann, "object.purge", `{"id":%q}`, id)
	w.ExpectUsed(0, 0)
}

func TestQuotaPrecedesPlanAndDefault(t *testing.T) {
	t.Parallel()
	w := newWorld(t, testkit.New(t))
	w.CreateNote(w.Ann)
	w.Call(w.Admin(), "plan.set", `{"name":"default","currency":"EUR","limits":[{"metric":"stored_objects","limit":1},{"metric":"members","limit":2}]}`)
	w.exceeds("stored_objects 1 1", w.Ann, "object.create", orgstore.Note)
	carol := w.NewID(w.Admin(), "principal.create", `{"kind":"user"}`)
	w.exceeds("members 2 2", w.Admin(), "org.add_member", `{"id":%q,"usr_id":%q,"role":"member"}`, w.Org, carol)
	scope := w.NewID(w.Private, "scope.create", `{"name":"Not an organization"}`)
	for _, member := range []string{orgstore.BobID, carol} {
		w.Call(w.Private, "scope.add_member", `{"id":%q,"principal_id":%q,"role":"viewer"}`, scope, member)
	}

	w.Call(w.Admin(), "plan.set", `{"name":"pro","currency":"EUR","limits":[{"metric":"stored_objects","limit":2}]}`)
	w.Call(w.Admin(), "subscription.set", `{"id":%q,"plan":"pro"}`, w.Org)
	w.Call(w.Admin(), "org.add_member", `{"id":%q,"usr_id":%q,"role":"member"}`, w.Org, carol)
	w.CreateNote(w.Ann)
	w.exceeds("stored_objects 2 2", w.Ann, "object.create", orgstore.Note)
	w.limit(`"stored_objects":3`)
	w.CreateNote(w.Ann)
	w.exceeds("stored_objects 3 3", w.Ann, "object.create", orgstore.Note)
	w.limit(`"stored_objects":3,"soft":["stored_objects"]`)
	reply, err := w.Ann.Run(t.Context(), &op.Call{Op: "object.create", Input: op.JSON(orgstore.Note)})
	if err != nil || fmt.Sprint(reply.Exceeded) != "[{stored_objects 3}]" {
		t.Errorf("beyond a soft limit: %+v, %v", reply, err)
	}
}

func TestThresholdsHaveOneEventInAMonth(t *testing.T) {
	t.Parallel()
	w := newWorld(t, testkit.New(t))
	events := func(as op.Runner) (all []string) {
		for _, item := range w.Call(as, "event.list", `{"type":"quota.warning,quota.reached"}`)["items"].([]any) {
			e := item.(storedDoc)
			all = append(all, fmt.Sprint(e["type"], e["data"]))
		}
		slices.Sort(all)
		return all
	}

	w.limit(`"stored_objects":5`)
	for range 3 {
		w.CreateNote(w.Bob)
	}

	testkit.EqualText(t, events(w.Ann), "[]")
	testkit.Call(t, w.Bob, op.Call{Op: "object.create", RequestID: "fourth"}, w.input(orgstore.Note))
	w.Call(w.Bob, "rollback.create", `{"request_id":"fourth"}`)
	w.CreateNote(w.Bob)
	const warning, reached = "quota.warningmap[limit:5 metric:stored_objects used:4]", "quota.reachedmap[limit:5 metric:stored_objects used:5]"
	testkit.EqualText(t, events(w.Ann), []string{warning})
	w.Call(w.Bob, "object.delete", `{"id":%q}`, w.CreateNote(w.Bob))
	w.Call(w.Bob, "object.delete", `{"id":%q}`, w.CreateNote(w.Bob))
	testkit.EqualText(t, events(w.Ann), []string{reached, warning})
	testkit.EqualText(t, events(w.Bob), "[]")
	w.Clock.Advance(31 * 24 * time.Hour)
	w.CreateNote(w.Bob)
	testkit.EqualText(t, len(events(w.Ann)), 4)
	w.Verify()
}

func TestBatchThatRaisesTheLevelCountsItsObjectOnce(t *testing.T) {
	t.Parallel()
	w := newWorld(t, testkit.At(t, 10))
	w.Call(w.Admin(), "principal.permit", `{"id":%q,"permission":"cluster.admin"}`, orgstore.AnnID)
	items := []op.Item{{Op: "object.create", Input: op.JSON(orgstore.Note)}, {Op: "cluster.raise_level", Input: op.JSON(`{"level":11}`)}}
	if _, err := w.Ann.Run(t.Context(), &op.Call{Op: op.Batch, Items: items}); err != nil {
		t.Fatal(err)
	}
	w.System(billing.Recount.Operation, op.Nothing{})
	w.ExpectUsed(1, 7)
}

func TestRulesOfAnOrganizationDoNotBlockItsQuotas(t *testing.T) {
	t.Parallel()
	w := newWorld(t, testkit.At(t, 10))
	host := w.As(w.Host("host"))
	rule := w.NewID(w.Ann, "rule.create", `{"name":"no","rule_type":"access","effect":"deny","scope_id":%q}`, w.Org)
	w.Call(w.Ann, "rule.bind", `{"id":%q,"target_type":"scope","target_id":%q}`, rule, w.Org)
	testkit.Refused(t, fault.PermissionDenied, host, "quota.set", storedDoc{"id": w.Org, "members": 5})
	w.Call(w.Admin(), "cluster.raise_level", `{"level":11}`)
	for _, name := range []string{"quota.set", "quota.admin_set", "quota.get", "quota.admin_get"} {
		w.Call(host, name, `{"id":%q}`, w.Org)
	}
}

func TestSharesOfDeletedObjectsAreCountedUpToALimit(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	w := newWorld(t, s)
	shareAndDelete := func() {
		out := w.Call(w.Ann, "object.import", `{"scope_id":%q,"items":[%s]}`, w.Org, strings.Repeat(","+orgstore.Note, 500)[1:])
		script.Change(func(tx *op.Tx) {
			for _, item := range out["items"].([]any) {
				h, _ := objects.Find(tx, urn.ID(item.(storedDoc)["id"].(string)))
				h.Delete(tx, "")
			}
		})
	}

	rounds := size.Of(1, 60)
	for range rounds {
		shareAndDelete()
	}

	w.Call(w.Admin(), "plan.set", `{"name":"default","currency":"EUR","limits":[{"metric":"objects","limit":1}]}`)
	share := storedDoc{"id": w.Org, "object_id": w.CreateNote(w.Ann)}
	if rounds == 60 {
		testkit.Refused(t, fault.LimitExceeded, w.Ann, "scope.project", share)
		w.limit(`"objects":1`)
	}

	testkit.Call(t, w.Ann, op.Call{Op: "scope.project"}, share)
	w.exceeds("objects 1 1", w.Ann, "scope.project", `{"id":%q,"object_id":%q}`, w.Org, w.CreateNote(w.Ann))
}

func TestEarlierOrganizationKeepsItsAnswerUntilItStores(t *testing.T) {
	t.Parallel()
	w := newWorld(t, testkit.At(t, 10))
	items := func() int { return len(w.Call(w.Admin(), "quota.get", `{"id":%q}`, w.Org)["quotas"].([]any)) }
	w.Clock.Advance(time.Second)
	w.Call(w.Admin(), "cluster.raise_level", `{"level":11}`)
	testkit.EqualText(t, items(), 4)
	w.limit(`"stored_bytes":100`)
	testkit.EqualText(t, items(), 6)
	w.limit(`"members":5`)
	w.CreateNote(w.Ann)
	testkit.EqualText(t, items(), 6)
	w.Org = w.Call(w.Private, "org.create", `{}`)["org"].(storedDoc)["id"].(string)
	testkit.EqualText(t, items(), 6)
}
