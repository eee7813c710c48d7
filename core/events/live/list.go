package live

import (
	"slices"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// maxComparisons is the number of changes in one part for which a list compares its pages. It reports further ones
// without that, so that a stream does not fall behind.
const maxComparisons = 8

// list is one list of a watch.
type list struct {
	in objects.ListInput
	// counts reports that its page has a total.
	counts bool
	// siblings is the number of lists in its stream.
	siblings int

	// revision is the one at which the interest was computed. Earlier changes are reported, or did not matter.
	revision uint64
	interest
	// page is the digest of its current answer; empty if that is not known.
	page string
	// changed reports that the next notice must name the list.
	changed bool
}

// verdict is the effect of a change on a list. The verdicts are ordered by the work that follows from them.
type verdict int

const (
	unchanged verdict = iota
	// changedPage changes the answer, and leaves the interest as it is.
	changedPage
	// linked is undecided for a reason that the caller may not know: a hidden target has its access from the object.
	linked
	// undecided needs a comparison of the answers before and after the change.
	undecided
	// changedInterest changes the answer, and perhaps the objects that it depends on.
	changedInterest
)

// follow judges some changes in their order.
func (l *list) follow(r *reading, changes []*change) {
	comparisons := 0
	for _, c := range changes {
		if !l.mayConcern(c, nil) {
			continue
		}

		result := l.judge(r, c)
		if result == undecided {
			comparisons++
		}

		compares := result == linked || (result == undecided && !l.isBlind && comparisons <= maxComparisons)
		switch {
		case result == unchanged, compares && l.keepsPage(r, c):
		case result == changedPage:
			l.changed = true
			l.page = ""
		default:
			l.restart(r)
		}
	}
}

// restart reports the list, and continues in the newest state. The caller's next query is not older than that.
func (l *list) restart(r *reading) {
	l.changed = true
	if l.revision != r.v.Revision() {
		l.load(r, r.v)
	}
}

// judge returns the verdict for a change that may concern the list. Only an object that the caller reads before or
// after the change has an effect, and only by the content that it gets.
func (l *list) judge(r *reading, c *change) (result verdict) {
	if l.hasSubject(c) {
		if c.unversioned {
			return changedInterest
		}

		result = undecided
	}

	for _, o := range c.objects {
		for _, d := range l.dependencies {
			isSettled := d.verdict == changedPage && l.changed && l.page == ""
			adds := d.verdict > result && !isSettled
			if adds && l.covers(d, o, nil) && l.contributes(r, c, d, o.id) {
				result = d.verdict
			}
		}

		switch {
		case result < undecided && l.reaches(o) && l.reads(r, c, o.id):
			result = undecided
		case result < linked && l.links.has(o.token) && l.reads(r, c, o.id):
			result = linked
		}
	}

	return result
}

// contributes reports whether a change has altered what a dependency takes from an object.
func (l *list) contributes(r *reading, c *change, d *dependency, id urn.ID) bool {
	var sides [2]string
	isKnown := true

	l.around(r, c, func(v *op.View, side int) {
		var target urn.ID
		if h, ok := objects.Find(v.Now, id); ok {
			target = state.OrZero(grants.Target(v.Now, h)).ID
		}

		contribution, known := d.Contribution(v, id, target, l.countsFor)
		sides[side] = contribution
		isKnown = isKnown && known
	})

	return !isKnown || sides[0] != sides[1]
}

// reads reports whether the list gets an object by its ID before or after a change.
func (l *list) reads(r *reading, c *change, id urn.ID) bool {
	reads := false
	l.around(r, c, func(v *op.View, _ int) { reads = reads || l.in.Reaches(v, id) })

	return reads
}

// around calls fn with the views of the list before and after a change, as far as the caller may list in them.
func (l *list) around(r *reading, c *change, fn func(v *op.View, side int)) {
	for side, revision := range []uint64{c.Revision - 1, c.Revision} {
		r.at(revision, c.Time, func(v *op.View) {
			if listing, err := l.view(v); err == nil {
				fn(listing, side)
			}
		})
	}
}

// keepsPage reports whether the answer is the same before and after a change. It computes the interest again.
func (l *list) keepsPage(r *reading, c *change) bool {
	before := l.page
	if before == "" {
		r.at(c.Revision-1, c.Time, func(v *op.View) { before = l.answer(v).digest })
	}

	r.at(c.Revision, c.Time, func(v *op.View) {
		l.load(r, v)
		if l.page == "" && !l.isBlind {
			l.page = l.answer(v).digest
		}
	})

	return before != "" && before == l.page
}

// view returns the view that the handler of the list gets, if the caller may call it.
func (l *list) view(of *op.View) (*op.View, error) {
	o := objects.List.Operation
	v := of.WithPublicIn(op.PublicReadOf(o, &op.Call{}, l.in).In)
	v.Count = l.counts
	if err := op.Require(o, v, l.in); err != nil {
		return nil, err
	}

	return op.HandlerView(o, v, l.in)
}

// reading is one read of a watch.
type reading struct {
	// v is the newest state.
	v *op.View
	// callers has the caller in the states for which a list has needed it.
	callers []*caller
}

// at calls fn with the state of a revision as if it were the newest, with the access that it gave at a time.
func (r *reading) at(revision uint64, at state.Time, fn func(v *op.View)) {
	if revision == r.v.Revision() {
		fn(r.v)
		return
	}

	r.v.AtRevision(revision, func(past state.View) {
		v := *r.v
		v.View = past
		v.Now = past
		v.Time = at
		v.At = at
		fn(&v)
	})
}

// callerIn returns the caller in the state of a view.
func (r *reading) callerIn(v *op.View) *caller {
	i := slices.IndexFunc(r.callers, func(c *caller) bool { return c.revision == v.Revision() })
	if i < 0 {
		i = len(r.callers)
		r.callers = append(r.callers, newCaller(v))
	}

	return r.callers[i]
}
