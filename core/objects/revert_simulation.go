package objects

import (
	"bytes"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects/edit"
	"github.com/weir-store/weir/core/objects/threeway"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// An undo by field reverts commands, newest first, on copies of their objects. A command is reverted in all of them or
// in none. Each object is then written once, so its checks see only the final state.

// Obstacle is the reason why a change cannot be reverted. Log entries contain the numbers.
type Obstacle byte

// The obstacles.
const (
	NoObstacle Obstacle = iota
	// FieldChanged means that a path of the change has changed since.
	FieldChanged
	// StandingChanged means that the object was deleted, restored or moved since.
	StandingChanged
	// ChangedSinceStart means that the revert would end an object that has later changes.
	ChangedSinceStart
	// PartlyHidden means that the revert would replace a value with hidden content.
	PartlyHidden
	// TooManyVersions means that the search for later sets has reached maxWalkWork.
	TooManyVersions
	// TooLarge means that the reverted data would exceed a limit.
	TooLarge
)

// Blocked names the first change of a command that cannot be reverted. The zero value means that there is none.
type Blocked struct {
	Obstacle Obstacle `cbor:"1,keyasint,omitempty"`
	Change   int      `cbor:"2,keyasint,omitempty"`
	// paths are the conflicts for FieldChanged. They are content, so the log never has them.
	paths [][]string
}

// maxWalkWork limits the later versions that one plan reads to find out whether a counter or a list was set.
const maxWalkWork = state.Budget / 2

// simulation is a run of a plan on the content.
type simulation struct {
	source contentSource
	copies map[*Revert]*workingCopy
	// walked counts the work towards maxWalkWork.
	walked int
	// err is the first failure to open content.
	err error
}

// contentSource opens the versions of a simulation.
type contentSource struct {
	// view has the rows, and charged gets the work of reading them.
	view, charged state.View
	data          func(x *Version) ([]byte, error)
	edit          func(x *Version) (edit.Record, error)
}

// workingCopy is an object during a simulation.
type workingCopy struct {
	progress
	// undone is the sum of the inverses that were applied.
	undone edit.Sum
	// since is that sum plus the steps of all versions after the version walked.
	since  edit.Sum
	walked uint64
	// changedPaths has the results of simulation.changedPaths.
	changedPaths map[uint64][]threeway.ChangedPath
}

// progress is the part of a workingCopy that a command replaces if all of its changes can be reverted.
type progress struct {
	standing standing
	// data is nil until it is needed.
	data    []byte
	steps   []edit.Step
	settled Settled
}

// run reverts the commands, and returns the result for each.
func (s *simulation) run(commands [][]RevertedChange) ([]Blocked, error) {
	s.copies = map[*Revert]*workingCopy{}
	results := make([]Blocked, len(commands))
	for i, changes := range commands {
		results[i] = s.revertCommand(changes)
		if s.err != nil {
			return nil, s.err
		}
	}

	return results, nil
}

func (s *simulation) revertCommand(changes []RevertedChange) Blocked {
	reached := make([]progress, len(changes))
	for i := range changes {
		var blocked Blocked
		reached[i], blocked = s.revertChange(&changes[i])
		if blocked.Obstacle != NoObstacle {
			blocked.Change = i
			return blocked
		}
	}

	for i, p := range reached {
		w := s.copies[changes[i].object]
		w.undone.Add(p.steps...)
		w.since.Add(p.steps...)
		w.progress = p
		w.steps = nil
	}

	return Blocked{}
}

// copyOf returns the copy of an object, which it creates at the first use.
func (s *simulation) copyOf(r *Revert) *workingCopy {
	if s.copies[r] == nil {
		start := progress{standing: standingOf(r.header), settled: r.WasSettled}
		s.copies[r] = &workingCopy{progress: start, walked: r.header.Version}
	}

	return s.copies[r]
}

// revertChange returns the state of an object after the revert of a change.
func (s *simulation) revertChange(c *RevertedChange) (progress, Blocked) {
	r := c.object
	w := s.copyOf(r)
	next := w.progress
	var fits bool
	next.standing, fits = c.revertStanding(w.standing)
	if fits {
		next.settled, fits = w.settled.without(c.revision).withStanding(c, w.standing)
	}

	if !fits {
		return next, Blocked{Obstacle: StandingChanged}
	}

	if next.data == nil && (c.Ends() || len(c.versions) > 0) {
		next.data = s.open(r.header, r.header.Version)
	}

	// The caller of the plan compares the versions of the other objects.
	if c.Ends() && !w.standing.deleted && r.ComparesWhole() && !bytes.Equal(next.data, s.open(r.header, c.version)) {
		return next, Blocked{Obstacle: ChangedSinceStart}
	}

	for _, x := range c.versions {
		if blocked := s.revertVersion(c, x, &next); blocked.Obstacle != NoObstacle {
			return next, blocked
		}
	}

	return next, Blocked{}
}

func (s *simulation) revertVersion(c *RevertedChange, x *Version, next *progress) Blocked {
	r := c.object
	record, err := s.source.edit(x)
	s.fail(err)
	change := threeway.Change{Before: s.open(r.header, x.Number-1), After: s.open(r.header, x.Number), Steps: record.Steps}
	if s.err != nil {
		return Blocked{}
	}

	settled, reachesVersion := s.settledPaths(next.settled, c)
	if !reachesVersion {
		return Blocked{Obstacle: TooManyVersions}
	}

	w := s.copies[r]
	reverter := threeway.Reverter{Renamed: r.renamed, Masks: r.masks, Settled: settled}
	reverter.OnlyStepped = func(path []string, after, live *canon.Value) bool {
		reachesVersion = s.walk(r.header, w, x.Number)

		// The command may have changed the object several times, and may still fail.
		w.since.Add(next.steps...)
		defer w.since.Subtract(next.steps...)

		return reachesVersion && w.since.Explains(path, after, live)
	}

	reverted := reverter.Revert(change, next.data)
	switch {
	case !reachesVersion:
		return Blocked{Obstacle: TooManyVersions}
	case reverted.Hidden:
		return Blocked{Obstacle: PartlyHidden}
	case len(reverted.Conflicts) > 0:
		return Blocked{Obstacle: FieldChanged, paths: reverted.Conflicts}
	case !bytes.Equal(reverted.Data, change.Before) && checkLimits(reverted.Data) != nil:
		return Blocked{Obstacle: TooLarge}
	}

	next.data = reverted.Data
	next.steps = slices.Concat(next.steps, reverted.Steps)
	next.settled = s.settle(next.settled, c, x.Number, reverted.Settled)

	return Blocked{}
}

// walk adds the steps of the versions after a number to workingCopy.since. It returns false at maxWalkWork.
func (s *simulation) walk(h *Header, w *workingCopy, number uint64) bool {
	for w.walked > number && s.err == nil {
		if s.walked >= maxWalkWork {
			return false
		}

		x := versionOf(s.source.view, h, w.walked)
		s.charge(state.RecordWork + len(x.Edit)*stepsWork + ReadWork.of(x.Size))

		record, err := s.source.edit(x)
		s.fail(err)

		switch {
		case x.Copies >= number:
			w.walked = x.Copies
		case record.Since >= number:
			w.since.Add(record.Net...)
			w.walked = record.Since
		default:
			w.since.Add(record.Steps...)
			w.walked--
		}
	}

	return true
}

// charge counts the work on a later version.
func (s *simulation) charge(work int) {
	s.walked += work
	state.Charge(s.source.charged, work)
}

func (s *simulation) open(h *Header, number uint64) []byte {
	data, err := s.source.data(versionOf(s.source.view, h, number))
	s.fail(err)

	return data
}

func (s *simulation) fail(err error) {
	if s.err == nil {
		s.err = err
	}
}

// record returns the encoded edit.Record for the new version of an object.
func (s *simulation) record(r *Revert) []byte {
	w := s.copies[r]
	record := edit.Record{Steps: w.undone.Steps()}
	if w.walked < r.header.Version {
		record.Since = w.walked
		record.Net = w.since.Steps()
	}

	return record.Encode()
}

// sourceIn returns the source for a query, and for a command with plain content.
func sourceIn(v *op.View) contentSource {
	return contentSource{
		view: v.Now, charged: v.Now,
		data: func(x *Version) ([]byte, error) {
			data, _, err := x.OpenUnmasked(v)
			return data, err
		},
		edit: func(x *Version) (edit.Record, error) { return x.unmaskedEdit(v) },
	}
}

// rehearsedSource returns the source for a command with sealed content. Its reads are not charged, since a rehearsal
// must not need more work than its command.
func rehearsedSource(tx *op.Tx, r *op.Rehearsal) contentSource {
	return contentSource{
		view: tx, charged: r.View,
		data: func(x *Version) ([]byte, error) { return x.UnmaskedText(tx).Open(r) },
		edit: func(x *Version) (edit.Record, error) {
			text, err := x.unmaskedEditText().Open(r)
			if err != nil {
				return edit.Record{}, err
			}

			return edit.Decode(text)
		},
	}
}
