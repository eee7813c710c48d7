package index

import (
	"bytes"
	"iter"
	"slices"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/state/btree"
	"github.com/weir-store/weir/core/urn"
)

// The limits of one reserve.
const (
	maxGroups = 200
	// maxBlocked is the number of concurrency keys at their limit after which a group has to wait, and no further group is begun.
	maxBlocked = 2000
	// maxMovedRows is the size of the changes after which no further group moves back.
	maxMovedRows = 1500
)

// candidate is a group with the lanes that a reserve may take jobs from.
type candidate struct {
	group string
	org   urn.ID
	lanes []lane
	// from is the position in each lane before which no job can be taken.
	from [][]byte
	// turn is the first turnKey of the lanes; nil if they are empty.
	turn    []byte
	blocked int
}

// Request selects the jobs of one reserve.
type Request struct {
	Queue string
	// Names is empty for jobs with any name.
	Names []string
	// Groups returns the groups to look at; if it is nil, all are.
	Groups func() []string
	Time   state.Time
	// The limits on running jobs; 0 means none.
	Concurrency, PerGroup, PerKey int
	// Exhaustive lifts the limit on groups. Commands reach the same groups step by step.
	Exhaustive bool
}

// Taker receives the jobs of a request.
type Taker interface {
	// Owner returns the principal whose jobs may be taken from the group of a scope; empty for all.
	Owner(scope urn.ID) urn.ID
	// Admits reports whether jobs may be taken from a group.
	Admits(group string, org urn.ID) bool
	// Take must remove a job from the queued ones. It returns the job, and whether it wants another.
	Take(id urn.ID) (j *Item, more bool)
}

// picker is a request in progress.
type picker struct {
	Request
	index     *Index
	taker     Taker
	satisfied bool
	blocked   int
	next      state.Time
}

func newPicker(x *Index, r Request, t Taker) *picker {
	if len(r.Names) == 0 {
		r.Names = []string{""}
	}
	return &picker{Request: r, index: x, taker: t}
}

// NextScopes returns the scopes of the groups that Pick can reach in one command. For a group without a scope, it returns the
// organization, which may be empty.
func (x *Index) NextScopes(r Request, t Taker) (scopes []urn.ID) {
	for _, c := range state.Take(newPicker(x, r, t).candidates(), maxGroups+1) { // the group that was served last can be deferred
		if IsScope(c.group) {
			scopes = append(scopes, urn.ID(c.group))
		} else {
			scopes = append(scopes, c.org)
		}
	}
	return scopes
}

// Pick takes one job from each group in turn, until the taker has enough or there are no more. In that case, next is the earliest
// time at which there may be another; 0 if there is none.
func (x *Index) Pick(r Request, t Taker) (next state.Time) {
	p := newPicker(x, r, t)
	if p.queue().Queued == 0 || p.done() {
		return 0
	}
	for active := p.firstRound(); len(active) > 0; {
		active = slices.DeleteFunc(active, func(c *candidate) bool { return p.done() || !p.serve(c) })
	}
	return p.next
}

func (p *picker) queue() *countRow { return p.index.counts.of(counter{Queue: p.Queue}) }

func (p *picker) done() bool { return p.satisfied || reached(p.queue().Running, p.Concurrency) }

func reached(n, limit int) bool { return limit > 0 && n >= limit }

// firstRound serves the groups in the order of their turns, but never begins with the last served one. It returns those that had a job.
func (p *picker) firstRound() (active []*candidate) {
	var passed []*candidate
	var deferred *candidate
	for c := range p.candidates() {
		switch {
		case c.group == p.queue().Served && len(active) == 0:
			deferred = c
		case p.serve(c):
			active = append(active, c)
		default:
			passed = append(passed, c)
		}
		if p.done() {
			return active
		}
		if !p.Exhaustive && (len(active)+len(passed) == maxGroups || p.blocked >= maxBlocked) {
			p.moveBack(passed)
			break
		}
	}
	if deferred != nil && p.serve(deferred) {
		active = append(active, deferred)
	}
	return active
}

// moveBack lets the next command begin with the groups that this one did not reach.
func (p *picker) moveBack(passed []*candidate) {
	for _, c := range passed {
		if p.index.Size() >= maxMovedRows {
			return
		}
		p.index.lanes.moveBack(p.Queue, c.org, append(p.sharedLanes(c), c.lanes...))
	}
}

// sharedLanes returns the lanes by which allGroups finds a group.
func (p *picker) sharedLanes(c *candidate) (shared []lane) {
	for _, name := range p.Names {
		if in := (lane{Queue: p.Queue, Group: c.group, Name: name}); p.index.lanes.rows.Get(in.key()) != nil {
			shared = append(shared, in)
		}
	}
	return shared
}

// candidates yields the groups that have an available job, in the order of their turns.
func (p *picker) candidates() iter.Seq[*candidate] {
	if p.Groups == nil {
		return p.allGroups
	}
	var found []*candidate
	for _, group := range p.Groups() {
		if c := p.candidate(group); c.turn != nil && p.due(timeIn(c.turn)) {
			found = append(found, c)
		}
	}
	slices.SortFunc(found, func(a, b *candidate) int { return bytes.Compare(a.turn, b.turn) })
	return slices.Values(found)
}

func (p *picker) allGroups(yield func(*candidate) bool) {
	var turns union
	for _, name := range p.Names {
		turns = append(turns, p.index.trees.Tree(tuple(treeTurns, p.Queue, name)))
	}
	seen := map[string]bool{}
	for k := turns.seek(nil); k != nil && p.due(timeIn(k)); k = turns.seek(btree.After(k)) {
		group := string(k[turnSize:])
		if !seen[group] && !yield(p.candidate(group)) {
			return
		}
		seen[group] = true
	}
}

// due reports whether a time has come, and remembers it otherwise.
func (p *picker) due(at state.Time) bool {
	if at > p.Time {
		p.next = earlier(p.next, at)
	}
	return at <= p.Time
}

func (p *picker) candidate(group string) *candidate {
	c := &candidate{group: group}
	if p.index.counts.of(counter{Queue: p.Queue, Group: group}).Queued == 0 {
		return c
	}
	state.Charge(p.index.view, state.RecordWork+len(p.Names)*state.RecordWork/4) // most names have no lane
	in := lane{Queue: p.Queue, Group: group}
	if IsScope(group) {
		in.Owner = p.taker.Owner(urn.ID(group))
	}
	for _, in.Name = range p.Names {
		if r := p.index.lanes.rows.Get(in.key()); r != nil {
			c.org, c.lanes, c.from = r.OrgID, append(c.lanes, in), append(c.from, nil)
			if turn := r.turnKey(); c.turn == nil || bytes.Compare(turn, c.turn) < 0 {
				c.turn = turn
			}
		}
	}
	return c
}

// serve takes the first job of a group, and reports whether there was one.
func (p *picker) serve(c *candidate) bool {
	if !p.taker.Admits(c.group, c.org) || reached(p.index.Counts(p.Queue, c.group).Running, p.PerGroup) {
		return false
	}
	var first readyKey
	for i := range c.lanes {
		if k := p.head(c, i); k != nil && (first == nil || bytes.Compare(k, first) < 0) {
			first = k
		}
	}
	if first == nil {
		return false
	}
	j, more := p.taker.Take(first.id())
	p.index.lanes.moveBack(j.Queue, c.org, append(j.lanes(), c.lanes...))
	p.queue().Served, p.satisfied = c.group, !more
	return true
}

// head returns the first job of a lane that can run now, or nil.
func (p *picker) head(c *candidate, i int) readyKey {
	ready := p.index.trees.Tree(c.lanes[i].tree())
	for c.blocked < maxBlocked {
		switch k := readyKey(ready.Seek(c.from[i])); {
		case k == nil:
			return nil
		case !p.due(k.availableAt()):
			c.from[i] = k.nextPriority()
		case p.keyAtLimit(c, k):
			state.Charge(p.index.view, state.RecordWork/2)
			c.from[i], c.blocked, p.blocked = btree.After(k), c.blocked+1, p.blocked+1
		default:
			return k
		}
	}
	return nil
}

func (p *picker) keyAtLimit(c *candidate, k readyKey) bool {
	limit := p.PerKey
	if k.keyed() && digest(k[readySize:]) == exclusiveDigest {
		limit = 1
	}
	return limit > 0 && k.keyed() && p.index.counts.of(counter{Queue: p.Queue, Group: c.group, Key: digest(k[readySize:])}).Running >= limit
}
