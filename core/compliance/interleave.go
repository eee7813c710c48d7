package compliance

import (
	"bytes"
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// RunInterleaved runs all checks on a view of the newest state, and returns the same results as RunAll. It always
// continues the check that is furthest behind, so the checks move through the tables together and share the rows that
// they read. After each step it calls progress with the number of complete checks and the result of that step's check.
func RunInterleaved(v *op.View, progress func(complete int, r *Result)) []Result {
	type activeCheck struct {
		check *check
		page  checkRun
	}

	windows := newWindows()
	newPage := func(r *Result, after []byte) checkRun {
		position := state.ScanPosition{After: after, Budget: rowsPerPage}
		return checkRun{v: v, ScanPosition: position, result: r, windows: windows}
	}

	results := make([]Result, len(checks))
	active := make([]*activeCheck, len(checks))
	for i, k := range checks {
		results[i] = Result{Check: k.name, Details: k.doc, Warnings: []string{}, Violations: []string{}}
		active[i] = &activeCheck{k, newPage(&results[i], nil)}
	}

	for len(active) > 0 {
		next := slices.MinFunc(active, func(a, b *activeCheck) int { return bytes.Compare(a.page.After, b.page.After) })
		r := next.page.result
		r.Done = next.page.advance(next.check)

		if r.Done {
			r.settle()
			active = slices.DeleteFunc(active, func(a *activeCheck) bool { return a == next })
		} else if next.page.Budget == 0 { // pages limit what a check keeps in memory
			next.page = newPage(r, next.page.After)
		}
		progress(len(checks)-len(active), r)
	}
	return results
}
