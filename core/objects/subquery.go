package objects

import (
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// requireList returns an error unless the caller may call object.list. Subqueries and referrers need that in any operation.
func requireList(v *op.View) error {
	list, _ := v.Catalog.Lookup("object.list") // List itself depends on this function
	return op.Require(list, v, ListInput{})
}

// within returns the list of a type that has the restrictions of a call: its scope, its environment and owned_only.
func (in *ListInput) within(typ string) *ListInput {
	return &ListInput{Type: typ, OwnedOnly: in.OwnedOnly, Where: Where{ScopeID: in.ScopeID, EnvironmentID: in.EnvironmentID}}
}

// ofSubquery returns the list whose objects a subquery of the call reads.
func (in *ListInput) ofSubquery(s *search.Subquery) *ListInput {
	inner := in.within(s.Type)
	if s.Owned {
		inner.OwnedOnly = true
		inner.ScopeID = ""
	}

	return inner
}

// withPublicIn returns the view for a part of a call that reads in another scope. It has public access only if the call has.
func withPublicIn(v *op.View, scope urn.ID) *op.View {
	if v.PublicIn == "" || v.PublicIn == scope {
		return v
	}
	return v.WithPublicIn(scope)
}

// runSubquery collects the values of a subquery of the filter.
func (q *query) runSubquery(s *search.Subquery) error {
	if err := requireList(q.v); err != nil {
		return err
	}

	in := q.in.ofSubquery(s)
	v := withPublicIn(q.v, in.ScopeID)
	q.collected = append(q.collected, s.Size)
	inner := &query{Query: s.Query, v: v, in: in, collected: q.collected}
	count, err := inner.collect(s.Collect)
	if f := s.Exceeded(); f != nil {
		return f
	}
	if err != nil {
		return err
	}

	q.useMemory(0)
	q.NoteHiddenIn(s.Type, &inner.Query)
	recordInnerList(v, s.Type, count)

	return nil
}

// collect passes the selected values of all matching objects to a function, and returns their number. It omits offered objects, so that a
// stranger cannot change the answer. It must not be called during another run.
func (q *query) collect(each func(search.ID, []search.Value) int) (uint64, error) {
	q.v = q.v.WithoutOffers()
	found, err := q.run(search.Options{Count: true, Collect: each})
	if err == nil && found.Incomplete {
		return 0, tooMuch()
	}
	return found.Count, err
}

// recordInnerList records a subquery, a count of referrers or a count with values as a list of its type. It names no objects, since the answer has none of them.
func recordInnerList(v *op.View, typ string, items uint64) {
	if items == 0 { // as for an empty list
		return
	}
	for _, stored := range Types(v.Now, typ) {
		v.AuditContentRead(op.Record{Action: "read", Entity: op.EntityObject, TargetType: stored, Items: items, Related: true})
	}
}
