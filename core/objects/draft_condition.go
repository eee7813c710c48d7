package objects

import (
	"bytes"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/edit"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/objects/threeway"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
)

// Condition is the member if of a change of a draft, in a review.
type Condition struct {
	If    string `json:"if" doc:"the filter; empty for the conditions beyond the limit of a draft, which hold only while the original is unchanged"`
	Holds bool   `json:"holds" doc:"whether the original matches it now, after the draft's earlier changes; if not, the draft can only be rejected"`
}

// storedCondition is a condition that the merge checks again, as if the writes to the draft were made on the original.
type storedCondition struct {
	Filter string `cbor:"1,keyasint"`
	// Paths are its paths in the data.
	Paths [][]string `cbor:"2,keyasint,omitempty"`
	// Base and Draft have the values at these paths before the write, if they differ, and Stepped is their part of
	// draftNotes.Stepped.
	Base    []byte  `cbor:"3,keyasint,omitempty"`
	Draft   []byte  `cbor:"4,keyasint,omitempty"`
	Stepped pathSet `cbor:"5,keyasint,omitempty"`
	// If it names a property: Version and UpdatedAt describe the draft, and Follows is the version of the original.
	Version   uint64     `cbor:"6,keyasint,omitempty"`
	UpdatedAt state.Time `cbor:"7,keyasint,omitempty"`
	Follows   uint64     `cbor:"8,keyasint,omitempty"`
	// Uses is the number of writes with this condition that are not undone.
	Uses int64 `cbor:"9,keyasint"`
}

// testedPaths returns the encoded paths of the condition in a record. Replicas must not parse a filter, so the basis
// has the paths of a plain one.
func testedPaths(tx *op.Tx, record op.Text) (op.Text, error) {
	about := []string{"tested paths"}
	parse := func(texts [][]byte) ([]byte, error) {
		r, err := edit.Decode(texts[0])
		if err != nil {
			return nil, err
		}

		filter, f := search.ParseCondition(r.If, "/if")
		if f != nil {
			return nil, f
		}

		return state.Marshal(filter.Paths())
	}

	if _, plain := record.Plain(); !plain {
		return Derive(about, parse, record)
	}

	answer := func(_ *op.Rehearsal, texts [][]byte) ([]byte, error) { return parse(texts) }
	paths, err := askAbout(tx, about, answer, record)

	return op.PlainText(paths), err
}

// addCondition adds the condition of a write to the notes. tested is the result of testedPaths.
func (w *draftWrite) addCondition(r *draftRequest, filter string, tested []byte) {
	var paths []search.Path
	_ = state.Unmarshal(tested, &paths) // testedPaths has encoded them

	c := storedCondition{Filter: filter, Uses: 1}
	for _, path := range paths {
		if path.InData() {
			c.Paths = append(c.Paths, path[1:])
			continue
		}

		c.Version = r.read.Version
		c.UpdatedAt = r.read.UpdatedAt
		c.Follows = r.follows
	}

	base := threeway.Pick(w.base, c.Paths)
	draft := threeway.Pick(w.before, c.Paths)
	if !base.Equal(draft) {
		c.Base = base.Append(nil)
		c.Draft = draft.Append(nil)
		c.Stepped = slices.DeleteFunc(slices.Clone(w.notes.Stepped), func(path []string) bool {
			return sameAt(path, base, draft)
		})
	}

	w.notes.countCondition(c)
}

// countCondition adds the Uses of a condition to the notes, if they have room.
func (n *draftNotes) countCondition(c storedCondition) {
	all := withCondition(slices.Clone(n.Conditions), c)
	all = slices.DeleteFunc(all, func(c storedCondition) bool { return c.Uses < 0 })
	if len(all) > maxConditions || !fitsIn(maxConditionBytes, all) {
		n.Omitted += max(c.Uses, 0)
		return
	}

	n.Conditions = all
}

// withCondition adds the Uses of a condition to a list, and removes it from there if the sum is 0.
func withCondition(all []storedCondition, c storedCondition) []storedCondition {
	i := slices.IndexFunc(all, c.equals)
	if i < 0 {
		return append(all, c)
	}

	all[i].Uses += c.Uses
	if all[i].Uses == 0 {
		return slices.Delete(all, i, i+1)
	}

	return all
}

// equals compares two conditions without their Uses. The other members follow from the compared ones.
func (c *storedCondition) equals(other storedCondition) bool {
	return c.Version == other.Version && c.Follows == other.Follows && c.Filter == other.Filter &&
		bytes.Equal(c.Base, other.Base) && bytes.Equal(c.Draft, other.Draft) &&
		slices.EqualFunc(c.Stepped, other.Stepped, slices.Equal)
}

// maxConditions limits the work of a review.
const maxConditions = 100

var conditionOmitted = fault.Reason("draft-conditions-full",
	"the draft has more conditions than it can store, so it can be merged only if its original has not changed "+
		"since the draft began; undo each call that has this warning, merge the draft, and repeat these calls")

// warnOfOmitted adds a warning to a committed write with a condition, if the draft has not stored all conditions.
func (c *Mutation) warnOfOmitted(tx *op.Tx) error {
	hasOmitted := func(texts [][]byte) bool { return notesIn(texts[0]).Omitted > 0 }
	omitted, err := Holds(tx, []string{"omitted conditions"}, hasOmitted, c.edit)
	if !omitted {
		return err
	}

	return c.WarnOf(tx, conditionOmitted)
}

// testsHidden reports whether a mask hides a path of a condition, or might.
func (n *draftNotes) testsHidden(mask *redaction.Mask) bool {
	if mask != nil && n.Omitted > 0 {
		return true
	}

	return slices.ContainsFunc(n.Conditions, func(c storedCondition) bool {
		return slices.ContainsFunc(c.Paths, mask.Affects)
	})
}

// maxTestedBytes limits the data that all conditions of a draft read together.
const maxTestedBytes = 2 << 20

// conditions evaluates the conditions of a draft on its original. Those beyond a limit are one item without a filter.
// winner decides the conflicts of the changes that precede a condition.
func (c *draftContent) conditions(v *op.View, draft, original *Header, winner threeway.Side) (all []Condition) {
	var live canon.Value
	if len(c.notes.Conditions) > 0 {
		live = parseContent(c.live)
	}

	for read := 0; len(all) < len(c.notes.Conditions) && read < maxTestedBytes; {
		op.TurnOf(v).Yield()
		stored := &c.notes.Conditions[len(all)]
		data := threeway.Pick(live, stored.Paths).Append(nil)
		all = append(all, Condition{If: stored.Filter, Holds: stored.holds(v, original, data, winner)})
		read += len(data)
	}

	if c.notes.Omitted > 0 || len(all) < len(c.notes.Conditions) {
		all = append(all, Condition{Holds: original.Version == draft.BaseVersion})
	}

	return all
}

// holds reports whether the data of an original match the condition, after the changes that the draft had before it.
func (c *storedCondition) holds(v *op.View, original *Header, data []byte, winner threeway.Side) bool {
	filter, f := search.ParseCondition(c.Filter, "/if")
	if f != nil {
		return false
	}

	if len(c.Base) > 0 {
		m := mergeData(nil, c.Base, c.Draft, data, winner)
		if winner == threeway.Draft {
			m.applySteps(c.Stepped)
		}

		data = m.result.Append(nil)
	}

	h := *original
	h.Version = c.Version + original.Version - c.Follows
	if original.Version == c.Follows {
		h.UpdatedAt = c.UpdatedAt
	}

	return filter.Matches(&search.Document{Property: h.Property, Data: data}, op.TurnOf(v).Yield)
}

var conditionFails = fault.Reason("merge-condition",
	"the object no longer matches the condition of a change in the draft; see environment.diff, and reject the draft "+
		"or undo that change")

var conditionOverruled = fault.Reason("merge-condition-overruled",
	"the condition of a change in the draft is false with the values that resolve original keeps; "+
		"choose another value of resolve, or reject the draft")

var conditionsUnchecked = fault.Reason("merge-conditions-unchecked",
	"the original has changed, and the draft has more conditions than a merge can check; "+
		"undo its newest calls with a condition until environment.diff shows all, or reject the draft")

// The answers for a draft with a condition that does not hold, that needs the draft to win a conflict, or that is
// beyond a limit.
const (
	uncheckedCondition = "unchecked"
	falseCondition     = "false"
	overruledCondition = "overruled"
)

func isFalse(c Condition) bool { return !c.Holds }

// checkConditions returns an error unless the caller can see all conditions of the draft, and they hold.
func (m *Merge) checkConditions(tx *op.Tx, mask *redaction.Mask, resolve Resolution) error {
	if !current(tx, m.draft).Proposed.Tests {
		return nil
	}

	h := m.original
	live := current(tx, m.original)
	elementsWork.Charge(tx, live.Size)
	about := []string{"merge if", mask.Encode(), strconv.FormatUint(h.Version, 10), string(h.ID), string(h.OwnerID)}
	if resolve == KeepOriginal {
		about = append(about, "original")
	}

	answer, err := askAbout(tx, about, func(r *op.Rehearsal, texts [][]byte) ([]byte, error) {
		content := draftContentOf(texts)
		if content.notes.testsHidden(mask) {
			return []byte(hiddenCondition), nil
		}

		if first, fails := slicesx.Find(content.conditions(r.View, m.draft, h, threeway.Draft), isFalse); fails {
			if first.If == "" {
				return []byte(uncheckedCondition), nil
			}

			return []byte(falseCondition), nil
		}

		if resolve != KeepOriginal {
			return nil, nil
		}

		if slices.ContainsFunc(content.conditions(r.View, m.draft, h, threeway.Original), isFalse) {
			return []byte(overruledCondition), nil
		}

		return nil, nil
	}, versionsOf(tx, m.draft).texts(tx, live)...)

	switch string(answer) {
	case hiddenCondition:
		return HiddenChanges(m.draft.ID)
	case falseCondition:
		return fault.New(fault.PreconditionFailed, "%s", conditionFails)
	case uncheckedCondition:
		return fault.New(fault.PreconditionFailed, "%s", conditionsUnchecked)
	case overruledCondition:
		return fault.New(fault.PreconditionFailed, "%s", conditionOverruled)
	}

	return err
}
