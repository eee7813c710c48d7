package verbs

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
)

// printCounts prints a count with a column for each sum or other measure, and warns if the count is not the whole answer.
func (v *verb) printCounts() {
	v.printer = func(c *cobra.Command, reply op.JSON) error {
		var counted objects.Counted
		if err := json.Unmarshal(reply, &counted); err != nil {
			return fmt.Errorf("the response is not a count: %w", err)
		}
		if err := v.showCount(c, reply, &counted); err != nil {
			return err
		}
		printWarning(c, counted.Warning)
		if !counted.Complete {
			printWarning(c, "the count stopped early, so its results may be too low; narrow it with --type, --scope-id, --owned-only or --filter")
		}
		if counted.MoreGroups {
			c.PrintErrln("more groups: raise --groups, up to 10000, or add a filter")
		}
		if counted.OffersOmitted {
			c.PrintErrln(offersOmitted)
		}
		return nil
	}
}

func (v *verb) showCount(c *cobra.Command, reply op.JSON, counted *objects.Counted) error {
	w, format := c.OutOrStdout(), v.target.Output
	switch {
	case format.ForPeople():
		total := append(countRow{{"count", counted.Count}, {"complete", counted.Complete}}, measureCells(counted.Measures)...)
		if counted.Groups != nil {
			total = append(total, countCell{"groups", groupRows(c, *counted.Groups)})
		}
		return output.Print(w, format, total)
	case format == output.CSV && counted.Groups != nil && counted.Measures != objects.Measures{}: // existing scripts expect one row without measures
		return output.Print(w, format, groupRows(c, *counted.Groups), "value", "count")
	}
	return v.layout.Show(w, format, reply)
}

// groupRows returns the rows of a table of groups. It sorts days, months and years by time.
func groupRows(c *cobra.Command, groups []objects.Group) []countRow {
	if strings.HasSuffix(c.Flags().Lookup("group-by").Value.String(), ")") {
		slices.SortFunc(groups, func(a, b objects.Group) int { return bytes.Compare(a.Value, b.Value) })
	}
	rows := make([]countRow, len(groups))
	for i, g := range groups {
		rows[i] = append(countRow{{"value", g.Value}, {"count", g.Count}}, measureCells(g.Measures)...)
	}
	return rows
}

// measureCells returns a cell for each result, with a name such as sum(data.total).
func measureCells(m objects.Measures) (cells countRow) {
	add := func(function string, results *map[string]op.Value) {
		byPath := *cmp.Or(results, &map[string]op.Value{})
		for _, path := range slices.Sorted(maps.Keys(byPath)) {
			cells = append(cells, countCell{function + "(" + path + ")", byPath[path]})
		}
	}
	add("sum", m.Sum)
	add("min", m.Min)
	add("max", m.Max)
	add("avg", m.Avg)
	return cells
}

// countRow is a JSON object that keeps the order of its members.
type countRow []countCell

type countCell struct {
	name  string
	value any
}

// MarshalJSON implements json.Marshaler.
func (r countRow) MarshalJSON() ([]byte, error) {
	members := make([][]byte, len(r))
	for i, cell := range r {
		value, err := op.Marshal(cell.value)
		if err != nil {
			return nil, err
		}
		members[i] = fmt.Appendf(canon.AppendText(nil, cell.name), ":%s", value)
	}
	return fmt.Appendf(nil, "{%s}", bytes.Join(members, []byte(","))), nil
}
