package bulk

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/datafile"
	"github.com/weir-store/weir/internal/importplan"
)

// targets is the state of an import whose rows can refer to each other. Its batches run one after the other.
type targets struct {
	// results are by the index of the record.
	results map[int]targetResult
	// deferred are the rows that wait until all batches have run, and keys are their values of --key.
	deferred []*row
	keys     map[string]bool
}

// targetResult has no ID if the row has failed, or in a dry run.
type targetResult struct {
	id         urn.ID
	failedLine int
}

// keepResults records the rows that have a result.
func (t *targets) keepResults(rows []*row) {
	for _, r := range rows {
		switch r.Status {
		case "":
		case portable.Failed:
			t.results[r.index] = targetResult{failedLine: r.Line}
		default:
			t.results[r.index] = targetResult{id: r.object.id}
		}
	}
}

func (t *targets) isDone(index int) bool {
	_, done := t.results[index]
	return done
}

// indexRows finds the rows that can be targets.
func (s *sender) indexRows(file *datafile.File) error {
	l := &s.options.links
	if err := l.indexRows(file, s.plan); err != nil || !l.hasPlaces() {
		return err
	}

	return s.plan.IndexPlaces(l.placeOf)
}

// findTargets looks up the stored objects that rows name by their keys, as the owners of these rows.
func (s *sender) findTargets(ctx context.Context, rows []*row) error {
	if !s.plan.HasReferences() {
		return nil
	}

	var owners []urn.ID
	byOwner := map[urn.ID][]canon.Value{}
	for _, r := range rows {
		if r.Status != "" {
			continue
		}

		if data, err := s.options.links.apply(r, importplan.AnyRow); err == nil {
			if byOwner[r.owner] == nil {
				owners = append(owners, r.owner)
			}

			byOwner[r.owner] = append(byOwner[r.owner], data)
		}
	}

	for _, owner := range owners {
		err := s.plan.FindTargets(ctx, owner, byOwner[owner])
		if f, _ := fault.Of(err); err != nil && (owner == "" || !s.refusesPlacement(f)) {
			return err
		}
	}

	return nil
}

// link returns the data of a row with IDs in place of former IDs and keys. It sets r.needs to the targets that have no
// result yet, and puts placeholders or, in a dry run, nulls in their place. It reports whether the row has not failed.
func (s *sender) link(r *row) (canon.Value, bool) {
	r.needs = nil
	rowID := func(index int) (canon.Value, error) {
		result, done := s.targets.results[index]
		if !done {
			r.needs = append(r.needs, index)
		}

		switch {
		case result.failedLine != 0:
			return canon.Value{}, fmt.Errorf("its target in line %d was not imported; correct that row", result.failedLine)
		case result.id != "":
			return canon.Value{Kind: canon.String, Text: string(result.id)}, nil
		case s.options.input.DryRun:
			return canon.Value{}, nil
		}

		return s.plan.Placeholder(index), nil
	}

	data, err := s.options.links.apply(r, rowID)
	if err == nil {
		data, err = s.plan.Link(data, importplan.Place{Owner: r.owner, Scope: r.scope}, rowID)
	}

	if err != nil {
		r.fail(err.Error())
	}

	return data, err == nil
}

// excuseNulls removes the errors of a dry run about the nulls that stand for new targets.
func (r *row) excuseNulls() {
	if r.Error == nil || len(r.Error.Errors) == 0 || r.source == nil {
		return
	}

	source, _ := canon.Parse(r.source) // both are canonical
	sent, _ := canon.Parse(r.Data)
	others := r.Error.Errors[:0]
	for _, e := range r.Error.Errors {
		path, inData := strings.CutPrefix(e.Pointer, "/data/")
		if !inData || valueAtPointer(sent, path).Kind != canon.Null || cellText(valueAtPointer(source, path)) == "" {
			others = append(others, e)
		}
	}

	r.Error.Errors = others
	if len(others) == 0 {
		r.ImportResult = portable.ImportResult{Status: portable.Created}
	}
}

// valueAtPointer returns the value at a JSON Pointer without its first slash; null if there is none.
func valueAtPointer(v canon.Value, pointer string) canon.Value {
	for name := range strings.SplitSeq(pointer, "/") {
		if i, err := strconv.Atoi(name); err == nil && i >= 0 && i < len(v.Elems) {
			v = v.Elems[i]
		} else {
			v = datafile.Member(v, canon.PointerName(name))
		}
	}

	return v
}

// deferRest defers the rows of a batch that have no result after its rounds, with the rest of their objects.
func (s *sender) deferRest(b *batch) {
	for _, r := range b.rows {
		if r.Status == "" && r.Parent == "" {
			r.object.isDeferred = true
			if r.key != "" {
				s.targets.keys[r.key] = true
			}
		}

		r.isDeferred = r.object.isDeferred
		if r.isDeferred {
			s.targets.deferred = append(s.targets.deferred, r)
		}
	}
}

// runDeferred imports the rows that refer to later ones. A row in a cycle is first written without its reference.
func (s *sender) runDeferred(ctx context.Context) error {
	rows := slices.DeleteFunc(slices.Clone(s.targets.deferred), func(r *row) bool {
		return r.Status != "" || r.Parent != ""
	})

	incomplete := map[*row]canon.Value{}
	for n, round := range importplan.Rounds(s.needsOf(rows)) {
		batches := []*batch{{}}
		for _, at := range round {
			r := rows[at]
			data, ok := s.link(r)
			if !ok {
				s.targets.keepResults([]*row{r})
				continue
			}

			if len(r.needs) > 0 && !s.options.input.DryRun {
				incomplete[r] = data
				data, _ = s.plan.SplitAtPlaceholders(data, data)
			}

			r.Data = data.Append(nil)
			if !batches[len(batches)-1].add(r) {
				batches = append(batches, &batch{})
				batches[len(batches)-1].add(r)
			}
		}

		for i, b := range batches {
			if err := s.importRound(ctx, b.rows, fmt.Sprint("deferred ", n, i)); err != nil {
				return err
			}

			s.targets.keepResults(b.rows)
		}

		s.progress.Show(0, 0, fmt.Sprintf("rows that refer to later ones: round %d", n+1))
	}

	if err := s.closeCycles(ctx, rows, incomplete); err != nil {
		return err
	}

	for _, r := range s.targets.deferred {
		if err := s.complete(ctx, r, "deferred ", r.index); err != nil {
			return err
		}
	}

	return nil
}

// needsOf returns for each row the positions of those that must come first: its targets, the previous version of its
// object, and the previous row with its key.
func (s *sender) needsOf(rows []*row) [][]int {
	positions := map[int]int{}
	lastWithKey := map[string]int{}
	for at, r := range rows {
		positions[r.index] = at
	}

	needs := make([][]int, len(rows))
	for at, r := range rows {
		if at > 0 && rows[at-1].object == r.object {
			needs[at] = append(needs[at], at-1)
		}

		if earlier, found := lastWithKey[r.key]; found && r.key != "" {
			needs[at] = append(needs[at], earlier)
		}

		lastWithKey[r.key] = at
		s.link(r)
		for _, index := range r.needs {
			if target, found := positions[index]; found {
				needs[at] = append(needs[at], target)
			}
		}
	}

	return needs
}

// closeCycles writes the references that rows were imported without, unless a later row has replaced their data.
func (s *sender) closeCycles(ctx context.Context, rows []*row, incomplete map[*row]canon.Value) error {
	newest := map[urn.ID]*row{}
	for _, r := range rows {
		newest[r.ImportResult.ID] = r
	}

	for _, r := range rows {
		data, isIncomplete := incomplete[r]
		if !isIncomplete || r.Status == portable.Failed {
			continue
		}

		if newest[r.ImportResult.ID] != r {
			r.Warning = joinWarnings(r.Warning, "was imported without a reference in a cycle, and a later row has its object")
			continue
		}

		first := r.ImportResult
		if linked, ok := s.link(r); ok {
			if err := s.writeReferences(ctx, r, data, linked); err != nil {
				return err
			}
		}

		switch {
		case r.Status == portable.Failed:
			r.ImportResult.ID = first.ID
			r.Warning = "the object was written without its reference"
		case first.Status != portable.Unchanged:
			r.ImportResult = first
		}
	}

	return nil
}

// writeReferences completes the object of a row. With a key, the store finds out whether that is a change.
func (s *sender) writeReferences(ctx context.Context, r *row, withPlaceholders, linked canon.Value) error {
	name := fmt.Sprint("cycle ", r.index)
	if r.key != "" {
		r.Data = linked.Append(nil)
		r.object = &object{}

		return s.importRows(ctx, []*row{r}, name, 0)
	}

	_, patch := s.plan.SplitAtPlaceholders(withPlaceholders, linked)
	in := objects.PatchInput{ID: r.object.id, Patch: patch.Append(nil), Reason: r.Reason}
	_, err := objects.Patch.Call(ctx, actingAs(keyed{s, name}, r.owner), in)
	if f := refusalOf(err); f != nil {
		r.Status = portable.Failed
		r.Error = new(op.ItemErrorOf(f))

		return nil
	}

	return err
}
