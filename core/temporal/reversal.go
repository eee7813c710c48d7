package temporal

import (
	"cmp"
	"iter"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// reversal is one rollback of one entity. It restored the content of the revision Base. It thereby
// undid all changes to the entity in the range (From, Sequence), including earlier rollbacks, whose
// undone changes are in effect again. The cost does not depend on the length of the range.
type reversal struct {
	Entity string `cbor:"1,keyasint"`
	ID     urn.ID `cbor:"2,keyasint"`
	// Sequence is the audit entry of the rollback.
	Sequence uint64 `cbor:"3,keyasint"`
	Revision uint64 `cbor:"4,keyasint"`
	// From is the number of audit entries up to Base.
	From    uint64     `cbor:"5,keyasint"`
	Base    uint64     `cbor:"6,keyasint"`
	TraceID urn.ID     `cbor:"7,keyasint"`
	Of      urn.ID     `cbor:"8,keyasint,omitempty"`
	By      urn.ID     `cbor:"9,keyasint"`
	At      state.Time `cbor:"10,keyasint"`
	Reason  string     `cbor:"11,keyasint,omitempty"`
	// KeptOwner reports that the owner at Base was not restored, so transfers in the range remain in
	// effect.
	KeptOwner bool `cbor:"12,keyasint,omitempty"`
	// Entries, if set, replace the range: the rollback undid only these, newest first.
	Entries []uint64 `cbor:"13,keyasint,omitempty"`
	// KeptHidden reports that the undone changes may remain at paths that were hidden from the caller.
	KeptHidden bool `cbor:"14,keyasint,omitempty"`
	// KeptLater reports that the result is not the content of Base. For the mode strict, it is then an ordinary change.
	KeptLater bool `cbor:"15,keyasint,omitempty"`
	// Skips is the number of audit entries in which a search for an entry before all Entries continues. The rollbacks in
	// between list only later entries, none of which is a rollback. HasRollbacks reports that one of Entries is.
	Skips        uint64 `cbor:"16,keyasint,omitempty"`
	HasRollbacks bool   `cbor:"17,keyasint,omitempty"`
	// Settled is the result of the newest rollback of an object in the mode fields, up to this one.
	Settled objects.Settled `cbor:"18,keyasint,omitzero"`
	// ByActor is the agent that acted for By, if any.
	ByActor urn.ID `cbor:"20,keyasint,omitempty"`
}

// oldest returns the first of the listed entries.
func (r *reversal) oldest() uint64 { return r.Entries[len(r.Entries)-1] }

var reversals = state.TableOn(key.Reversal, func(r *reversal) []any { return []any{r.Entity, string(r.ID), r.Sequence} })

// Verify returns the entity of a stored rollback and an invariant that the row violates, or an empty text. The view must be of the newest state.
func Verify(now state.View, row any) (id urn.ID, problem string) {
	r := row.(*reversal)
	if r.From >= r.Sequence {
		return r.ID, "one of its rollbacks restored a state that is not earlier"
	}
	if e, ok := audit.EntryAt(now, r.Sequence); r.Sequence > audit.Pruned(now) && (!ok || e.ID != r.TraceID) {
		return r.ID, "one of its rollbacks does not match its audit entry"
	}
	return "", ""
}

func (t target) reversals(v state.View, upto uint64) iter.Seq[*reversal] {
	return reversals.Scan(v, state.Range{
		Prefix:  state.Key(key.Reversal, t.entity.Name, string(t.id)),
		After:   state.Key(key.Reversal, t.entity.Name, string(t.id), upto+1),
		Reverse: true,
	})
}

// newest returns the latest rollback of the entity among the first upto audit entries.
func (t target) newest(v state.View, upto uint64) (*reversal, bool) {
	if upto == 0 {
		return nil, false
	}
	r, ok := state.First(t.reversals(v, upto))
	if ok {
		state.Charge(v, reversalWork)
	}
	return r, ok
}

// settledAt returns the settled part of an object after the first upto audit entries.
func (t target) settledAt(v state.View, upto uint64) objects.Settled {
	return state.OrZero(t.newest(v, upto)).Settled
}

// newestEntry is greater than the sequence of all entries, including the entries of the current command.
const newestEntry = canon.MaxInt

// maxSteps is the maximum number of rollbacks of one entity that a call reads. Rollbacks that later
// ones undid do not count.
const maxSteps = 1000

// eachInEffect calls fn for the rollbacks of an entity that are in effect, newest first. Changes
// between the Sequence of one and the From of the previous call are in effect today; all others
// were undone. It stops when fn returns false.
func (t target) eachInEffect(v state.View, upto uint64, fn func(r *reversal) (on bool)) *fault.Fault {
	for range maxSteps {
		r, ok := t.newest(v, upto)
		if !ok || !fn(r) {
			return nil
		}
		upto = r.From
	}
	return tooManyRollbacks()
}

func tooManyRollbacks() *fault.Fault {
	return fault.New(fault.LimitExceeded, "%s", changedTooOften).
		With("max_rollbacks", int64(maxSteps))
}

// lookback finds the rollbacks that undid audit entries about an entity. Entries must be passed
// newest first, so that it reads each rollback only once.
type lookback struct {
	target
	at      *reversal
	started bool
	// latest is the newest rollback of the entity, if it has one, once started is set.
	latest *reversal
	// upto is the last audit entry that the rollback before at can have.
	upto  uint64
	steps int
	// listed has the rollback with Entries that undid an entry, for those that were read and are in effect.
	listed map[uint64]*reversal
	// oldestListed is the first of these entries; 0 if there is none.
	oldestListed uint64
	// isUndone reports that the current call undoes at.
	isUndone bool
}

// undoneBy returns the rollback that undid an entry, or nil if the entry is in effect.
func (l *lookback) undoneBy(v state.View, sequence uint64, action string) (*reversal, *fault.Fault) {
	for ; !l.started || l.at != nil && sequence <= l.upto; l.steps++ {
		if !l.started {
			l.started, l.upto = true, newestEntry
		}
		if l.steps == maxSteps {
			return nil, tooManyRollbacks()
		}
		l.advance(v, sequence)
	}

	if by := l.listed[sequence]; by != nil {
		return by, nil
	}

	if l.at == nil || l.at.Sequence <= sequence || (l.at.KeptOwner && changesHolder(action)) {
		return nil, nil
	}

	return l.at, nil
}

// newestOfAll returns the newest rollback of the entity before the current call; nil if there is none.
func (l *lookback) newestOfAll(v state.View) *reversal {
	if l.started {
		return l.latest
	}

	r, _ := l.newest(v, newestEntry)

	return r
}

// advance reads the next rollback that can concern an entry.
func (l *lookback) advance(v state.View, wanted uint64) {
	if l.at != nil && l.at.Skips != 0 && wanted < l.at.oldest() {
		l.upto = l.at.Skips
	}

	if l.at != nil && l.at.Entries != nil && l.listed[l.at.Sequence] == nil && !l.isUndone {
		state.Charge(v, len(l.at.Entries)*state.StepWork)
		for _, sequence := range l.at.Entries {
			l.listed[sequence] = l.at
		}

		l.oldestListed = min(cmp.Or(l.oldestListed, newestEntry), l.at.oldest())
	}

	l.isUndone = false
	l.at, _ = l.newest(v, l.upto)
	if l.at == nil {
		return
	}

	if l.at.Entries != nil && l.listed == nil {
		l.listed = map[uint64]*reversal{}
	}

	l.latest = cmp.Or(l.latest, l.at)
	l.upto = l.at.From
	if l.at.Entries != nil || l.listed[l.at.Sequence] != nil { // it has no range, or is undone itself
		l.upto = l.at.Sequence - 1
	}
}

// mayUndoTwice reports whether the undo of a rollback, which is in effect, could revert a change a second time. That is
// so if the rollback has redone the change, and a later one has undone it again.
func (l *lookback) mayUndoTwice(v state.View, sequence uint64) bool {
	if l.at == nil || l.at.Sequence != sequence || l.oldestListed == 0 || l.oldestListed > l.at.From {
		return false
	}

	if l.at.Entries != nil {
		return l.at.HasRollbacks
	}

	earlier, found := l.newest(v, sequence-1)

	return found && earlier.Sequence > l.at.From
}

// undo marks an entry as undone. If it is a rollback, the changes that it undid are in effect again.
func (l *lookback) undo(sequence uint64) {
	if l.at != nil && l.at.Sequence == sequence {
		l.upto = sequence - 1
		l.isUndone = true
	}
}

// unchangedSince reports whether no change that is in effect was made to the entity after one
// revision and up to another one, whose state is in view. With contentOnly, transfers do not count.
func (t target) unchangedSince(tx *op.Tx, after, upto uint64, view state.View, contentOnly bool) (alike bool, f *fault.Fault) {
	unchanged := t.unchanged
	if contentOnly {
		unchanged = t.unchangedContent
	}
	alike = true
	f = t.eachInEffect(tx, upto, func(r *reversal) bool {
		if r.Revision <= after {
			return false
		}
		// Within one call, changes before and after the rollback cannot be distinguished.
		restoresBase := !r.KeptLater && !r.KeptHidden && (contentOnly || !r.KeptOwner)
		alike = r.Revision < tx.Revision() && restoresBase && unchanged(tx.Past(r.Revision), view)
		if alike {
			view = tx.Past(r.Base)
		}
		return alike
	})
	return alike && f == nil && unchanged(tx.Past(after), view), f
}
