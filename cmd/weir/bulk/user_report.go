package bulk

import (
	"context"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/local"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/core/objects/portable"
)

// userReport is the file of --report. It never loses an account that an earlier run has written to it.
type userReport struct {
	path string
	// earlier are the lines of the existing file that have an account.
	earlier []outcome
}

// open reads the existing report, and checks that a new one can be written. It returns the lines with an account, by their former ID.
func (p *userReport) open(c *cobra.Command) (map[string]outcome, error) {
	if p.path == "" {
		return nil, nil
	}
	info, err := os.Stat(p.path)
	switch {
	case p.path == "-" || err == nil && !info.Mode().IsRegular():
		return nil, &failure.UsageError{Key: "--report", Problem: "is not a file", Fix: "name a file, or omit the flag to print the IDs"}
	case err != nil:
		return nil, p.save(nil)
	}
	byFormerID := map[string]outcome{}
	err = readReport(c, p.path, func(line outcome) error {
		if line.ID != "" {
			p.earlier, byFormerID[line.FormerID] = append(p.earlier, line), line
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return byFormerID, p.save(nil)
}

// save replaces the file by the rows that have an outcome, followed by the earlier lines that they do not replace.
func (p *userReport) save(rows []*userRow) error {
	if p.path == "" {
		return nil
	}
	var lines []outcome
	hasAccount := map[string]bool{}
	for _, r := range rows {
		if r.Status != "" {
			lines = append(lines, r.outcome)
			hasAccount[r.FormerID] = hasAccount[r.FormerID] || r.ID != ""
		}
	}
	for _, line := range p.earlier {
		if !hasAccount[line.FormerID] {
			lines = append(lines, line)
		}
	}
	return local.Save(context.Background(), nil, p.path, "", func(_ context.Context, out io.Writer) error {
		w, err := newReportWriter(out, p.path, userColumns)
		for i := 0; err == nil && i < len(lines); i++ {
			err = w.write(lines[i])
		}
		if err != nil {
			return err
		}
		return w.flush()
	})
}

// userSummary is the output of weir user import.
type userSummary struct {
	// ID is the request ID of all calls.
	ID       string    `json:"id,omitempty"`
	DryRun   bool      `json:"dry_run"`
	Created  int       `json:"created"`
	Existing int       `json:"existing"`
	Failed   int       `json:"failed"`
	Rows     []outcome `json:"rows"`
	warned   int
}

// add counts the rows, and prints their first errors and warnings.
func (s *userSummary) add(rows []*userRow, printLine func(string)) {
	s.Rows = make([]outcome, 0, len(rows))
	for _, r := range rows {
		switch r.Status {
		case portable.Failed:
			s.Failed++
			if s.Failed <= maxPrinted {
				printLine(fmt.Sprintf("line %d: %s", r.Line, r.Error))
			}
		case existing:
			s.Existing++
		default: // the valid rows of a dry run have no status yet
			r.Status = portable.Created
			s.Created++
		}
		if r.Warning != "" && r.Status != portable.Failed {
			s.warned++
			if s.warned <= maxPrinted {
				printLine(fmt.Sprintf("warning: line %d: %s", r.Line, r.Warning))
			}
		}
		s.Rows = append(s.Rows, r.outcome)
	}
}

// text returns the summary for people, after a table of the IDs if they are not in a file.
func (s *userSummary) text(withIDs bool) string {
	var text strings.Builder
	if withIDs && !s.DryRun {
		table := [][]string{{"LINE", "FORMER ID", "ID", "STATUS"}}
		for _, r := range s.Rows {
			table = append(table, []string{strconv.Itoa(r.Line), strings.Join(strings.Fields(output.Clean(r.FormerID)), " "), r.ID, r.Status})
		}
		text.WriteString(output.Columns(table) + "\n")
	}
	if s.DryRun {
		fmt.Fprintf(&text, "%d valid, %d would fail\n", s.Created, s.Failed)
	} else {
		fmt.Fprintf(&text, "%d created, %d existing, %d failed\n", s.Created, s.Existing, s.Failed)
	}
	if s.Failed > maxPrinted || s.warned > maxPrinted {
		fmt.Fprintf(&text, "the first %d errors and warnings are printed; -o json lists all\n", maxPrinted)
	}
	if s.Created > 0 && !s.DryRun {
		fmt.Fprintf(&text, "to undo: weir rollback create --request-id %s --all --content-only=false\n", s.ID)
	}
	return text.String()
}
