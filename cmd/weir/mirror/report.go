package mirror

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/terminal"
)

// report prints the warnings and the result of a run.
type report struct {
	command  *cobra.Command
	target   *remote.Target
	progress *terminal.Bar

	findings []finding
	// printed is set when the result has been printed.
	printed bool
	// failure is the error that the mirror has not yet recovered from, or empty.
	failure string
}

// finding is a way in which a table differs from the list or from the contract.
type finding struct {
	Code   string `json:"code"`
	Table  string `json:"table"`
	Column string `json:"column,omitempty"`
	Detail string `json:"detail"`
	Fix    string `json:"fix"`
}

// result is the output of weir mirror.
type result struct {
	Tables   []tableResult `json:"tables"`
	Findings []finding     `json:"findings,omitempty"`
}

type tableResult struct {
	Type    string `json:"type"`
	Table   string `json:"table"`
	Rows    int    `json:"rows"`
	Written int64  `json:"written"`
	Deleted int64  `json:"deleted"`
}

// print prints the result.
func (r *report) print(tables []*table) error {
	out := result{Findings: r.findings}

	var text strings.Builder
	for _, t := range tables {
		rows := t.state.Rows
		out.Tables = append(out.Tables, tableResult{t.state.objectType, t.name, rows, t.written, t.deleted})
		fmt.Fprintf(&text, "%s: %d rows, %d written, %d deleted\n", output.Clean(t.name), rows, t.written, t.deleted)
	}

	r.printed = true
	r.progress.Clear()
	r.progress = terminal.NewBar(nil) // later comparisons are routine

	return r.target.Report(r.command, out, text.String())
}

// warn adds a finding about a table or one of its columns, and prints it, unless the run already has it.
func (r *report) warn(t *table, code, column, detail, fix string) {
	isSame := func(f finding) bool { return f.Code == code && f.Table == t.name && f.Column == column }
	if slices.ContainsFunc(r.findings, isSame) {
		return
	}

	r.findings = append(r.findings, finding{code, t.name, column, detail, fix})
	r.printLine("warning: " + t.name + ": " + detail + "; " + fix)
}

func (r *report) printLine(text string) {
	r.progress.Clear()
	r.command.PrintErrln(output.Clean(text))
}

// oneLine joins the lines of an error of pgx, which has one for each attempt to connect.
func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// compared adds the findings of a complete comparison.
func (r *report) compared(t *table, c *comparison) {
	r.warnOfNulled(t, c.nulled)

	if c.denied > 0 {
		r.warn(t, "objects-denied", "", fmt.Sprintf("a rule denies you to read %d of the objects", c.denied),
			"ask the author of the rule or a cluster administrator")
	}

	if c.offersOmitted {
		r.warn(t, "offers-omitted", "", "the table lacks the objects that are only offered to you",
			"to copy them, accept their offers; see weir offer list")
	}

	if c.rows == 0 && t.layout.versions == "" {
		r.warn(t, "type-unknown", "", "the type has no contract, and you can read none of its objects",
			"check --type; for the objects of other owners, use --all-data")
	}
}

// nulledValues counts, by column, the rows that lack a value.
type nulledValues map[string]nulledCount

type nulledCount struct {
	rows  int
	first string
}

func (n nulledValues) add(rows []*row) {
	for _, r := range rows {
		for _, column := range r.nulled {
			n[column] = nulledCount{n[column].rows + 1, cmp.Or(n[column].first, r.id())}
		}
	}
}

func (r *report) warnOfNulled(t *table, nulled nulledValues) {
	for _, column := range slices.Sorted(maps.Keys(nulled)) {
		count := nulled[column]
		objects := count.first
		if count.rows > 1 {
			objects += fmt.Sprintf(" and %d more", count.rows-1)
		}

		if column == outdatedMark {
			r.warn(t, "copy-outdated", "", "the partner has a newer version of "+objects,
				"the column nulled marks all such rows with "+outdatedMark)
			continue
		}

		r.warn(t, "value-refused", column,
			fmt.Sprintf("the column %s cannot store a value of %s, which is NULL instead", quote(column), objects),
			"the column nulled marks all such rows")
	}
}

// interrupted prints an error after which the mirror connects again, unless it has just done so.
func (r *report) interrupted(err error) {
	if err.Error() != r.failure {
		r.failure = err.Error()
		r.printLine("warning: the mirror is interrupted, and tries again: " + oneLine(r.failure))
	}
}

// resumed prints that the mirror has connected again, if it was interrupted.
func (r *report) resumed() {
	if r.failure != "" {
		r.failure = ""
		r.printLine("note: the mirror continues")
	}
}

// stopped prints the consequence of an error that ends the mirror.
func (r *report) stopped() {
	r.printLine("warning: the tables keep their rows, and no longer follow changes, deletions and erasures")
}
