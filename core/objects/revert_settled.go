package objects

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/objects/threeway"
	"github.com/weir-store/weir/core/state"
)

// A revert can find that another change has given a path its earlier value. That value can also be the result of an
// older change, whose revert would discard the other one. So the path is settled: its older changes conflict, also in
// later calls.

// Settled is the settled part of an object. It is stored without encryption, so it has numbers instead of names.
type Settled struct {
	// Standing has the revision of the newest change that was found reversed, for each of standing.differences.
	Standing [standingParts]uint64 `cbor:"1,keyasint,omitzero"`
	// Paths are sorted by revision, newest first. They are nil if empty, so that the encoding is unique.
	Paths []SettledPath `cbor:"2,keyasint,omitempty"`
}

// SettledPath is a path that the revert of the change at a revision has found at its earlier value.
type SettledPath struct {
	Revision uint64 `cbor:"1,keyasint"`
	// Version is the one that has changed the path, or 0 for all paths. Index is a position in simulation.changedPaths.
	Version uint64 `cbor:"2,keyasint,omitempty"`
	Index   uint64 `cbor:"3,keyasint,omitempty"`
}

// maxSettled limits the settled paths of an object, with each of which every older change is compared.
const maxSettled = 16

// without removes the results of an earlier revert of the change at a revision, which was redone since.
func (d Settled) without(revision uint64) Settled {
	for part := range d.Standing {
		if d.Standing[part] == revision {
			d.Standing[part] = 0
		}
	}

	var others []SettledPath
	for _, p := range d.Paths {
		if p.Revision != revision || p.Version == 0 { // that one also stands for older changes
			others = append(others, p)
		}
	}

	d.Paths = others

	return d
}

// withStanding adds the parts that the revert of a change finds at their earlier value in a later standing. It returns
// false if the revert would change a settled part.
func (d Settled) withStanding(c *RevertedChange, live standing) (Settled, bool) {
	differsNow := c.before.differences(live)
	for part, isChanged := range c.before.differences(c.after) {
		switch {
		case !isChanged:
		case !differsNow[part]:
			d.Standing[part] = max(d.Standing[part], c.revision)
		case d.Standing[part] > c.revision:
			return d, false
		}
	}

	return d, true
}

// with adds paths. Past maxSettled, one for all paths replaces the oldest.
func (d Settled) with(paths []SettledPath) Settled {
	d.Paths = slices.Concat(d.Paths, paths)
	slices.SortStableFunc(d.Paths, func(a, b SettledPath) int { return cmp.Compare(b.Revision, a.Revision) })
	if len(d.Paths) > maxSettled {
		d.Paths = append(d.Paths[:maxSettled-1], SettledPath{Revision: d.Paths[maxSettled-1].Revision})
	}

	return d
}

// settle adds the paths that the revert of a version has found at their earlier value. That revert has paid for the
// content.
func (s *simulation) settle(d Settled, c *RevertedChange, version uint64, paths [][]string) Settled {
	var found []SettledPath
	for _, path := range paths[:min(len(paths), maxSettled+1)] {
		p := SettledPath{Revision: c.revision}
		if i := threeway.NearestPath(s.changedPaths(c.object, version), path); i >= 0 {
			p.Version = version
			p.Index = uint64(i)
		}

		found = append(found, p)
	}

	return d.with(found)
}

// settledPaths returns threeway.Reverter.Settled for a change. It returns false at maxWalkWork.
func (s *simulation) settledPaths(d Settled, c *RevertedChange) (paths []threeway.ChangedPath, _ bool) {
	r := c.object
	for _, p := range d.Paths {
		if p.Revision < c.revision {
			break
		}

		if p.Version == 0 {
			return []threeway.ChangedPath{{}}, true
		}

		if _, known := s.copies[r].changedPaths[p.Version]; !known {
			if s.walked >= maxWalkWork {
				return nil, false
			}

			before := versionOf(s.source.view, r.header, p.Version-1)
			after := versionOf(s.source.view, r.header, p.Version)
			s.charge(2*state.RecordWork + compareWork.of(max(before.Size, after.Size)))
		}

		changed := s.changedPaths(r, p.Version) // empty if the content cannot be opened
		if p.Index < uint64(len(changed)) {
			paths = append(paths, changed[p.Index])
		}
	}

	return paths, true
}

// changedPaths returns threeway.ChangedPaths of a version.
func (s *simulation) changedPaths(r *Revert, number uint64) []threeway.ChangedPath {
	w := s.copies[r]
	if w.changedPaths == nil {
		w.changedPaths = map[uint64][]threeway.ChangedPath{}
	}

	if _, known := w.changedPaths[number]; !known {
		w.changedPaths[number] = threeway.ChangedPaths(s.open(r.header, number-1), s.open(r.header, number))
	}

	return w.changedPaths[number]
}
