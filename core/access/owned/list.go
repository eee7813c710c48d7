package owned

import (
	"slices"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// OrgIndex returns an index by organization. It omits rows without Record.Indexed, because earlier releases did not write it.
// IDs increase with time, so those rows are the first of their table.
func OrgIndex[R any](space key.Space, of func(*R) Record) *state.Index[R] {
	return &state.Index[R]{Space: space, Keys: func(row *R, add func(key.Key)) {
		if r := of(row); r.Indexed && r.OrgID != "" {
			add(state.Key(space, r.OrgID, r.ID))
		}
	}}
}

// Orgs returns the organizations for which OwnsOrg is true. For a host, these are its own and the one that the call names.
func Orgs(v *op.View) []urn.ID {
	orgs := []urn.ID{v.OrgID()}
	subject := tenancy.SubjectOf(v.Now, v.Caller.ID)
	subject.EachOrg(v.Now, v.Time, func(org *tenancy.Header, role tenancy.Role) bool {
		if role == tenancy.Owner && org.ID != v.OrgID() {
			orgs = append(orgs, org.ID)
		}
		return true
	})
	return slices.DeleteFunc(orgs, func(org urn.ID) bool { return org == op.Personal || !OwnsOrg(v, org) })
}

// Kind describes a table of records. The keys of the table and of its indexes end in the ID.
type Kind[R any] struct {
	Space                   key.Space
	Table                   *state.Table[R]
	ByOwner, ByScope, ByOrg *state.Index[R]
	Of                      func(*R) Record
}

// Selection selects a page of records.
type Selection struct {
	// Scopes adds the records of those scopes that the caller administers, and All the records of Orgs.
	Scopes []urn.ID
	All    bool
	// ScopeID replaces Scopes and omits the records of other scopes, unless it is empty.
	ScopeID urn.ID
	op.Paging
}

// List returns the caller's records and those that the selection adds, in the order of their IDs. show converts or skips a row.
func List[R, T any](v *op.View, k *Kind[R], in Selection, show func(*R) (T, bool)) op.Page[T] {
	m := &merge[R]{of: k.Of}
	defer m.close()
	m.open(v, k, &in)
	var items []T
	var last urn.ID
	for read := 0; ; read++ {
		row := m.next()
		if row == nil {
			return op.NewPage(items, "")
		}
		var item T
		r := k.Of(row)
		ok := (in.ScopeID == "" || r.ScopeID != "" && tenancy.SameScope(r.ScopeID, in.ScopeID)) && r.Manageable(v)
		if ok {
			item, ok = show(row)
		}
		if ok && len(items) == in.Size() || read == op.PageScan {
			return op.NewPage(items, op.Cursor(last))
		}
		if last = r.ID; ok {
			items = append(items, item)
		}
	}
}

// merge returns the rows of several scans in the order of their IDs, each once.
type merge[R any] struct {
	of func(*R) Record
	// scans are those that have a current row. One of them can be unindexed, which ends before the first indexed row.
	scans     []*state.Rows[R]
	unindexed *state.Rows[R]
}

func (m *merge[R]) open(v *op.View, k *Kind[R], in *Selection) {
	after := urn.ID(in.Cursor)
	add := func(rows *state.Rows[R], allowed func() bool) {
		if m.advance(rows) && allowed() {
			m.scans = append(m.scans, rows)
		} else {
			rows.Close()
		}
	}
	scan := func(index *state.Index[R], of any) *state.Rows[R] {
		return index.Open(v, state.After(after, index.Space, of))
	}
	always := func() bool { return true }
	if in.ScopeID != "" {
		in.Scopes = []urn.ID{in.ScopeID}
	}
	for _, scope := range in.Scopes {
		add(scan(k.ByScope, scope), func() bool { return Administers(v, scope) })
	}
	add(scan(k.ByOwner, string(v.Caller.ID)), func() bool { return !Administers(v, in.ScopeID) })
	if !in.All || !consent.Enabled(v.Now) {
		return
	}
	for i, org := range Orgs(v) {
		if add(scan(k.ByOrg, org), always); i == 0 {
			m.unindexed = k.Table.Open(v, state.After(after, k.Space))
			add(m.unindexed, always)
		}
	}
}

func (m *merge[R]) advance(rows *state.Rows[R]) bool {
	return rows.Next() && (rows != m.unindexed || !m.of(rows.Row()).Indexed)
}

// next returns the next row, or nil.
func (m *merge[R]) next() (first *R) {
	for _, rows := range m.scans {
		if first == nil || m.of(rows.Row()).ID < m.of(first).ID {
			first = rows.Row()
		}
	}
	m.scans = slices.DeleteFunc(m.scans, func(rows *state.Rows[R]) bool {
		if m.of(rows.Row()).ID != m.of(first).ID || m.advance(rows) {
			return false
		}
		rows.Close()
		return true
	})
	return first
}

func (m *merge[R]) close() {
	for _, rows := range m.scans {
		rows.Close()
	}
}

// Full reports whether an owner has a number of records, and closes the rows. Those in organizations that it has left do not
// count, since it cannot archive them, unless they fill a page scan.
func Full[R any](v *op.View, rows *state.Rows[R], limit int, of func(*R) Record) bool {
	n, read := 0, 0
	rows.Each(func(row *R) bool {
		if r := of(row); Counts(v, r.OwnerID, r.OrgID) {
			n++
		}
		read++
		return n < limit && read < op.PageScan
	})
	return n == limit || read == op.PageScan
}
