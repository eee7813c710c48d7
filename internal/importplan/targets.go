package importplan

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/datafile"
)

// lookup is a key of a target, as the principal of a row can see it. The principal is empty for the caller.
type lookup struct {
	principal urn.ID
	name      string
}

type target struct{ id, org, creator urn.ID }

// RowID returns the value that stands for the object of a record of the same file, by the index of the record.
type RowID func(index int) (canon.Value, error)

// AnyRow is a RowID for callers that need no targets.
func AnyRow(int) (canon.Value, error) { return canon.Value{}, nil }

// HasReferences reports whether the rows name targets by their keys.
func (p *Plan) HasReferences() bool { return len(p.references) > 0 }

// nameOf returns a text that is equal for equal keys.
func (r *reference) nameOf(v canon.Value) string {
	if value := search.ValueOf(v); value.Scalar() {
		return string(value.AppendKey(nil, r.ignoreCase))
	}

	return ""
}

// readings returns the keys that a value in a row can stand for, since a column of IDs has the kind text, whatever the
// kind of the key. It returns none for a value that needs no lookup.
func readings(v canon.Value) []canon.Value {
	text := strings.TrimSpace(v.Text)
	if text == "" || urn.IsValid(urn.ID(text), urn.PrefixObject) {
		return nil
	}

	keys := []canon.Value{{Kind: canon.String, Text: v.Text}}
	if text != v.Text {
		keys = append(keys, canon.Value{Kind: canon.String, Text: text})
	}

	if json.Valid([]byte(text)) {
		if n, f := canon.Parse([]byte(text)); f == nil && n.Kind == canon.Number {
			keys = append(keys, n)
		}
	}

	return keys
}

// keysIn returns the values that some rows have at the path of a reference.
func (r *reference) keysIn(rows []canon.Value) (keys []canon.Value) {
	for _, row := range rows {
		_, _ = datafile.Replace(row, r.path, func(v canon.Value) (canon.Value, error) {
			keys = append(keys, v)
			return v, nil
		})
	}

	return keys
}

// CountKeys returns the number of values that some rows have at the paths of the references.
func (p *Plan) CountKeys(rows []canon.Value) (n int) {
	for _, r := range p.references {
		n += len(r.keysIn(rows))
	}

	return n
}

// FindTargets looks up the stored objects that some rows refer to, as a principal; empty for the caller.
func (p *Plan) FindTargets(ctx context.Context, principal urn.ID, rows []canon.Value) error {
	for _, r := range p.references {
		var values []canon.Value
		for _, v := range r.keysIn(rows) {
			values = append(values, r.unknown(principal, readings(v))...)
		}

		if err := r.find(ctx, p.destination, principal, values); err != nil {
			return err
		}
	}

	return nil
}

// forgetTargets discards the results of FindTargets.
func (p *Plan) forgetTargets() {
	for _, r := range p.references {
		clear(r.stored)
	}
}

// unknown returns the readings of a value that must be looked up, and records them as not found.
func (r *reference) unknown(principal urn.ID, keys []canon.Value) []canon.Value {
	_, isRow := r.rowOf(keys)
	if isRow && r.placed != nil && principal != "" { // an object of the owner precedes the rows of others
		_, isRow = r.rowIn(Place{Owner: principal}, keys)
	}

	if isRow {
		return nil
	}

	return slices.DeleteFunc(keys, func(key canon.Value) bool {
		at := lookup{principal, r.nameOf(key)}
		_, isKnown := r.stored[at]
		if !isKnown {
			r.stored[at] = nil
		}

		return isKnown
	})
}

func (r *reference) rowOf(keys []canon.Value) (index int, ok bool) {
	for _, key := range keys {
		if index, ok = r.rows[r.nameOf(key)]; ok {
			break
		}
	}

	return index, ok
}

func (r *reference) find(ctx context.Context, d *Destination, principal urn.ID, values []canon.Value) error {
	f := &finder{runner: actingRunner{d.inOrg(), principal}, objectType: r.targetType, path: r.key}
	f.found = func(o *objects.Object, data canon.Value) {
		at := lookup{principal, r.nameOf(datafile.ValueAt(data, r.key))}
		found := target{o.ID, o.OrgID, cmp.Or(o.FirstOwnerID, o.OwnerID)}
		if known := r.stored[at]; len(known) < maxNamed && !slices.Contains(known, found) {
			r.stored[at] = append(known, found)
		}
	}

	places := []objects.Where{{}}
	if d.Environment != "" {
		places = append(places, objects.Where{EnvironmentID: d.Environment})
	}

	for _, f.where = range places {
		if err := f.equalTo(ctx, values); err != nil {
			return err
		}

		var inOtherCase []string
		for _, v := range values {
			hasCase := strings.ToLower(v.Text) != strings.ToUpper(v.Text)
			if r.ignoreCase && hasCase && r.stored[lookup{principal, r.nameOf(v)}] == nil {
				inOtherCase = append(inOtherCase, v.Text)
			}
		}

		if err := f.like(ctx, inOtherCase); err != nil {
			return err
		}
	}

	return nil
}

// actingRunner makes its calls for a user, unless that is empty.
type actingRunner struct {
	op.Runner
	user urn.ID
}

// Run implements op.Runner.
func (r actingRunner) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	call.ActAs = r.user
	return r.Runner.Run(ctx, call)
}

// Link replaces the keys in a row by the IDs of their targets, which FindTargets has looked up. A row of the file takes
// precedence over a stored object, so that a resumed import makes the same calls.
func (p *Plan) Link(row canon.Value, place Place, rowID RowID) (_ canon.Value, err error) {
	for _, r := range p.references {
		row, err = datafile.Replace(row, r.path, func(v canon.Value) (canon.Value, error) {
			return r.idOf(v, place, p.destination.Org, rowID)
		})
		if err != nil {
			return row, fmt.Errorf("%s: %w", datafile.Name(r.path), err)
		}
	}

	return row, nil
}

func (r *reference) idOf(v canon.Value, place Place, org urn.ID, rowID RowID) (canon.Value, error) {
	keys := readings(v)
	if keys == nil {
		return v, nil
	}

	if index, isRow := r.rowIn(place, keys); isRow {
		return rowID(index)
	}

	var targets []target
	for _, reading := range keys {
		targets = append(targets, r.stored[lookup{place.Owner, r.nameOf(reading)}]...)
	}

	key := fmt.Sprintf("the %s %.60q", datafile.Name(r.key), v.Text)
	index, isRow := r.rowOf(keys)
	switch own := r.createdIn(place, targets); {
	case !isRow:
	case len(own) > 0:
		targets = own
	case index >= 0:
		return rowID(index)
	case r.isUnique:
		return v, fmt.Errorf("rows of several other owners or scopes have %s; refer to them by a key that is unique "+
			"among all rows", key)
	default:
		return v, fmt.Errorf("several rows have %s; refer to them by a unique key", key)
	}

	// A target must be in the organization of its referrer. If none is, the store names the problem.
	isElsewhere := func(t target) bool { return t.org != org }
	if inOrg := slices.DeleteFunc(slices.Clone(targets), isElsewhere); len(inOrg) > 0 {
		targets = inOrg
	}

	switch len(targets) {
	case 0:
		return v, fmt.Errorf("no readable object of the type %s has %s; correct the cell, or import the target first",
			r.targetType, key)
	case 1:
		return canon.Value{Kind: canon.String, Text: string(targets[0].id)}, nil
	}

	return v, fmt.Errorf("several objects of the type %s have %s, such as %s and %s; write the ID of one into the cell",
		r.targetType, key, targets[0].id, targets[1].id)
}
