package objects

import (
	"slices"

	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// A step reads its target as a get does, so it needs no contract, and costs nothing for references that the query does
// not meet. After it has read many targets of one type, it looks further ones up in the tables of that type. These are
// only a shortcut for objects that the caller reads without a mask: all others are still read singly.

// readsBeforeTables is the number of targets that cost about as much as getting the tables of their type.
const readsBeforeTables = 128

// stepReader implements search.Targets.
type stepReader struct {
	targetFinder
	q *query
	// types has, for each step, the types of the targets that the caller has read.
	types map[*search.Step][]*targetType
	// reads are the numbers of targets since the last record.
	reads []*targetReads
}

// targetType is the shortcut to the targets of one step that have one type.
type targetType struct {
	name string
	// paths name the step's field in this type.
	paths []search.Path
	// finder is nil until the tables were needed. It lacks those that were not loaded then.
	finder *search.Finder
	// singles counts the targets that were read from the state, and tablesAt is the count at which to get the tables.
	singles, tablesAt int
}

// targetReads counts targets that have the same read policy.
type targetReads struct {
	typ string
	// org is set with all_data, and publicIn for public access.
	org, publicIn urn.ID
	count         uint64
}

// followSteps prepares the steps of the query for a run. The returned function records their reads.
func (q *query) followSteps() (record func(), _ error) {
	if !q.HasSteps() {
		return func() {}, nil
	}

	if q.steps != nil {
		return q.steps.record, nil
	}

	if err := requireList(q.v); err != nil {
		return nil, err
	}

	q.steps = &stepReader{targetFinder: newTargetFinder(q.v, q.in), q: q, types: map[*search.Step][]*targetType{}}
	q.Follow(q.steps, func(p search.Path) []search.Path { return withAliases(q.v.Now, q.in.Type, p)[1:] })
	q.collected = append(slices.Clip(q.collected), q.StepBytes)

	return q.steps.record, nil
}

// Value implements search.Targets.
func (s *stepReader) Value(step *search.Step, id search.ID) (_ search.Value, work int) {
	for _, typ := range s.types[step] {
		if typ.finder == nil {
			continue
		}

		if v, found := typ.finder.Find(id); found {
			if s.log != nil {
				s.log.NoteTarget(objectID(id), typ.name)
			}

			s.count(targetReads{typ: typ.name, publicIn: s.v.PublicIn})
			s.q.NoteMarks(typ.finder.Marks())

			return v, search.WorkPerFind
		}
	}

	s.q.yielder(0)()

	t, ok := s.find(objectID(id))
	if !ok {
		return nil, search.WorkPerObject
	}

	s.countSingle(t)
	typ := s.typeOf(step, t.Type)
	typ.singles++
	if typ.singles == typ.tablesAt {
		typ.tablesAt *= 4
		typ.finder = s.newFinder(typ)
	}

	d, mask := document(t.v, t.Header)
	if step.IsHiddenBy(mask) {
		s.q.NoteHiddenStep(step)
	}

	if step.Path.InData() {
		s.q.NoteMarks(t.ClassFlags())
	}

	v := d.ValueAt(typ.paths)

	return v, search.WorkPerObject + d.Work
}

func (s *stepReader) typeOf(step *search.Step, name string) *targetType {
	for _, typ := range s.types[step] {
		if typ.name == name {
			return typ
		}
	}

	typ := &targetType{name: name, paths: []search.Path{step.Path}, tablesAt: readsBeforeTables}
	if step.IsReference {
		typ.paths = withAliases(s.v.Now, name, step.Path)
	}

	s.types[step] = append(s.types[step], typ)

	return typ
}

// newFinder returns a finder for the tables of a type that are ready, or nil. The cache goes on to load the others.
func (s *stepReader) newFinder(typ *targetType) *search.Finder {
	cache, ok := cacheOf(s.v)
	if !ok || s.v.Caller.AllData {
		return nil
	}

	list := &ListInput{Type: typ.name, Where: Where{EnvironmentID: s.list.EnvironmentID}}
	if s.v.PublicIn != "" {
		list.ScopeID = s.list.ScopeID
	}

	q := &query{v: s.v.WithoutOffers(), in: list}
	for _, path := range typ.paths {
		q.Select(path)
	}

	q.selection = q.selectObjects(search.Skip)
	if !q.selection.Cacheable() {
		return nil
	}

	past := q.newPastGate()
	run := q.Start(search.Options{Revision: s.v.Now.Revision(), Replaced: search.NewIDSet(q.drafted())})

	e := q.newEvaluation()
	e.tables = cache.ReadyTables(q.v, q.selection.Sources(), run.Needs())
	e.setGate(past)

	return run.NewFinder(e.inputs(e.accepted), e.gate)
}

// countSingle counts a target that was read from the state.
func (s *stepReader) countSingle(t target) {
	reads := targetReads{typ: t.Type, publicIn: s.v.PublicIn}
	if s.v.Caller.AllData {
		reads.org = t.OrgID
	}

	for _, way := range t.decision.Reasons {
		if way.Via == op.ViaPublic {
			reads.publicIn = way.ScopeID
		}
	}

	s.count(reads)

	if t.IsFile() { // the policy for the type of its object covers it
		reads.typ = state.OrZero(Find(s.v.Now, t.ParentID)).Type
		s.count(reads)
	}
}

func (s *stepReader) count(one targetReads) {
	for _, known := range s.reads {
		if known.typ == one.typ && known.org == one.org && known.publicIn == one.publicIn {
			known.count++
			return
		}
	}

	one.count = 1
	s.reads = append(s.reads, new(one))
}

// record records the targets like the objects of a subquery: as a list of each type, without IDs.
func (s *stepReader) record() {
	for _, reads := range s.reads {
		v := *s.v
		v.PublicIn = reads.publicIn

		read := (&Header{Type: reads.typ, OrgID: reads.org}).ReadRecord()
		read.Items = reads.count
		read.Related = true
		v.AuditContentRead(read)
	}

	s.reads = nil
}
