package output

import (
	"bytes"
	"errors"
	"strings"
)

// ErrNoID is returned for a response that the format Name cannot print.
var ErrNoID = errors.New("the response has no id; use --output json")

// IgnoreNoID returns nil for ErrNoID, and other errors unchanged. A command that has changed the state must not fail because its
// response has no id.
func IgnoreNoID(err error) error {
	if errors.Is(err, ErrNoID) {
		return nil
	}
	return err
}

// ids prints the id of each item of a list, or the id of an object, one per line. It skips items without an id, such as some
// results of a batch, and returns ErrNoID if all are like that.
func (v *value) ids(b *bytes.Buffer) error {
	if skipped := v.appendIDs(b); skipped && b.Len() == 0 {
		return ErrNoID
	}
	return nil
}

func (v *value) appendIDs(b *bytes.Buffer) (skipped bool) {
	if rows := v.items(); rows != nil {
		for _, e := range rows.elems {
			if e.appendIDs(b) {
				skipped = true
			}
		}
		return skipped
	}
	id := v.text
	if v.kind == '{' {
		id = v.id()
	}
	if id == "" {
		return true
	}
	b.WriteString(Clean(id) + "\n")
	return false
}

// items returns the list that a response consists of: the response itself, its items, or the only
// table in an object without an id. It returns nil if there is none.
func (v *value) items() *value {
	if v.kind == '[' {
		return v
	}
	if items := v.members["items"]; items != nil && items.kind == '[' {
		return items
	}
	if v.id() != "" {
		return nil
	}
	for _, n := range v.names {
		if m := v.members[n]; m.rows() {
			return m
		}
	}
	return nil
}

// id returns the id of an object: the member id, else the name or the member with the hint Identifies, else the first
// reference, else the id of the first object in it.
func (v *value) id() string {
	for _, n := range []string{"id", "name"} {
		if m := v.members[n]; m != nil && m.text != "" {
			return m.text
		}
	}
	for _, n := range v.names {
		if m := v.members[n]; v.hints(n).Identifies && m.text != "" {
			return m.text
		}
	}
	for _, n := range v.names {
		if m := v.members[n]; strings.HasSuffix(n, "_id") && m.text != "" {
			return m.text
		}
	}
	for _, n := range v.names {
		if id := v.members[n].id(); id != "" {
			return id
		}
	}
	return ""
}
