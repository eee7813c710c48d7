package objects

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// DataCondition is the part of a rule that depends on the data of a change.
type DataCondition struct {
	// When is the text of a search.Predicate. With Paths, it counts only for a change of one of them.
	When  string
	Paths []string
	// SeesAll allows it to read the data that are hidden from the Writer.
	SeesAll bool
}

// Writer is the principal for which conditions are evaluated.
type Writer struct {
	ID urn.ID
	// Blind reports that it cannot read the stored object, and Mask has the paths that are hidden from it.
	Blind bool
	Mask  *redaction.Mask
	// Cause is the principal whose call has led to a cascade; nil for other changes. It learns the result, so the paths
	// that are hidden from it count as hidden.
	Cause *Writer
}

func (w *Writer) hides(names rename.Path) bool {
	return w != nil && (w.Blind || w.Mask.Affects(names) || w.Cause.hides(names))
}

// Violation is a DataCondition that denies a change.
type Violation struct {
	// Index is the position of the condition, and Paths are its paths that the change sets.
	Index int
	Paths []string
	// Hidden reports that it was not evaluated, because the Writer cannot read one of its paths.
	Hidden bool
}

// Unchanged returns a change that leaves the object as it is, for Violations.
func (h *Header) Unchanged() *Mutation { return &Mutation{Before: h, After: h} }

// WithContent returns the creation or the entry of an object with its Content, which an entry lacks at first.
func (c *Mutation) WithContent(tx *op.Tx) *Mutation {
	if c.Written() {
		return c
	}

	loaded := *c
	loaded.content = derivedContent{}
	_, loaded.Content, loaded.content.storedSize = c.comparedTexts(tx, change.Create)
	loaded.ChargeParse(tx)

	return &loaded
}

// KeepsData reports whether a stored object has the same data after a change that the caller has not written.
func (c *Mutation) KeepsData(v state.View) bool {
	return !c.Written() && (c.from == nil || bytes.Equal(c.from.comparable(), current(v, c.Before).comparable()))
}

// Violations returns the conditions that deny one effect of a change which is not stored yet. It asks one question for
// all of them.
func (c *Mutation) Violations(tx *op.Tx, e change.Effect, all []DataCondition, w Writer) ([]Violation, error) {
	t := c.trial(tx, e, all, w)
	was, is, size := c.comparedTexts(tx, e)
	t.charge(tx, size)

	var patch op.Text
	if c.Patch != nil && t.hasPaths() {
		patch = *c.Patch
	}

	subject := is.Subject()
	if c.Written() {
		subject = c.Subject()
	}

	names := [...]op.Subject{was.Subject(), patch.Subject()}
	id := t.stored.ID
	if tx.CreatedID(id) || c.Before == nil {
		id = ""
	}

	about := append(t.about(id), string(names[0][:]), string(names[1][:]), strconv.FormatBool(c.Patch != nil))
	answer, err := tx.Ask(subject.Question(about...), func(r *op.Rehearsal) ([]byte, error) {
		if err := c.openTrial(r, t, was, is, patch); err != nil {
			return nil, err
		}

		return t.evaluate(r.View), nil
	})

	return decodeViolations(answer, all), err
}

// comparedTexts returns the data before and after an effect of the change, and their size.
func (c *Mutation) comparedTexts(tx *op.Tx, e change.Effect) (was, is op.Text, size uint64) {
	if c.Before != nil {
		stored := current(tx, c.Before)
		is = stored.UnmaskedText(tx)
		size = stored.Size
	}

	if e != change.Create {
		was = is
	}

	switch {
	case c.Written():
		is = c.Content
	case c.from != nil && e != change.Delete:
		is = c.from.UnmaskedText(tx)
		size += c.from.Size
	}

	return was, is, size
}

// openTrial gives a trial its data.
func (c *Mutation) openTrial(r *op.Rehearsal, t *trial, was, is, patch op.Text) (err error) {
	if t.effect != change.Create {
		if t.facts.Old.Data, err = c.ParseBefore(r, was); err != nil {
			return err
		}
	}

	switch {
	case c.Written():
		t.facts.New.Data, err = c.Parse(r)
	case is.Subject() == was.Subject():
		t.facts.New.Data = t.facts.Old.Data
	default:
		t.facts.New.Data, err = parseText(r, is)
	}

	if err != nil || c.Patch == nil || !t.hasPaths() {
		return err
	}

	text, err := patch.Open(r)
	t.patch = new(c.parsePatch(text))

	return err
}

// ParseBefore returns the result of ContentBefore to a rehearsal. All checks share it.
func (c *Mutation) ParseBefore(r *op.Rehearsal, before op.Text) (canon.Value, error) {
	if c.content.parsedBefore == nil {
		data, err := parseText(r, before)
		if err != nil {
			return data, err
		}

		c.content.parsedBefore = &data
	}

	return *c.content.parsedBefore, nil
}

func parseText(r *op.Rehearsal, content op.Text) (canon.Value, error) {
	text, err := content.Open(r)
	data, _ := canon.Parse(text) // content is valid

	return data, err
}

// DeletionQuestion returns the digest of all that DeniesDeletion depends on.
func (h *Header) DeletionQuestion(v state.View, all []DataCondition, w Writer) op.Question {
	return op.Subject{}.Question(h.Unchanged().trial(v, change.Delete, all, w).about(h.ID)...)
}

// DeniesDeletion is Violations for a deletion that the leader plans. Content that is gone denies it too.
func (h *Header) DeniesDeletion(v *op.View, all []DataCondition, w Writer) bool {
	text, _, ok := current(v, h).Unmasked(v)
	if !ok {
		return true
	}

	t := h.Unchanged().trial(v, change.Delete, all, w)
	t.facts.Old.Data, _ = canon.Parse(text) // content is valid
	t.facts.New.Data = t.facts.Old.Data

	return len(t.evaluate(v)) > 0
}

// trial is the evaluation of some conditions for one effect of a change.
type trial struct {
	effect     change.Effect
	conditions []DataCondition
	writer     Writer
	// stored and next are the properties before and after the change. For a draft, both are its original.
	stored, next *Header
	// writes reports that the change has a new version.
	writes bool
	facts  search.Facts
	// patch is Mutation.Patch; nil if there is none.
	patch *canon.Value
}

func (c *Mutation) trial(v state.View, e change.Effect, all []DataCondition, w Writer) *trial {
	t := &trial{effect: e, conditions: all, writer: w, stored: c.Before, next: c.After}
	t.writes = e != change.Delete && (c.Written() || c.from != nil)

	switch {
	case c.After.IsDraft():
		t.stored, _ = Find(v, c.After.OriginalID)
		t.next = t.stored
	case c.Before == nil:
		t.stored = c.After
	case e == change.Delete:
		t.next = c.Before
	}

	t.facts.Me = string(w.ID)
	t.facts.Renamed = state.Wired[Wiring](v).RenamedFields(v, c.After.Type)

	return t
}

func (t *trial) hasPaths() bool {
	return slices.ContainsFunc(t.conditions, func(d DataCondition) bool { return d.Paths != nil })
}

// charge charges the evaluation on data of a size, also where the basis has its result.
func (t *trial) charge(tx *op.Tx, size uint64) {
	state.Charge(tx, changeWork+t.facts.Renamed.Size()*state.StepWork)
	elementsWork.Charge(tx, size)
	for _, d := range t.conditions {
		state.Charge(tx, len(d.When)*state.ByteWork+len(d.Paths)*4*state.StepWork)
		RedactWork.Charge(tx, size)
	}
}

// about returns the inputs of the trial other than data. With its version, the ID stands for the times of the object.
func (t *trial) about(id urn.ID) []string {
	about := []string{
		"when", t.effect.String(), string(id), strconv.FormatUint(t.stored.Version, 10), strconv.FormatBool(t.writes),
		t.stored.Type, string(t.stored.OwnerID), string(t.next.OwnerID), string(t.stored.CreatedBy),
		string(t.stored.FirstOwnerID()), string(t.writer.ID), strconv.FormatBool(t.writer.Blind), t.writer.Mask.Encode(),
		strconv.Itoa(len(t.conditions)),
	}

	if cause := t.writer.Cause; cause != nil {
		about = append(about, "cause", strconv.FormatBool(cause.Blind), cause.Mask.Encode())
	}

	for _, d := range t.conditions {
		about = append(about, d.When, strconv.FormatBool(d.SeesAll), strconv.Itoa(len(d.Paths)))
		about = append(about, d.Paths...)
	}

	for _, field := range t.facts.Renamed {
		about = append(about, field.Key())
	}

	return about
}

// evaluate returns the encoded violations. It is empty for an allowed change, so the log reveals nothing about it.
func (t *trial) evaluate(v *op.View) (encoded []byte) {
	next := *t.next
	if t.writes {
		next.Version++
	}

	if t.effect != change.Delete {
		next.UpdatedAt = v.Time
	}

	t.facts.New.Property = next.Property
	if t.effect != change.Create {
		t.facts.Old.Property = t.stored.Property
	}

	for i, d := range t.conditions {
		op.TurnOf(v).Yield()

		changed := t.changedPaths(v, d.Paths)
		if d.Paths != nil && changed == 0 {
			continue
		}

		p := state.Memoize(v.View, RuleWhen(d.When), RuleWhen(d.When).Parse)
		hidden := p != nil && !d.SeesAll && slices.ContainsFunc(p.Paths(), t.isHidden)
		if p != nil && !hidden && p.Evaluate(&t.facts) == search.DoesNotHold {
			continue
		}

		head := uint64(i) << 1
		if hidden {
			head++
		}

		encoded = binary.AppendUvarint(binary.AppendUvarint(encoded, head), changed)
	}

	return encoded
}

func decodeViolations(encoded []byte, all []DataCondition) (found []Violation) {
	for len(encoded) > 0 {
		head, first := binary.Uvarint(encoded)
		changed, second := binary.Uvarint(encoded[first:])
		encoded = encoded[first+second:]

		x := Violation{Index: int(head >> 1), Hidden: head&1 == 1}
		for i, path := range all[x.Index].Paths {
			if changed&(1<<i) != 0 {
				x.Paths = append(x.Paths, path)
			}
		}

		found = append(found, x)
	}

	return found
}

// RuleWhen is the text of the condition when of a rule or a grant, as the key of its cached predicate.
type RuleWhen string

// Parse returns the predicate; nil if this release cannot parse it, which denies the change.
func (w RuleWhen) Parse(state.View) *search.Predicate {
	p, _ := search.ParsePredicate(string(w), "/conditions/when", true)

	return p
}

func (t *trial) isHidden(p search.Path) bool { return p.InData() && t.writer.hides(p[1:]) }

// changedPaths returns a bit for each of at most 64 paths that Mutation.ChangedPaths would return.
func (t *trial) changedPaths(v *op.View, paths []string) (changed uint64) {
	was := t.facts.Old.Data
	if t.effect == change.Create {
		was = canon.Value{Kind: canon.Object}
	}

	mayBeGuess := func(reading datapath.Path) bool {
		return t.writer.hides(reading.Names()) &&
			(t.patch == nil || redaction.NamedAcross(t.facts.Renamed, reading, *t.patch))
	}

	for i, path := range paths {
		readings := op.Readings(v, path)
		differ := changedIn(t.facts.Renamed, readings, was, t.facts.New.Data, t.effect == change.Create)
		if slices.Contains(differ, true) || slices.ContainsFunc(readings, mayBeGuess) {
			changed |= 1 << i
		}
	}

	return changed
}
