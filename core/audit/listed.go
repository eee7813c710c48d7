package audit

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// EntityStatement is the entity of the entries that a connector shows to its partner. Only their
// bodies are searched for changes of objects.
const EntityStatement = "statement"

// ListedChange is a change of an object that is listed in the body of a statement.
type ListedChange struct {
	// Number identifies the change within the statement.
	Number uint64
	// Entry is the entry that the change would have on its own, with the ID and the sequence of the
	// statement. It contains nothing about the other changes.
	Entry *chain.Entry
}

// Listed returns the changes of objects or jobs that an entry lists, ordered by number. Compaction deletes
// them with the body. The view must be of the newest state.
func Listed(v state.View, e *chain.Entry) []ListedChange {
	if e.Entity == EntityJob {
		return listedJobs(v, e)
	}
	if e.Entity != EntityStatement {
		return nil
	}
	changes := bodyChanges(v, e.Sequence)
	listed := make([]ListedChange, len(changes))
	for i, c := range changes {
		own, facts := ownEntry(e, c)
		own.Metadata = encoded(canon.AppendRecord(nil, facts))
		listed[i] = ListedChange{c.Number, own}
	}
	slices.SortStableFunc(listed, func(a, b ListedChange) int { return cmp.Compare(a.Number, b.Number) })
	return listed
}

// listedIn returns the changes of objects that an encoded entry lists.
func listedIn(v state.View, sequence uint64, entry []byte) []op.ObjectChange {
	if chain.Text(entry, fieldEntity) != EntityStatement {
		return nil
	}
	return bodyChanges(v, sequence)
}

func bodyChanges(v state.View, sequence uint64) []op.ObjectChange {
	return state.OrZero(bodies.Get(v, bodyKey(sequence))).Changes
}

// ownEntry returns the entry that a change in a statement would have on its own, and its facts.
func ownEntry(statement *chain.Entry, c op.ObjectChange) (*chain.Entry, []chain.Fact) {
	e := &chain.Entry{
		Sequence: statement.Sequence, ID: statement.ID, Revision: statement.Revision, Timestamp: statement.Timestamp,
		Action: c.Action, Operation: statement.Operation, Outcome: statement.Outcome, ActorID: statement.ActorID,
		Entity: op.EntityObject, TargetType: c.Type, TargetID: c.ID,
	}
	return e, []chain.Fact{
		{Name: "after_version", Number: int64(c.Version), IsNumber: true},
		{Name: "connector_id", Text: string(statement.TargetID)},
		{Name: "org_id", Text: string(statement.ScopeID)},
	}
}

// encoded returns the encoding of stored values, which cannot fail.
func encoded(b []byte, err error) []byte {
	if err != nil {
		panic(&state.EngineError{Err: err})
	}
	return b
}

// lastListed returns the last change of an object that an entry lists.
func lastListed(v state.View, r *row, object urn.ID) (op.ObjectChange, bool) {
	for _, c := range slices.Backward(listedIn(v, r.Sequence, r.Entry)) {
		if c.ID == object {
			return c, true
		}
	}
	return op.ObjectChange{}, false
}

// lists reports whether an entry lists a change of the object or job that the filter selects.
func (m *match) lists(r *row) bool {
	if m.object == "" {
		return m.job != "" && listsJob(m.v, r, m.job)
	}
	_, ok := lastListed(m.v, r, m.object)
	return ok
}

// forObject returns the entry that a listed change of the filter's object would have on its own,
// or r if it lists none.
func (m *match) forObject(r *row) *row {
	if m.object == "" {
		return r
	}
	c, ok := lastListed(m.v, r, m.object)
	if !ok {
		return r
	}
	e, facts := ownEntry(parse(r), c)
	return &row{Sequence: r.Sequence, Revision: r.Revision, Entry: encoded(e.Encode(facts))}
}

// listedTerms returns the index terms of the changes that an entry lists.
func listedTerms(v state.View, sequence uint64, entry []byte) (terms []op.Term) {
	changes := listedIn(v, sequence, entry)
	for _, c := range changes { // few terms are shared by all changes
		for _, t := range [...]op.Term{{Field: fieldEntity, Text: op.EntityObject}, {Field: fieldType, Text: c.Type}, {Field: fieldAction, Text: c.Action}} {
			if !slices.Contains(terms, t) {
				terms = append(terms, t)
			}
		}
	}
	for _, c := range changes {
		terms = append(terms, op.Term{Field: fieldTarget, Text: string(c.ID)})
	}
	return terms
}
