package main

import (
	"encoding/json"
	"fmt"
	"io"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
)

// newSeries returns the command series, which prints a summary instead of thousands of points.
func newSeries(target *remote.Target) *cobra.Command {
	return verbs.Printing(system.ShowSeries.Operation, target, func(c *cobra.Command, raw op.JSON) error {
		if !target.Output.ForPeople() {
			return output.Show(c.OutOrStdout(), target.Output, raw)
		}
		var s system.Series
		if err := json.Unmarshal(raw, &s); err != nil {
			return fmt.Errorf("read the response: %w", err)
		}
		_, err := io.WriteString(c.OutOrStdout(), describeSeries(&s))
		return err
	})
}

func describeSeries(s *system.Series) string {
	rows := [][]string{{"NODE", "POINTS", "MAX LAG", "AVG READS/S", "AVG WRITES/S", "MAX READ P99", "MAX WRITE P99"}}
	for _, n := range s.Nodes {
		rows = append(rows, seriesRow(n))
	}
	text := fmt.Sprintf("%s to %s; use --output json for the points\n\n%s\n", s.Since, s.Until, output.Columns(rows))
	if len(s.Elections) == 0 {
		return text + "no leader changes\n"
	}
	rows = [][]string{{"ELECTED", "LEADER", "TERM"}}
	for _, e := range s.Elections {
		rows = append(rows, []string{e.Timestamp.String(), output.Clean(e.LeaderID), strconv.FormatUint(e.Term, 10)})
	}
	return text + output.Columns(rows)
}

// seriesRow summarizes the points of a node.
func seriesRow(n system.NodeSeries) []string {
	id := output.Clean(n.ID)
	switch {
	case !n.Answered:
		return []string{id, "no answer"}
	case len(n.Points) == 0:
		return []string{id, "0"}
	}
	number := func(v any) float64 {
		f, _ := v.(float64) // 0 if the member is absent
		return f
	}
	var lag uint64
	var reads, writes, readP99, writeP99 float64
	for _, p := range n.Points {
		lag = max(lag, p.Lag)
		reads, writes = reads+number(p.ReadsPerSecond), writes+number(p.WritesPerSecond)
		readP99, writeP99 = max(readP99, number(p.ReadP99MS)), max(writeP99, number(p.WriteP99MS))
	}
	average := func(sum float64) string { return fmt.Sprintf("%.1f", sum/float64(len(n.Points))) }
	latency := func(ms float64) string {
		if ms == 0 {
			return "-"
		}
		return fmt.Sprintf("%.1f ms", ms)
	}
	return []string{id, strconv.Itoa(len(n.Points)), strconv.FormatUint(lag, 10), average(reads), average(writes), latency(readP99), latency(writeP99)}
}
