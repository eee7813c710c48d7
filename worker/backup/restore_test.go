package backup_test

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/backups"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/offline"
	depot "github.com/weir-store/weir/storage/backup"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/erasure"
	"github.com/weir-store/weir/worker/retention"
	"github.com/weir-store/weir/worker/sealing"
)

type in = map[string]any

func newSealed(t *testing.T) *node {
	t.Helper()
	n := newNode(t, recipient)
	n.Call(n.Admin(), "cluster.configure", in{"seal_content": true, "keyring_copied": true})
	return n
}

func (n *node) note(text string) any {
	return n.Call(n.Admin(), "object.create", in{"type": "note", "data": in{"text": text}})["id"]
}

func (n *node) purge(id any) {
	n.t.Helper()
	n.Call(n.Admin(), "object.delete", in{"id": id})
	n.Call(n.Admin(), "object.purge", in{"id": id})
	n.ok(retention.Sweep(n.t.Context(), n.Gateway))
}

func (n *node) attach(id any) { n.attachAs(n.Admin(), urn.ID(id.(string)), "bytes") }

func (n *node) attachAs(caller op.Runner, id urn.ID, content string) {
	input := must(op.Marshal(blob.PutInput{ID: id, Key: "file"}))
	must(caller.Run(n.t.Context(), &op.Call{Op: blob.Put.Name, Operation: blob.Put.Operation, Input: input, Body: strings.NewReader(content), BodySize: int64(len(content))}))
}

// shows checks that the result of an operation contains a text.
func (n *node) shows(text, name string, input in) {
	n.t.Helper()
	if got := fmt.Sprint(n.Call(n.Admin(), name, input)); !strings.Contains(got, text) {
		n.t.Errorf("%s returns %s, want %s", name, got, text)
	}
}

func (n *node) erased(id any) {
	n.t.Helper()
	testkit.Refused(n.t, fault.Erased, n.Admin(), "object.restore", in{"id": id})
}

// resume lets a restored node take a backup, which must pass its verification.
func (n *node) resume() string {
	n.t.Helper()
	n.Call(n.Admin(), "cluster.resume", in{})
	id := n.pass(time.Minute)
	n.health()
	return id
}

func TestThePlaceFitsAtEachStepOfARotation(t *testing.T) {
	t.Parallel()
	n := newSealed(t)
	kept := n.note("kept")
	n.purge(n.note("purged"))
	n.pass(0)
	seen := ""
	check := func() {
		last, rings := read(n, backups.Load).Last.ID, n.keyrings()
		if now := fmt.Sprint(last, rings[0].Keyring.Epochs(), len(rings)); now != seen {
			seen = now
			v := offline.Verification{Chain: must(depot.Find(t.Context(), n.scheduler.Place, last)), Dir: t.TempDir(), Keyrings: rings[:1]}
			if r := must(v.Run(t.Context())); !r.Valid || r.Unopened != nil || r.Opened != 1 {
				t.Fatalf("with %s: %+v", now, r)
			}
		}
	}
	n.rotate(check)
	if rings := n.keyrings(); len(rings) != 1 || fmt.Sprint(rings[0].Keyring.Epochs()) != "[2]" || n.kinds() != "FFF" {
		t.Fatalf("the place has %s and the backups %s", seen, n.kinds())
	}
	// The backup is from the middle of the rotation, which the restored cluster completes.
	restored, _ := n.mustRestore(n.pass(0), nil)
	restored.shows("kept", "object.get", in{"id": kept})
	must(restored.rotator.Step(t.Context()))
	if e := read(restored, keys.Load); e.Previous.Number != 0 {
		t.Errorf("the epochs are %+v", e)
	}
}

func TestRestoreOfAnOlderBackup(t *testing.T) {
	t.Parallel()
	n := newSealed(t)
	kept, purged := n.note("kept"), n.note("purged")
	n.Call(n.Admin(), "object.update", in{"id": kept, "data": in{"text": "changed"}})
	n.Call(n.Admin(), "object.set_tier", in{"id": kept, "tier": "cold"})
	n.attach(kept)
	n.attach(purged)
	open, destroyed := n.Call(n.Admin(), "secret.create", in{"name": "a", "value": "hunter2"})["id"], n.Call(n.Admin(), "secret.create", in{"name": "b", "value": "old"})["id"]
	older, oldRings := n.pass(0), n.keyrings()
	n.purge(purged)
	n.Call(n.Admin(), "secret.rotate", in{"id": destroyed, "value": "new"})
	n.Call(n.Admin(), "secret.destroy", in{"id": destroyed, "versions": []int{1}})
	incremental := must(depot.Find(t.Context(), n.scheduler.Place, n.pass(day)))
	if r := must((&offline.Verification{Chain: incremental, Dir: t.TempDir(), Keyrings: oldRings}).Run(t.Context())); !r.Valid || !incremental.Last().Incremental() {
		t.Errorf("the incremental backup after a purge: %+v", r)
	}
	n.rotate(func() {})
	rotated := n.pass(0)
	newest := n.pass(day)

	check := func(from string, warnings int, change func(*offline.Restoration)) *node {
		t.Helper()
		restored, out := n.mustRestore(older, change)
		if out.KeysFrom != from || out.ErasedKeys != 4 || len(out.Warnings) != warnings {
			t.Errorf("restored %+v, want the keys of %s", out, from)
		}
		restored.shows("changed", "object.get", in{"id": kept})
		restored.shows("kept", "object.get", in{"id": kept, "version": 1})
		restored.shows("hunter2", "secret.reveal", in{"id": open})
		restored.shows("destroyed", "secret.versions", in{"id": destroyed})
		restored.erased(purged)
		if got, err := blob.Get.Call(t.Context(), restored.Admin(), blob.GetInput{ID: urn.ID(kept.(string)), Key: "file"}); err != nil || string(got.Body) != "bytes" {
			t.Errorf("the file: %v", err)
		}
		return restored
	}
	check(newest, 0, func(r *offline.Restoration) { r.Keyrings = oldRings })
	n.damage(newest, "000001.zst")
	restored := check(rotated, 1, nil)

	for want, change := range map[error]func(*offline.Restoration){
		offline.ErrKeysFrom:    func(r *offline.Restoration) { r.KeysFrom = newest },
		offline.ErrEpochKeys:   func(r *offline.Restoration) { r.KeysFrom = older },
		offline.ErrContentLost: func(r *offline.Restoration) { r.Keyrings = nil },
	} {
		if _, _, err := n.restore(older, change); !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
	unpurged, _ := n.mustRestore(older, func(r *offline.Restoration) { r.KeysFrom, r.Keyrings = older, oldRings })
	unpurged.shows("purged", "object.get", in{"id": purged})

	// The keys of the restored cluster work: it writes, rotates and verifies.
	restored.note("later")
	restored.ok(retention.Sweep(t.Context(), restored.Gateway))
	restored.resume()
	restored.rotate(func() {}) // the one during which the keys were backed up
	restored.rotate(func() {})
	restored.shows("changed", "object.get", in{"id": kept})
}

func TestRestoreFromBeforeSealing(t *testing.T) {
	t.Parallel()
	n := newNode(t, recipient)
	kept, secret := n.note("kept"), n.Call(n.Admin(), "secret.create", in{"name": "a", "value": "hunter2"})["id"]
	older := n.pass(0)
	n.Call(n.Admin(), "cluster.configure", in{"seal_content": true, "keyring_copied": true})
	n.ok(sealing.Step(t.Context(), n.Gateway))
	n.rotate(func() {})
	restored, out := n.mustRestore(older, nil)
	if !read(restored, objects.SealingOf).On || len(out.Warnings) != 1 {
		t.Errorf("restored %+v", out)
	}
	restored.ok(sealing.Step(t.Context(), restored.Gateway))
	restored.shows("kept", "object.get", in{"id": kept})
	restored.shows("hunter2", "secret.reveal", in{"id": secret})
	restored.resume()
}

// A backup from before an upgrade keeps its feature level, and opens after a rotation.
func TestRestoreOfAnEarlierLevel(t *testing.T) {
	t.Parallel()
	n := nodeOf(t, testkit.At(t, feature.ScheduledBackups.Level()-1), recipient)
	secret := n.Call(n.Admin(), "secret.create", in{"name": "a", "value": "hunter2"})["id"]
	if n.pass(day) != "" {
		t.Error("the schedule runs below its feature level")
	}
	stream := must(system.OpenBackup(t.Context(), n.scheduler.Self, system.BackupInput{}))
	older := must((&depot.Creation{Depot: n.scheduler.Place, Now: n.Clock.Now}).Run(t.Context(), stream))
	n.ok(stream.Close())
	n.Call(n.Admin(), "cluster.raise_level", in{"level": feature.ScheduledBackups.Level()})
	n.Call(n.Admin(), "cluster.configure", in{"seal_content": true, "keyring_copied": true})
	n.pass(day)
	n.rotate(func() {})
	restored, out := n.mustRestore(older.ID, nil)
	restored.shows("hunter2", "secret.reveal", in{"id": secret})
	if read(restored, state.View.FeatureLevel) != older.Level || len(out.Warnings) != 1 {
		t.Errorf("restored %+v", out)
	}
}

// A backup has plans, sums, keys of events and counts of objects. Later events can be sent again.
func TestRestoreKeepsUsage(t *testing.T) {
	t.Parallel()
	n := newSealed(t)
	owner := n.Call(n.Admin(), "principal.create", in{"kind": "user"})["id"]
	token := n.Call(n.Admin(), "key.create", in{"id": owner, "name": "k"})["token"].(string)
	org := testkit.Call(t, n.As(token), op.Call{Op: "org.create"}, in{"owns_objects": true})["org"].(in)["id"]
	note := in{"type": "note", "data": in{"a": 1}}
	create := func(n *node) { testkit.Call(t, n.As(token), op.Call{Op: "object.create"}, note) }
	event := func(key string, amount int) in {
		return in{"id": org, "events": []in{{"metric": "emails", "key": key, "amount": amount, "metadata": in{"to": key}}}}
	}
	n.Call(n.Admin(), "plan.set", in{"name": "pro", "currency": "EUR", "limits": []in{{"metric": "stored_objects", "limit": 2}}, "prices": []in{{"metric": "emails", "amount": 2}}})
	n.Call(n.Admin(), "subscription.set", in{"id": org, "plan": "pro"})
	n.Call(n.Admin(), "usage.record", event("full", 1))
	create(n)
	n.pass(0)
	n.Call(n.Admin(), "usage.record", event("incremental", 10))
	id := n.pass(day)
	n.Call(n.Admin(), "usage.record", event("lost", 100))
	create(n)

	restored, _ := n.mustRestore(id, nil)
	restored.resume()
	month := in{"id": org, "granularity": "month"}
	restored.shows("amount:11 ", "usage.get", month)
	restored.shows("to:incremental", "usage.get", in{"id": org, "granularity": "event"})
	restored.shows("metric:stored_bytes resets_at:<nil> soft:false used:7]", "quota.get", in{"id": org})
	restored.shows("status:duplicate", "usage.record", event("full", 1))
	restored.shows("status:duplicate", "usage.record", event("incremental", 10))
	restored.shows("status:recorded", "usage.record", event("lost", 100))
	restored.shows("amount:111 ", "usage.get", month)
	restored.shows("total:222", "invoice.get", in{"id": org, "month": "current"})
	create(restored)
	testkit.Refused(t, fault.QuotaExceeded, restored.As(token), "object.create", note)
	restored.shows("outcome:passed", "compliance.run", in{"checks": "usage_integrity"})
}

func TestForksInOnePlace(t *testing.T) {
	size.Long(t)
	t.Parallel()
	n := newSealed(t)
	shared := n.note("shared")
	fork := n.pass(0)
	later := n.note("later")
	abandoned := n.pass(day)

	second, _ := n.mustRestore(fork, nil)
	if second.pass(day) != "" {
		t.Error("a restored cluster takes backups before it is resumed")
	}
	second.purge(shared)
	ofSecond := second.resume()
	if len(n.keyrings()) != 2 {
		t.Errorf("%d keyrings are stored, but %s needs the one of its incarnation", len(n.keyrings()), abandoned)
	}

	// The newest backup lacks the key of the later note, but has not purged it.
	third, out := second.mustRestore(abandoned, nil)
	third.shows("later", "object.get", in{"id": later})
	if out.Incarnation != 3 || out.KeysFrom != "" || len(out.Warnings) != 1 || !strings.Contains(out.Warnings[0], ofSecond) {
		t.Errorf("restored %+v", out)
	}
	ofThird := third.resume()
	all := must(depot.List(t.Context(), n.scheduler.Place))
	if m := depot.Newest(all, nil); m.ID != ofThird {
		t.Errorf("the newest backup is %s, want %s", m.ID, ofThird)
	}

	// An earlier incarnation deletes nothing of later ones. These delete what it has left behind, after the fork.
	n.pass(40 * day)
	for _, id := range []string{ofSecond, ofThird} {
		_, err := os.Stat(n.path(id, depot.ManifestName))
		n.ok(err)
	}

	third.pass(80 * day)
	third.health(backups.Forked)
	n.ok(os.RemoveAll(n.path(read(n, backups.Load).Last.ID)))

	third.pass(40 * day)
	if third.kinds() != "F" || len(third.keyrings()) != 1 {
		t.Errorf("the backups %s and %d keyrings remain", third.kinds(), len(third.keyrings()))
	}
}

// Without sealing, an older backup that the keyring opens is restored as it is.
func TestUnsealedBackupKeepsItsKeys(t *testing.T) {
	t.Parallel()
	n := newNode(t, recipient)
	id := n.Call(n.Admin(), "secret.create", in{"name": "a", "value": "hunter2"})["id"]
	older := n.pass(0)
	n.Call(n.Admin(), "secret.rotate", in{"id": id, "value": "new"})
	n.Call(n.Admin(), "secret.destroy", in{"id": id, "versions": []int{1}})
	n.pass(day)
	restored, out := n.mustRestore(older, nil)
	restored.shows("hunter2", "secret.reveal", in{"id": id})
	if out.KeysFrom != "" {
		t.Errorf("restored %+v", out)
	}
}

// erase runs the erasures as far as they get, and expects a text in their list.
func (n *node) erase(want string) {
	n.t.Helper()
	for range 2 {
		var e erasure.Eraser
		for more := true; more; {
			var err error
			more, _, err = e.Round(n.t.Context(), n.Gateway)
			n.ok(err)
		}
		n.ok(retention.Sweep(n.t.Context(), n.Gateway))
	}
	n.shows(want, "erasure.list", in{})
}

// The subject still owns in the older backup what it gave away before its erasure.
func TestRepeatedErasureSparesWhatWasTransferred(t *testing.T) {
	size.Long(t)
	t.Parallel()
	n := newSealed(t)
	sam := n.User("sam")
	create := func(name string, input in) any { return testkit.Call(t, sam, op.Call{Op: name}, input)["id"] }
	given := create("object.create", in{"type": "note", "data": in{"text": "a gift"}})
	own := create("object.create", in{"type": "note", "data": in{}})
	secret := create("secret.create", in{"name": "a", "value": "hunter2"})
	older := n.pass(0)
	transfer := func(n *node) {
		n.Call(n.Admin(), "object.transfer", in{"id": given, "owner_id": "root"})
		n.Call(n.Admin(), "secret.transfer", in{"id": secret, "owner_id": "root"})
	}
	transfer(n)
	n.Call(n.Admin(), "erasure.create", in{"subject_id": "sam", "reason": "r"})
	n.erase("status:erased")
	n.pass(day)

	first, _ := n.mustRestore(older, nil)
	first.erase("status:erased")
	first.resume()
	second, _ := first.mustRestore(older, nil) // takes its erasures from the first one
	second.erase("status:erased")
	if h := read(second, func(v state.View) *objects.Header { h, _ := objects.Find(v, urn.ID(own.(string))); return h }); h.ErasedAt == 0 {
		t.Error("the subject's own object is not erased")
	}
	transfer(second)
	second.shows("a gift", "object.get", in{"id": given})
	second.shows("hunter2", "secret.reveal", in{"id": secret})
}

func TestRepeatedErasureObeysALaterHold(t *testing.T) {
	t.Parallel()
	n := newSealed(t)
	testkit.Call(t, n.User("sam"), op.Call{Op: "object.create"}, in{"type": "note", "data": in{}})
	older := n.pass(0)
	n.Call(n.Admin(), "hold.place", in{"name": "case-17", "actor_id": "sam"})
	n.Call(n.Admin(), "erasure.create", in{"subject_id": "sam", "reason": "r"})
	n.erase("held_objects:1")
	n.pass(day)
	restored, _ := n.mustRestore(older, nil)
	restored.erase("held_objects:1")
}

// The object came under the hold after the backup, by a share that the restored state does not have.
func TestRepeatedErasureObeysAHoldOnALaterShare(t *testing.T) {
	t.Parallel()
	n := newSealed(t)
	sam := n.User("sam")
	object := n.Call(sam, "object.create", in{"type": "note", "data": in{}})["id"]
	older := n.pass(0)
	scope := n.Call(n.Admin(), "scope.create", in{"name": "Case"})["id"]
	n.Call(n.Admin(), "scope.add_member", in{"id": scope, "principal_id": "sam", "role": "editor"})
	n.Call(sam, "scope.project", in{"id": scope, "object_id": object})
	n.Call(n.Admin(), "hold.place", in{"name": "case-17", "scope_id": scope})
	n.Call(n.Admin(), "erasure.create", in{"subject_id": "sam", "reason": "r"})
	n.erase("held_objects:1")
	n.pass(day)
	restored, _ := n.mustRestore(older, nil)
	restored.erase("held_objects:1")
}

// The successor did not exist yet at the time of the backup.
func TestRepeatedErasureNamesWhatLosesItsOwner(t *testing.T) {
	t.Parallel()
	n := newSealed(t)
	user := func() any { return n.Call(n.Admin(), "principal.create", in{"kind": "user"})["id"] }
	lee, kim := user(), user()
	token := n.Call(n.Admin(), "key.create", in{"id": lee, "name": "k"})["token"].(string)
	org := n.Call(n.As(token), "org.create", in{})["org"].(in)["id"].(string)
	erase := func(n *node, successor any) any {
		return n.Call(n.Admin(), "erasure.create", in{"subject_id": lee, "reason": "r", "successors": []in{{"org_id": org, "usr_id": successor}}})["id"]
	}
	older := n.pass(0)
	id := erase(n, user())
	n.erase("status:erased")
	n.pass(day)

	restored, out := n.mustRestore(older, nil)
	if !strings.Contains(strings.Join(out.Warnings, "\n"), "without an owner: "+org) {
		t.Errorf("the warnings are %v", out.Warnings)
	}
	restored.erase("status:erased")
	restored.shows("needs_successor:["+org, "erasure.get", in{"id": id})
	erase(restored, kim)
	if left := restored.Call(restored.Admin(), "erasure.get", in{"id": id})["needs_successor"]; left != nil {
		t.Errorf("%v still needs a successor", left)
	}
}
