package threeway

import "github.com/weir-store/weir/core/canon"

// Delta is the stored form of the difference between two maps. Unlike a merge patch, it can contain null. It lists
// the members that differ in canonical order, each map before its own members.
type Delta []DeltaMember

// DeltaMember is a member of a Delta.
type DeltaMember struct {
	Name string `cbor:"1,keyasint"`
	// Value is the new value in JSON. It is empty for a member that is removed, or that has Inner.
	Value []byte `cbor:"2,keyasint,omitempty"`
	// Inner is the number of the following entries that describe the inside of this map.
	Inner uint64 `cbor:"3,keyasint,omitempty"`
}

// DeltaOf returns the Delta that leads from one map to another.
func DeltaOf(from, to canon.Value) Delta { return Delta(nil).add(from, to) }

func (d Delta) add(from, to canon.Value) Delta {
	for _, name := range allNames(from, to) {
		was := member(from, name)
		is := member(to, name)
		switch {
		case Equal(was, is):
		case isMap(was) && isMap(is):
			at := len(d)
			d = append(d, DeltaMember{Name: name}).add(*was, *is)
			d[at].Inner = uint64(len(d) - at - 1)
		case is == nil:
			d = append(d, DeltaMember{Name: name})
		default:
			d = append(d, DeltaMember{Name: name, Value: is.Append(nil)})
		}
	}

	return d
}

// Apply returns the JSON of the second map of DeltaOf, given the first.
func (d Delta) Apply(from canon.Value) []byte { return d.apply(from).Append(nil) }

func (d Delta) apply(from canon.Value) canon.Value {
	changed := canon.Value{Kind: canon.Object}
	for len(d) > 0 {
		m := d[0]
		inner := d[1 : 1+d[0].Inner]
		d = d[1+m.Inner:]

		value := canon.Value{Kind: canon.Object, Text: string(m.Value)} // Append copies the text
		if m.Inner > 0 {
			value = inner.apply(orNull(member(from, m.Name)))
		} else if len(m.Value) == 0 {
			value = canon.Value{}
		}

		appendMember(&changed, m.Name, &value)
	}

	to := canon.Value{Kind: canon.Object}
	for _, name := range allNames(from, changed) {
		if value := member(changed, name); value == nil {
			appendMember(&to, name, member(from, name))
		} else if value.Kind != canon.Null {
			appendMember(&to, name, value)
		}
	}

	return to
}
