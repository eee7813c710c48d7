package temporal_test

import (
	"maps"
	"reflect"
	"slices"

	"github.com/weir-store/weir/core/urn"
)

// This file is the reference implementation of the mode fields. It shares no code with the store.

const (
	hiddenField = "secret"
	// parentField has the ID of the object whose deletion cascades.
	parentField = "ticket"
)

// refObject is a state of an object. Its values are of the types int, string and []string, and never change.
type refObject struct {
	isLive bool
	data   map[string]any
	// steps are all additions, insertions and removals so far.
	steps []refStep
}

// refStep is the effect of add, insert or remove on a path.
type refStep struct {
	path          string
	before, after any
}

// refChange is a change of an object: either of its hidden field, or of all the rest.
type refChange struct {
	id            urn.ID
	isHidden      bool
	before, after refObject
	command       *refCommand
	undoneBy      []*refChange
}

// refCommand has the changes that are undone together.
type refCommand struct {
	request string
	changes []*refChange
}

// reference is the state of all objects, and the commands that have led to it.
type reference struct {
	objects  map[urn.ID]refObject
	commands []*refCommand
	// actors has the caller of each request.
	actors map[string]urn.ID
	// settled has the paths that the last undo of each change has found at their earlier value.
	settled map[*refChange][]string
	// During an undo, start has the objects before it, and reverted the changes so far.
	start    map[urn.ID]refObject
	reverted map[*refChange]bool
}

func newReference() reference {
	return reference{objects: map[urn.ID]refObject{}, actors: map[string]urn.ID{}, settled: map[*refChange][]string{}}
}

func same(a, b any) bool { return reflect.DeepEqual(a, b) }

// with returns the object with another value at a path; nil removes it.
func (o refObject) with(path string, value any) refObject {
	o.data = maps.Clone(o.data)
	o.data[path] = value
	if value == nil {
		delete(o.data, path)
	}

	return o
}

// stepTo is like with, and records the step.
func (o refObject) stepTo(path string, value any) refObject {
	if !same(o.data[path], value) {
		o.steps = append(slices.Clip(o.steps), refStep{path, o.data[path], value})
	}

	return o.with(path, value)
}

// withInverses records the inverses of some steps, without applying them.
func (o refObject) withInverses(steps []refStep) refObject {
	for _, s := range steps {
		o.steps = append(slices.Clip(o.steps), refStep{s.path, s.after, s.before})
	}

	return o
}

// moved applies the difference between two numbers or lists to a third.
func moved(value, from, to any) any {
	if n, isNumber := value.(int); isNumber || isInt(from) || isInt(to) {
		a, _ := from.(int)
		b, _ := to.(int)

		return n + b - a
	}

	list, _ := value.([]string)
	a, _ := from.([]string)
	b, _ := to.([]string)

	return inserted(removed(list, removed(a, b)), removed(b, a))
}

func isInt(value any) bool {
	_, ok := value.(int)
	return ok
}

func removed(list, values []string) []string {
	return slices.DeleteFunc(append([]string{}, list...), func(s string) bool { return slices.Contains(values, s) })
}

func inserted(list, values []string) []string {
	return append(append([]string{}, list...), removed(values, list)...)
}

// differing returns the elements that only one of two lists has; none for other values.
func differing(from, to any) []string {
	a, _ := from.([]string)
	b, _ := to.([]string)

	return append(removed(a, b), removed(b, a)...)
}

// explains reports whether steps lead from one value of a path to another, apart from the order of a list.
func explains(steps []refStep, path string, from, to any) bool {
	// All differences together must add up to nothing. "" counts the presence of the value, and "n" its number.
	sum := map[string]int{}
	count := func(value any, sign int) {
		list, _ := value.([]string)
		for _, element := range list {
			sum[element] += sign
		}

		if value != nil {
			n, _ := value.(int)
			sum[""] += sign
			sum["n"] += sign * n
		}
	}

	count(from, 1)
	count(to, -1)
	for _, s := range steps {
		if s.path == path {
			count(s.before, -1)
			count(s.after, 1)
		}
	}

	return !slices.ContainsFunc(slices.Collect(maps.Values(sum)), func(n int) bool { return n != 0 })
}

// revertPaths returns an object without the changes of c to its data, or false for a conflict.
func (r *reference) revertPaths(c *refChange, o refObject) (refObject, bool) {
	r.settled[c] = nil
	for _, path := range modelPaths {
		before := c.before.data[path]
		after := c.after.data[path]
		live := o.data[path]
		isOther := func(s refStep) bool { return s.path != path }
		own := slices.DeleteFunc(slices.Clone(c.after.steps[len(c.before.steps):]), isOther)
		isStep := len(own) > 0 && explains(own, path, before, after)
		result := before
		if isStep && !same(live, after) {
			result = moved(live, after, before)
		}

		switch {
		case (path == hiddenField) != c.isHidden:
		case same(before, after):
			o = o.withInverses(own)
		case r.isSettledAfter(c, path, len(own) > 0) && !same(live, result):
			return o, false
		case isStep && !explains(o.steps[len(c.after.steps):], path, after, live):
			return o, false
		case isStep && !same(live, after):
			o = o.stepTo(path, result)
			if len(differing(live, result)) < len(differing(before, after)) {
				r.settled[c] = append(r.settled[c], path)
			}
		case same(live, after): // an undo can have both set and stepped a path
			o = o.with(path, before).withInverses(own)
		case !same(live, before) || isInt(live):
			return o, false
		default:
			r.settled[c] = append(r.settled[c], path)
		}
	}

	return o, true
}

// isSettledAfter reports whether the undo of a later change of the same object has found a path at its earlier value.
// A step in a list conflicts only with the same elements.
func (r *reference) isSettledAfter(c *refChange, path string, isStep bool) bool {
	own := differing(c.before.data[path], c.after.data[path])
	settles := func(later *refChange) bool {
		others := differing(later.before.data[path], later.after.data[path])
		touches := !isStep || len(others) == 0 || len(removed(own, others)) < len(own)

		return later.id == c.id && slices.Contains(r.settled[later], path) && touches
	}

	return slices.ContainsFunc(r.commands[slices.Index(r.commands, c.command)+1:], func(later *refCommand) bool {
		return slices.ContainsFunc(later.changes, settles)
	})
}

// isInEffect reports whether each undo of a change has been undone.
func (r *reference) isInEffect(c *refChange) bool {
	return !r.reverted[c] && !slices.ContainsFunc(c.undoneBy, r.isInEffect)
}

// referrers returns the live objects that the deletion of an object cascades to.
func referrers(objects map[urn.ID]refObject, id urn.ID) (ids []urn.ID) {
	for _, other := range slices.Sorted(maps.Keys(objects)) {
		if o := objects[other]; o.isLive && o.data[parentField] == string(id) {
			ids = append(ids, other)
		}
	}

	return ids
}

// isWrittenAfter reports whether a change of an object after a command is in effect.
func (r *reference) isWrittenAfter(id urn.ID, command *refCommand) bool {
	for _, later := range r.commands[slices.Index(r.commands, command)+1:] {
		for _, c := range later.changes {
			if c.id == id && !c.isHidden && r.isInEffect(c) {
				return true
			}
		}
	}

	return false
}

// revert undoes one change, and returns false for a conflict.
func (r *reference) revert(command *refCommand, c *refChange, selected []*refCommand) bool {
	o := r.objects[c.id]
	ok := true

	switch {
	case c.before.isLive && c.after.isLive:
		o, ok = r.revertPaths(c, o)
		ok = ok && o.isLive
	case c.before.isLive:
		o.isLive = true
		o, ok = r.revertPaths(c, o)
	case c.after.isLive && c.isHidden: // the other change restores the data
		reverted, _ := r.revertPaths(c, o)
		o.steps = reverted.steps
	case c.after.isLive:
		isWritten := func(id urn.ID) bool {
			cameWithIt := slices.ContainsFunc(command.changes, func(other *refChange) bool { return other.id == id })
			return (r.objects[id].isLive || cameWithIt) && r.isWrittenAfter(id, command)
		}
		ends := r.start[c.id].isLive && !r.returnsLater(c.id, selected[:slices.Index(selected, command)])
		endsReferrer := ends && slices.ContainsFunc(referrers(r.start, c.id), isWritten)
		ok = same(o.data, c.after.data) && !endsReferrer
		reverted, _ := r.revertPaths(c, o)
		o = refObject{data: c.before.data, steps: reverted.steps}
		if c.before.data == nil { // the undo of a creation keeps the last content
			o = refObject{data: r.start[c.id].data, steps: r.start[c.id].steps}
		}
	}

	r.objects[c.id] = o

	return ok
}

// returnsLater reports whether the undo of some older commands restores an object, so that it does not end.
func (r *reference) returnsLater(id urn.ID, older []*refCommand) (returns bool) {
	for _, command := range slices.Backward(older) {
		for _, c := range command.changes {
			if c.id == id && !c.isHidden && c.before.isLive != c.after.isLive && r.isInEffect(c) {
				returns = c.before.isLive
			}
		}
	}

	return returns
}

// isMoot reports whether the object of a change is deleted already, and the undo would end with its deletion.
func (r *reference) isMoot(c *refChange, selected []*refCommand) bool {
	if r.objects[c.id].isLive || !c.after.isLive {
		return false
	}

	creates := func(other *refChange) bool { return other.id == c.id && other.before.data == nil }
	hasCreation := func(command *refCommand) bool { return slices.ContainsFunc(command.changes, creates) }

	return !c.before.isLive || slices.ContainsFunc(selected, hasCreation)
}

// cancelsOut reports whether a command is an undo that has returned its objects to the state before selected commands.
func (r *reference) cancelsOut(undo *refCommand, selected []*refCommand) bool {
	for _, c := range undo.changes {
		var since []*refChange // the changes of the object from the first one that c has undone
		for _, earlier := range r.commands[:slices.Index(r.commands, undo)] {
			for _, other := range earlier.changes {
				if other.id == c.id && other.isHidden == c.isHidden && (since != nil || slices.Contains(other.undoneBy, c)) {
					since = append(since, other)
				}
			}
		}

		stays := func(other *refChange) bool {
			return !slices.Contains(other.undoneBy, c) || !slices.Contains(selected, other.command)
		}
		if (since == nil && !c.isCascaded()) || slices.ContainsFunc(since, stays) || r.mayKeepHidden(c, since) {
			return false
		}
	}

	return true
}

// isCascaded reports whether a change follows from the deletion of another object by the same command.
func (c *refChange) isCascaded() bool {
	return c.before.isLive && !c.after.isLive && slices.ContainsFunc(c.command.changes, func(root *refChange) bool {
		return c.before.data[parentField] == string(root.id) && root.before.isLive && !root.after.isLive
	})
}

// mayKeepHidden reports whether a user with a mask has written an object to undo the changes of others.
func (r *reference) mayKeepHidden(c *refChange, undone []*refChange) bool {
	caller := r.actors[c.command.request]
	isForeign := func(other *refChange) bool { return r.actors[other.command.request] != caller }

	return isMasked(caller) && slices.ContainsFunc(undone, isForeign)
}

// undo reverts commands, newest first, each whole or not at all. It returns those with a conflict. Unless partial is
// set, one conflict prevents all.
func (r *reference) undo(request string, selected []*refCommand, isMasked, partial bool) (denied []*refCommand) {
	start := maps.Clone(r.objects)
	r.start = start
	r.reverted = map[*refChange]bool{}
	settledAtStart := maps.Clone(r.settled)
	defer func() { r.reverted = nil }()

	var groups [][]*refChange
	for _, command := range slices.Backward(selected) {
		objects := maps.Clone(r.objects)
		reverted := maps.Clone(r.reverted)
		settled := maps.Clone(r.settled)
		var group []*refChange
		for _, c := range slices.Backward(command.changes) {
			if !r.isInEffect(c) || r.isMoot(c, selected) || r.cancelsOut(command, selected) {
				continue
			}

			group = append(group, c)
			r.reverted[c] = true
			if (!c.isHidden || !isMasked) && !r.revert(command, c, selected) {
				r.objects = objects
				r.reverted = reverted
				r.settled = settled
				group = nil
				denied = append(denied, command)

				break
			}
		}

		groups = joined(groups, group)
	}

	if len(denied) > 0 && !partial {
		r.objects = start
		r.settled = settledAtStart

		return denied
	}

	for _, group := range groups {
		var ids []urn.ID
		for _, c := range group {
			ids = append(ids, c.id)
		}

		for _, undo := range r.record(request, start, ids).changes {
			for _, c := range group {
				if c.id == undo.id && c.isHidden == undo.isHidden {
					c.undoneBy = append(c.undoneBy, undo)
				}
			}
		}
	}

	return denied
}

// joined adds a group of changes to others, and unites those that have an object in common.
func joined(groups [][]*refChange, group []*refChange) (all [][]*refChange) {
	isInGroup := func(a *refChange) bool {
		return slices.ContainsFunc(group, func(b *refChange) bool { return a.id == b.id })
	}

	for _, other := range groups {
		if slices.ContainsFunc(other, isInGroup) {
			group = append(group, other...)
		} else {
			all = append(all, other)
		}
	}

	if len(group) == 0 {
		return all
	}

	return append(all, group)
}

// record adds the command that has changed some objects since an earlier state. Its deletions cascade.
func (r *reference) record(request string, start map[urn.ID]refObject, ids []urn.ID) *refCommand {
	command := &refCommand{request: request}
	add := func(id urn.ID, before refObject) {
		for _, isHidden := range []bool{false, true} {
			c := refChange{id: id, isHidden: isHidden, before: before, after: r.objects[id], command: command}
			command.changes = append(command.changes, &c)
		}
	}

	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		add(id, start[id])
		if r.objects[id].isLive || !start[id].isLive {
			continue
		}

		for _, referrer := range referrers(r.objects, id) {
			before := r.objects[referrer]
			r.objects[referrer] = refObject{data: before.data, steps: before.steps}
			add(referrer, before)
		}
	}

	r.commands = append(r.commands, command)

	return command
}
