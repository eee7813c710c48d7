// Mutants disables refusing conditions one at a time, and reports each whose absence the tests of its own layer do not
// notice. Run it in the root of the module. DESIGN.md explains it.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/signal"
	"path"
	"slices"
	"strings"
)

// requiredPercent is the share of mutants that the tests must catch. The rest allows for equivalent mutants that are
// not listed yet.
const requiredPercent = 90

type options struct {
	seed      uint64
	sample    int
	tests     string
	wide      bool
	unreached bool
	// equivalents is the text of equivalent.txt, or empty to include its conditions.
	equivalents string
	// places are folders, files, and positions of the form FILE:LINE or FILE:LINE:COLUMN.
	places []string
}

func main() {
	var o options
	flag.Uint64Var(&o.seed, "seed", 1, "selects the sample")
	flag.IntVar(&o.sample, "sample", 0, "number of mutants; 0 for all")
	flag.StringVar(&o.tests, "run", ".", "use only the tests that match this regular expression")
	flag.BoolVar(&o.wide, "wide", false, "also disable requirements, and conditions that skip, return early or clear")
	flag.BoolVar(&o.unreached, "unreached", false, "only list the conditions that are true in no test")
	withEquivalents := flag.Bool("equivalent", false, "also disable the conditions in equivalent.txt")
	flag.Parse()

	o.places = flag.Args()
	if !*withEquivalents {
		list, err := os.ReadFile(equivalentsFile)
		if err != nil {
			fmt.Fprintf(os.Stderr, "mutants: %v; run it from the root of the repository\n", err)
			os.Exit(1)
		}

		o.equivalents = string(list)
	}

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := run(ctx, o, os.Stdout)
	stop()

	if err != nil {
		fmt.Fprintln(os.Stderr, "mutants:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, o options, out io.Writer) error {
	if len(o.places) == 0 {
		return errors.New("name at least one folder or file, such as core/secrets")
	}

	var layers []string
	for i, place := range o.places {
		o.places[i] = path.Clean(strings.TrimSuffix(place, "..."))
		layers = append(layers, layerOf(o.places[i]))
	}
	slices.Sort(layers)
	layers = slices.Compact(layers)

	conditions := map[string][]condition{}
	var candidates []condition
	for _, layer := range layers {
		found, err := findConditions(layer)
		if err != nil {
			return err
		}

		if err := markEquivalents(found, layer, o.equivalents); err != nil {
			return err
		}

		conditions[layer] = found
		candidates = append(candidates, found...)
	}

	candidates = slices.DeleteFunc(candidates, o.excludes)
	selected := len(candidates)
	candidates = slices.DeleteFunc(candidates, func(c condition) bool { return c.isEquivalent })

	if len(candidates) == 0 {
		return fmt.Errorf("no refusing condition in %s", strings.Join(o.places, ", "))
	}

	mutants := sample(candidates, o.seed, o.sample)
	title := fmt.Sprintf("%d of %d conditions, seed %d", len(mutants), len(candidates), o.seed)
	if listed := selected - len(candidates); listed > 0 {
		title += fmt.Sprintf("; %d more in %s", listed, path.Base(equivalentsFile))
	}
	_, _ = fmt.Fprintln(out, title)

	missed := 0
	for _, layer := range layers {
		own := slices.DeleteFunc(slices.Clone(mutants), func(c condition) bool { return !isWithin(c.id, layer) })
		n, err := o.testLayer(ctx, layer, conditions[layer], own, out)
		if err != nil {
			return err
		}
		missed += n
	}

	if o.unreached {
		return nil
	}

	caught := len(mutants) - missed
	_, _ = fmt.Fprintf(out, "caught %d of %d\n", caught, len(mutants))
	if caught*100 < len(mutants)*requiredPercent {
		return fmt.Errorf("the tests must catch %d %%; write tests for the conditions above", requiredPercent)
	}

	return nil
}

// testLayer prints the mutants that the tests of a layer miss, and returns their number. It instruments all conditions
// of the layer, so that each selection of mutants finds the same packages in the build cache.
func (o options) testLayer(ctx context.Context, layer string, all, mutants []condition, out io.Writer) (int, error) {
	if len(mutants) == 0 {
		return 0, nil
	}

	work, err := os.MkdirTemp("", "mutants")
	if err != nil {
		return 0, err
	}
	defer func() { _ = os.RemoveAll(work) }()

	tests, err := newSuite(ctx, layer, all, work, o.tests)
	if err != nil {
		return 0, err
	}

	missed := 0
	for _, mutant := range mutants {
		if len(tests[mutant.id]) == 0 {
			_, _ = fmt.Fprintf(out, "%s\tunreached\t%s\n", mutant.id, mutant.name)
			missed++
			continue
		}

		if o.unreached {
			continue
		}

		caught, err := tests.catches(ctx, mutant.id)
		if err != nil {
			return 0, err
		}

		if !caught {
			_, _ = fmt.Fprintf(out, "%s\tsurvived\t%s\n", mutant.id, mutant.name)
			missed++
		}
	}

	_, _ = fmt.Fprintf(out, "%s: missed %d of %d\n", layer, missed, len(mutants))
	return missed, nil
}

func (o options) excludes(c condition) bool {
	if !c.refuses && !o.wide {
		return true
	}

	return !slices.ContainsFunc(o.places, func(place string) bool { return isWithin(c.id, place) })
}

// isWithin reports whether the ID of a condition is a place, or lies in it.
func isWithin(id, place string) bool {
	return id == place || strings.HasPrefix(id, place+"/") || strings.HasPrefix(id, place+":")
}

// layerOf returns the folder whose tests, including its subfolders, are responsible for a place. In core, that is the
// folder of the layer.
func layerOf(place string) string {
	if strings.Contains(place, ".go") {
		place = path.Dir(place)
	}

	if parts := strings.Split(place, "/"); parts[0] == "core" && len(parts) > 2 {
		return path.Join(parts[:2]...)
	}

	return place
}

// sample returns n conditions in their original order, or all for 0.
func sample(conditions []condition, seed uint64, n int) []condition {
	if n <= 0 || n >= len(conditions) {
		return conditions
	}

	chosen := rand.New(rand.NewPCG(seed, 0)).Perm(len(conditions))[:n]
	slices.Sort(chosen)

	var picked []condition
	for _, i := range chosen {
		picked = append(picked, conditions[i])
	}

	return picked
}
