package temporal

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// The mode fields undoes a command whole or not at all.

// factGroup numbers the parts of a rollback in the mode fields that share no command, so that each is undone alone.
const factGroup = "rolled_back_group"

// commandKey identifies the entries that are undone together. They belong to one command, or to one of its rows.
type commandKey struct {
	revision uint64
	part     string
}

// keyOf returns the key of an entry. With split, the entries about each entity are a part of their own.
func keyOf(e *chain.Entry, split bool) commandKey {
	k := commandKey{revision: e.Revision}
	switch {
	case split:
		k.part = e.Entity + " " + string(e.TargetID)
	case audit.IsRow(e):
		k.part = cmp.Or(fact(e, objects.FactParent), fact(e, audit.FactObject), string(e.TargetID))
	default:
		k.part = fact(e, factGroup)
	}

	return k
}

// eachSibling calls fn for the other changes of the command of an entry, until it returns false.
func eachSibling(v *op.View, e *chain.Entry, fn func(other *chain.Entry) bool) {
	for _, direction := range [...]int64{1, -1} {
		for n := int64(e.Sequence) + direction; n > 0; n += direction {
			state.Charge(v.Now, entryWork)
			other, ok := audit.EntryAt(v.Now, uint64(n))
			if !ok || other.Revision != e.Revision {
				break
			}

			if isChange(v.Catalog, other) && !fn(other) {
				return
			}
		}
	}
}

// withRestOfCommand adds the entries that are undone together with the root to some sequences.
func (r *rollback) withRestOfCommand(all []uint64, root uint64) ([]uint64, *fault.Fault) {
	e, ok := audit.EntryAt(r.tx, root)
	if !ok || !r.sees(e) { // the work would reveal the size of a hidden command
		return all, nil
	}

	key := keyOf(e, r.in.Split)
	eachSibling(r.view, e, func(other *chain.Entry) bool {
		if keyOf(other, r.in.Split) == key || other.TargetID == e.TargetID {
			all = append(all, other.Sequence)
		}

		return true
	})

	slices.Sort(all)
	all = slices.Compact(all)
	if len(all) > maxLooked {
		return nil, r.tooManyEntries(maxLooked)
	}

	return all, nil
}

// sees reports whether an entry exists for the caller.
func (r *rollback) sees(e *chain.Entry) bool {
	t, f := find(r.tx.Catalog, e.Entity, string(e.TargetID))

	return r.visible(e) || (f == nil && t.maySelect(r.view, r.contentOnly || partOf(e) != ""))
}

// command is the selected changes that are undone together.
type command struct {
	key     commandKey
	changes []selectedChange
	// refusal is set if the command stays in effect.
	refusal *refusal
	// isAhead reports that a later call gets the command if this one does not undo it.
	isAhead bool
	// isUnchecked reports that a dry run cannot examine the command.
	isUnchecked bool
	// hasReferrers reports that the plan also undoes deletions by its cascade, which must not return without it.
	hasReferrers bool
}

// selectedChange is an entry with the entity that its rollback restores.
type selectedChange struct {
	*chain.Entry
	target target
	// obstacle is the reason why no attempt can undo it, if there is one. isFinal reports that no caller can.
	obstacle error
	isFinal  bool
}

// refusal is the reason why a command stays in effect.
type refusal struct {
	// culprit is the entity to which err belongs.
	culprit target
	err     error
}

// commands is the state of a call in the mode fields.
type commands struct {
	// planned are the selected commands, newest first.
	planned []*command
	byKey   map[commandKey]*command
	// reverts has the objects that are undone by field, and comparable whether the caller may have them compared.
	reverts    map[urn.ID]*objects.Revert
	comparable map[urn.ID]error
}

// addToCommand adds an entry that the caller sees to its command, or skips it.
func (r *rollback) addToCommand(t target, e *chain.Entry, declared bool) error {
	change, why := r.irreversible(e, declared)
	switch {
	case why != nil && e.Sequence == r.root:
		return r.deny(why, e)
	case why != nil && (!change || isSideEffect(r.tx.Catalog, e) || r.keepsEntry(t, e)):
		r.skipFinal(why, e)
		return nil
	case why == nil && r.keepsEntry(t, e):
		r.skip(keptByContentOnly, e)
		return nil
	}

	selected := selectedChange{Entry: e, target: target{id: e.ID}, obstacle: why, isFinal: why != nil}
	if why == nil {
		selected.target = t.rollbackTarget(r.tx)
		selected.obstacle = r.admit(t, e)
	}

	c := r.commandOf(e)
	c.changes = append(c.changes, selected)

	return nil
}

// skipFinal lists an entry that no caller can roll back.
func (r *rollback) skipFinal(why error, e *chain.Entry) {
	f, _ := fault.Of(why)
	r.skip(f.Detail, e)
}

func (r *rollback) commandOf(e *chain.Entry) *command {
	key := keyOf(e, r.in.Split)
	c := r.byKey[key]
	if c != nil {
		return c
	}

	if r.byKey == nil {
		r.byKey = map[commandKey]*command{}
	}

	c = &command{key: key, isAhead: r.in.Commands != nil && e.Sequence <= r.in.Commands.AheadUpto}
	r.byKey[key] = c
	r.planned = append(r.planned, c)

	return c
}

// admit returns an error if the caller cannot undo an entry, whatever the other steps do. The rights to an object are
// checked when it is written, as for any other write.
func (r *rollback) admit(t target, e *chain.Entry) error {
	if err := r.checkAllData(t, e); err != nil {
		return err
	}

	if r.isForeign(e) {
		return denial(t.opTarget(), onlyOwn)
	}

	if r.isFollower(e) {
		r.blocked[e] = t
		return nil
	}

	if t.entity == objects.Past {
		return r.admitObject(t, e)
	}

	err := r.checkRights(t, e)
	if err != nil && r.undoesAgent {
		r.blocked[e] = t
		return nil
	}

	return err
}

// groupSteps numbers the sets of steps that commands connect.
func (r *rollback) groupSteps() {
	groups := 0
	for _, first := range r.steps {
		if first.group != 0 {
			continue
		}

		groups++
		first.group = groups
		visited := map[*command]bool{}
		for left := []*step{first}; len(left) > 0; left = left[1:] {
			for _, c := range left[0].commands {
				if !visited[c] {
					visited[c] = true
					left = append(left, r.joinGroup(c, groups)...)
				}
			}
		}
	}
}

// joinGroup adds the steps of a command to a group, and returns those that were not in it.
func (r *rollback) joinGroup(c *command, group int) (joined []*step) {
	for _, change := range c.changes {
		if s := r.byID[change.target]; s != nil && s.group == 0 {
			s.group = group
			joined = append(joined, s)
		}
	}

	return joined
}

// groupFacts returns the fact with the group of a step, if it has one.
func (s *step) groupFacts() []fault.Member {
	group := s.group
	if s.original != nil {
		group = s.original.group
	}

	if group == 0 {
		return nil
	}

	return []fault.Member{{Name: factGroup, Value: strconv.Itoa(group)}}
}
