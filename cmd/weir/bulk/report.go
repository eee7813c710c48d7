package bulk

import (
	"bufio"
	"encoding/json"
	"errors"
	"io"
	"regexp"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/internal/datafile"
)

// outcome is a line of a report. Only the reports of users have Email and Warning.
type outcome struct {
	Line     int    `json:"line"`
	FormerID string `json:"former_id,omitempty"`
	ID       string `json:"id,omitempty"`
	Error    string `json:"error,omitempty"`
	Status   string `json:"status"`
	Email    string `json:"email,omitempty"`
	Warning  string `json:"warning,omitempty"`
}

// The columns of reports.
var (
	objectColumns = []string{"line", "former_id", "id", "error", "status"}
	userColumns   = []string{"line", "former_id", "id", "error", "status", "email", "warning"}
)

// reportWriter writes a report. flush completes it.
type reportWriter struct {
	write func(outcome) error
	flush func() error
}

// serialID matches the former IDs that a spreadsheet keeps as they are, so they need no mark as a text.
var serialID = regexp.MustCompile(`^(0|[1-9]\d{0,10})$`)

var wholeNumber = regexp.MustCompile(`^(\d+)\.0$`)

// asFormerID returns 17 for 17.0, as pandas writes the numbers of a column with empty cells.
func asFormerID(cell string) string { return wholeNumber.ReplaceAllString(cell, "$1") }

// newReportWriter returns a writer of JSON Lines if the path ends in .jsonl, and else of CSV.
func newReportWriter(out io.Writer, path string, columns []string) (reportWriter, error) {
	if strings.HasSuffix(path, ".jsonl") {
		w := bufio.NewWriter(out)
		return reportWriter{write: func(o outcome) error { return json.NewEncoder(w).Encode(o) }, flush: w.Flush}, nil
	}
	w, err := datafile.NewCSVWriter(out, columns, false)
	return reportWriter{flush: w.Close, write: func(o outcome) error {
		cells := []canon.Value{{Kind: canon.Number, Text: strconv.Itoa(o.Line)}}
		for _, text := range []string{o.FormerID, o.ID, o.Error, o.Status, o.Email, o.Warning} {
			cells = append(cells, canon.Value{Kind: canon.String, Text: text})
		}
		if serialID.MatchString(o.FormerID) {
			cells[1].Kind = canon.Number
		}
		return w.Write(cells[:len(columns)])
	}}, err
}

// readReport calls fn with each line of a report, or of any other file with the columns former_id and id.
func readReport(c *cobra.Command, path string, fn func(outcome) error) error {
	source, err := openSource(c, path)
	if err != nil {
		return err
	}
	defer source.close()
	if source.info.Size() == 0 { // JSON Lines without a row
		return nil
	}
	file, err := source.scan(datafile.Options{})
	if err != nil {
		return err
	}
	isReport := file.Format == datafile.JSON || hasColumn(file, "former_id") && hasColumn(file, "id")
	readAsText(file)
	err = file.Each(func(record datafile.Record) error {
		row, _ := canon.Parse(record.Data) // it is canonical, unless the record has an error
		_, hasFormerID := row.Get("former_id")
		_, hasLine := row.Get("line")
		if record.Err != nil || !isReport || !hasFormerID && !hasLine {
			return errNoReport
		}
		cell := func(name string) string { return cellText(datafile.Lookup(row, []string{name})) }
		line, _ := strconv.Atoi(cell("line")) // it is optional
		return fn(outcome{
			Line: line, FormerID: asFormerID(cell("former_id")), ID: cell("id"), Error: cell("error"), Status: cell("status"), Email: cell("email"), Warning: cell("warning"),
		})
	})
	if !isReport || errors.Is(err, errNoReport) {
		return &failure.UsageError{Key: path, Problem: errNoReport.Error(), Fix: "name another file"}
	}
	return err
}

var errNoReport = errors.New("is not a report of an import, whose rows have former_id and id")
