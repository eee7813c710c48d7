// Query measures queries and searches on three nodes, and compares them with PostgreSQL. query.sh runs it and describes the phases.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"
)

// bench has the settings and the cluster of a run.
type bench struct {
	postgres                      postgres
	binary, dir, scratch, through string
	seconds, rounds               int
	questions                     []question
	weir                          *cluster
}

var phases = map[string]func(*bench, context.Context) error{
	"load":     func(*bench, context.Context) error { return nil },
	"start":    (*bench).firstAnswers,
	"latency":  (*bench).latencies,
	"postgres": (*bench).comparePostgres,
	"alone":    (*bench).compareAlone,
	"rolling":  (*bench).rollingRestart,
	"paths":    (*bench).newPaths,
	"creates":  (*bench).creates,
	"hold":     func(_ *bench, ctx context.Context) error { <-ctx.Done(); return nil },
}

func main() {
	b, size := &bench{}, layout{}
	flag.StringVar(&b.binary, "weir", "", "the program")
	flag.StringVar(&b.dir, "dir", "", "folder for the data of Weir; existing data are used")
	flag.StringVar(&b.scratch, "scratch", "", "folder for files that no later run needs")
	flag.StringVar(&b.postgres.url, "postgres", "", "URL of the server for the phase postgres")
	flag.StringVar(&b.through, "through", "leader", "the node that is measured: leader or follower")
	flag.IntVar(&b.seconds, "seconds", 5, "length of each measurement")
	flag.IntVar(&b.rounds, "rounds", 2, "number of measurements in comparisons")
	flag.IntVar(&size.Tickets, "tickets", 1_000_000, "number of tickets")
	flag.IntVar(&size.Scopes, "scopes", 1000, "number of scopes")
	port := flag.Int("port", 18500, "the first of 90 ports")
	selected, asked := flag.String("phases", "load", "phases, with commas"), flag.String("questions", "", "questions, with commas; all if empty")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGPIPE)
	names := strings.Split(*selected, ",")
	err := b.configure(size, names, *asked)
	if err == nil {
		err = b.run(ctx, size, *port, names)
	}
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func (b *bench) configure(size layout, names []string, asked string) error {
	for _, name := range names {
		if phases[name] == nil {
			return fmt.Errorf("unknown phase %q; see --help", name)
		}
	}
	for name := range strings.FieldsFuncSeq(asked, func(r rune) bool { return r == ',' }) {
		i := slices.IndexFunc(questions, func(q question) bool { return q.name == name })
		if i < 0 {
			return fmt.Errorf("unknown question %q; see --help", name)
		}
		b.questions = append(b.questions, questions[i])
	}
	if b.questions == nil {
		b.questions = questions
	}
	switch {
	case b.seconds < 1 || b.rounds < 1:
		return errors.New("--seconds and --rounds must be at least 1")
	case b.through != "leader" && b.through != "follower":
		return errors.New("--through must be leader or follower")
	case size.Tickets < 1000 || size.Scopes < 2+mediumScopes:
		return fmt.Errorf("--tickets must be at least 1000, and --scopes at least %d", 2+mediumScopes)
	}
	return nil
}

// run continues after a phase that failed, since a start is expensive.
func (b *bench) run(ctx context.Context, size layout, port int, names []string) (err error) {
	if b.weir, err = b.open(ctx, b.dir, size, port); err != nil {
		return err
	}
	c := b.weir
	fmt.Printf("%d tickets in %d scopes; the caller medium reads %d; queries go to the %s\n", c.Tickets, c.Scopes, c.medium(), b.through)
	fmt.Printf("its API is at %s, and its profiles at http://%s/debug/pprof/\n", c.nodes[c.measured].URL, c.address(c.measured, profilePort))
	for _, name := range names {
		fmt.Printf("\n== %s\n", name)
		began := time.Now()
		if failed := phases[name](b, ctx); failed != nil {
			fmt.Println("FAILED:", failed)
			err = errors.Join(err, fmt.Errorf("the phase %s failed", name))
		}
		if ctx.Err() != nil {
			break
		}
		fmt.Printf("(%.0f s)\n", time.Since(began).Seconds())
	}
	return errors.Join(err, c.stop())
}

func (b *bench) duration() time.Duration { return time.Duration(b.seconds) * time.Second }
