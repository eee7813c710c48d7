package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/weir-store/weir/tests/mutants/probe"
)

// A test is a test function in an instrumented test program.
type test struct {
	name, program, dir string
	// cpu is its CPU time without a mutant.
	cpu time.Duration
}

// A suite has, for the ID of each condition, the tests in which it is true, the cheapest first. Only these tests can
// notice that the condition is disabled.
type suite map[string][]test

// newSuite builds the test programs of a layer in the folder work, and runs each test that matches pattern.
func newSuite(ctx context.Context, layer string, conditions []condition, work, pattern string) (suite, error) {
	overlay, err := writeOverlay(work, conditions)
	if err != nil {
		return nil, err
	}

	tests, err := buildTests(ctx, layer, overlay, pattern)
	if err != nil {
		return nil, err
	}

	s := suite{}
	for i, t := range tests {
		ids, err := t.record(ctx, filepath.Join(work, fmt.Sprintf("%d.record", i)))
		if err != nil {
			return nil, err
		}

		for _, id := range ids {
			s[id] = append(s[id], t)
		}
	}

	for _, tests := range s {
		slices.SortStableFunc(tests, func(a, b test) int { return cmp.Compare(a.cpu, b.cpu) })
	}

	return s, nil
}

// buildTests builds the test programs of a layer beside the overlay, and returns their tests.
func buildTests(ctx context.Context, layer, overlay, pattern string) ([]test, error) {
	const withTests = "{{if or .TestGoFiles .XTestGoFiles}}{{.Dir}}{{end}}"
	dirs, err := outputLines(exec.CommandContext(ctx, "go", "list", "-f", withTests, "./"+layer+"/..."))
	if err != nil {
		return nil, err
	}

	var tests []test
	for i, dir := range dirs {
		program := filepath.Join(filepath.Dir(overlay), fmt.Sprintf("%d.test", i))
		build := exec.CommandContext(ctx, "go", "test", "-c", "-vet=off", "-ldflags=-s",
			"-overlay", overlay, "-o", program, dir)
		if _, err := outputLines(build); err != nil {
			return nil, err
		}

		list := exec.CommandContext(ctx, program, "-test.list", pattern)
		list.Dir = dir
		names, err := outputLines(list)
		if err != nil {
			return nil, err
		}

		for _, name := range names {
			if !strings.HasPrefix(name, "Benchmark") {
				tests = append(tests, test{name: name, program: program, dir: dir})
			}
		}
	}

	return tests, nil
}

// outputLines runs a command, and returns the lines of its output that are not empty.
func outputLines(command *exec.Cmd) ([]string, error) {
	var problems strings.Builder
	command.Stderr = &problems

	output, err := command.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w\n%s", command, err, &problems)
	}

	return lines(output), nil
}

func lines(text []byte) []string {
	return strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' })
}

// record runs the test without a mutant, sets its CPU time, and returns the IDs of the conditions that were true.
func (t *test) record(ctx context.Context, file string) ([]string, error) {
	command := t.command(ctx, probe.RecordVariable+"="+file, 10*time.Minute)
	if output, err := command.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("%s in %s fails without a mutant: %w\n%s", t.name, t.dir, err, output)
	}
	t.cpu = command.ProcessState.UserTime() + command.ProcessState.SystemTime()

	ids, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}

	return lines(ids), err
}

// command returns the command that runs the test with a variable of package probe.
func (t *test) command(ctx context.Context, variable string, timeout time.Duration) *exec.Cmd {
	arguments := []string{"-test.run=^" + t.name + "$", "-test.failfast", "-test.timeout=" + timeout.String()}
	command := exec.CommandContext(ctx, t.program, arguments...)
	command.Dir = t.dir

	// A property test must get the same cases in each run, and must not save the failures that a mutant causes.
	command.Env = append(os.Environ(), variable, "RAPID_SEED=1", "RAPID_NOFAILFILE=true", "RAPID_SHRINKTIME=1ms")

	return command
}

// catches reports whether a test fails while a condition is disabled.
func (s suite) catches(ctx context.Context, id string) (bool, error) {
	for _, t := range s[id] {
		// A timeout counts as a failure, so it is far above the delays of a busy machine.
		err := t.command(ctx, probe.DisableVariable+"="+id, 2*time.Minute+30*t.cpu).Run()
		if ctx.Err() != nil {
			return false, ctx.Err()
		}

		if _, failed := errors.AsType[*exec.ExitError](err); failed {
			return true, nil
		}

		if err != nil {
			return false, err
		}
	}

	return false, nil
}
