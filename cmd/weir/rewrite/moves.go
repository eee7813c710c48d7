package rewrite

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/urn"
)

const (
	// maxTrials limits the suspects that are tried only for the warning, and maxTrialsOfPair those with the same paths.
	maxTrials       = 10_000
	maxTrialsOfPair = 3
	// maxNamedMoves is the number of moves that the warning names.
	maxNamedMoves = 3
)

// suspect is a path at which an edit has written values that were at another one. That can be a coincidence.
type suspect struct {
	edit     *edit
	from, to string
	source   *field
	values   []string
	// lost is a redaction of the source that does not cover the target; empty if the suspect needs only a warning.
	lost urn.ID
}

func (s *suspect) pair() string { return s.from + " to " + s.to }

// moves collects the pairs of paths between which values move without an entry in renamed.
type moves struct {
	mu     sync.Mutex // guards what follows
	tried  map[string]int
	trials int
	found  []string
}

// wantsTrial reports whether a suspect can still add to the warning, and then counts it.
func (m *moves) wantsTrial(s *suspect) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.trials == maxTrials || m.tried[s.pair()] == maxTrialsOfPair {
		return false
	}

	if m.tried == nil {
		m.tried = map[string]int{}
	}
	m.tried[s.pair()]++
	m.trials++

	return true
}

func (m *moves) add(s *suspect) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.found = append(m.found, s.pair())
}

// warning returns the one warning about all moves, after the last page; empty if there was none.
func (m *moves) warning() string {
	pairs := slicesx.SortUnique(m.found)
	if len(pairs) == 0 {
		return ""
	}

	text := strings.Join(pairs[:min(len(pairs), maxNamedMoves)], ", ")
	if len(pairs) > maxNamedMoves {
		text += fmt.Sprintf(" and %d more", len(pairs)-maxNamedMoves)
	}

	return "the rewrite moves or copies " + text + ", but redactions, protected fields and unique constraints do not " +
		"follow, including those that you cannot see; for a rename, add the paths to renamed in the contract"
}

// checkMoves skips the edits that expose a redacted value, and notes other moves for the warning. A trial separates a
// move from a coincidence: the transform runs again with another value at the source.
func (r *rewrite) checkMoves(ctx context.Context, edits []*edit) error {
	var all []*suspect
	for _, e := range edits {
		all = append(all, r.suspectsOf(e)...)
	}

	for some := range slices.Chunk(all, op.MaxLimit) {
		results, err := r.transform.apply(ctx, slicesx.Map(some, (*suspect).trial))
		if err != nil {
			return err
		}

		for i, s := range some {
			switch {
			case s.isCoincidence(results[i]):
			case s.lost == "":
				r.moves.add(s)
			case s.edit.skip == nil:
				s.edit.skip = s.exposure()
			}
		}
	}

	return nil
}

// suspectsOf returns the suspects of an edit that need a trial.
func (r *rewrite) suspectsOf(e *edit) (all []*suspect) {
	before := fieldsOf(e.before)
	written := fieldsOf(e.after).without(before)
	targets := slices.Sorted(maps.Keys(written))

	for _, from := range slices.Sorted(maps.Keys(before)) {
		source := before[from]
		names := r.guards.renamed.Of(source.path)
		hiding := r.guards.hiding(e.object, source.path)

		for _, to := range targets {
			values := written[to].takenFrom(source, hiding != nil)
			if values == nil || names.Has(written[to].path) {
				continue
			}

			s := &suspect{edit: e, from: from, to: to, source: source, values: values}
			if !r.allowExposure {
				s.lost = lostRule(hiding, r.guards.hiding(e.object, written[to].path))
			}

			if s.lost != "" || r.moves.wantsTrial(s) {
				all = append(all, s)
			}
		}
	}

	return all
}

// trial returns the object with other values at the source.
func (s *suspect) trial() objects.Object {
	o := *s.edit.object
	o.Data = varied(s.edit.before, s.source.path).Append(nil)

	return o
}

// isCoincidence reports whether the result of the trial has the same values at the target.
func (s *suspect) isCoincidence(trial result) bool {
	data, f := canon.Parse(trial.data)
	if trial.skip != nil || f != nil {
		return false
	}

	after := fieldsOf(data)

	return !slices.ContainsFunc(s.values, func(value string) bool { return !after.has(s.to, value) })
}

func (s *suspect) exposure() *reason {
	const format = "%s would show the value of %s, which %s hides; check the new path, and add the two to renamed in " +
		"the contract, or use --allow-exposure"

	return &reason{causeExposure, fmt.Sprintf(format, s.to, s.from, s.lost)}
}
