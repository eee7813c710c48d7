// Package fatal ends a benchmark program at the first error in any goroutine, since a measurement has no use for a partial result.
package fatal

import (
	"fmt"
	"os"
	"os/signal"
	"slices"
	"sync"
	"syscall"
)

// cleanups are the steps that Exit runs, the last one first.
var cleanups struct {
	sync.Mutex
	steps []func() error
}

// AtExit adds a step for the end of the program. The step must not call Check.
func AtExit(step func() error) {
	cleanups.Lock()
	defer cleanups.Unlock()
	cleanups.steps = append(cleanups.steps, step)
}

// Exit prints the error if there is one, runs the steps of AtExit and ends the program.
func Exit(err error) {
	cleanups.Lock() // never unlocked: calls that fail because the nodes stop wait here
	status := 0
	complain := func(err error) {
		if err != nil {
			fmt.Fprintln(os.Stderr, "bench:", err)
			status = 1
		}
	}
	complain(err)
	for _, step := range slices.Backward(cleanups.steps) {
		complain(step())
	}
	os.Exit(status)
}

// ExitOnSignal waits for a signal that ends programs, and calls Exit.
func ExitOnSignal() {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGPIPE)
	Exit(fmt.Errorf("received the signal %q", <-signals))
}

// Check ends the program if err is not nil.
func Check(err error) {
	if err != nil {
		Exit(err)
	}
}

// Must is Check for a function that also returns a value.
func Must[T any](value T, err error) T {
	Check(err)
	return value
}

// Require ends the program with a message unless a condition holds.
func Require(holds bool, format string, args ...any) {
	if !holds {
		Exit(fmt.Errorf(format, args...))
	}
}
