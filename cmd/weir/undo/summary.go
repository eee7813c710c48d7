package undo

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/urn"
)

// Summary returns the outcome of a rollback for people: a count, and the entities whose changes stay.
func Summary(o temporal.Outcome) string {
	objects, others := map[urn.ID]bool{}, map[urn.ID]bool{}
	for _, r := range o.Ranges {
		if r.Entity == op.EntityObject {
			objects[r.TargetID] = true
		} else {
			others[r.TargetID] = true
		}
	}
	verb := "undone"
	if o.DryRun {
		verb = "would be undone"
	}
	text := fmt.Sprintf("%s: %s, and %s\n", verb, count(len(objects), "object"), count(len(others), "other change"))
	text += cascadeLines(o.Cascades)

	paths, warnings := conflictingPaths(&o)
	if rows := kept(o.Reasons, paths); len(rows) > 0 {
		text += fmt.Sprintf("kept: %d\n\n", len(rows)) + output.Columns(append([][]string{{"TYPE", "ID", "REASON"}}, rows...))
	}
	text += warningLines(warnings)
	if o.HasMore {
		text += "to continue: --cursor " + output.Clean(o.NextCursor) + "\n"
	}
	return text
}

// cascadeLines names the first of the referrers that a deletion deletes too.
func cascadeLines(ids []urn.ID) string {
	if len(ids) == 0 {
		return ""
	}

	var lines strings.Builder
	fmt.Fprintf(&lines, "deleted by a cascade: %s\n", count(len(ids), "object"))
	for _, id := range ids[:min(len(ids), maxShown)] {
		fmt.Fprintf(&lines, "  %s\n", output.Clean(string(id)))
	}

	if len(ids) > maxShown {
		fmt.Fprintf(&lines, "  and %d more, which -o json lists\n", len(ids)-maxShown)
	}

	return lines.String()
}

// warningLines returns a line for each warning. The steps of a rollback can repeat one.
func warningLines(warnings []string) string {
	var lines strings.Builder
	for _, warning := range slicesx.SortUnique(slices.Clone(warnings)) {
		fmt.Fprintln(&lines, "warning:", output.Clean(warning))
	}
	return lines.String()
}

// kept returns a row for each entity whose changes stay.
func kept(reasons []temporal.Reason, paths map[urn.ID]string) (rows [][]string) {
	seen := map[urn.ID]bool{"": true} // skipped entries have no target
	for _, r := range reasons {
		if seen[r.TargetID] {
			continue
		}
		seen[r.TargetID] = true
		problem := output.Clean(problemOf(r, paths))
		rows = append(rows, []string{output.Clean(r.Entity), output.Clean(string(r.TargetID)), problem})
	}
	return rows
}

// withoutAdvice returns the first part of a reason. The rest names options of rollback.create.
func withoutAdvice(reason string) string {
	problem, _, _ := strings.Cut(reason, "; ")
	return problem
}

func count(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprint(n, " ", noun)
}
