package unique_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/tests/testkit"
	task "github.com/weir-store/weir/worker/unique"
)

// plan returns the next step without committing it, like a leader that is then delayed.
func (w *world) plan() (in unique.BuildInput) {
	w.t.Helper()
	if err := w.Confirmed(w.t.Context(), func(v *op.View) (err error) {
		next, _ := w.turns.Next(v)
		in, err = next.Plan(v)
		return err
	}); err != nil {
		w.t.Fatal(err)
	}
	return in
}

// rows returns the number of rows of values.
func (w *world) rows() (n int) {
	_ = w.Look(func(v state.View) error { // it fails only with the function
		space, _ := key.SpaceOf([]byte{0xE1, 0x55})
		(&state.ScanPosition{Budget: 1 << 20}).Walk(v, space, func(key.Key, []byte, any) { n++ }, nil)
		return nil
	})
	return n
}

func TestBuildAndRemovalInBatches(t *testing.T) {
	w := newWorld(t)
	owner, member := w.company(w.ann, w.bob)
	w.ann.fill("a", 600)
	member.fill("b", 450)
	for _, a := range []actor{w.ann, w.bob, owner, member} {
		w.Call(a, "object.create_many", `{"items":[{"type":"t","data":{"email":"a0"}},{"type":"users","data":{"email":"a0"}}]}`)
	}
	w.root.constrain("cluster")
	w.root.expect("building")
	first := w.plan()
	if steps := w.finish(); steps != 3 || w.rows() != 1050 {
		t.Fatalf("%d steps, %d rows", steps, w.rows())
	}
	w.root.expect("active")
	w.bob.taken("a599")
	w.ann.taken("b449")

	w.root.unconstrain()
	w.bob.create("a0")
	w.System(unique.Build.Operation, first) // from a former leader
	if steps := w.finish(); steps != 3 || w.rows() != 0 {
		t.Fatalf("%d steps, %d rows", steps, w.rows())
	}
}

func TestTransferDuringBuild(t *testing.T) {
	w := newWorld(t)
	w.ann.create("twice")
	w.ann.fill("a", 510)
	late := w.bob.create("twice")
	w.root.constrain("cluster")
	w.step()
	w.Call(w.bob, "object.transfer", `{"id":%q,"owner_id":"root"}`, late) // to an owner that the walk has passed
	w.finish()
	w.root.expect("failed duplicate")
}

func TestFailedBuild(t *testing.T) {
	w := newWorld(t)
	anns, bobs := w.ann.create("a"), w.bob.create("a")
	w.bob.create("b")
	w.root.constrain("cluster")
	w.finish()
	w.root.expect("failed duplicate")
	for a, want := range map[actor][]urn.ID{w.root: nil, w.ann: {anns}, w.bob: {bobs}} {
		if got := a.constraint().ObjectIDs; !slices.Equal(got, want) {
			t.Errorf("%s sees %v, want %v", a.id, got, want)
		}
	}
	if history := w.root.output("temporal.history", `{"entity":"unique_constraint","id":"cluster/user/email"}`); bytes.Contains(history, []byte("obj_")) {
		t.Errorf("the history names objects: %s", history)
	}
	if w.rows() != 0 {
		t.Errorf("%d rows are left", w.rows())
	}
	w.bob.set(bobs, "b") // a failed constraint refuses nothing
	w.bob.set(bobs, "c")
	w.root.constrain("cluster")
	w.finish()
	w.root.expect("active")
}

// Steps are planned, delayed and repeated between random writes. The build must end active only without duplicates.
func TestBuildUnderWrites(t *testing.T) {
	w := newWorld(t)
	owner, _ := w.company(w.ann, w.bob)
	ended := map[string]int{}
	for seed := range uint64(60) {
		random, typ := rand.New(rand.NewPCG(seed, 0)), fmt.Sprint("t", seed)
		var ids []urn.ID
		write := func() {
			data := fmt.Sprintf(`{"email":%d}`, random.IntN(5))
			if len(ids) == 0 || random.IntN(3) == 0 {
				creator := []actor{w.ann, owner}[random.IntN(2)]
				if out, err := testkit.Try(t, creator, op.Call{Op: "object.create"}, `{"type":%q,"data":%s}`, typ, data); err == nil {
					ids = append(ids, urn.ID(out["id"].(string)))
				}
				return
			}
			call := [][2]string{
				{"object.update", `{"id":%q,"data":` + data + `}`},
				{"object.patch", `{"id":%q,"patch":{"n":1}}`},
				{"object.delete", `{"id":%q}`},
				{"object.restore", `{"id":%q}`},
				{"org.adopt", `{"id":"` + string(owner.org) + `","object_ids":[%q]}`},
			}[random.IntN(5)]
			_, _ = testkit.Try(t, w.ann, op.Call{Op: call[0]}, call[1], ids[random.IntN(len(ids))]) // refusals are expected
		}
		writes := func(n int) {
			for range n {
				write()
			}
		}
		writes(8)
		w.Call(w.root, "unique.create", `{"type":%q,"name":"n","paths":["data.email"],"per":"organization"}`, typ)
		writes(2)
		step := w.plan()
		for range 2 {
			writes(3)
			w.System(unique.Build.Operation, step)
		}
		w.finish()
		var page unique.Listed
		w.root.decode(&page, "unique.list", `{"type":%q}`, typ)
		ended[page.Items[0].Status]++
		if page.Items[0].Status == unique.Active && w.ann.hasDuplicates(typ) {
			t.Fatalf("seed %d: active with duplicates", seed)
		}
	}
	if ended[unique.Active] < 5 || ended[unique.Failed] < 5 {
		t.Errorf("outcomes: %v", ended)
	}
	w.verify()
}

func (a actor) hasDuplicates(typ string) bool {
	type object struct {
		OrgID urn.ID `json:"org_id"`
		Data  struct{ Email int }
	}
	var page struct{ Items []object }
	a.decode(&page, "object.list", `{"type":%q}`, typ)
	seen := map[object]bool{}
	for _, o := range page.Items {
		seen[o] = true
	}
	return len(seen) < len(page.Items)
}

func TestOrganizationsTakeTurns(t *testing.T) {
	w := newWorld(t)
	large, _ := w.company(w.ann, w.bob)
	small, _ := w.company(w.bob, w.ann)
	large.fill("a", 1001)
	small.create("a")
	for _, name := range []string{"a", "b", "c"} {
		w.Call(large, "unique.create", `{"type":"user","name":%q,"paths":["data.email"],"per":"creator"}`, name)
	}
	small.constrain("organization")
	w.step()
	w.step()
	small.expect("active")
	large.expect("building")
}

func TestPrivateContentStaysOutOfConstraints(t *testing.T) {
	w := newWorld(t)
	owner, member := w.company(w.ann, w.bob)
	private := member.create("secret")
	build := func(want string) {
		t.Helper()
		w.finish()
		owner.expect(want)
		if ids := owner.constraint().ObjectIDs; ids != nil {
			t.Fatalf("the constraint names %v", ids)
		}
	}

	// While the build is on its way, neither a write of the member nor a restore by the owner makes a guess testable.
	owner.constrain("organization")
	w.Call(member, "object.patch", `{"id":%q,"patch":{"name":"Bob"}}`, private)
	w.Call(owner, "object.delete", `{"id":%q}`, private)
	w.Call(owner, "object.restore", `{"id":%q}`, private)
	guess := owner.create("secret")
	build("failed unreadable")

	// A right guess that exists before the build changes nothing either.
	owner.constrain("organization")
	build("failed unreadable")
	w.Call(owner, "object.delete", `{"id":%q}`, guess)

	// The owner deletes the object to get it past the build.
	w.Call(owner, "object.delete", `{"id":%q}`, private)
	owner.constrain("organization")
	build("failed unreadable")

	// The member deletes it, and the owner restores it under the constraint.
	w.Call(member, "object.restore", `{"id":%q}`, private)
	w.Call(member, "object.delete", `{"id":%q}`, private)
	shared := member.create("shared")
	member.share(shared)
	w.Call(owner, "object.delete", `{"id":%q}`, shared)
	owner.constrain("organization")
	build("active")
	w.Refused(fault.PermissionDenied, owner, "object.restore", `{"id":%q}`, private)
	w.Call(member, "object.restore", `{"id":%q}`, private)
	w.Call(owner, "object.restore", `{"id":%q}`, shared)

	later := member.create("later")
	w.Call(owner, "object.delete", `{"id":%q}`, later)
	w.Call(owner, "object.restore", `{"id":%q}`, later)
	w.verify()
}

func TestMaskedValuesAreUnreadable(t *testing.T) {
	w := newWorld(t)
	owner, _ := w.company(w.ann, w.bob)
	w.Call(owner, "object.create", `{"type":"user","data":{"email":"a","name":"Ann"}}`)
	testkit.Hide(t, w.Admin(), owner.id, `{"email":{"strategy":"omit"}}`)
	owner.constrain("organization")
	w.finish()
	owner.expect("failed unreadable")
	owner.unconstrain()
	w.Call(owner, "unique.create", `{"type":"user","name":"name","paths":["data.name"],"per":"organization"}`)
	w.finish()
	owner.expect("active")
}

// newKeyring has another permanent secret, like a cluster that was restored without its keyring.
type newKeyring struct{ testkit.Keyring }

func (k newKeyring) Derive(label string) ([]byte, error) { return k.Keyring.Derive("new " + label) }

func TestRestoreWithNewKeyring(t *testing.T) {
	w := newWorld(t)
	owner, member := w.company(w.ann, w.bob)
	owner.constrain("organization")
	w.finish()
	member.create("a")
	w.Configure(func(c *gateway.Config) { c.Keys = newKeyring{} })
	if w.violations("unique_integrity") == nil {
		t.Error("the check accepts digests with another key")
	}
	seen := w.Published()
	w.Lead(task.Task(w.Gateway))
	for done := false; !done; done = owner.constraint().Status != unique.Building {
		if err := w.WaitChange(t.Context(), seen); err != nil {
			t.Fatal(err)
		}
		seen = w.Published()
	}
	owner.expect("active")
	owner.taken("a")
	w.verify()
}

func TestRollbackOfAConstraint(t *testing.T) {
	w := newWorld(t)
	owner, member := w.company(w.ann, w.bob)
	owner.create("a")
	owner.request = "constrain"
	owner.constrain("organization")
	owner.request = ""
	w.finish()
	active := w.Published()
	w.Refused(fault.NotFound, member, "rollback.create", `{"request_id":"constrain"}`)
	w.Call(owner, "rollback.create", `{"request_id":"constrain"}`)
	owner.create("a")
	w.Refused(fault.PreconditionFailed, owner, "rollback.create", `{"entity":"unique_constraint","target":"%s/user/email","at":"%d"}`, owner.org, active)
	w.finish()
	if w.rows() != 0 {
		t.Errorf("%d rows are left", w.rows())
	}
	w.Verify()
}

func TestUnfinishedRemovalsAreLimited(t *testing.T) {
	w := newWorld(t)
	owner, _ := w.company(w.ann, w.bob)
	for n := range 16 {
		owner.constrain("organization")
		owner.create(fmt.Sprint(n, "@example.com"))
		owner.unconstrain()
	}
	w.Refused(fault.LimitExceeded, owner, "unique.create", `{"type":"user","name":"email","paths":["data.email"],"per":"organization"}`)
	w.finish()
	owner.constrain("organization")
}
