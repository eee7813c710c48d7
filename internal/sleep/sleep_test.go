package sleep_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/internal/sleep"
)

func TestFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		for _, step := range []struct {
			d, took time.Duration
			valid   bool
		}{{-time.Second, 0, true}, {time.Second, time.Second, true}, {time.Hour, 59 * time.Second, false}, {0, 0, false}} {
			began := time.Now()
			if valid := sleep.For(ctx, step.d); valid != step.valid || time.Since(began) != step.took {
				t.Errorf("%+v: returned %t after %v", step, valid, time.Since(began))
			}
		}
	})
}
