package fuzz

import (
	"fmt"
	"math/rand/v2"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/environments"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/fuzz/machine"
)

// maxRollbacks is the number of changes at the end of a graph that are rolled back.
const maxRollbacks = 12

// checkRollbacks rolls back the newest changes one by one. After each rollback, the target
// must have exactly its previous content, or must have ended if it did not exist. All others
// must be unchanged.
func (w *comparedStore) checkRollbacks() error {
	now := w.Look(w.Revision())
	sequence := audit.SizeAt(now, w.Revision())
	things := w.things(now, sequence)
	for left := maxRollbacks; left > 0 && sequence > 0; sequence-- {
		e, ok := audit.EntryAt(now, sequence)
		if !ok {
			return difference(fmt.Sprintf("audit entry %d is missing", sequence))
		}
		if e.Outcome != chain.OK || e.AfterDigest == "" {
			continue
		}
		left--
		if err := w.revert(things, e); err != nil {
			return err
		}
	}
	return nil
}

// entityRef identifies an entity with a history.
type entityRef struct {
	entity *op.Entity
	id     urn.ID
}

// first returns the ID that represents a row in rollbacks: the rows of a member of an organization are one entity.
func (t entityRef) first(v state.View, id urn.ID) urn.ID {
	if t.entity.RollbackID == nil {
		return id
	}
	return t.entity.RollbackID(v, id)
}

// things returns all entities in the audit trail.
func (w *comparedStore) things(now state.View, size uint64) []entityRef {
	var found []entityRef
	known := map[string]bool{}
	for n := uint64(1); n <= size; n++ {
		e, ok := audit.EntryAt(now, n)
		if !ok || known[e.Entity+" "+string(e.TargetID)] {
			continue
		}
		known[e.Entity+" "+string(e.TargetID)] = true
		if entity, declared := w.Catalog.Entity(e.Entity); declared {
			found = append(found, entityRef{entity, e.TargetID})
		}
	}
	return found
}

// content returns the part of an entity that rollbacks restore, as canonical JSON; empty if it
// does not exist.
func (t entityRef) content(v state.View) (text string, ended bool, err error) {
	k, ok := t.entity.Load(v, t.id)
	if !ok {
		return "", true, nil
	}
	raw, err := op.Marshal(k.Content)
	if err != nil {
		return "", false, err
	}
	canonical, f := canon.Canonical(raw)
	return string(canonical), k.Ended, machine.Either(f, nil)
}

// contents returns the content of all entities.
func (w *comparedStore) contents(things []entityRef) (_ []string, err error) {
	v := w.Look(w.Revision())
	texts := make([]string, len(things))
	for i, t := range things {
		if texts[i], _, err = t.content(v); err != nil {
			return nil, err
		}
	}
	return texts, nil
}

// revert rolls back one entry, as a principal with the permission.
func (w *comparedStore) revert(things []entityRef, e *chain.Entry) error {
	before, err := w.contents(things)
	if err != nil {
		return err
	}
	done := false
	others := slicesx.Map(w.principals, func(p principal) urn.ID { return p.id })
	for _, who := range append([]urn.ID{e.ActorID, apikey.Root}, others...) {
		out, f, err := machine.Call(w.Machine, who, temporal.Create, temporal.CreateInput{EntryID: e.ID})
		if err != nil {
			return err
		}
		if f == nil {
			w.say("%s rollback of entry %d, %s of %s %s: %d rolled back", who, e.Sequence, e.Operation, e.Entity, e.TargetID, len(out.RolledBack))
			done = len(out.RolledBack) > 0
			break
		}
	}
	if !done {
		return nil
	}
	w.rollbacks++
	return w.checkContents(things, e, before)
}

// checkContents compares the contents of all entities with the expected ones.
func (w *comparedStore) checkContents(things []entityRef, e *chain.Entry, before []string) error {
	past := w.Look(e.Revision - 1)
	now := w.Look(w.Revision())
	for i, t := range things {
		want := before[i]
		got, ended, err := t.content(now)
		if err != nil {
			return err
		}
		if t.entity.Name == e.Entity && t.first(now, t.id) == t.first(now, e.TargetID) {
			var absent bool
			if want, absent, err = (entityRef{t.entity, t.first(now, t.id)}).content(past); err != nil {
				return err
			}
			if want == "" && absent && ended {
				continue
			}
		}
		if got != want && !t.follows(now, e) {
			return difference(fmt.Sprintf("after the rollback of entry %d (%s of %s %s) the %s %s is %s and should be %s",
				e.Sequence, e.Operation, e.Entity, e.TargetID, t.entity.Name, t.id, got, want))
		}
	}
	return nil
}

// follows reports whether the rollback of an entry also changes this entity: the scope of an environment, or the share of a
// promoted object. checkCompliance checks both.
func (t entityRef) follows(v state.View, e *chain.Entry) bool {
	if e.Action == objects.ActionPromote {
		return state.Any(tenancy.Shares(v, e.TargetID).Each, func(p *tenancy.Projection) bool { return p.ID == t.id })
	}
	return e.Entity == environments.Entity && t.id == objects.HomeOf(e.TargetID)
}

// checkEdits lets each principal with the level write update an object, and undo that. Only a rule against rollbacks may refuse the undo.
func (w *comparedStore) checkEdits(r *rand.Rand) error {
	for p, who := range w.principals {
		edited := where(w.objects, func(o int) bool {
			return !w.objects[o].deleted && w.allowed(question{"update", p, o, w.next()}) == op.Write
		})
		o, ok := pick(r.Uint32(), edited)
		if !ok {
			continue
		}
		_, ok, err := try(w, p, mayChange(w, p, o, "update", op.Write), objects.Update, objects.UpdateInput{ID: w.objects[o].id, Data: op.JSON(`{"edited":true}`)})
		if err != nil {
			return err
		}
		if !ok {
			continue
		}
		now := w.Look(w.Revision())
		e, _ := audit.EntryAt(now, audit.SizeAt(now, w.Revision()))
		want := w.allowed(question{"rollback", p, o, w.next()}) >= op.Write
		in := temporal.CreateInput{EntryID: e.ID, OwnChanges: []uint64{e.Sequence}}
		_, f, err := machine.Call(w.Machine, who.id, temporal.Create, in)
		if err != nil {
			return err
		}
		w.tell(who.id, temporal.Create.Operation, in, f)
		w.checks++
		if (f == nil) != want {
			return difference(fmt.Sprintf("%s may undo its update of %s: %t, but got %v", who.id, w.objects[o].id, want, f))
		}
	}
	return nil
}
