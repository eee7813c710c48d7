package tenancy_test

import (
	"bytes"
	"errors"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// revertInput identifies what to revert.
type revertInput struct {
	Entity string `json:"entity"`
	ID     urn.ID `json:"id"`
	// Revision is the last one before the change.
	Revision uint64 `json:"revision"`
}

// reverted contains the reason if nothing was reverted.
type reverted struct {
	Moot string `json:"moot"`
}

// probe stands in for package temporal, which reverts changes.
var probe = &op.Set{Noun: "probe"}

var revert = op.NewCommand(probe, op.Spec[revertInput, reverted]{
	Name: "revert", Access: op.Anyone("rollback"), Undo: op.Final("a test"),
}, func(tx *op.Tx, in revertInput) (reverted, error) {
	e, ok := op.NewCatalog(tenancy.Ops).Entity(in.Entity)
	if !ok {
		return reverted{}, op.NotFound()
	}
	err := e.Revert(tx, in.ID, tx.Past(in.Revision))
	var moot op.NothingToRevert
	if errors.As(err, &moot) {
		return reverted{Moot: string(moot)}, nil
	}
	if err == nil {
		tx.Record(op.Record{Action: "rollback", Entity: in.Entity, TargetID: in.ID})
	}
	return reverted{}, err
})

// content returns the content of an entity as JSON; empty if it has ended.
func (tr *fixture) content(entity string, id urn.ID) (text string) {
	tr.t.Helper()
	e, _ := op.NewCatalog(tenancy.Ops).Entity(entity)
	tr.Look(func(v state.View) {
		k, ok := e.Load(v, id)
		if !ok || k.Ended {
			return
		}
		raw, err := op.Marshal(k.Content)
		if err != nil {
			tr.t.Fatal(err)
		}
		text = string(bytes.TrimSpace(raw))
	})
	return text
}

var renamed = "renamed"

// reversible lists changes that can be reverted.
var reversible = []struct {
	name         string
	prepare, act func(tr *fixture)
}{
	{"scope create", nil, func(tr *fixture) { tr.create("alice", "") }},
	{"scope update", nil, func(tr *fixture) {
		must(tr, "bob", tenancy.Update.Call, tenancy.UpdateInput{ID: tr.scope, Name: &renamed, Metadata: op.JSON(`{"a":1.0}`)})
	}},
	{"scope freeze", nil, func(tr *fixture) { tr.freeze() }},
	{"scope unfreeze", func(tr *fixture) { tr.freeze() }, func(tr *fixture) {
		must(tr, "alice", tenancy.Unfreeze.Call, tenancy.ScopeInput{ID: tr.scope})
	}},
	{"scope dissolve", nil, func(tr *fixture) { tr.archive(tr.scope) }},
	{"dissolve of a frozen scope", func(tr *fixture) { tr.freeze() }, func(tr *fixture) { tr.archive(tr.scope) }},
	{"membership add", nil, func(tr *fixture) { tr.add("alice", tr.scope, "sam", tenancy.Editor) }},
	{"membership add in a scope that was frozen since", nil, func(tr *fixture) { tr.add("alice", tr.scope, "sam", tenancy.Editor) }},
	{"membership revoke", nil, func(tr *fixture) { tr.remove("vic") }},
	{"membership again", func(tr *fixture) { tr.remove("vic") }, func(tr *fixture) { tr.add("alice", tr.scope, "vic", tenancy.Viewer) }},
	{"membership change", nil, func(tr *fixture) {
		must(tr, "alice", tenancy.Add.Call, tenancy.AddInput{ID: tr.scope, PrincipalID: "vic", Role: tenancy.Viewer, ExpiresAt: tr.Now + state.Hour})
	}},
	{"projection", func(tr *fixture) { tr.note = tr.object("alice") }, func(tr *fixture) { tr.project("alice", tr.scope, tr.note, "write") }},
	{"projection level", func(tr *fixture) {
		tr.note = tr.object("alice")
		tr.project("alice", tr.scope, tr.note, "write")
	}, func(tr *fixture) { tr.project("alice", tr.scope, tr.note, "read") }},
	{"projection revoke", func(tr *fixture) {
		tr.note = tr.object("alice")
		tr.project("alice", tr.scope, tr.note, "write")
	}, func(tr *fixture) {
		must(tr, "alice", tenancy.Unproject.Call, tenancy.UnprojectInput{ID: tr.scope, ObjectID: tr.note})
	}},
}

// TestRollback makes a change, reverts it, and reverts the rollback.
func TestRollback(t *testing.T) {
	for _, row := range reversible {
		t.Run(row.name, func(t *testing.T) {
			tr := setUp(t)
			if row.prepare != nil {
				row.prepare(tr)
			}
			start := tr.Revision()
			row.act(tr)
			entity, id := tr.Records[0].Entity, tr.Records[0].TargetID
			done, after := tr.Revision(), tr.content(entity, id)
			if row.name == "membership add in a scope that was frozen since" {
				tr.freeze()
			}
			var before string
			tr.LookAt(start, func(v state.View) {
				e, _ := op.NewCatalog(tenancy.Ops).Entity(entity)
				if k, ok := e.Load(v, id); ok && !k.Ended {
					raw, _ := op.Marshal(k.Content)
					before = string(raw)
				}
			})
			if before == after {
				t.Fatal("the act changes nothing")
			}
			if out := must(tr, "alice", revert.Call, revertInput{entity, id, start}); out.Moot != "" {
				t.Fatalf("nothing was brought back: %s", out.Moot)
			}
			if got := tr.content(entity, id); got != before {
				t.Errorf("taken back it is %s, was %s", got, before)
			}
			if out := must(tr, "alice", revert.Call, revertInput{entity, id, start}); out.Moot == "" {
				t.Error("the same is taken back twice")
			}
			if out := must(tr, "alice", revert.Call, revertInput{entity, id, done}); out.Moot != "" {
				t.Fatalf("the taking back was not taken back: %s", out.Moot)
			}
			if got := tr.content(entity, id); got != after {
				t.Errorf("done again it is %s, was %s", got, after)
			}
		})
	}
}

const nothingToRevert = fault.Code("moot")

// irreversible lists changes that cannot be reverted.
var irreversible = []struct {
	name string
	// act makes the change, and another one that prevents its rollback.
	act  func(tr *fixture) revertInput
	as   urn.ID
	want fault.Code
}{
	{"a scope with members", func(tr *fixture) revertInput { return revertInput{op.EntityScope, tr.scope, 1} }, "alice", fault.RollbackConflict},
	{"a scope with one below", func(tr *fixture) revertInput {
		start := tr.Revision()
		s := tr.create("alice", "")
		tr.create("alice", s)
		return revertInput{op.EntityScope, s, start}
	}, "alice", fault.RollbackConflict},
	{"a scope with an archived one below", func(tr *fixture) revertInput {
		start := tr.Revision()
		s := tr.create("alice", "")
		tr.archive(tr.create("alice", s))
		return revertInput{op.EntityScope, s, start}
	}, "alice", ""},
	{"the owner's membership that came with the scope", func(tr *fixture) revertInput {
		start := tr.Revision()
		tr.create("alice", "")
		return revertInput{tenancy.EntityMembership, tr.Records[1].TargetID, start}
	}, "alice", nothingToRevert},
	{"the end of a scope below an archived one", func(tr *fixture) revertInput {
		s := tr.create("alice", tr.scope)
		start := tr.Revision()
		tr.archive(s)
		tr.archive(tr.scope)
		return revertInput{op.EntityScope, s, start}
	}, "alice", fault.RollbackConflict},
	{"a membership of an archived scope", func(tr *fixture) revertInput {
		start := tr.Revision()
		m := tr.add("alice", tr.scope, "sam", tenancy.Viewer)
		tr.archive(tr.scope)
		return revertInput{tenancy.EntityMembership, m.ID, start}
	}, "alice", fault.RollbackConflict},
	{"the end of a membership that would have expired", func(tr *fixture) revertInput {
		m := must(tr, "alice", tenancy.Add.Call, tenancy.AddInput{ID: tr.scope, PrincipalID: "sam", ExpiresAt: tr.Now + state.Hour})
		start := tr.Revision()
		tr.remove("sam")
		tr.Now = m.ExpiresAt
		return revertInput{tenancy.EntityMembership, m.ID, start}
	}, "alice", nothingToRevert},
	{"the last owner's membership", func(tr *fixture) revertInput {
		start := tr.Revision()
		m := tr.add("alice", tr.scope, "sam", tenancy.Owner)
		must(tr, "alice", tenancy.Leave.Call, tenancy.ScopeInput{ID: tr.scope})
		return revertInput{tenancy.EntityMembership, m.ID, start}
	}, "sam", fault.PreconditionFailed},
	{"a share of a deleted object", func(tr *fixture) revertInput {
		o := tr.object("alice")
		start := tr.Revision()
		p := tr.project("alice", tr.scope, o, "read")
		must(tr, "alice", objects.Delete.Call, objects.DeleteInput{ID: o})
		return revertInput{tenancy.EntityProjection, p.ID, start}
	}, "alice", fault.RollbackConflict},
	{"a share in an archived scope", func(tr *fixture) revertInput {
		o := tr.object("alice")
		start := tr.Revision()
		p := tr.project("alice", tr.scope, o, "read")
		tr.archive(tr.scope)
		return revertInput{tenancy.EntityProjection, p.ID, start}
	}, "alice", fault.RollbackConflict},
	{"a share that the object's owner ended, as the scope's owner", func(tr *fixture) revertInput {
		o := tr.object("erin")
		p := tr.project("erin", tr.scope, o, "write")
		start := tr.Revision()
		must(tr, "erin", tenancy.Unproject.Call, tenancy.UnprojectInput{ID: tr.scope, ObjectID: o})
		return revertInput{tenancy.EntityProjection, p.ID, start}
	}, "alice", fault.NotFound},
	{"a share that the scope ended, as the object's owner", func(tr *fixture) revertInput {
		o := tr.object("erin")
		p := tr.project("erin", tr.scope, o, "write")
		start := tr.Revision()
		must(tr, "bob", tenancy.Unproject.Call, tenancy.UnprojectInput{ID: tr.scope, ObjectID: o})
		return revertInput{tenancy.EntityProjection, p.ID, start}
	}, "erin", ""},
	{"the same, by one who has left", func(tr *fixture) revertInput {
		o := tr.object("erin")
		p := tr.project("erin", tr.scope, o, "write")
		start := tr.Revision()
		must(tr, "bob", tenancy.Unproject.Call, tenancy.UnprojectInput{ID: tr.scope, ObjectID: o})
		must(tr, "erin", tenancy.Leave.Call, tenancy.ScopeInput{ID: tr.scope})
		return revertInput{tenancy.EntityProjection, p.ID, start}
	}, "erin", fault.NotFound},
	{"a share, as the scope's owner", func(tr *fixture) revertInput {
		o := tr.object("erin")
		start := tr.Revision()
		p := tr.project("erin", tr.scope, o, "write")
		return revertInput{tenancy.EntityProjection, p.ID, start}
	}, "alice", ""},
}

func TestRollbackRejected(t *testing.T) {
	for _, row := range irreversible {
		t.Run(row.name, func(t *testing.T) {
			tr := setUp(t)
			out, got := do(tr, row.as, revert.Call, row.act(tr))
			if out.Moot != "" {
				got = nothingToRevert
			}
			if got != row.want {
				t.Errorf("got %q (%s), want %q", got, out.Moot, row.want)
			}
		})
	}
}

func (tr *fixture) freeze() {
	tr.t.Helper()
	must(tr, "alice", tenancy.Freeze.Call, tenancy.ScopeInput{ID: tr.scope})
}

func (tr *fixture) archive(scope urn.ID) {
	tr.t.Helper()
	must(tr, "alice", tenancy.Archive.Call, tenancy.ScopeInput{ID: scope})
}

func (tr *fixture) remove(id urn.ID) {
	tr.t.Helper()
	must(tr, "alice", tenancy.Remove.Call, tenancy.RemoveInput{ID: tr.scope, PrincipalID: id})
}
