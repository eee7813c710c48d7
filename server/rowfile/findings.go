package rowfile

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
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
		found, warning, err := r.findingsOf(ctx, filter)
		if err != nil {
			return err
		}

		all = append(all, found...)
		page.Warning = cmp.Or(page.Warning, warning)
	}

	if len(all) > 0 {
		page.Findings = new(all[:min(len(all), objects.MaxQueryFindings)])
	}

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

// findingsOf returns the findings of a filter as findings of the columns, with the warning for them.
func (r *renderer) findingsOf(ctx context.Context, filter string) (found []op.GuardFinding, warning string, _ error) {
	// With deleted objects, the empty answer gets no finding about the type.
	in := objects.ListInput{Type: r.in.Type, AllData: r.in.AllData, Include: "tombstoned"}
	in.Where = objects.Where{Filter: filter, ScopeID: r.in.ScopeID}
	in.Strict = r.in.Strict

	page, err := objects.List.Call(ctx, r.caller, in)
	if f, ok := fault.Of(err); ok && f.Code == fault.ValidationFailed {
		for i := range f.Items {
			f.Items[i].Parameter = "columns"
		}
	}

	found = optional.Or(page.Findings, nil)
	for i := range found {
		found[i].Pointer = "/columns"
	}

	if found != nil || in.Strict {
		warning = page.Warning
	}

	return found, warning, err
}
