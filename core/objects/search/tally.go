package search

import (
	"encoding/binary"
	"slices"
)

const (
	// DefaultGroups is the number of groups that a count returns unless it asks for another.
	DefaultGroups = 100
	// answerBytes is the size of the groups beyond which an answer has no more than DefaultGroups.
	answerBytes = 16 << 20

	// tallyBytes is the memory for the groups of one pass, and groupBytes the size of a group without its value and its summaries.
	tallyBytes = 64 << 20
	groupBytes = 128
	// maxPasses bounds the passes of a tally, which then has seen at least ten million short values.
	maxPasses = 32

	// recentBits is the number of bits of an index of Tally.recent.
	recentBits = 12
	// workPerNewGroup is for adding a group. Memory is bounded without it, so the values of an ordinary list fit into the work of a row.
	workPerNewGroup = 64
)

// Tally computes measures of the objects that a query counts, in total and by groups.
//
// Its memory is bounded. If the groups do not fit, it keeps those with the lower values, and leaves the others to a further pass over the
// objects. Each group is complete in one pass, so the result is exact.
type Tally struct {
	query    *Query
	measures []Measure
	inputs   []input
	total    group

	// limit is the number of groups to return; 0 without GroupBy.
	limit int
	keys  []groupKey
	// order is nil unless OrderBy was called. pair is the reused value of a group with two keys.
	order []groupTerm
	pair  Value

	// passes counts the ended passes. The current one covers the values from low, and below high unless that is empty.
	passes    int
	low, high string
	groups    []*group
	byValue   map[string]*group
	// recent caches byValue under a weak hash, which is several times as fast. A collision costs only the lookup in the map.
	recent []*group
	// bytes is the size of the groups, and maxBytes its limit.
	bytes, maxBytes int

	// top has the best groups of the ended passes, and seen is the number of all their groups.
	top  []*group
	seen int
	// work is the work for the current object.
	work int
}

type group struct {
	value     string
	count     uint64
	summaries []summary
	// rank is set for the best groups of a tally with an order.
	rank []byte
}

// Group has a value for each key, the number of objects that have these, and the results of the measures for them.
type Group struct {
	Values  []Value
	Count   uint64
	Results []Value
}

// NewTally returns a tally without measures and groups. It selects the paths that it needs in the query.
func NewTally(q *Query) *Tally {
	return &Tally{query: q, byValue: map[string]*group{}, recent: make([]*group, 1<<recentBits), maxBytes: tallyBytes}
}

// Run calls run once for each pass, and returns the last result. All calls must find the same objects. It calls yield
// between the groups that it ranks.
func (t *Tally) Run(run func(Options) (Result, error), yield func()) (Result, error) {
	o := Options{Count: true}
	if t.limit > 0 || len(t.inputs) > 0 {
		o.Collect = t.add
	}

	for {
		found, err := run(o)
		if err != nil {
			return found, err
		}

		t.keepTop(yield)
		t.passes++
		if t.high == "" {
			return found, nil
		}
		if found.Incomplete || t.passes == maxPasses {
			found.Incomplete = true
			return found, nil
		}
		t.low, t.high = t.high, ""
		t.setGroups(nil)
	}
}

// Size estimates the memory for the groups and for the answer.
func (t *Tally) Size() int { return 2 * t.bytes }

// add is an Options.Collect.
func (t *Tally) add(_ ID, values []Value) (work int) {
	t.work = 0
	for i := range t.inputs {
		t.inputs[i].read(values[t.inputs[i].position])
	}
	if t.passes == 0 {
		t.addTo(&t.total)
	}

	if t.limit > 0 {
		t.addToGroups(values)
	}

	return t.work
}

// addTo adds the current object to a group, and returns the number of bytes by which that has grown.
func (t *Tally) addTo(g *group) (grown int) {
	g.count++
	for i := range t.inputs {
		work, bytes := g.summaries[i].add(&t.inputs[i])
		t.work += work
		grown += bytes
	}
	return grown
}

// addToGroup adds the current object to the group of a value, if that belongs to the current pass.
func (t *Tally) addToGroup(v Value) {
	if (t.low != "" && string(v) < t.low) || (t.high != "" && string(v) >= t.high) {
		return
	}

	recent := &t.recent[weakHash(v)>>(64-recentBits)]
	if *recent == nil || (*recent).value != string(v) {
		*recent = t.groupOf(v)
	}
	t.bytes += t.addTo(*recent)
	for t.bytes > t.maxBytes && len(t.groups) > 1 {
		t.postponeHalf()
	}
}

// weakHash returns a hash of the length and the last eight bytes of a value. Its high bits are the best.
func weakHash(v Value) uint64 {
	var last uint64
	if len(v) >= 8 {
		last = binary.LittleEndian.Uint64(v[len(v)-8:])
	} else {
		for _, c := range v {
			last = last<<8 | uint64(c)
		}
	}
	const goldenRatio = 0x9E3779B97F4A7C15
	return (last ^ last>>32 ^ uint64(len(v))) * goldenRatio
}

// groupOf returns the group of a value, and adds it if it is new.
func (t *Tally) groupOf(v Value) *group {
	g := t.byValue[string(v)]
	if g == nil {
		g = &group{value: string(v), summaries: make([]summary, len(t.inputs))}
		t.insert(g)
		t.work += workPerNewGroup
	}
	return g
}

func (t *Tally) insert(g *group) {
	t.groups = append(t.groups, g)
	t.byValue[g.value] = g
	t.bytes += g.size()
}

func (t *Tally) setGroups(groups []*group) {
	t.groups, t.bytes = t.groups[:0], 0
	clear(t.byValue)
	clear(t.recent)
	for _, g := range groups {
		t.insert(g)
	}
}

// postponeHalf leaves the groups from about the median value to a later pass. It needs at least two groups.
func (t *Tally) postponeHalf() {
	const samples = 1024
	var sample []string
	for i := 0; i < len(t.groups); i += 1 + len(t.groups)/samples {
		sample = append(sample, t.groups[i].value)
	}
	slices.Sort(sample)
	t.high = sample[len(sample)/2]
	t.work += workPerLookup * len(t.groups)
	t.setGroups(slices.DeleteFunc(t.groups, func(g *group) bool { return g.value >= t.high }))
}

// size returns about the number of bytes of a group.
func (g *group) size() int {
	size := groupBytes + len(g.value)
	for i := range g.summaries {
		size += g.summaries[i].size()
	}
	return size
}

// keepTop merges the groups of a pass into the best ones.
func (t *Tally) keepTop(yield func()) {
	t.seen += len(t.groups)

	var last *group
	for _, g := range t.groups {
		if t.order != nil {
			g.rank = t.rankOf(g)
			yield()
		}

		if last != nil && t.compareGroups(g, last) > 0 {
			g.rank = nil
			continue
		}

		t.top = append(t.top, g)
		if len(t.top) == 2*t.limit {
			t.cutTop()
			last = t.top[len(t.top)-1]
		}
	}
	t.cutTop()
}

// cutTop sorts the best groups, and removes those that the answer has no room for.
func (t *Tally) cutTop() {
	slices.SortFunc(t.top, t.compareGroups)

	n := 0
	for size := 0; n < min(len(t.top), t.limit) && size <= tallyBytes && (size <= answerBytes || n < DefaultGroups); n++ {
		size += t.top[n].size()
	}
	t.top = slices.Delete(t.top, n, len(t.top))
}

// Total returns the results of the measures for all objects.
func (t *Tally) Total() []Value { return t.results(&t.total) }

// Top returns the first groups, and whether there are others. It calls yield between groups.
func (t *Tally) Top(yield func()) (groups []Group, more bool) {
	for _, g := range t.top {
		groups = append(groups, Group{t.valuesOf(g), g.count, t.results(g)})
		yield()
	}
	return groups, t.seen > len(t.top) || t.high != ""
}

func (t *Tally) results(g *group) []Value {
	results := make([]Value, len(t.measures))
	for i, m := range t.measures {
		results[i] = g.summaries[m.input].result(m.Function)
	}
	return results
}
