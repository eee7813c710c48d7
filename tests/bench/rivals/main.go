// Program rivals measures several stores alternately, and compares
// them. compare.sh starts the stores. It is a separate module, so that Weir does not depend on the
// clients of other stores.
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weir-store/weir/tests/bench/fatal"
)

func main() {
	go fatal.ExitOnSignal()
	p := parse()
	fatal.Check(os.MkdirAll(p.out, 0o755))
	create := func(name string) *os.File {
		f := fatal.Must(os.Create(filepath.Join(p.out, name)))
		fatal.AtExit(f.Close)
		return f
	}
	cells := p.measure(context.Background(), create("cells.tsv"))
	fatal.Check(picture(create("compare.svg"), p, cells))
	fatal.Check(table(io.MultiWriter(create("table.md"), os.Stdout), p, cells))
	fatal.Exit(nil)
}

// plan is the list of runs.
type plan struct {
	rounds           int
	duration, warmup time.Duration
	clients          []int
	cases            []*testCase
	out              string
}

func parse() *plan {
	p := &plan{}
	f := flag.NewFlagSet("rivals", flag.ExitOnError)
	f.IntVar(&p.rounds, "rounds", 5, "runs of each case for each number of clients")
	f.DurationVar(&p.duration, "duration", 4*time.Second, "measured time of each run")
	f.DurationVar(&p.warmup, "warmup", time.Second, "time before the measurement starts")
	clients := f.String("clients", "1,16,64,256", "numbers of clients, separated by commas")
	names := f.String("cases", "", "cases to run, separated by commas (default: all cases of the running stores except weir-check):\n"+listCases())
	f.StringVar(&p.out, "out", ".", "directory for cells.tsv, table.md and compare.svg")
	stores := map[string]*store{
		"weir": {token: os.Getenv("WEIR_ROOT_KEY")}, "before": {token: os.Getenv("BEFORE_ROOT_KEY")}, "etcd": {}, "rqlite": {}, "postgres": {},
	}
	for name, s := range stores {
		f.Func(name, "URLs of its nodes, separated by commas", func(text string) error {
			s.urls = strings.Split(text, ",")
			return nil
		})
		f.Func(name+"-watch", "process ids of its nodes, separated by commas", func(text string) error {
			s.processes = numbers(text)
			return nil
		})
	}
	fatal.Check(f.Parse(os.Args[1:]))
	p.clients = numbers(*clients)
	fatal.Require(slices.Min(p.clients) > 0 && p.rounds > 0 && p.duration > 0 && p.warmup >= 0, "rounds, clients and durations must be positive")
	p.choose(*names, stores)
	return p
}

// choose selects the named cases, or the cases of all running stores.
func (p *plan) choose(names string, stores map[string]*store) {
	asked := strings.FieldsFunc(names, func(r rune) bool { return r == ',' })
	for _, c := range cases() {
		c.store = stores[c.of]
		there := len(c.store.urls) > 0
		at := slices.Index(asked, c.name)
		switch {
		case at >= 0:
			fatal.Require(there, "%s requires %s, which is not running", c.name, c.of)
			asked = slices.Delete(asked, at, at+1)
			p.cases = append(p.cases, c)
		case names == "" && there && !c.extra:
			p.cases = append(p.cases, c)
		}
	}
	fatal.Require(len(asked) == 0, "%s is not a case", strings.Join(asked, ", "))
	fatal.Require(len(p.cases) > 0, "no store is running")
}

func numbers(text string) (all []int) {
	for part := range strings.SplitSeq(text, ",") {
		all = append(all, fatal.Must(strconv.Atoi(part)))
	}
	return all
}

// cell is the result of one run.
type cell struct {
	round, clients int
	name           string
	figures
}

// figures are the measurements of a run.
type figures struct {
	rate               float64 // calls per second
	p50, p99, p999     float64 // milliseconds
	servers, generator float64 // microseconds of CPU time per call
	failed             int64
	first              error
}

// measure runs all cases alternately. Each round starts with another case, so that none always
// follows the same.
func (p *plan) measure(ctx context.Context, log io.Writer) []cell {
	fatal.Must(fmt.Fprintln(log, "round\tclients\tcase\tops_per_second\tp50_ms\tp99_ms\tp999_ms\tserver_cpu_us\tgenerator_cpu_us\terrors\tfirst_error"))
	var cells []cell
	for round := range p.rounds {
		for _, clients := range p.clients {
			for i := range p.cases {
				c := p.cases[(i+round)%len(p.cases)]
				r := c.run(ctx, c.store, p, round, clients)
				first := ""
				if r.first != nil {
					first = strings.Join(strings.Fields(r.first.Error()), " ")
				}
				cells = append(cells, cell{round, clients, c.name, r})
				fatal.Must(fmt.Fprintf(log, "%d\t%d\t%s\t%.1f\t%g\t%g\t%g\t%.1f\t%.1f\t%d\t%s\n", round, clients, c.name, r.rate,
					r.p50, r.p99, r.p999, r.servers, r.generator, r.failed, first))
				fmt.Fprintf(os.Stderr, "round %d/%d  %4d clients  %-16s %8.0f/s  %d errors %s\n",
					round+1, p.rounds, clients, c.name, r.rate, r.failed, first)
			}
		}
	}
	return cells
}
