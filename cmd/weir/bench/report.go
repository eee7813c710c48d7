package bench

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/internal/load"
)

// Report is the result for one number of clients. Latencies cover only successful calls.
type Report struct {
	Workload     string  `json:"workload"`
	As           string  `json:"as"`
	Clients      int     `json:"clients"`
	Servers      int     `json:"servers"`
	Rate         float64 `json:"rate,omitempty"`
	Size         int     `json:"size"`
	Seconds      float64 `json:"seconds"`
	Operations   int64   `json:"operations"`
	OpsPerSecond float64 `json:"ops_per_second"`
	P50          float64 `json:"p50_ms"`
	P90          float64 `json:"p90_ms"`
	P99          float64 `json:"p99_ms"`
	P999         float64 `json:"p999_ms"`
	Max          float64 `json:"max_ms"`
	// Cost is the CPU time of this program per call.
	Cost float64 `json:"generator_cpu_us"`
	// ServerCost is the CPU time of all observed nodes per call.
	ServerCost float64          `json:"server_cpu_us,omitempty"`
	Errors     int64            `json:"errors"`
	ErrorCodes map[string]int64 `json:"error_codes,omitempty"`
	FirstError string           `json:"first_error,omitempty"`
	// Unbegun is the number of scheduled calls that had not started at the end.
	Unbegun int64 `json:"unbegun,omitempty"`

	result *load.Result
}

func report(cfg *Config, clients int, r *load.Result) *Report {
	out := &Report{
		Workload: cfg.Workload, As: "owner", Clients: clients, Servers: min(len(cfg.Servers), clients),
		Rate: cfg.Rate, Size: cfg.Size, Seconds: cfg.Duration.Seconds(), Operations: r.Operations, OpsPerSecond: r.PerSecond(),
		P50: r.Milliseconds(50), P90: r.Milliseconds(90), P99: r.Milliseconds(99), P999: r.Milliseconds(99.9), Max: r.Milliseconds(100),
		Cost: r.CostEach(), ServerCost: r.ServersEach(), Errors: r.Failed(), ErrorCodes: r.Errors, Unbegun: r.Unbegun, result: r,
	}
	if cfg.Member {
		out.As = "member"
	}
	if r.First != nil {
		out.FirstError = r.First.Error()
	}
	return out
}

// Table prints a row for each report, errors, and the distribution of latencies if there is only
// one report.
func Table(w io.Writer, reports []*Report) error {
	ms := func(f float64) string { return strconv.FormatFloat(f, 'f', 2, 64) }
	rows := [][]string{{"WORKLOAD", "AS", "CLIENTS", "OPS/S", "P50 MS", "P90 MS", "P99 MS", "P99.9 MS", "MAX MS", "ERRORS"}}
	watched := len(reports) > 0 && reports[0].ServerCost > 0
	if watched {
		rows[0] = append(rows[0], "NODES µS/CALL")
	}
	for i, r := range reports {
		rows = append(rows, []string{
			r.Workload, r.As, strconv.Itoa(r.Clients), strconv.FormatFloat(r.OpsPerSecond, 'f', 0, 64),
			ms(r.P50), ms(r.P90), ms(r.P99), ms(r.P999), ms(r.Max), strconv.FormatInt(r.Errors, 10),
		})
		if watched {
			rows[i+1] = append(rows[i+1], ms(r.ServerCost))
		}
	}
	var b strings.Builder
	b.WriteString(output.Columns(rows))
	for _, r := range reports {
		r.printErrors(&b)
	}
	if len(reports) == 1 {
		reports[0].bars(&b)
	}
	_, err := io.WriteString(w, b.String())
	return err
}

func (r *Report) printErrors(b *strings.Builder) {
	if r.Unbegun > 0 {
		fmt.Fprintf(b, "\n%d clients: %d scheduled calls had not started at the end; use more --clients or a lower --rate\n", r.Clients, r.Unbegun)
	}
	if r.Errors == 0 {
		return
	}
	fmt.Fprintf(b, "\n%d clients, errors by code:\n", r.Clients)
	for _, code := range slices.Sorted(maps.Keys(r.ErrorCodes)) {
		fmt.Fprintf(b, "%9d  %s\n", r.ErrorCodes[code], output.Clean(code))
	}
	fmt.Fprintf(b, "first error: %s\n", output.Clean(r.FirstError))
}

// width is the length of the longest bar.
const width = 40

// bars prints the distribution of latencies, with a bar for each power of two.
func (r *Report) bars(b *strings.Builder) {
	bars := r.result.Bars()
	var most int64
	for _, bar := range bars {
		most = max(most, bar.Count)
	}
	for i, bar := range bars {
		if i == 0 {
			b.WriteByte('\n')
		}
		line := strings.Repeat("█", int((bar.Count*width+most-1)/most))
		fmt.Fprintf(b, "%9.2f ms  %-*s %d\n", bar.UpTo, width, line, bar.Count)
	}
}
