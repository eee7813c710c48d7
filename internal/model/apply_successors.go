package model

import (
	"errors"
	"slices"

	"github.com/weir-store/weir/core/fault"
)

// succession replaces the changed unique constraints of one type. It needs room for only one more, also if they
// exchange their paths.
type succession struct {
	applier
	// pending are the changes whose old constraint is still in force.
	pending []*Change
	// unbuilt are the ones that have no successor yet.
	unbuilt map[identity]bool
}

// replaceConstraints changes constraints without a moment in which their paths are not unique.
func (a applier) replaceConstraints() error {
	for _, typ := range a.model.file.types {
		s := &succession{applier: a, unbuilt: map[identity]bool{}}
		for _, c := range a.changesOf(uniqueKind, Update) {
			if own, _ := c.identity.split(); own == typ {
				s.pending = append(s.pending, c)
				s.unbuilt[c.identity] = true
			}
		}

		if err := a.forEach(s.pending, s.resume); err != nil {
			return err
		}

		for len(s.pending) > 0 {
			c := s.next()
			if err := s.advance(c); err != nil {
				return a.failed(c.identity, err)
			}
		}
	}

	return nil
}

// resume takes over the successor that an earlier apply has left.
func (s *succession) resume(c *Change) error {
	if s.store.records[nextOf(c.identity)] == nil {
		return nil
	}

	delete(s.unbuilt, c.identity)

	return s.buildSuccessor(c)
}

// next returns a change that can advance. It prefers those that free room, and then those that need none.
func (s *succession) next() *Change {
	for _, isNext := range []func(*Change) bool{
		func(c *Change) bool { return s.mayEnd(c) && !s.unbuilt[c.identity] },
		func(c *Change) bool { return s.mayEnd(c) && !s.keepsPaths(c) },
		s.mayEnd,
	} {
		if i := slices.IndexFunc(s.pending, isNext); i >= 0 {
			return s.pending[i]
		}
	}

	// Each waits for another, so this ends in a cycle, which one successor opens.
	c := s.pending[0]
	for range s.pending {
		heir := s.heirs(c)[0]
		c = s.pending[slices.IndexFunc(s.pending, func(other *Change) bool { return other.identity == heir })]
	}

	return c
}

// advance builds the successor of a constraint, and ends the old one if it may.
func (s *succession) advance(c *Change) error {
	if s.unbuilt[c.identity] {
		err := s.buildSuccessor(c)
		needsNone := s.mayEnd(c) && !s.keepsPaths(c)
		if err != nil && (!needsNone || !hasCode(err, fault.LimitExceeded)) {
			return err
		}

		delete(s.unbuilt, c.identity)
	}

	if !s.mayEnd(c) {
		return nil
	}

	s.pending = slices.DeleteFunc(s.pending, func(other *Change) bool { return other == c })

	return s.succeed(c)
}

// heirs returns the other constraints of the model that have the old paths of a change.
func (s *succession) heirs(c *Change) (ids []identity) {
	typ, _ := c.identity.split()
	for _, r := range s.model.records.sorted(uniqueKind) {
		if own, _ := r.split(); own == typ && r.identity != c.identity && s.hasOldPaths(c, r.fields) {
			ids = append(ids, r.identity)
		}
	}

	return ids
}

// mayEnd reports whether no other constraint takes over the old paths of a change, or one that does is in force.
func (s *succession) mayEnd(c *Change) bool {
	heirs := s.heirs(c)

	return heirs == nil || slices.ContainsFunc(heirs, func(id identity) bool { return !s.unbuilt[id] })
}

func (s *succession) keepsPaths(c *Change) bool { return s.hasOldPaths(c, c.to) }

func (s *succession) hasOldPaths(c *Change, fields object) bool {
	typ, _ := c.identity.split()
	known := s.renamesOf(typ)

	return known.includes(c.from["paths"], fields["paths"]) && known.includes(fields["paths"], c.from["paths"])
}

// buildSuccessor puts a changed constraint into force under its temporary name.
func (a applier) buildSuccessor(c *Change) error {
	next := nextOf(c.identity)
	err := a.buildConstraint(next, c.to)
	if errors.Is(err, errBuild) {
		return errors.Join(err, a.deleteConstraint(next))
	}

	return err
}

// succeed gives the name of a constraint to its successor. There is no call that renames one, so it is built again.
func (a applier) succeed(c *Change) error {
	if err := a.buildConstraint(c.identity, c.to); err != nil {
		return err
	}

	return a.deleteConstraint(nextOf(c.identity))
}
