package contract

import (
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// codeRenamed is the code of the violation for different values at two paths of a field.
const codeRenamed = "renamed"

var differentValues = fault.Reason("renamed-values-differ",
	"the data have different values at the old and the new path of a renamed field; see errors for the paths")

// Checks is Applies, but also counts the entries of an archived contract.
func Checks(v state.View, typ string, org urn.ID) bool {
	if c, ok := contracts.Peek(v, keyOf("", typ)); ok && (c.Status == Active || c.RenamedFields != nil) {
		return true
	}

	if org == "" {
		return false
	}

	c, ok := contracts.Peek(v, keyOf(org, typ))

	return ok && c.Status == Active
}

// CheckRenamed refuses content that has different values at two paths of a field.
func CheckRenamed(tx *op.Tx, change *objects.Mutation) error {
	c, ok := contracts.Peek(tx, keyOf("", change.After.Type))
	if !ok || c.RenamedFields == nil {
		return nil
	}

	w := writer{renamed: c.RenamedFields}
	about := []string{codeRenamed, string(c.ID), strconv.FormatUint(c.Version, 10)}
	patch := optional.Or(change.Patch, op.Text{})
	if change.Patch != nil {
		w.mask = tx.View().MaskFor("update", change.After.ID)
		w.blind = !objects.MayRead(tx.View(), change.After.ID)
	}

	if w.mask != nil || w.blind {
		name := patch.Subject()
		about = append(about, string(name[:]), strconv.FormatBool(w.blind))
		about = append(about, w.mask.Paths()...)
	}

	_, err := tx.Ask(change.Subject().Question(about...), func(r *op.Rehearsal) ([]byte, error) {
		data, err := change.Parse(r)
		if err != nil {
			return nil, err
		}

		text, err := patch.Open(r)
		if err != nil {
			return nil, err
		}

		w.patch, _ = canon.Parse(canon.OrEmptyObject(text)) // the decoder has accepted it
		if item := w.violation(op.TurnOf(r.View), data); item != nil {
			return nil, op.Refusal{Fault: fault.New(fault.ValidationFailed, "%s", differentValues).At(*item)}
		}

		return nil, nil
	})

	return err
}

// writer finds the conflicts for which a change is refused. The result must not reveal a value that its caller cannot
// read.
type writer struct {
	renamed rename.Fields
	// mask and blind are set only for a patch. blind reports that the caller may not read the object.
	mask  *redaction.Mask
	blind bool
	patch canon.Value
}

// violation returns the error for the first conflict; nil if there is none.
func (w *writer) violation(turn op.Turn, data canon.Value) *fault.Item {
	isNamed := func(path rename.Path) bool { return redaction.Named(datapath.Of(path...), w.patch) }

	for _, f := range w.renamed {
		turn.Yield()
		if (w.blind || w.mask.Affects(f[0])) && !slices.ContainsFunc(f, isNamed) {
			continue // the caller has not changed it, and could not correct it
		}

		if w.blind || w.missesPartOf(f) {
			if item := w.blindViolation(data, f); item != nil {
				return item
			}
		}

		if c := w.renamed.Conflict(data, f); c != nil {
			return new(conflictItem(c))
		}
	}

	return nil
}

// missesPartOf reports whether the mask hides something within a field that the caller can otherwise read and change.
func (w *writer) missesPartOf(f rename.Field) bool {
	return w.mask.Affects(f[0]) && !w.mask.Hides(redaction.Pointer(datapath.Of(f[0]...)))
}

// blindViolation returns an error if a field has several values, unless the patch has replaced all of them alike.
// Otherwise a success would confirm a guess about a stored one. An object in a patch is merged, and replaces nothing.
func (w *writer) blindViolation(data canon.Value, f rename.Field) *fault.Item {
	present := f.Present(data)
	if len(present) < 2 {
		return nil
	}

	replaces := len(present.Present(w.patch)) == len(present) && w.renamed.Lookup(w.patch, f[0]).Kind != canon.Object
	if replaces && w.renamed.Conflict(w.patch, f) == nil {
		return nil
	}

	return &fault.Item{
		Pointer: "/data" + redaction.Pointer(datapath.Of(present[1]...)), Code: codeRenamed,
		Detail: fmt.Sprintf("%s and %s are one field, and you cannot read all of it; set only one of them",
			spell(present[0]), spell(present[1])),
	}
}

func conflictItem(c *rename.Conflict) fault.Item {
	const format = "%s and %s are one field, but have different values; remove one of them, or make them equal"

	return fault.Item{
		Pointer: "/data" + c.Pointer, Code: codeRenamed, Detail: fmt.Sprintf(format, spell(c.First), spell(c.Second)),
	}
}

func spell(path rename.Path) string { return datapath.Spell(datapath.Of(path...)) }

// Conflicts returns a violation for each field that has different values in some data. It skips hidden fields.
func Conflicts(v *op.View, renamed rename.Fields, data canon.Value, mask *redaction.Mask) []fault.Item {
	errors, _ := conflictsWithin(v, renamed, data, mask, math.MaxInt)

	return errors
}

// conflictsWithin is Conflicts, and also returns its steps. It ends with the field at which they exceed a limit.
func conflictsWithin(
	v *op.View, renamed rename.Fields, data canon.Value, mask *redaction.Mask, limit int,
) (errors []fault.Item, steps int) {
	for _, f := range renamed {
		op.TurnOf(v).Yield() // each field can walk all of the data
		if steps > limit {
			break
		}

		if slices.ContainsFunc(f, mask.Affects) {
			continue
		}

		c, spent := renamed.Compare(data, f)
		steps += spent
		if c != nil {
			errors = append(errors, conflictItem(c))
		}
	}

	return errors, steps
}

// conflicts returns the Conflicts of some data, and spends their steps. The entries of an input get the steps of one
// validation. Stored ones have no limit, since a write has none for them.
func (in *Trial) conflicts(
	v *op.View, renamed rename.Fields, data []byte, mask *redaction.Mask, budget *Budget,
) ([]fault.Item, *fault.Fault) {
	if renamed == nil {
		return nil, nil
	}

	limit := math.MaxInt
	if in.Renamed != nil {
		limit = Steps
	}

	parsed, _ := canon.Parse(data) // invalid data have a violation already
	errors, steps := conflictsWithin(v, renamed, parsed, mask, limit)
	budget.Spend(len(data)/2 + steps)
	if steps > limit {
		return nil, fault.New(fault.EvaluationLimit,
			"comparing the renamed fields takes too many steps; use fewer entries within lists, or send less data")
	}

	return errors, nil
}

// withConflicts returns the violations of some data with their conflicts, up to MaxErrors.
func withConflicts(errors, conflicts []fault.Item) []fault.Item {
	errors = append(errors, conflicts...)

	return errors[:min(len(errors), MaxErrors)]
}

// renamedFields returns the fields that the input renames, or else the stored ones.
func (in *Trial) renamedFields(v *op.View) (rename.Fields, *fault.Fault) {
	if in.Renamed == nil {
		return RenamedFields(v, in.Type), nil
	}

	_, fields, f := ParseRenamed(in.Renamed)

	return fields, f
}
