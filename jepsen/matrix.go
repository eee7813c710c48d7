package jepsen

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/jepsen/workload"
)

// Row is the result of a run with one fault, stored as a line of JSON.
type Row struct {
	Fault nemesis.Fault `json:"fault"`
	// On is the kind of nodes, and Fired the number of injected faults.
	On    string `json:"on"`
	Fired int    `json:"fired"`
	// Command repeats the run at the given Revision of the repository.
	Command  string `json:"command"`
	Revision string `json:"revision,omitempty"`
	Seed     uint64 `json:"seed"`
	Nodes    int    `json:"nodes"`
	Duration string `json:"duration"`
	Passed   bool   `json:"passed"`
	// Violated reports an invalid history. A run that is neither passed nor violated is void.
	Violated bool              `json:"violated,omitempty"`
	Results  []workload.Result `json:"results"`
	Entries  uint64            `json:"entries"`
}

// RowOf returns the row for a run with one fault.
func RowOf(c *Config, r *Report) Row {
	row := Row{On: c.On, Seed: r.Seed, Nodes: r.Nodes, Duration: r.Duration, Fired: len(r.Faults), Passed: r.Passed(c), Violated: r.Violated(), Entries: r.Chain.Entries}
	if len(c.Faults) > 0 {
		row.Fault = c.Faults[0]
	}
	for _, result := range r.Results {
		result.Timeline, result.Kept = nil, nil
		row.Results = append(row.Results, result)
	}
	return row
}

// AppendLine appends a line of JSON to a file, and creates it if necessary.
func AppendLine(path string, line any) (err error) {
	raw, err := op.Marshal(line)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return fmt.Errorf("jepsen: %w", err)
	}
	f, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return fmt.Errorf("jepsen: %w", err)
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	_, err = f.Write(append(raw, '\n'))
	return err
}

// Lines reads a file with lines of JSON. A missing file is empty.
func Lines[T any](path string) (all []T, err error) {
	b, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("jepsen: %w", err)
	}
	n := 0
	for line := range bytes.Lines(b) {
		var t T
		n++
		if json.Unmarshal(line, &t) != nil {
			return nil, fmt.Errorf("jepsen: line %d of %s is not a valid run", n, path)
		}
		all = append(all, t)
	}
	return all, nil
}

func (r *Row) void() bool { return !r.Passed && !r.Violated }

// cell contains the results of one workload under one fault.
type cell struct{ operations, unknown, violations int }

func (c *cell) add(r *workload.Result) {
	c.operations += r.Operations
	c.unknown += r.Unknown
	if r.Violated() {
		c.violations += max(1, len(r.Wrong))
	}
}

func (c cell) String() string {
	if c.operations == 0 {
		return "-"
	}
	return fmt.Sprintf("%s / %d / %d", thousands(c.operations), c.unknown, c.violations)
}

// Table formats rows as tables of faults and workloads, and of the runs. Void runs are listed but
// not counted.
func Table(rows []Row) string {
	cells := map[nemesis.Fault]map[string]cell{}
	var names []string
	var total cell
	for i := range rows {
		r := &rows[i]
		if r.void() {
			continue
		}
		if cells[r.Fault] == nil {
			cells[r.Fault] = map[string]cell{}
		}
		for k := range r.Results {
			result := &r.Results[k]
			if !slices.Contains(names, result.Name) {
				names = append(names, result.Name)
			}
			c := cells[r.Fault][result.Name]
			c.add(result)
			cells[r.Fault][result.Name] = c
			total.add(result)
		}
	}
	var b strings.Builder
	fmt.Fprintf(&b, "Operations checked / with unknown outcome / violations. In total %s operations, %d with unknown outcome, %d violations, under %d faults and %d workloads.\n\n",
		thousands(total.operations), total.unknown, total.violations, len(cells), len(names))
	fmt.Fprintf(&b, "| fault | %s |\n|---%s|\n", strings.Join(names, " | "), strings.Repeat("|---", len(names)))
	for _, f := range nemesis.Faults() {
		if cells[f] == nil {
			continue
		}
		fmt.Fprintf(&b, "| `%s`", f)
		for _, name := range names {
			fmt.Fprintf(&b, " | %s", cells[f][name])
		}
		b.WriteString(" |\n")
	}
	b.WriteString("\n| fault | on | times | audit entries | command |\n|---|---|---|---|---|\n")
	for _, r := range rows {
		mark := ""
		switch {
		case r.void():
			mark = ", void"
		case r.Violated:
			mark = ", **violated**"
		}
		fmt.Fprintf(&b, "| `%s` | %s%s | %d | %s | `%s` |\n", r.Fault, r.On, mark, r.Fired, thousands(int(r.Entries)), r.Command)
	}
	return b.String()
}

// thousands formats a number with separators.
func thousands(n int) string {
	s := strconv.Itoa(n)
	for i := len(s) - 3; i > 0; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}
