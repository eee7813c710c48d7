// Secrets compares two clusters on this machine, of which one has secrets and references. secrets.sh runs it.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/weir-store/weir/core/secrets"
)

const (
	createClients  = 64
	resolveClients = 16
)

// bench has the settings and the clusters of a run.
type bench struct {
	duration, settle            time.Duration
	rounds, secrets, references int
	short                       int
	plain, vault                *cluster
}

func main() {
	b := &bench{}
	binary, dir := flag.String("weir", "", "the program"), flag.String("dir", "", "folder for the data of the nodes")
	flag.DurationVar(&b.duration, "duration", 10*time.Second, "length of each run")
	flag.DurationVar(&b.settle, "settle", 90*time.Second, "time for the leak scan that follows the creation of secrets")
	flag.IntVar(&b.rounds, "rounds", 3, "number of runs of each kind")
	flag.IntVar(&b.secrets, "secrets", 10_000, "number of secrets")
	flag.IntVar(&b.short, "short", 0, "number of secrets in the other cluster, which are too short to be looked for")
	flag.IntVar(&b.references, "references", 100_000, "number of references in the last part")
	flag.Parse()
	if err := b.run(context.Background(), *binary, *dir); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func (b *bench) run(ctx context.Context, binary, dir string) (err error) {
	if b.duration <= 0 || b.rounds < 1 || b.secrets < 1 {
		return errors.New("a positive duration, at least one round and at least one secret are required")
	}
	if b.plain, err = launch(ctx, binary, dir); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, b.plain.nodes.Close()) }()
	if b.vault, err = launch(ctx, binary, dir); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, b.vault.nodes.Close()) }()
	ids, err := b.vault.addSecrets(ctx, b.secrets)
	if err != nil {
		return err
	}
	short := func(i int) string { return fmt.Sprintf(`{"name":"s%d","value":"short"}`, i) }
	if _, err := b.plain.fill(ctx, secrets.Create.Operation, b.short, short, func(r result) string { return r.ID }); err != nil {
		return err
	}
	time.Sleep(b.settle)
	err = b.compare(fmt.Sprintf("creates/s, %d secrets", b.secrets), func(c *cluster) (float64, error) { return c.creates(ctx, b.duration) })
	if err != nil {
		return err
	}
	if err := b.measureResolves(ctx, ids); err != nil || b.references == 0 {
		return err
	}
	return b.measureReferences(ctx, ids)
}

// compare measures both clusters in turn, and prints the medians. The cluster that goes first alternates.
func (b *bench) compare(name string, measure func(c *cluster) (float64, error)) error {
	results, order := map[*cluster][]float64{}, []*cluster{b.plain, b.vault}
	for range b.rounds {
		for _, c := range order {
			value, err := measure(c)
			if err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			results[c] = append(results[c], value)
		}
		slices.Reverse(order)
	}
	without, with := results[b.plain], results[b.vault]
	fmt.Printf("%s: %.0f without, %.0f with, ratio %.2f; all runs: %.0f, %.0f\n", name, median(without), median(with), median(with)/median(without), without, with)
	return nil
}

func median(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)/2] }

func (b *bench) measureResolves(ctx context.Context, ids []string) error {
	tokens, err := b.vault.addReferences(ctx, ids, min(len(ids), 1000))
	if err != nil {
		return err
	}
	var answered int64
	for range b.rounds {
		run, calls, err := b.vault.resolves(ctx, b.duration, tokens)
		if err != nil {
			return fmt.Errorf("resolves: %w", err)
		}
		answered += calls
		fmt.Printf("resolves/s, %d clients: %.0f; p50 %.1f ms, p99 %.1f ms, %.0f µs of CPU on all nodes for each\n",
			resolveClients, run.PerSecond(), run.Milliseconds(50), run.Milliseconds(99), run.ServersEach())
	}
	entries, err := b.vault.resolveEntries(ctx)
	if err != nil {
		return err
	}
	// The end of a run can cut off one call of each client.
	if entries < answered || entries > answered+int64(b.rounds*resolveClients) {
		return fmt.Errorf("%d resolves have %d audit entries", answered, entries)
	}
	fmt.Printf("%d answered resolves have %d audit entries\n", answered, entries)
	return nil
}

func (b *bench) measureReferences(ctx context.Context, ids []string) error {
	if _, err := b.vault.addReferences(ctx, ids, b.references); err != nil {
		return err
	}
	err := b.compare(fmt.Sprintf("ms from a start to the first write, %d references", b.references), func(c *cluster) (float64, error) { return c.restart(ctx) })
	if err != nil {
		return err
	}
	return b.compare(fmt.Sprintf("ms from a transfer of the leadership to the first write, %d references", b.references), func(c *cluster) (float64, error) { return c.transfer(ctx) })
}
