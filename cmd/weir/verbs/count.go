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
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/internal/datafile"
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

		printWarning(c, OwnWarning(counted.Warning, optional.Or(counted.Findings, nil)))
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
	case format == output.CSV && counted.Groups != nil && !isReleasedCount(c, counted):
		return output.Print(w, format, groupRows(c, *counted.Groups), append(valueColumns(c), "count")...)
	}

	return v.layout.Show(w, format, reply)
}

// isReleasedCount reports whether scripts expect the CSV of a count with groups as one row.
func isReleasedCount(c *cobra.Command, counted *objects.Counted) bool {
	return counted.Measures == objects.Measures{} && len(valueColumns(c)) == 1 && !c.Flags().Changed("order")
}

// groupKeys returns the entries of group_by.
func groupKeys(c *cobra.Command) []string {
	return datafile.SplitPaths(c.Flags().Lookup("group-by").Value.String())
}

// valueColumns returns the names of the columns for the value of a group: the entries of group_by, if there are two.
func valueColumns(c *cobra.Command) []string {
	if keys := groupKeys(c); len(keys) > 1 {
		return slicesx.Map(keys, strings.TrimSpace)
	}

	return []string{"value"}
}

// groupRows returns the rows of a table of groups. Without an order, it sorts days, months and years by time.
func groupRows(c *cobra.Command, groups []objects.Group) []countRow {
	keys := groupKeys(c)
	if len(keys) > 0 && strings.HasSuffix(keys[0], ")") && !c.Flags().Changed("order") {
		slices.SortFunc(groups, func(a, b objects.Group) int { return bytes.Compare(a.Value, b.Value) })
	}

	names := valueColumns(c)
	rows := make([]countRow, len(groups))
	for i, g := range groups {
		values := []op.Value{g.Value}
		if len(names) > 1 {
			pair, _ := canon.Parse(g.Value) // the store has written it
			values = slicesx.Map(pair.Elems, func(v canon.Value) op.Value { return v.Append(nil) })
		}

		for k, value := range values[:min(len(values), len(names))] {
			rows[i] = append(rows[i], countCell{names[k], value})
		}

		rows[i] = slices.Concat(rows[i], countRow{{"count", g.Count}}, measureCells(g.Measures))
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
