package scheduling

import (
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// merge returns the rows of several index scans in the order of their IDs, each once. It holds the scans that have a current row.
type merge []*state.Rows[Row]

// newMerge scans the schedules of the caller, and those of the scopes that it administers.
func newMerge(v *op.View, in *ListInput) *merge {
	m := &merge{}
	add := func(index *state.Index[Row], of any, allowed func() bool) {
		if rows := index.Scan(v, state.After(urn.ID(in.Cursor), index.Space, of)); rows.Next() && allowed() {
			*m = append(*m, rows)
		} else {
			rows.Close()
		}
	}
	scopes := []urn.ID{in.ScopeID}
	if in.ScopeID == "" {
		scopes = job.JoinedScopes(v)
	}
	for _, scope := range scopes {
		add(byScope, scope, func() bool { return administers(v, scope) })
	}
	add(byOwner, string(v.Caller.ID), func() bool { return !administers(v, in.ScopeID) })
	return m
}

// next returns the next row, or nil.
func (m *merge) next() (first *Row) {
	for _, rows := range *m {
		if first == nil || rows.Row().ID < first.ID {
			first = rows.Row()
		}
	}
	*m = slices.DeleteFunc(*m, func(rows *state.Rows[Row]) bool {
		if rows.Row().ID != first.ID || rows.Next() {
			return false
		}
		rows.Close()
		return true
	})
	return first
}

func (m *merge) close() {
	for _, rows := range *m {
		rows.Close()
	}
}
