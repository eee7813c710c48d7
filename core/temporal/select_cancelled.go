package temporal

import (
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/objects/references"
	"github.com/weir-store/weir/core/state"
)

// A selection can have both a mistake and its undo. If one call redid the mistake and a later one undid it again, it
// would be live in between, and a deletion would start its cascade. So the selection omits such an undo, and the
// mistake is skipped in its turn.

// cancelsOut reports whether the command of an entry has only reversed other selected changes.
func (p *commandPage) cancelsOut(e *chain.Entry) bool {
	if !isRollback(e) {
		return e.Action == actionRollback && p.restoresReferrer(e)
	}

	key := keyOf(e, p.in.Split)
	cancels, known := p.cancelled[key]
	if !known {
		doesMore := func(other *chain.Entry) bool { return p.matches(other) && !p.reversesSelected(other) }
		cancels = !slices.ContainsFunc(p.commandOf(e), doesMore)
		p.cancelled[key] = cancels
	}

	return cancels
}

// restoresReferrer reports whether a call of object.restore has returned a referrer that a selected deletion took with
// it. The undo of that deletion would not return it a second time.
func (p *commandPage) restoresReferrer(e *chain.Entry) bool {
	previous := p.changesAfter(0, e, 1)

	return len(previous) == 1 && p.followsRoot(previous[0]) && p.isInSelection(previous[0])
}

// commandOf returns the changes that are undone together with an entry, including that one.
func (p *commandPage) commandOf(e *chain.Entry) []*chain.Entry {
	key := keyOf(e, p.in.Split)
	if p.commands[key] != nil {
		return p.commands[key]
	}

	p.commands[key] = []*chain.Entry{e}
	eachSibling(p.view, e, func(other *chain.Entry) bool {
		of := keyOf(other, p.in.Split)
		p.commands[of] = append(p.commands[of], other)

		return true
	})

	return p.commands[key]
}

// reversesSelected reports whether an entry has returned its entity to the state before some selected changes. An undo
// that has kept a change in between does not count, since the undo of that change expects the others.
func (p *commandPage) reversesSelected(e *chain.Entry) bool {
	t := p.targetOf(e)
	if !isRollback(e) || t.entity == nil {
		return false
	}

	row, ok := t.newest(p.view.Now, e.Sequence)
	if !ok || row.Sequence != e.Sequence || row.KeptLater || row.KeptHidden {
		return false
	}

	undone := p.changesAfter(row.From, e, maxLooked+1)
	if len(undone) == 0 || len(undone) > maxLooked || (row.Entries != nil && len(row.Entries) != len(undone)) {
		return false
	}

	return !slices.ContainsFunc(undone, func(other *chain.Entry) bool { return !p.isInSelection(other) })
}

// changesAfter returns the changes of the entity of an entry between a sequence and that entry, newest first, up to a
// limit. It returns nil if the trail is too long to find them.
func (p *commandPage) changesAfter(sequence uint64, e *chain.Entry, limit int) (found []*chain.Entry) {
	f := audit.Filter{TargetID: e.TargetID, Entity: e.Entity, Outcome: chain.OK}
	next := e.Sequence
	for range maxPages {
		isComplete := false
		rest, more := audit.Walk(p.view, f, next, true, func(other *chain.Entry) bool {
			if other.Sequence > sequence && other.TargetID == e.TargetID && isChange(p.view.Catalog, other) {
				found = append(found, other)
			}

			isComplete = other.Sequence <= sequence || len(found) == limit

			return !isComplete
		})
		if isComplete || !more {
			return found
		}

		next = rest
	}

	return nil
}

// isInSelection is matches for an older entry that the walk has not returned. A deletion by a cascade counts with its
// root.
func (p *commandPage) isInSelection(e *chain.Entry) bool {
	if references.IsCascaded(e) && e.Action == "delete" && p.followsRoot(e) {
		sequence, _ := audit.SequenceOf(p.view.Now, e.ParentTraceID)
		e = state.OrZero(audit.EntryAt(p.view.Now, sequence))
	}

	return e.Timestamp >= p.in.Since.String() && p.matches(e)
}
