package stream

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/op"
)

func TestEndlessQueriesOfAFeedAreStopped(t *testing.T) {
	endless := func(ctx context.Context, _ *Request, _ func(op.View) error) error {
		<-ctx.Done()
		return ctx.Err()
	}

	for lifetime, want := range map[time.Duration]time.Duration{time.Second: time.Second, time.Hour: queriesTimeout} {
		synctest.Test(t, func(t *testing.T) {
			ended, cancel := context.WithTimeout(t.Context(), lifetime)
			defer cancel()

			f := &feed{Stream: &Stream{monitor: &Monitor{config: Config{Store: Store{Compute: endless}}}, ended: ended}}
			began := time.Now()
			if err := f.readWithQueries(t.Context()); err == nil || time.Since(began) != want {
				t.Errorf("a read returned %v after %v of virtual time, want an error after %v", err, time.Since(began), want)
			}
		})
	}
}
