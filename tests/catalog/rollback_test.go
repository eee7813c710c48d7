package catalog_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/identity/impersonation"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/tenancy/share"
	"github.com/weir-store/weir/tests/testkit"
)

// The changes of each reversible command are rolled back entry by entry, newest first. Then
// every entity has exactly its previous content, and created ones have ended. Rolling back the
// rollbacks restores the content after the command. The test fails for commands whose entities
// cannot be restored.
func TestRollbackTakesEachCommandBack(t *testing.T) {
	t.Parallel()
	each(t, func(t *testing.T, o *op.Operation, seed []step, sc scenario) {
		if o.Kind != op.KindCommand {
			return
		}
		if o.Undo.Reversible() == (o.Undo.Why() != "") {
			t.Fatalf("say how it is taken back, or why it cannot be: %q", o.Undo)
		}
		if !o.Undo.Reversible() {
			return
		}
		p := play(t, testkit.New(t), seed, sc)
		for _, name := range []string{"alice", "bob", "zoe", "host"} {
			if p.tokens[name] == "" {
				p.tokens[name] = p.key(name)
			}
		}
		before, start := p.Engine.Published(), p.size()
		p.must(sc.call)
		after := p.Engine.Published()
		entries := p.entries(start)
		if len(entries) == 0 {
			t.Fatal("the call left no entry that could be taken back")
		}
		for _, e := range entries {
			if _, declared := p.Catalog.Entity(e.Entity); !declared {
				t.Errorf("an entry names a %s, which no layer declares (op.NewEntity)", e.Entity)
			}
		}
		done := p.takeBack(sc.call.as, entries)
		if len(done) == 0 {
			t.Error("nothing was taken back")
		}
		p.compare("taken back", before)
		if !slices.ContainsFunc(done, final) {
			p.takeBack(sc.call.as, done)
			p.compare("done again", after)
		}
		p.Verify()
	})
}

// final reports whether a rollback cannot be rolled back. Revoked keys, share links, join
// tokens, invitations and references to secrets stay revoked, an abandoned identifier may have a new owner, and
// impersonations and unique constraints do not restart.
func final(e *chain.Entry) bool {
	return slices.Contains([]string{
		op.EntityCredential, share.EntityShare, invitation.Entity, identifier.Entity, system.EntityJoinToken, impersonation.Entity, secrets.EntityRef, unique.Entity,
	}, e.Entity)
}

// compare compares the current content of all entities with that at a revision.
func (p *scenarioStore) compare(when string, revision uint64) {
	p.t.Helper()
	var want, got map[string]string
	p.look(func(v state.View) { got = p.contents(v, v) })
	snapshot, err := p.Engine.Snapshot(revision)
	if err != nil {
		p.t.Fatal(err)
	}
	defer snapshot.Close()
	p.look(func(v state.View) { want = p.contents(v, state.NewView(snapshot, catalog.Wiring())) })
	if diff := cmp.Diff(want, got); diff != "" {
		p.t.Errorf("%s, things are other than they were:\n%s", when, diff)
	}
}

// takeBack rolls back entries, newest first, as a caller with the permission, and returns the
// entries of the rollbacks. Entries that conflict with others are retried later.
func (p *scenarioStore) takeBack(as string, entries []*chain.Entry) (done []*chain.Entry) {
	p.t.Helper()
	for n := -1; n != len(entries); {
		n = len(entries)
		for i := n - 1; i >= 0; i-- {
			who, out := p.entitled(as, entries[i])
			if len(out.WouldRollback) == 0 {
				continue
			}
			start := p.size()
			p.must(step{as: who, op: temporal.Create.Name, input: p.undoing(entries[i], false)})
			done = append(done, p.entries(start)...)
			entries = slices.Delete(entries, i, i+1)
		}
	}
	for _, e := range entries {
		if _, out := p.entitled(as, e); !out.Success {
			p.t.Errorf("nobody can take %s of %s %s back: %+v", e.Action, e.Entity, e.TargetID, out.Reasons)
		}
	}
	return done
}

// entitled returns a caller that can roll back an entry now, and the effect.
func (p *scenarioStore) entitled(as string, e *chain.Entry) (who string, out temporal.Outcome) {
	p.t.Helper()
	for _, name := range []string{as, "root", "alice", "bob", "zoe", "host"} {
		if name == "system" {
			continue
		}
		reply, err := p.run(step{as: name, op: temporal.Create.Name, input: p.undoing(e, true)}, "")
		if err != nil {
			continue
		}
		out = temporal.Outcome{}
		if err := op.Unmarshal(reply.Output, &out); err != nil {
			p.t.Fatal(err)
		}
		if out.Success {
			return name, out
		}
	}
	return "", out
}

func (p *scenarioStore) undoing(e *chain.Entry, dry bool) string {
	if e.Operation == unique.Delete.Name {
		return fmt.Sprintf(`{"entry_id":%q,"dry_run":%t,"mode":"fields"}`, e.ID, dry)
	}

	return fmt.Sprintf(`{"entry_id":%q,"dry_run":%t}`, e.ID, dry)
}

// size returns the number of entries in the audit trail.
func (p *scenarioStore) size() (n uint64) {
	p.look(func(v state.View) { n = audit.SizeAt(v, v.Revision()) })
	return n
}

// entries returns the entries after the first n that describe changes.
func (p *scenarioStore) entries(n uint64) (all []*chain.Entry) {
	p.look(func(v state.View) {
		for e, ok := audit.EntryAt(v, n+1); ok; e, ok = audit.EntryAt(v, e.Sequence+1) {
			if e.Entity != audit.EntityAudit && e.Outcome == chain.OK {
				all = append(all, e)
			}
		}
	})
	return all
}

// contents returns the content of all entities in the audit trail as of a view; empty for
// those that have ended or did not exist. Consecutive rows count as one entity.
func (p *scenarioStore) contents(now, view state.View) map[string]string {
	p.t.Helper()
	all := map[string]string{}
	for e, ok := audit.EntryAt(now, 1); ok; e, ok = audit.EntryAt(now, e.Sequence+1) {
		entity, declared := p.Catalog.Entity(e.Entity)
		if !declared {
			continue
		}
		whole := e.TargetID
		if entity.RollbackID != nil {
			whole = entity.RollbackID(now, whole)
		}
		name := e.Entity + " " + string(whole)
		known, found := entity.Load(view, e.TargetID)
		if all[name] != "" {
			continue
		}
		all[name] = ""
		if !found || known.Ended {
			continue
		}
		raw, err := op.Marshal(known.Content)
		if err != nil {
			p.t.Fatal(err)
		}
		content, f := canon.Canonical(raw)
		if f != nil {
			p.t.Fatal(f)
		}
		all[name] = string(content)
	}
	return all
}

func (p *scenarioStore) look(fn func(v state.View)) {
	p.t.Helper()
	if err := p.Look(func(v state.View) error { fn(v); return nil }); err != nil {
		p.t.Fatal(err)
	}
}

func TestDryRunInABatchLeavesDistinctEntryIDs(t *testing.T) {
	seed, _ := scenarios(t)
	p := play(t, testkit.New(t), seed, scenario{})
	before, update := p.size(), p.expand(`object.update {"id":"$note","data":{}}`)
	if _, err := p.batchOf("alice", update, p.expand(`rollback.create {"target":"$note","at":"1","dry_run":true}`), update); err != nil {
		t.Fatal(err)
	}
	if all := p.entries(before); len(all) != 2 || all[0].ID >= all[1].ID {
		t.Errorf("the IDs do not increase: %+v, %+v", all[0], all[len(all)-1])
	}
}
