package objects

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/state"
)

// Defaults are the values that the absent fields of a new object get.
type Defaults struct {
	// About names all that Fill depends on, apart from the data.
	About []string
	// Fill returns data with their defaults. It only adds members.
	Fill func(r *op.Rehearsal, data canon.Value) (canon.Value, error)
}

// AddTo returns data with their defaults. For plain data, the basis has only the additions.
func (d *Defaults) AddTo(tx *op.Tx, data op.Text) (op.Text, error) {
	question := data.Subject().Question(append([]string{"defaults"}, d.About...)...)
	plain, isPlain := data.Plain()
	if !isPlain {
		return d.addToHidden(question, data), nil
	}

	answer, err := tx.Ask(question, func(r *op.Rehearsal) ([]byte, error) {
		sent, filled, err := d.open(r, data)
		if added := additions(sent, filled); err == nil && added.Members != nil {
			return added.Append(nil), nil
		}

		return nil, err
	})
	if err != nil || len(answer) == 0 {
		return data, err
	}

	state.Charge(tx, changeWork)
	compareWork.Charge(tx, uint64(len(plain)+len(answer)))

	sent, _ := canon.Parse(plain) // content is valid
	added, _ := canon.ParseLarge(answer)
	filled, f := canon.Canonical(withAdditions(sent, added).Append(nil))

	return op.PlainText(filled), f.ErrorOrNil()
}

func (d *Defaults) addToHidden(name op.Question, data op.Text) op.Text {
	var made []byte

	return op.HiddenText(name, func(r *op.Rehearsal) ([]byte, error) {
		if made == nil {
			_, filled, err := d.open(r, data)
			if err != nil {
				return nil, err
			}

			made = filled.Append(nil)
		}

		return made, nil
	})
}

func (d *Defaults) open(r *op.Rehearsal, data op.Text) (sent, filled canon.Value, _ error) {
	text, err := data.Open(r)
	if err != nil {
		return sent, filled, err
	}

	sent, _ = canon.Parse(text) // content is valid
	filled, err = d.Fill(r, sent)

	return sent, filled, refusal(err)
}

// additions returns an object with the members that filled has in addition to sent, and the additions within the
// others. The items of a list are named by their indexes. The members are not sorted.
func additions(sent, filled canon.Value) canon.Value {
	added := canon.Value{Kind: canon.Object}
	addWithin := func(name string, was, is canon.Value) {
		if inner := additions(was, is); inner.Members != nil {
			added.Members = append(added.Members, canon.Member{Name: name, Value: inner})
		}
	}

	for i, item := range filled.Elems {
		addWithin(strconv.Itoa(i), sent.Elems[i], item)
	}

	for _, m := range filled.Members {
		if was, ok := sent.Get(m.Name); ok {
			addWithin(m.Name, was, m.Value)
		} else {
			added.Members = append(added.Members, m)
		}
	}

	return added
}

// withAdditions is the inverse of additions. Replicas run it. The new members follow the others.
func withAdditions(sent, added canon.Value) canon.Value {
	filled := sent
	filled.Elems = slices.Clone(sent.Elems)
	filled.Members = slices.Clone(sent.Members)

	for i, item := range sent.Elems {
		if inner, ok := added.Get(strconv.Itoa(i)); ok {
			filled.Elems[i] = withAdditions(item, inner)
		}
	}

	if sent.Kind != canon.Object {
		return filled
	}

	for i, m := range sent.Members {
		if inner, ok := added.Get(m.Name); ok {
			filled.Members[i].Value = withAdditions(m.Value, inner)
		}
	}

	for _, m := range added.Members {
		if _, ok := sent.Get(m.Name); !ok {
			filled.Members = append(filled.Members, m)
		}
	}

	return filled
}

// AddDefaults adds defaults to the content of a new object, for a check of Wiring.BeforeSeal.
func (c *Mutation) AddDefaults(tx *op.Tx, d *Defaults) (err error) {
	c.Content, err = d.AddTo(tx, c.Content)
	c.content = derivedContent{}

	return err
}

// BeyondDefaults returns the paths in a list whose values a create does not get by omitting them or one of their
// parents. A caller that sends a default thus gains nothing. A path that the caller cannot read always counts.
func (c *Mutation) BeyondDefaults(tx *op.Tx, paths []string, d *Defaults) ([]string, error) {
	state.Charge(tx, changeWork)
	readings, paths := readingsOf(tx, paths)
	hidden := c.hiddenPaths(tx, readings)
	renamed := c.renamedFields(tx, readings)

	about := slices.Concat([]string{"beyond-defaults"}, d.About, paths)
	for i := range readings {
		about = append(about, strconv.FormatBool(hidden[i]))
	}

	// The answer has a byte for each reading, which is 1 if it counts.
	answer, err := tx.Ask(c.Subject().Question(about...), func(r *op.Rehearsal) ([]byte, error) {
		data, err := c.Parse(r)
		if err != nil {
			return nil, err
		}

		counts, err := d.beyond(r, data, renamed, readings)
		if err != nil {
			return nil, refusal(err)
		}

		for i := range counts {
			if hidden[i] {
				counts[i] = 1
			}
		}

		return counts, nil
	})

	var beyond []string
	for i, counts := range answer {
		if counts == 1 {
			beyond = append(beyond, paths[i])
		}
	}

	return slices.Compact(beyond), err
}

// omittedParents is the depth up to which the default of a parent counts for the paths within it.
const omittedParents = 8

// beyond returns 1 for each path whose value in some data is not a default, and 0 for the others.
func (d *Defaults) beyond(
	r *op.Rehearsal, data canon.Value, renamed rename.Fields, paths []datapath.Path,
) ([]byte, error) {
	counts := slices.Repeat([]byte{1}, len(paths))

	for parent := range omittedParents + 1 { // the first round omits the paths themselves
		omitted := data
		hasParent := false
		for i, path := range paths {
			if counts[i] == 0 {
				continue
			}

			for _, covered := range redaction.Covered(renamed, path) {
				hasParent = hasParent || parent < len(covered)
				omitted = withoutPath(omitted, covered[:min(cmp.Or(parent, len(covered)), len(covered))])
			}
		}

		if !hasParent {
			break
		}

		expected, err := d.Fill(r, omitted)
		if err != nil {
			return nil, err
		}

		for i, differs := range redaction.ChangedAcross(renamed, paths, expected, data) {
			if !differs {
				counts[i] = 0
			}
		}
	}

	return counts, nil
}

// withoutPath returns a value without the members at a path, which steps into lists.
func withoutPath(v canon.Value, path datapath.Path) canon.Value {
	v.Elems = slices.Clone(v.Elems)
	for i, item := range v.Elems {
		v.Elems[i] = withoutPath(item, path)
	}

	member, ok := v.Get(path[0].Name)
	switch {
	case !ok:
		return v
	case len(path) > 1:
		return v.With(path[0].Name, withoutPath(member, path[1:]))
	}

	v.Members = slices.DeleteFunc(slices.Clone(v.Members), func(m canon.Member) bool { return m.Name == path[0].Name })

	return v
}
