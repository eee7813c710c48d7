package main

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/internal/chart"
	"github.com/weir-store/weir/tests/bench/sample"
)

// values returns a metric of a case for each round.
func values(cells []cell, name string, clients int, of func(figures) float64) sample.Sample {
	var all sample.Sample
	for _, c := range cells {
		if c.name == name && c.clients == clients {
			all = append(all, of(c.figures))
		}
	}
	return all
}

// Metrics of a run.
func throughput(f figures) float64    { return f.rate }
func half(f figures) float64          { return f.p50 }
func most(f figures) float64          { return f.p99 }
func serverTime(f figures) float64    { return f.servers }
func generatorTime(f figures) float64 { return f.generator }

func table(w io.Writer, p *plan, cells []cell) error {
	var b strings.Builder
	fmt.Fprintf(&b, "Calls per second: median of %d rounds of %v ± half of the range; below 50th / 99th percentile in ms, medians.\n\n", p.rounds, p.duration)
	p.section(&b, func(name string, clients int) string {
		ops := values(cells, name, clients, throughput)
		spread := 0.0
		if m := ops.Median(); m > 0 {
			spread = (slices.Max(ops) - slices.Min(ops)) / 2 / m * 100
		}
		return fmt.Sprintf("%.0f ±%.0f%%<br>%.2f / %.1f", ops.Median(), spread,
			values(cells, name, clients, half).Median(), values(cells, name, clients, most).Median())
	})
	b.WriteString("\nCPU time of all three nodes per call in µs, median; in parentheses the CPU time of the load generator.\n\n")
	p.section(&b, func(name string, clients int) string {
		return fmt.Sprintf("%.0f (%.0f)", values(cells, name, clients, serverTime).Median(),
			values(cells, name, clients, generatorTime).Median())
	})
	var failed int64
	for _, c := range cells {
		failed += c.failed
	}
	fmt.Fprintf(&b, "\nFailed calls in all runs: %d; see cells.tsv.\n", failed)
	b.WriteString("\nRatio of the calls per second in the same round: median (minimum to maximum).\n\n")
	p.head(&b, "ratio")
	for _, pair := range pairs {
		if !p.has(pair[0]) || !p.has(pair[1]) {
			continue
		}
		fmt.Fprintf(&b, "| %s : %s |", pair[0], pair[1])
		for _, clients := range p.clients {
			fmt.Fprintf(&b, " %s |", values(cells, pair[0], clients, throughput).Over(values(cells, pair[1], clients, throughput)).Range())
		}
		b.WriteByte('\n')
	}
	_, err := io.WriteString(w, b.String())
	return err
}

func (p *plan) has(name string) bool {
	return slices.ContainsFunc(p.cases, func(c *testCase) bool { return c.name == name })
}

func (p *plan) head(b *strings.Builder, first string) {
	b.WriteString("| " + first + " |")
	for _, clients := range p.clients {
		fmt.Fprintf(b, " %d clients |", clients)
	}
	b.WriteString("\n| --- |" + strings.Repeat(" ---: |", len(p.clients)) + "\n")
}

// section formats a table with a row for each case.
func (p *plan) section(b *strings.Builder, text func(name string, clients int) string) {
	p.head(b, "case")
	for _, c := range p.cases {
		b.WriteString("| " + c.name + " |")
		for _, clients := range p.clients {
			b.WriteString(" " + text(c.name, clients) + " |")
		}
		b.WriteByte('\n')
	}
}

// picture draws the throughput, latency and CPU time of writes and reads by number of clients.
func picture(w io.Writer, p *plan, cells []cell) error {
	var charts []chart.Chart
	for _, kind := range []struct {
		title, unit string
		log         bool
		of          func(figures) float64
	}{
		{"throughput", "calls per second", false, throughput},
		{"99th percentile", "milliseconds", true, most},
		{"CPU time of the nodes", "µs per call", false, serverTime},
	} {
		for _, write := range []bool{true, false} {
			c := chart.Chart{Title: "Reads: " + kind.title, X: chart.Axis{Label: "clients", Log: true}, Y: chart.Axis{Label: kind.unit, Log: kind.log}}
			if write {
				c.Title = "Writes: " + kind.title
			}
			for _, clients := range p.clients {
				c.X.Ticks = append(c.X.Ticks, chart.Tick{At: float64(clients), Text: strconv.Itoa(clients)})
			}
			for _, of := range p.cases {
				if of.write == write {
					c.Lines = append(c.Lines, p.line(cells, of.name, kind.of))
				}
			}
			charts = append(charts, c)
		}
	}
	return chart.Write(w, fmt.Sprintf("Three nodes of each store and the load generator on one machine: medians of %d rounds of %v, with their range", p.rounds, p.duration), charts...)
}

func (p *plan) line(cells []cell, name string, of func(figures) float64) chart.Line {
	l := chart.Line{Name: name}
	for _, clients := range p.clients {
		if all := values(cells, name, clients, of); len(all) > 0 {
			l.Points = append(l.Points, chart.Point{X: float64(clients), Y: all.Median(), Low: slices.Min(all), High: slices.Max(all)})
		}
	}
	return l
}
