package jepsen

import (
	"embed"
	"errors"
	"fmt"
	"html/template"
	"os"
	"path/filepath"
	"time"

	"github.com/weir-store/weir/jepsen/workload"
)

//go:embed page.html
var pageFile embed.FS

var pageTemplate = template.Must(template.New("page.html").Funcs(template.FuncMap{"base": filepath.Base}).ParseFS(pageFile, "page.html"))

// Page returns the path of the HTML report.
func Page(dir string) string { return filepath.Join(dir, "report.html") }

// Sizes of a plot: the width of a second, and the height of the highest bar.
const (
	secondWidth = 8
	plotHeight  = 120
)

// bar is one second of a plot, with its parts from bottom to top.
type bar struct {
	X, Answered, Nothing, Unknown int
	Title                         string
}

// plot shows a workload over time, and band a fault.
type plot struct {
	Name string
	Most int
	Bars []bar
}

type band struct {
	X, Width int
	Title    string
}

// draw writes the HTML report.
func (r *Report) draw(path string) (err error) {
	width := 1
	plots := []plot{plotOf("all", sum(r.Results))}
	for i := range r.Results {
		plots = append(plots, plotOf(r.Results[i].Name, r.Results[i].Timeline))
		width = max(width, len(r.Results[i].Timeline))
	}
	var bands []band
	for _, e := range r.Faults {
		bands = append(bands, band{
			X: int(e.At.Seconds() * secondWidth), Width: max(2, int(e.Lasted.Seconds()*secondWidth)),
			Title: fmt.Sprintf("%s %s, from %s for %s", e.Fault, e.Node, e.At.Round(time.Millisecond), e.Lasted.Round(time.Millisecond)),
		})
	}
	f, err := os.Create(path)
	if err != nil {
		return fmt.Errorf("jepsen: %w", err)
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	return pageTemplate.Execute(f, map[string]any{
		"Report": r, "Plots": plots, "Bands": bands, "Width": width*secondWidth + 10, "Height": plotHeight, "Second": secondWidth - 1,
	})
}

// sum adds the timelines of all workloads.
func sum(results []workload.Result) (all []workload.Second) {
	for i := range results {
		for n, s := range results[i].Timeline {
			if n >= len(all) {
				all = append(all, workload.Second{})
			}
			all[n].Answered += s.Answered
			all[n].Nothing += s.Nothing
			all[n].Unknown += s.Unknown
		}
	}
	return all
}

func plotOf(name string, line []workload.Second) plot {
	p := plot{Name: name, Most: 1}
	for _, s := range line {
		p.Most = max(p.Most, s.Answered+s.Nothing+s.Unknown)
	}
	high := func(n int) int { return n * plotHeight / p.Most }
	for n, s := range line {
		p.Bars = append(p.Bars, bar{
			X: n * secondWidth, Answered: high(s.Answered), Nothing: high(s.Nothing), Unknown: high(s.Unknown),
			Title: fmt.Sprintf("second %d: %d acknowledged, %d without effect, %d unknown", n, s.Answered, s.Nothing, s.Unknown),
		})
	}
	return p
}

// Top returns the y coordinate of the top of a part.
func (b bar) Top(parts ...int) int {
	top := plotHeight
	for _, p := range parts {
		top -= p
	}
	return top
}
