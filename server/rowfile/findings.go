package rowfile

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
)

// Limits of the paths in one filter.
const (
	pathsPerFilter = 30
	bytesPerFilter = 7 << 10
)

// hasValue reports whether a cell has more than nulls, which a step from a list can give.
func hasValue(cell canon.Value) bool {
	if cell.Kind == canon.Array {
		return slices.ContainsFunc(cell.Elems, hasValue)
	}

	return cell.Kind != canon.Null
}

// examineEmptyColumns adds the findings of the columns without a value to a page. A column with values is not
// misspelled, even if the contract lacks it.
func (r *renderer) examineEmptyColumns(ctx context.Context, page *objectPage) error {
	all := optional.Or(page.Findings, nil)
	for _, filter := range r.filtersOfEmptyColumns() {
		found, err := r.findingsOf(ctx, filter)
		if err != nil {
			return err
		}

		all = append(all, found...)
	}

	switch {
	case len(all) == 0:
		return nil
	case r.in.Strict:
		return objects.RefusedAsStrict(all)
	}

	page.Findings = new(all[:min(len(all), objects.MaxQueryFindings)])
	page.Warning = cmp.Or(page.Warning, all[0].Warning())

	return nil
}

// filtersOfEmptyColumns returns filters that name these columns, and match no object.
func (r *renderer) filtersOfEmptyColumns() (filters []string) {
	for i, c := range r.columns {
		condition := " AND " + c.route.String() + " IS NULL"
		if r.filled[i] || r.in.Type == "" || len(condition) > bytesPerFilter {
			continue
		}

		last := len(filters) - 1
		if last < 0 || strings.Count(filters[last], " AND ") >= pathsPerFilter ||
			len(filters[last])+len(condition) > bytesPerFilter {
			filters = append(filters, "id IN ()")
			last++
		}

		filters[last] += condition
	}

	return filters
}

// findingsOf returns the findings of a filter as findings of the columns.
func (r *renderer) findingsOf(ctx context.Context, filter string) (found []op.GuardFinding, _ error) {
	in := objects.ListInput{Type: r.in.Type, AllData: r.in.AllData}
	in.Where = objects.Where{Filter: filter, ScopeID: r.in.ScopeID}
	page, err := objects.List.Call(ctx, r.caller, in)

	for _, f := range optional.Or(page.Findings, nil) {
		if f.Pointer == "/filter" {
			f.Pointer = "/columns"
			found = append(found, f)
		}
	}

	return found, err
}
