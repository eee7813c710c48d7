package rewrite

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/urn"
)

const (
	// maxTrials limits the suspects that are tried only for the warning, and maxTrialsOfPair those with the same paths.
	maxTrials       = 10_000
	maxTrialsOfPair = 3
	// maxNamedMoves is the number of moves that the warning names.
	maxNamedMoves = 3
	// minPart is the length from which a value is also searched within longer ones.
	minPart = 4
)

// suspect is a path whose values an edit may have used for those at other paths.
type suspect struct {
	edit   *edit
	source rename.Path
	// values are those at the source, and after is the result of the edit.
	values []string
	after  fields
	// targets are the spelled paths that may depend on the source.
	targets []string
	// rule hides the source and none of the targets; empty if the suspect needs only a warning.
	rule urn.ID
}

func (s *suspect) pair() string { return spell(s.source) + " to " + s.targets[0] }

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

// checkMoves skips the edits that expose a redacted value, and notes the moves of the others for the warning.
func (r *rewrite) checkMoves(ctx context.Context, edits []*edit) error {
	var exposures, copies []*suspect
	for _, e := range edits {
		before := fieldsOf(e.before)
		after := fieldsOf(e.after)
		written := slices.DeleteFunc(after.names(), func(name string) bool { return after.sameAt(name, before) })

		whole := suspect{edit: e, after: after, targets: written}
		copies = append(copies, r.copiesIn(whole, before)...)
		if !r.allowExposure {
			exposures = append(exposures, r.exposuresIn(whole, before)...)
		}
	}

	for some := range slices.Chunk(append(exposures, copies...), op.MaxLimit) {
		confirmed, err := r.confirm(ctx, some)
		if err != nil {
			return err
		}

		for _, s := range confirmed {
			switch {
			case s.edit.skip != nil:
			case s.rule != "":
				s.edit.skip = s.exposure()
			default:
				r.moves.add(s)
			}
		}
	}

	return nil
}

// exposuresIn returns a suspect for each hidden path with a value, if the edit writes paths that are less hidden.
func (r *rewrite) exposuresIn(whole suspect, before fields) (all []*suspect) {
	hidden := r.guards.hiddenIn(whole.edit.object)

	for _, source := range hidden {
		s := whole
		s.source = source.path
		s.rule = source.rule.id
		if s.values = before.within(source.path); s.values == nil {
			continue
		}

		s.targets = slices.DeleteFunc(slices.Clone(s.targets), func(name string) bool {
			return slices.ContainsFunc(hidden, func(h hiddenPath) bool { return h.protects(s.after[name].path, source) })
		})
		if len(s.targets) > 0 {
			all = append(all, &s)
		}
	}

	return all
}

// copiesIn returns a suspect for each path that gets a value of another one, unless renamed joins the two.
func (r *rewrite) copiesIn(whole suspect, before fields) (all []*suspect) {
	holders := map[string][]string{}
	for name, f := range before {
		for _, value := range slicesx.SortUnique(slices.Clone(f.values)) {
			holders[value] = append(holders[value], name)
		}
	}

	for _, to := range whole.targets {
		var sources []string
		for _, value := range slicesx.SortUnique(slices.Clone(whole.after[to].values)) {
			if !slices.Contains(holders[value], to) {
				sources = append(sources, holders[value]...)
			}
		}

		joined := r.guards.renamed.Of(whole.after[to].path)
		for _, from := range slicesx.SortUnique(sources) {
			s := whole
			s.source = before[from].path
			s.values = before[from].values
			s.targets = []string{to}
			if !joined.Has(s.source) && r.moves.wantsTrial(&s) {
				all = append(all, &s)
			}
		}
	}

	return all
}

// confirm returns the suspects with the targets that do depend on their source. These change if the transform gets
// other values at the source, and do not change if it gets the same data again, as a time or a random ID would.
func (r *rewrite) confirm(ctx context.Context, all []*suspect) ([]*suspect, error) {
	trial := func(s *suspect) objects.Object {
		o := *s.edit.object
		o.Data = varied(s.edit.before, s.source).Append(nil)

		return o
	}

	all, err := r.eliminate(ctx, all, trial, func(s *suspect, target string, got fields) bool {
		return got.sameAt(target, s.after)
	})
	if err != nil {
		return nil, err
	}

	original := func(s *suspect) objects.Object { return *s.edit.object }

	return r.eliminate(ctx, all, original, func(s *suspect, target string, got fields) bool {
		return len(got) > 0 && !got.sameAt(target, s.after) && !s.isContainedIn(target)
	})
}

// eliminate runs the transform on an input for each suspect, and removes the targets that the result clears. It returns
// the suspects that have any left. A run that fails has no fields.
func (r *rewrite) eliminate(
	ctx context.Context, all []*suspect, input func(*suspect) objects.Object, clears func(*suspect, string, fields) bool,
) (left []*suspect, _ error) {
	results, err := r.transform.apply(ctx, slicesx.Map(all, input))
	if err != nil {
		return nil, err
	}

	for i, s := range all {
		data, _ := canon.Parse(results[i].data) // null if the run has failed
		got := fieldsOf(data)
		s.targets = slices.DeleteFunc(s.targets, func(target string) bool { return clears(s, target, got) })
		if len(s.targets) > 0 {
			left = append(left, s)
		}
	}

	return left, nil
}

// isContainedIn reports whether a value at a target contains one of the source.
func (s *suspect) isContainedIn(target string) bool {
	text := strings.Join(s.after[target].values, "\n")

	return slices.ContainsFunc(s.values, func(v string) bool { return len(v) >= minPart && strings.Contains(text, v) })
}

func (s *suspect) exposure() *reason {
	const format = "%s depends on the value of %s, which %s hides; check the new path, and add the two to renamed in " +
		"the contract, or use --allow-exposure"

	return &reason{causeExposure, fmt.Sprintf(format, s.targets[0], spell(s.source), s.rule)}
}
