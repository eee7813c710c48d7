package bulk

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/terminal"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/datafile"
	"github.com/weir-store/weir/internal/importplan"
)

// maxPrinted is the number of errors, and of warnings of each sort, that are printed. Of maxLaterLines further errors, only the lines are.
const maxPrinted, maxLaterLines = 20, 50

// summary is the output of weir import. In a package, it counts versions.
type summary struct {
	ID        string `json:"id,omitempty"`
	DryRun    bool   `json:"dry_run"`
	Created   int    `json:"created"`
	Updated   int    `json:"updated"`
	Unchanged int    `json:"unchanged"`
	Deleted   int    `json:"deleted"`
	Failed    int    `json:"failed"`
	// RepeatedKeys is the number of rows whose key occurs in an earlier row. Only a dry run counts them.
	RepeatedKeys int                `json:"repeated_keys,omitempty"`
	Errors       []outcome          `json:"errors"`
	Columns      []*datafile.Column `json:"columns,omitempty"`

	// Moved and NotMoved count the rows that name another scope or owner than their object had.
	Moved    int `json:"moved,omitempty"`
	NotMoved int `json:"not_moved,omitempty"`
	// Report is the file with the report, if it is not the one in --report.
	Report   string            `json:"report,omitempty"`
	Findings []op.GuardFinding `json:"findings,omitempty"`
}

// results counts, prints and reports the rows of an import.
type results struct {
	summary
	command  *cobra.Command
	progress *terminal.Bar
	file     *datafile.File
	// plan is nil for --by-id.
	plan         *importplan.Plan
	done, warned int
	// hasOwners reports whether the objects were created as other users, who alone can undo that.
	hasOwners bool
	// laterLines are the lines of the errors that were not printed.
	laterLines []string
	report     *reportFile
}

// closeReport completes the report of an import that has ended with an error or without one.
func (r *results) closeReport(err error) error {
	beside, err := r.report.close(r.DryRun, err != nil || r.Failed > 0 || r.done == 0)
	r.Report = beside
	if beside != "" {
		r.note("the earlier report stays as it is; the report of this run is " + beside)
	}

	return err
}

// warn prints a likely mistake in the file.
func (r *results) warn(finding op.GuardFinding) {
	r.Findings = append(r.Findings, finding)
	r.print(fmt.Sprintf("warning: %s (%s)", finding.Warning(), finding.Code))
}

func (r *results) note(text string) { r.print("note: " + text) }

func (r *results) print(text string) {
	r.progress.Clear()
	r.command.PrintErrln(output.Clean(text))
}

func (r *results) add(x *row) error {
	o := outcome{Line: x.Line, FormerID: cmp.Or(x.formerID, x.Record.ID), ID: string(x.ImportResult.ID), Status: x.Status}
	switch x.Status {
	case portable.Created:
		r.Created++
		if r.plan != nil {
			x.Warning = joinWarnings(x.Warning, r.plan.Warning(&x.Record))
		}
	case portable.Updated:
		r.Updated++
	case portable.Unchanged:
		r.Unchanged++
	default:
		o.Error = r.cause(x.Error)
		r.Failed++
		if r.Failed <= maxPrinted {
			r.Errors = append(r.Errors, o)
			r.print(fmt.Sprintf("line %d: %s", x.Line, o.Error))
		} else if len(r.laterLines) < maxLaterLines {
			r.laterLines = append(r.laterLines, strconv.Itoa(x.Line))
		}
	}
	if x.deleted {
		r.Deleted++
	}

	if x.isMoved {
		r.Moved++
	}

	if x.isUnmoved {
		r.NotMoved++
	}

	if x.Warning != "" {
		r.warned++
		if r.warned <= maxPrinted {
			r.print(fmt.Sprintf("warning: line %d: %s", x.Line, x.Warning))
		}
	}
	r.done++
	if r.done%100 == 0 {
		r.progress.Show(int64(r.done), int64(r.file.Count), fmt.Sprintf("%d of %d rows", r.done, r.file.Count))
	}
	return r.report.add(o)
}

// findRepeatedKeys counts the rows whose key occurs in an earlier row, and warns of the first ones.
func (r *results) findRepeatedKeys(key string, l *links) error {
	ownerOf := func(record datafile.Record) urn.ID { return l.placeOf(record).Owner }

	return r.plan.RepeatedKeys(ownerOf, func(row, earlier importplan.RowAt) {
		r.RepeatedKeys++
		if r.RepeatedKeys <= maxPrinted {
			const format = "warning: line %d: the key %s occurs twice; the row will be merged into the object of line %d"

			r.print(fmt.Sprintf(format, row.Line, key, earlier.Line))
		}
	})
}

// joinWarnings joins the texts that are not empty.
func joinWarnings(texts ...string) string {
	return strings.Join(slices.DeleteFunc(texts, func(text string) bool { return text == "" }), "; ")
}

// cause returns the error of a row, with columns in place of JSON Pointers.
func (r *results) cause(e *portable.ItemError) string {
	if e == nil {
		return "the store returned an unknown result; upgrade this program"
	}
	var causes []string
	for _, p := range e.Errors {
		place := p.Pointer
		if at := slices.IndexFunc(r.file.Columns, func(c *datafile.Column) bool { return leadsInto(p.Pointer, c) }); at >= 0 {
			place = fmt.Sprintf("column %q", r.file.Columns[at].Name)
		}
		causes = append(causes, strings.TrimPrefix(place+": "+p.Detail, ": "))
	}
	if causes == nil {
		causes = []string{e.Detail}
	}
	return strings.TrimSuffix(strings.Join(causes, "; ")+" ("+e.Code+")", " ()")
}

// leadsInto reports whether a JSON Pointer into an item names the value of a column or a part of it.
func leadsInto(pointer string, c *datafile.Column) bool {
	return c.Kind != datafile.Skip && strings.HasPrefix(pointer+"/", c.Pointer()+"/")
}

// text returns the summary for people.
func (r *results) text() string {
	var text strings.Builder
	words := []string{"created", "updated", "unchanged", "deleted", "moved", "not moved", "failed"}
	if r.DryRun {
		words = []string{"to create", "to update", "unchanged", "to delete", "to move", "not moved", "would fail"}
	}
	if r.DryRun && r.Columns != nil {
		rows := [][]string{{"COLUMN", "PATH", "KIND", "FROM", "EXAMPLE"}}
		for _, c := range r.Columns {
			rows = append(rows, []string{output.Clean(c.Name), output.Clean(datafile.Name(c.Path)), string(c.Kind), c.Source, output.Clean(c.Example)})
		}
		text.WriteString(output.Columns(rows) + "\n")
	}

	var counts []string
	for i, n := range []int{r.Created, r.Updated, r.Unchanged, r.Deleted, r.Moved, r.NotMoved, r.Failed} {
		if n > 0 || i == 0 {
			counts = append(counts, fmt.Sprintf("%d %s", n, words[i]))
		}
	}
	text.WriteString(strings.Join(counts, ", ") + "\n")
	if r.RepeatedKeys > 0 {
		fmt.Fprintf(&text, "rows with the key of an earlier row: %d\n", r.RepeatedKeys)
	}
	if r.warned > maxPrinted {
		fmt.Fprintf(&text, "rows with warnings: %d; the first %d are printed\n", r.warned, maxPrinted)
	}
	if more := r.laterLines; len(more) > 0 {
		fmt.Fprintf(&text, "the next errors are in the lines %s\n", strings.Join(more, ", "))
		fmt.Fprintf(&text, "the first %d errors are printed; --report FILE lists all\n", maxPrinted)
	}

	shares := ""
	if r.Moved > 0 {
		shares = " --content-only=false"
	}

	switch {
	case r.DryRun || r.Created+r.Updated+r.Moved == 0:
	case r.hasOwners:
		fmt.Fprintf(&text, "to undo, for each owner: weir rollback create --request-id %s --all%s --act-as OWNER\n",
			r.ID, shares)
	default:
		fmt.Fprintf(&text, "to undo: weir rollback create --request-id %s --all%s\n", r.ID, shares)
	}
	return text.String()
}
