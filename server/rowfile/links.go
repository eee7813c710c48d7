package rowfile

import (
	"context"
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/internal/importplan"
)

const (
	// linkedRows and linkedBytes limit the rows whose targets are looked up together.
	linkedRows  = 500
	linkedBytes = 256 << 10
	// linkMemory is the size of a looked-up key or of a placeholder, with its entries in maps and in the output.
	linkMemory = 1024
)

// linkRows replaces the keys of targets by their IDs, or by placeholders if they are rows of the file. The rows are the
// records of the file, since a package has no such keys.
func (p *parser) linkRows(ctx context.Context, plan *importplan.Plan) error {
	if !plan.HasReferences() {
		return nil
	}

	l := &linker{parser: p, plan: plan, needs: make([][]int, len(p.out.Rows))}
	for _, row := range p.out.Rows {
		l.size += len(row.Data)
	}

	for from := 0; from < len(p.out.Rows); {
		n, err := l.linkSome(ctx, from)
		if err != nil {
			return err
		}

		from += n
	}

	if p.in.Key != "" {
		if err := plan.RepeatedKeys(nil, l.keepOrder); err != nil {
			return err
		}
	}

	return l.schedule()
}

// linker is one call of linkRows.
type linker struct {
	*parser
	plan *importplan.Plan
	// needs has for each row those that must be imported before it.
	needs [][]int
	// keyed has the data of the rows with links, as they are in the file.
	keyed map[int]string
	// size is the length of the texts in the output.
	size int
}

// linkSome links some rows from an index on, and returns their number.
func (l *linker) linkSome(ctx context.Context, from int) (int, error) {
	var some []canon.Value
	for size := 0; from+len(some) < len(l.out.Rows) && len(some) < linkedRows && size < linkedBytes; {
		text := l.out.Rows[from+len(some)].Data
		data, _ := canon.Parse([]byte(text)) // null if the row has an error
		some = append(some, data)
		size += len(text)
	}

	l.held += linkMemory * l.plan.CountKeys(some)
	if err := l.grow(0); err != nil {
		return 0, err
	}

	if err := l.plan.FindTargets(ctx, "", some); err != nil {
		return 0, err
	}

	for i, data := range some {
		if err := l.link(from+i, data); err != nil {
			return 0, err
		}
	}

	return len(some), nil
}

// grow accounts for further texts in the output.
func (l *linker) grow(size int) error {
	l.size += size
	if l.size > maxRowBytes {
		return tooLarge("has rows of more than %d MiB as JSON", maxRowBytes>>20)
	}

	if err := l.reserve(l.size); err != nil {
		return err
	}

	return l.caller.Yield()
}

func (l *linker) link(at int, data canon.Value) error {
	row := &l.out.Rows[at]
	if row.Error != "" {
		return nil
	}

	targets := map[string]int{}
	linked, err := l.plan.Link(data, importplan.Place{}, func(index int) (canon.Value, error) {
		placeholder := l.plan.Placeholder(index)
		targets[placeholder.Text] = index
		l.needs[at] = append(l.needs[at], index)

		return placeholder, nil
	})
	if err != nil {
		*row = portable.ParsedRow{Line: row.Line, Error: err.Error()}
		l.needs[at] = nil

		return l.grow(len(row.Error))
	}

	if len(targets) > 0 {
		if l.keyed == nil {
			l.keyed = map[int]string{}
		}

		l.keyed[at] = row.Data
		row.Links = &portable.RowLinks{Targets: targets}
	}

	row.Data = string(linked.Append(nil))

	return l.grow(len(row.Data))
}

// keepOrder makes a row follow the earlier one with its key.
func (l *linker) keepOrder(row, earlier importplan.RowAt) {
	l.needs[row.Index] = append(l.needs[row.Index], int(earlier.Index))
}

// schedule gives the rows their rounds, and divides those that come before one of their targets.
func (l *linker) schedule() error {
	isSent := make([]bool, len(l.out.Rows))
	for n, round := range importplan.Rounds(l.needs) {
		for _, at := range round {
			row := &l.out.Rows[at]
			if row.Links == nil && n > 0 {
				row.Links = &portable.RowLinks{Targets: map[string]int{}}
			}

			if row.Links == nil {
				continue
			}

			row.Links.Round = n
			if err := l.splitCycle(at, isSent); err != nil {
				return err
			}
		}

		for _, at := range round {
			isSent[at] = true
		}
	}

	return nil
}

func (l *linker) splitCycle(at int, isSent []bool) error {
	row := &l.out.Rows[at]
	if l.keyed[at] == "" || !slices.ContainsFunc(l.needs[at], func(index int) bool { return !isSent[index] }) {
		return nil
	}

	data, _ := canon.Parse([]byte(l.keyed[at])) // it is canonical
	linked, f := canon.ParseLarge([]byte(row.Data))
	if f != nil {
		return f
	}

	unsent, err := l.plan.Link(data, importplan.Place{}, func(index int) (canon.Value, error) {
		if isSent[index] {
			return canon.Value{}, nil
		}

		return l.plan.Placeholder(index), nil
	})
	if err != nil {
		return fmt.Errorf("link line %d again: %w", row.Line, err)
	}

	first, patch := l.plan.SplitAtPlaceholders(unsent, linked)
	row.Links.First = string(first.Append(nil))
	row.Links.Patch = string(patch.Append(nil))

	return l.grow(len(row.Data))
}
