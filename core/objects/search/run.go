package search

import (
	"bytes"
	"math"
	"slices"
)

// The numbers of objects that the first pass of a run and later ones can postpone.
const (
	firstPass   = 4 << 10
	largestPass = 256 << 10
)

// Run evaluates a query on tables and on single objects. An object may occur in several of them.
type Run struct {
	*Query
	Options
	*meter
	plan *plan
	// plansForCopies reports that the plan was made after the IDs of the filter were translated.
	plansForCopies bool

	// found has the keys of the best matches. unread has the keys of objects that may match.
	found, unread best
	// floor is the position up to which all objects are decided, or are not wanted. short reports that the page ends there.
	floor []byte
	short bool
	// counted has the objects that a count has found, and wasRead those that Read was called for. The rows of overtaken are newer
	// than the state of the answer.
	counted, wasRead, overtaken IDSet
	// budget is the work that the run may spend, and optional the work that is left for Try.
	budget, optional int
	yieldAt          int

	// at is the current block, and row the values of the current object.
	at  visitor
	row cells

	// The remaining fields are reused.
	walks         []*walk
	walkKeys      []byte
	walkPositions []positions
	indexed       cells
	words         splitter
	key           []byte
	values        []Value
}

// Options select the result of a Run.
type Options struct {
	// Limit is the number of objects to return; 0 for none. They follow the position After, if it is set.
	Limit int
	After []byte
	// Offset is the number of objects to skip before them.
	Offset int
	// Count counts all objects that match.
	Count bool
	// Collect, unless nil, is called once for each counted object, in any order, with its whole values at the selected paths. It must
	// not keep the slice or change a value. It returns its work.
	Collect func(id ID, values []Value) (work int)
	// Revision is the revision of the answer.
	Revision uint64
	// Read returns an object from the state, or nil if the caller does not get it.
	Read func(ID) *Document
	// Copies is needed if a copy from a partner can be among the objects or their targets.
	Copies Copies
	// Replaced, unless nil, has the objects whose rows do not count. The caller passes them to Add.
	Replaced *IDSet
	// HasOffers reports that Evaluate also gets offered objects.
	HasOffers bool
	// Yield, unless nil, is called about every 100 µs, and lets other calls compute.
	Yield func()
}

// Start returns a run without objects.
func (q *Query) Start(o Options) *Run {
	return newRun(q, o, q.newPlan(o))
}

func (q *Query) newPlan(o Options) *plan { return newPlan(q, o.Limit > 0 && !o.Count && !q.Ranked) }

func newRun(q *Query, o Options, p *plan) *Run {
	r := &Run{Query: q, Options: o, plan: p, found: best{n: o.Offset + o.Limit + 1}, floor: o.After}
	r.budget, r.optional, r.yieldAt = math.MaxInt, optionalWork, workPerYield
	r.meter = &r.row.meter
	r.excess = -maxExcess
	r.row.derived = q.derived
	r.row.steps = q.steps
	r.row.table = &r.at.Row
	r.row.copies = o.Copies
	r.row.spend = r.spend
	r.row.hasOffers = o.HasOffers

	return r
}

// Needs returns the parts of tables that Scan reads.
func (r *Run) Needs() *Needs { return r.plan.needs }

// spend counts work, and yields if that is due.
func (r *Run) spend(work int) {
	r.spent += work
	if r.spent > r.yieldAt {
		r.yield()
	}
}

func (r *Run) yield() {
	r.yieldAt = r.spent + workPerYield
	r.exhausted = r.exhausted || r.spent > r.budget
	if r.Yield != nil {
		r.Yield()
	}
}

// isOverLimit reports whether the run has done too much work that can be refused.
func (r *Run) isOverLimit() bool { return r.excess > 0 }

// isOutdated reports whether the rows of an object do not count.
func (r *Run) isOutdated(id ID) bool {
	return (r.overtaken.len > 0 && r.overtaken.Has(id)) || (r.Replaced != nil && r.Replaced.Has(id))
}

// pagesByID reports whether the position of an object is known without its data, and only one page is needed.
func (r *Run) pagesByID() bool { return !r.Count && r.InIDOrder() }

// mayEndEarly reports whether a limit shortens the page instead of failing the run.
func (r *Run) mayEndEarly() bool { return r.pagesByID() && r.Offset == 0 && r.budget == math.MaxInt }

// Evaluate calls add, which passes all objects to Scan and Add. For a page, objects that must be read are read afterwards, in order and
// only until the page is full. If there are too many to note, add is called again for the next ones.
func (r *Run) Evaluate(add func(*Run)) {
	for pass := firstPass; ; pass = min(8*pass, largestPass) {
		r.unread = best{n: max(pass, 2*r.found.n)}
		add(r)
		if !r.readPostponed() {
			return
		}
	}
}

// readPostponed reads the objects of a pass, and reports whether another pass is needed.
func (r *Run) readPostponed() bool {
	if r.mayEndEarly() { // a page covers at least one object
		r.excess = min(r.excess, -maxExcess/4)
	}
	for i, key := range r.unread.sort() {
		if i%r.found.n == 0 {
			r.found.sort()
		}
		if !r.found.accepts(key) {
			return false
		}
		if r.mayEndEarly() && (i > 0 && r.isOverLimit() || !bytes.Equal(r.floor, r.After) && r.spent > workPerPage) {
			r.short = true
			return false
		}
		if !r.read(r.IDAt(key)) {
			return false
		}
		r.floor = key
	}
	r.found.sort()
	return r.unread.dropped && r.found.accepts(append(slices.Clip(r.floor), 0))
}

// Exhausted reports whether the run has reached a limit, so that further objects are ignored.
func (r *Run) Exhausted() bool { return r.exhausted }

// Floor returns an object up to which, in the direction of the IDs, Add need not be called.
func (r *Run) Floor() (ID, bool) {
	if r.floor == nil || !r.pagesByID() {
		return ID{}, false
	}
	return r.IDAt(r.floor), true
}

// Add adds an object that must be read from the state. It returns false if later objects, in the direction of the IDs, cannot matter.
func (r *Run) Add(id ID) bool {
	r.spend(workPerKey)
	if r.exhausted || r.searches && len(r.terms) == 0 {
		return false
	}
	if !r.pagesByID() {
		return r.read(id)
	}
	r.key, _ = r.appendKey(r.key[:0], nil, 0, id)
	return r.postpone()
}

// wants reports whether an object at a position, or after it, can matter in this pass.
func (r *Run) wants(key []byte) bool {
	if !r.found.accepts(key) {
		return false
	}
	if !r.unread.accepts(key) {
		r.unread.dropped = true
		return false
	}
	return true
}

// postpone notes the current key, and reports whether later ones can matter in this pass.
func (r *Run) postpone() bool {
	return bytes.Compare(r.key, r.floor) <= 0 || r.found.accepts(r.key) && r.unread.add(r.key)
}

// read evaluates an object from the state. It returns false if a limit prevents that.
func (r *Run) read(id ID) bool {
	if r.exhausted {
		return false
	}

	if !r.wasRead.Add(id) {
		return true
	}

	r.spend(workPerObject)
	d := r.Read(id)
	if d == nil {
		return true
	}

	if r.isOverLimit() {
		r.exhausted = true
		return false
	}

	r.excess -= excessPerRead
	r.row.values = make([]Value, len(r.paths))
	r.row.valuesImporter = []byte(d.Importer)
	for i, p := range r.paths {
		r.row.values[i] = d.appendValue(nil, p)
		r.spend(d.Work)
		d.Work = 0
	}

	rank, ok := 0, r.evaluateFilter() == yes
	if ok && r.searches {
		rank, ok = r.rank(&r.words, d.data())
	}

	if ok {
		r.key, _ = r.appendKey(r.key[:0], &r.row, rank, id)
		r.match(id)
	}

	r.spend(d.Work + r.words.work)
	r.words.work = 0
	return true
}

// evaluateFilter evaluates the filter for the current object.
func (r *Run) evaluateFilter() verdict {
	for _, path := range r.plan.patterns {
		r.excess -= excessPerByte * len(r.row.at(path))
	}
	return r.filter.eval(&r.row)
}

// match adds the current object to the result.
func (r *Run) match(id ID) {
	if r.Count && r.counted.Add(id) && r.Collect != nil {
		r.values = r.values[:0]
		for _, path := range r.selected {
			v := r.selectedAt(path)
			r.values = append(r.values, v)
			r.excess -= excessPerByte * len(v)
		}

		if r.pairBytes(r.values) > maxPairBytes {
			r.exhausted = true
			return
		}

		r.spendExcess(r.Collect(id, r.values))
	}

	if r.Limit > 0 && bytes.Compare(r.key, r.After) > 0 {
		r.found.add(r.key)
	}
}

// Try is Evaluate for objects that must not fail the run. It adds all of them, or none if they need too much work, and reports which.
// Each call may use half of the work that the earlier ones have left.
func (r *Run) Try(add func(*Run)) bool {
	if r.exhausted || r.optional <= 0 {
		return false
	}

	spent, added := r.addApart(add, r.optional/2)
	r.optional -= spent

	return added
}

// Require is Try without a limit of its own, so it can fail the run.
func (r *Run) Require(add func(*Run)) {
	if !r.exhausted {
		_, added := r.addApart(add, math.MaxInt-1) // with the largest budget, a page could end early
		r.exhausted = !added
	}
}

// addApart adds all objects if that takes no more than some work, and otherwise none.
func (r *Run) addApart(add func(*Run), budget int) (spent int, added bool) {
	trial := newRun(r.Query, r.Options, r.plan)
	var ids []ID
	var values []Value
	trial.Collect = func(id ID, selected []Value) int {
		ids, values = append(ids, id), append(values, selected...)
		trial.spend(workOfKeeping(selected) + workPerByte*r.pairBytes(selected))
		return 0
	}
	r.found.sort()
	trial.budget = budget
	trial.row.hasOffers = true
	trial.found.limit = r.found.limit
	trial.Evaluate(add)

	if trial.exhausted {
		return trial.spent, false
	}

	for _, key := range trial.found.sort() {
		r.found.add(key)
	}
	for i, id := range ids {
		if r.counted.Add(id) && r.Collect != nil {
			r.spend(r.Collect(id, values[i*len(r.selected):][:len(r.selected)]))
		}
	}
	return trial.spent, true
}

// workOfKeeping returns the work of an object whose values Try keeps. It bounds their memory, and the groups that they can add.
func workOfKeeping(values []Value) int {
	work := workPerKey
	for _, v := range values {
		for e := range v.elements() {
			work += workPerKey + workPerByte*len(e)
		}
	}
	return work
}

// Hit is an object in a result. Position is the value of Options.After that continues after it.
type Hit struct {
	ID       ID
	Position []byte
}

// Result is the result of a run.
type Result struct {
	Hits []Hit
	// Next is the position at which the list continues; nil at its end.
	Next  []byte
	Count uint64
	// Incomplete reports that a limit was reached, so that objects can be missing.
	Incomplete bool
}

// Finish returns the result.
func (r *Run) Finish() Result {
	out := Result{Count: uint64(r.counted.len), Incomplete: r.exhausted}
	keys := r.found.sort()
	if r.short {
		n, _ := slices.BinarySearchFunc(keys, append(slices.Clip(r.floor), 0), bytes.Compare)
		keys, out.Next = keys[:n], r.floor
	}
	keys = keys[min(r.Offset, len(keys)):]
	if len(keys) > r.Limit && r.Limit > 0 {
		keys, out.Next = keys[:r.Limit], keys[r.Limit-1]
	}
	for _, key := range keys {
		out.Hits = append(out.Hits, Hit{r.IDAt(key), key})
	}
	return out
}
