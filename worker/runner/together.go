package runner

import (
	"context"
	"fmt"
	"runtime/debug"

	"golang.org/x/sync/errgroup"
)

// Together returns a Run function that runs the parts of a task concurrently. An error or a panic in one stops all.
func Together(parts ...func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		group, ctx := errgroup.WithContext(ctx)
		for _, part := range parts {
			group.Go(func() error { return Recover(func() error { return part(ctx) }) })
		}
		return group.Wait()
	}
}

// Recover calls fn and converts a panic to an error. Goroutines of tasks use it, since their panics would stop the node.
func Recover(fn func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = &panicError{p, debug.Stack()}
		}
	}()
	return fn()
}

// panicError is a recovered panic. The runner logs its stack.
type panicError struct {
	value any
	stack []byte
}

func (e *panicError) Error() string { return fmt.Sprintf("panic: %v", e.value) }
