package references

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// maxValues is the number of IDs that one reference can have in an object.
const maxValues = 100

// difference has the IDs that a change adds to one reference, and removes from it. It is stored in log entries.
type difference struct {
	Added   [][16]byte `cbor:"1,keyasint,omitempty"`
	Removed [][16]byte `cbor:"2,keyasint,omitempty"`
}

func objectID(b [16]byte) urn.ID { return urn.FromBytes(urn.PrefixObject, b) }

// comparison finds the references that a change sets.
type comparison struct {
	change   *objects.Mutation
	declared []contract.Declared
	// before is the earlier content; nil if all values count as set.
	before *op.Text
	// named is the text that the caller has sent, if it cannot read the object. Its values count as set even if they are unchanged.
	// Otherwise the answer would confirm a guess about the stored ones.
	named *op.Text
	// verifies reports whether an invalid value refuses the change. It is ignored in a rollback or a restore.
	verifies bool
}

func newComparison(tx *op.Tx, c *objects.Mutation, declared []contract.Declared) *comparison {
	x := &comparison{change: c, declared: declared}
	x.verifies = c.Path != change.Rollback && c.Effect != change.Restore && c.After.Lifecycle == objects.Active
	if c.Before == nil || c.Effects()&change.Enter != 0 {
		return x
	}
	x.before = new(c.ContentBefore(tx))
	if c.Written() && !objects.MayRead(tx.View(), c.After.ID) {
		x.named = &c.Content
		if c.Patch != nil {
			x.named = c.Patch
		}
	}
	return x
}

// question returns a question about the compared texts and the declarations.
func (x *comparison) question(more ...string) op.Question {
	about := append([]string{"references", strconv.FormatBool(x.verifies)}, more...)
	for _, text := range []*op.Text{x.before, x.named} {
		var name op.Subject
		if text != nil {
			name = text.Subject()
		}
		about = append(about, string(name[:]))
	}
	for _, d := range x.declared {
		about = append(about, d.Path, d.Type, d.OnDelete, strconv.FormatBool(d.Owned))
		if d.Inherits() {
			about = append(about, "inherit")
		}
		if d.Aliases != nil {
			about = append(about, rename.Field(d.Aliases).Key())
		}
	}
	return x.change.Subject().Question(about...)
}

// ask returns a difference for each declared reference, from the basis.
func (x *comparison) ask(tx *op.Tx) ([]difference, error) {
	if x.before != nil && x.named == nil && x.before.Subject() == x.change.Subject() {
		return make([]difference, len(x.declared)), nil
	}
	answer, err := tx.Ask(x.question(), x.compute)
	if err != nil {
		return nil, err
	}
	var all []difference
	if err := state.Unmarshal(answer, &all); err != nil {
		return nil, fmt.Errorf("references: decode an answer: %w", err)
	}
	return all, nil
}

func (x *comparison) compute(r *op.Rehearsal) ([]byte, error) {
	data, err := x.change.Parse(r)
	if err != nil {
		return nil, err
	}
	before, err := parse(r, x.before)
	if err != nil {
		return nil, err
	}
	named, err := parse(r, x.named)
	if err != nil {
		return nil, err
	}

	all := make([]difference, len(x.declared))
	for i := range x.declared {
		d := &x.declared[i]
		is, was := d.In(data), d.In(before)
		added := without(is, without(counted(d, was, is), d.In(named)))
		if item := checkValues(d, is, added); item == nil {
			all[i].Added = ids(added)
		} else if x.verifies {
			return nil, refusal(*item)
		}
		if d.OnDelete != contract.Keep {
			all[i].Removed = ids(without(was, is))
		}
	}

	return state.MustMarshal(all), nil
}

// counted returns the earlier values that a change does not set again. One that leaves a list starts to inherit, so it
// counts as set.
func counted(d *contract.Declared, was, is []contract.Occurrence) []contract.Occurrence {
	inList := func(value contract.Occurrence) bool { return value.InList }
	if !d.Inherits() || slices.ContainsFunc(is, inList) {
		return was
	}

	return slices.DeleteFunc(slices.Clone(was), inList)
}

// parse returns null for an absent text.
func parse(r *op.Rehearsal, text *op.Text) (canon.Value, error) {
	if text == nil {
		return canon.Value{}, nil
	}
	content, err := text.Open(r)
	data, _ := canon.Parse(content) // content is valid
	return data, err
}

// checkValues returns the error for the first added value that is not allowed, whatever its target is.
func checkValues(d *contract.Declared, all, added []contract.Occurrence) *fault.Item {
	if len(added) > 0 && len(all) > maxValues {
		return &fault.Item{Pointer: all[maxValues].Pointer, Code: contract.CodeReference, Detail: "exceeds the limit of 100 IDs for one reference"}
	}
	for _, value := range added {
		if value.InList && d.OnDelete == contract.Cascade {
			return &fault.Item{Pointer: value.Pointer, Code: contract.CodeReference, Detail: "must not be in a list, since the reference has on_delete cascade"}
		}
		if value.InList && d.Inherits() {
			const detail = "must not be in a list, since the reference has inherit"
			return &fault.Item{Pointer: value.Pointer, Code: contract.CodeReference, Detail: detail}
		}
		if value.ID() == "" {
			return new(d.Violation(value.Pointer))
		}
	}
	return nil
}

// without returns the occurrences whose values are not among some others.
func without(all, others []contract.Occurrence) []contract.Occurrence {
	known := make(map[string]bool, len(others))
	for _, o := range others {
		known[string(o.Value.Append(nil))] = true
	}
	return slices.DeleteFunc(slices.Clone(all), func(o contract.Occurrence) bool { return known[string(o.Value.Append(nil))] })
}

// ids returns the distinct, well-formed IDs among some values.
func ids(values []contract.Occurrence) (found [][16]byte) {
	known := map[urn.ID]bool{"": true}
	for _, value := range values {
		if id := value.ID(); !known[id] {
			b, _ := id.Bytes()
			known[id], found = true, append(found, b)
		}
	}
	return found
}

var invalidReference = fault.Reason("reference-invalid", "a reference in the data has no valid target; see errors for its path")

func refusal(item fault.Item) error {
	return op.Refusal{Fault: fault.New(fault.ValidationFailed, "%s", invalidReference).At(item)}
}

// refuse returns the error for an added ID without a valid target. Only a rehearsal can find its pointer.
func (x *comparison) refuse(tx *op.Tx, d *contract.Declared, id urn.ID) error {
	_, err := tx.Ask(x.question(string(d.ContractID), d.Path, string(id)), func(r *op.Rehearsal) ([]byte, error) {
		data, err := x.change.Parse(r)
		if err != nil {
			return nil, err
		}
		values := d.In(data)
		at := slices.IndexFunc(values, func(o contract.Occurrence) bool { return o.ID() == id })
		return nil, refusal(d.Violation(values[at].Pointer))
	})
	return err
}
