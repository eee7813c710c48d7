package scrub

import (
	"context"
	"time"

	"github.com/weir-store/weir/internal/sleep"
)

// Pace returns a function that a reader calls with the number of bytes that it has read. It
// waits, so that the reader reads at most rate bytes a second, and returns an error when the
// context ends. A rate of 0 stands for no limit.
func Pace(ctx context.Context, rate int64) func(bytes int) error {
	const step = 20 * time.Millisecond // shorter waits cost more than they give
	begun, total := time.Now(), int64(0)
	return func(bytes int) error {
		if err := ctx.Err(); err != nil || rate == 0 {
			return err
		}
		total += int64(bytes)
		ahead := time.Duration(float64(total)/float64(rate)*float64(time.Second)) - time.Since(begun)
		if ahead < step {
			return nil
		}
		sleep.For(ctx, ahead)
		return ctx.Err()
	}
}
