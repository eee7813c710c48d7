package contract

import (
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/rename"
)

// withEqualDefaults returns filled with the same defaults within all paths at which the caller has sent a renamed
// field, so that equal values stay equal. A default in settled takes precedence, and otherwise the last path does.
func withEqualDefaults(renamed rename.Fields, sent, settled, filled canon.Value) (canon.Value, error) {
	var repeated rename.Fields
	for _, field := range renamed {
		if present := field.Present(sent); len(present) > 1 {
			repeated = append(repeated, present)
		}
	}

	if repeated == nil {
		return filled, nil
	}

	equal := sent
	for _, source := range []canon.Value{settled, filled} {
		for _, field := range repeated {
			for _, from := range slices.Backward(field) {
				for _, to := range field {
					equal = defaultsAt{sent, source, from}.addTo(equal, to)
				}
			}
		}
	}

	equal = defaultsAt{sent, filled, nil}.addTo(equal, nil)
	text := equal.Append(nil)
	if _, f := canon.Parse(text); f != nil || len(text) > MaxData {
		return sent, TooLargeWithDefaults()
	}

	return equal, nil
}

// defaultsAt are the members within a path that filled has in addition to sent.
type defaultsAt struct {
	sent, filled canon.Value
	path         rename.Path
}

// addTo returns v with the defaults that its value at a path lacks. The items of lists correspond by their positions.
func (d defaultsAt) addTo(v canon.Value, path rename.Path) canon.Value {
	switch {
	case len(d.path) > 0 && d.filled.Kind == canon.Object:
		return d.member(d.path[0], d.path[1:]).addTo(v, path)
	case len(path) > 0 && v.Kind == canon.Object:
		if member, ok := v.Get(path[0]); ok {
			return v.With(path[0], d.addTo(member, path[1:]))
		}
	case v.Kind == canon.Array:
		v.Elems = slices.Clone(v.Elems)
		for i := range min(len(v.Elems), len(d.filled.Elems)) {
			v.Elems[i] = d.item(i).addTo(v.Elems[i], path)
		}
	case v.Kind == canon.Object:
		return d.addMembers(v)
	}

	return v
}

func (d defaultsAt) addMembers(v canon.Value) canon.Value {
	var names canon.Value // its values are placeholders, since a merge would drop a default of null
	for _, m := range d.filled.Members {
		if _, isSent := d.sent.Get(m.Name); !isSent {
			names.Members = append(names.Members, canon.Member{Name: m.Name, Value: canon.Value{Kind: canon.Object}})
		}
	}

	all := canon.MergeShallow(v, names)
	for i, m := range all.Members {
		inner := d.member(m.Name, nil)
		all.Members[i].Value = inner.filled
		if own, ok := v.Get(m.Name); ok {
			all.Members[i].Value = inner.addTo(own, nil)
		}
	}

	return all
}

func (d defaultsAt) member(name string, rest rename.Path) defaultsAt {
	sent, _ := d.sent.Get(name)
	filled, _ := d.filled.Get(name)

	return defaultsAt{sent, filled, rest}
}

func (d defaultsAt) item(i int) defaultsAt {
	item := defaultsAt{filled: d.filled.Elems[i], path: d.path}
	if i < len(d.sent.Elems) {
		item.sent = d.sent.Elems[i]
	}

	return item
}
