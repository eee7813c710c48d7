package temporal

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// In the mode fields, a call takes the next commands in the order of the trail, newest first. So it reads only its own
// entries, and each state between two calls has existed before, apart from the changes that stay.
//
// An object with many changes would then be written by many calls. So a call also takes its older updates ahead, as
// long as they have changed nothing else. If that fails, a later call gets them in their turn.

// Limits of one call in the mode fields.
const (
	// maxInCommand is the number of entities in a single command. Several commands have at most maxEntries.
	maxInCommand = 2 * maxEntries
	// maxAhead is the number of updates that are taken ahead for one object.
	maxAhead = 200
	// maxPassed is the number of entries after which a call ends although it has room.
	maxPassed = 10 * maxSelected
)

// SelectedCommands completes a Selection in the mode fields.
type SelectedCommands struct {
	AheadUpto uint64   `json:"ahead_upto,omitempty" doc:"the entries up to this one belong to later calls, which get those that this one does not undo"`
	Outside   []uint64 `json:"outside,omitempty" doc:"entries of the selected commands that the selection omits"`
	TooLarge  []uint64 `json:"too_large,omitempty" doc:"the selected entries whose commands do not fit into one call"`
	Unchecked []uint64 `json:"unchecked,omitempty" doc:"in a dry run, the selected entries whose undo builds on an earlier call"`
}

// commandPage is the selection of one call.
type commandPage struct {
	*selector
	at  position
	out *Selection
	// taken has the sequences in out, and entities their entities.
	taken    map[uint64]bool
	entities map[target]*pageEntity
	used     load
	hasRoot  bool
	looks    map[target]*lookback
	// commands and cancelled have the results of commandOf and cancelsOut.
	commands  map[commandKey][]*chain.Entry
	cancelled map[commandKey]bool
}

// pageEntity is an entity with a selected entry.
type pageEntity struct {
	// isTaken reports that the call has one of its entries.
	isTaken bool
	// In a later call of a dry run, isEarlier reports that an earlier one had the entity, and ahead has the entries
	// that it took.
	isEarlier bool
	ahead     map[uint64]bool
}

// load is the part of the limits of a call that some entries use.
type load struct{ entries, entities, content, keys int }

func (l load) plus(other load) load {
	return load{l.entries + other.entries, l.entities + other.entities, l.content + other.content, l.keys + other.keys}
}

func (l load) fits() bool {
	return l.entries <= maxLooked && l.entities <= maxEntries && l.content <= maxContent && l.keys <= maxKeysOfCommands
}

// maxKeysOfCommands limits the keys that one call writes for references and grants.
const maxKeysOfCommands = 6000

// nextCommands is next for the mode fields.
func (s *selector) nextCommands(at position) *Selection {
	if at.before == 0 {
		at.before = audit.Size(s.view.Now) + 1
		at.upto = at.before - 1
	}

	// Most selections fit into one call, which then needs no search for each object.
	p := s.newPage(at)
	next := p.fill(s.in.Cursor != "")
	if next != 0 && s.in.Cursor == "" {
		p = s.newPage(at)
		next = p.fill(true)
	}

	slices.SortFunc(p.out.Sequences, func(a, b uint64) int { return cmp.Compare(b, a) })
	if next != 0 {
		s.in.Commands.AheadUpto = next
		p.out.NextCursor = position{before: at.before, upto: next}.String()
	}

	return p.out
}

func (s *selector) newPage(at position) *commandPage {
	*s.in.Commands = SelectedCommands{}

	return &commandPage{
		selector: s, at: at, out: &Selection{Sequences: []uint64{}},
		taken: map[uint64]bool{}, entities: map[target]*pageEntity{}, looks: map[target]*lookback{},
		commands: map[commandKey][]*chain.Entry{}, cancelled: map[commandKey]bool{},
	}
}

// fill takes commands until the call is full, and returns the sequence with which the next call begins; 0 if none is
// left.
func (p *commandPage) fill(takesAhead bool) (next uint64) {
	var pending []*chain.Entry // the selected entries of one revision
	flush := func() bool {
		for _, entries := range p.separable(pending) {
			if !p.take(entries, takesAhead) {
				next = entries[0].Sequence
				return false
			}
		}

		pending = nil

		return true
	}

	passed := 0
	p.walk(p.at.upto+1, func(e *chain.Entry) bool {
		if len(pending) > 0 && e.Revision != pending[0].Revision && !flush() {
			return false
		}

		passed++
		if len(pending) == 0 && passed > maxPassed {
			next = e.Sequence
			return false
		}

		if !p.taken[e.Sequence] && p.matches(e) && !p.isHandled(e) && !p.cancelsOut(e) {
			pending = append(pending, e)
		}

		return true
	})

	switch {
	case next != 0:
	case p.rest <= 1:
		flush()
	case len(pending) > 0 && pending[0].Sequence < p.at.upto: // the walk has ended within a command
		next = pending[0].Sequence
	case flush():
		next = p.rest - 1
	}

	return next
}

// separable divides the entries of one revision where no command is cut.
func (p *commandPage) separable(entries []*chain.Entry) (parts [][]*chain.Entry) {
	keys := make([]commandKey, len(entries))
	last := map[commandKey]int{}
	lastAbout := map[urn.ID]int{}
	for i, e := range entries {
		keys[i] = keyOf(e, p.in.Split)
		last[keys[i]] = i
		lastAbout[e.TargetID] = i
	}

	var first, end int
	for i, e := range entries {
		end = max(end, last[keys[i]], lastAbout[e.TargetID])
		if i == end {
			parts = append(parts, entries[first:i+1])
			first = i + 1
		}
	}

	return parts
}

// isHandled reports whether an earlier call has taken an entry ahead.
func (p *commandPage) isHandled(e *chain.Entry) bool {
	t := p.targetOf(e)
	if p.in.Cursor == "" || t.entity == nil {
		return false
	}

	if p.in.DryRun {
		return p.entityOf(t).ahead[e.Sequence]
	}

	if p.looks[t] == nil {
		p.looks[t] = &lookback{target: t}
	}

	by, _ := p.looks[t].undoneBy(p.view.Now, e.Sequence, e.Action) // the command reports too many

	return by != nil && by.Sequence >= p.at.before
}

func (p *commandPage) entityOf(t target) *pageEntity {
	known := p.entities[t]
	if known != nil {
		return known
	}

	known = &pageEntity{}
	p.entities[t] = known
	if !p.in.DryRun || p.in.Cursor == "" || t.entity == nil {
		return known
	}

	var newest *chain.Entry
	p.eachAbout(t, p.at.before, func(e *chain.Entry) bool {
		newest = e
		return false
	})
	known.isEarlier = newest != nil && newest.Sequence > p.at.upto
	if known.isEarlier {
		known.ahead = map[uint64]bool{}
		for _, e := range p.aheadOf(t, newest) {
			known.ahead[e.Sequence] = true
		}
	}

	return known
}

// eachAbout calls fn for the selected entries about an entity before a sequence, newest first, until it returns false.
// It reads one page of the trail.
func (p *commandPage) eachAbout(t target, before uint64, fn func(e *chain.Entry) bool) {
	f := p.filter()
	f.TargetID = t.id
	f.Entity = t.entity.Name
	audit.Walk(p.view, f, before, true, func(e *chain.Entry) bool {
		return e.TargetID != t.id || !p.matches(e) || p.cancelsOut(e) || fn(e)
	})
}

// aheadOf returns the entries that are taken ahead with the newest entry about an entity.
func (p *commandPage) aheadOf(t target, newest *chain.Entry) (ahead []*chain.Entry) {
	if t.entity != objects.Past || !p.mayHaveOlder(newest) || !p.isSingleUpdate(newest) {
		return nil
	}

	content := p.sizeOfChange(t, newest)
	p.eachAbout(t, newest.Sequence, func(e *chain.Entry) bool {
		content += p.sizeOfChange(t, e)
		if !p.isSingleUpdate(e) || content > maxContent/2 {
			return false
		}

		ahead = append(ahead, e)

		return len(ahead) < maxAhead
	})

	return ahead
}

// mayHaveOlder reports whether the version before an update can belong to the selection. That saves the search for most
// objects of a rewrite and of its undo.
func (p *commandPage) mayHaveOlder(e *chain.Entry) bool {
	if isRollback(e) || audit.IsRow(e) {
		return p.in.RequestID == ""
	}

	x, ok := objects.FindVersion(p.view.Now, e.TargetID, numberFact(e, "before_version"))

	return ok && x.CreatedAt >= p.in.Since
}

// isSingleUpdate reports whether an entry is the update of an object by a command that has changed nothing else.
func (p *commandPage) isSingleUpdate(e *chain.Entry) bool {
	if !p.onlyUpdates(e) {
		return false
	}

	if isRollback(e) {
		return len(p.commandOf(e)) == 1
	}

	isSingle := true
	if !audit.IsRow(e) {
		eachSibling(p.view, e, func(*chain.Entry) bool {
			isSingle = false
			return false
		})
	}

	return isSingle
}

// onlyUpdates reports whether an entry has changed the data of an active object, and not its lifecycle.
func (p *commandPage) onlyUpdates(e *chain.Entry) bool {
	if e.Entity != op.EntityObject || partOf(e) != "" {
		return false
	}

	if !isRollback(e) {
		return e.Action == "update"
	}

	isActive := true
	for _, revision := range [...]uint64{e.Revision - 1, e.Revision} {
		p.view.AtRevision(revision, func(past state.View) {
			isActive = isActive && state.OrZero(objects.Find(past, e.TargetID)).Lifecycle == objects.Active
		})
	}

	return isActive
}

// take adds the entries of whole commands, unless the call has no room for them.
func (p *commandPage) take(entries []*chain.Entry, takesAhead bool) bool {
	first := p.targetOf(entries[0])
	if known := p.entityOf(first); takesAhead && len(entries) == 1 && !known.isTaken && !known.isEarlier {
		entries = slices.Concat(entries, p.aheadOf(first, entries[0]))
	}

	added, isCascaded := p.loadOf(entries)
	if p.used.entries > 0 && (!p.used.plus(added).fits() || (p.hasRoot && isCascaded)) {
		return false // the referrers of a deletion return at the end of a call, and their earlier changes need them
	}

	if added.entities > maxInCommand || added.entries > maxLooked {
		entries = entries[:1]
		added = load{entries: 1}
		p.in.Commands.TooLarge = append(p.in.Commands.TooLarge, entries[0].Sequence)
	}

	p.used = p.used.plus(added)
	isEarlier := func(e *chain.Entry) bool { return p.entityOf(p.targetOf(e)).isEarlier }
	isUnchecked := slices.ContainsFunc(entries, isEarlier) || (p.in.DryRun && p.in.Cursor != "" && isCascaded)
	for _, e := range entries {
		known := p.entityOf(p.targetOf(e))
		if isUnchecked {
			known.isEarlier = true // its older changes build on this one
			p.in.Commands.Unchecked = append(p.in.Commands.Unchecked, e.Sequence)
		}

		known.isTaken = true
		p.taken[e.Sequence] = true
		p.hasRoot = p.hasRoot || p.mayHaveReferrers(e)
		p.out.Sequences = append(p.out.Sequences, e.Sequence)
	}

	p.findOutside(entries[0])

	return true
}

// loadOf returns the load of some entries, and whether one is about a referrer that the cluster has deleted.
func (p *commandPage) loadOf(entries []*chain.Entry) (added load, isCascaded bool) {
	counted := map[target]bool{}
	for _, e := range entries {
		added.entries++
		t := p.targetOf(e)
		if partOf(e) == follower {
			continue
		}

		added.content += p.sizeOfChange(t, e)
		if counted[t] || p.entityOf(t).isTaken {
			continue
		}

		counted[t] = true
		c := &changes{target: t}
		added.entities++
		added.keys += p.referenceKeys(c) + grants.Keys(p.view.Now, t.id)
		isCascaded = isCascaded || p.isCascaded(c)
	}

	return added, isCascaded
}

// sizeOfChange returns the size of the content that the undo of an entry compares or writes. For a caller with hidden
// paths it is rounded up, so that the end of a call does not reveal their length.
func (p *commandPage) sizeOfChange(t target, e *chain.Entry) int {
	if t.entity != objects.Past {
		return p.size(&changes{target: t, base: e.Revision - 1})
	}

	h := state.OrZero(objects.Find(p.view.Now, t.id))
	before := numberFact(e, "before_version")
	if e.Action == actionRollback {
		p.view.AtRevision(e.Revision-1, func(past state.View) { before = state.OrZero(objects.Find(past, t.id)).Version })
	}

	var size uint64
	for _, number := range [...]uint64{h.Version, before} {
		size = max(size, state.OrZero(objects.FindVersion(p.view.Now, t.id, number)).Size)
	}

	v := *p.view
	v.Now = state.ForSingleUse(v.Now)
	if v.Mask(t.id) == nil {
		return int(size)
	}

	return min(int(objects.RoundedSize(size)), canon.MaxContent)
}

// findOutside notes a change of the same command that the scope of the selection leaves out, and that is in effect.
func (p *commandPage) findOutside(e *chain.Entry) {
	if p.in.ScopeID == "" || p.in.Split || audit.IsRow(e) {
		return
	}

	key := keyOf(e, false)
	onlyObjects := p.in.ContentOnly || p.in.selectsScope()
	eachSibling(p.view, e, func(other *chain.Entry) bool {
		counts := other.Entity == op.EntityObject || (!onlyObjects && !isSideEffect(p.view.Catalog, other))
		if !counts || p.taken[other.Sequence] || keyOf(other, false) != key || partOf(other) == follower {
			return true
		}

		if p.matches(other) || p.followsRoot(other) || !p.sees(other) || !isInEffect(p.view, other) {
			return true
		}

		p.in.Commands.Outside = append(p.in.Commands.Outside, other.Sequence)

		return false
	})
}

// isInEffect reports whether no rollback has undone an entry.
func isInEffect(v *op.View, e *chain.Entry) bool {
	t, f := find(v.Catalog, e.Entity, string(e.TargetID))
	if f != nil {
		return true
	}

	back := lookback{target: t.rollbackTarget(v.Now)}
	by, _ := back.undoneBy(v.Now, e.Sequence, e.Action)

	return by == nil
}
