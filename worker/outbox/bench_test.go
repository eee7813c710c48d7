package outbox_test

import (
	"context"
	"runtime"
	"sync/atomic"
	"testing"

	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/badgerdb"
	"github.com/weir-store/weir/tests/testkit"
	sender "github.com/weir-store/weir/worker/outbox"
)

// BenchmarkBacklog measures a sender with -rows waiting rows on disk.
func BenchmarkBacklog(b *testing.B) {
	engine, err := badgerdb.Open(b.TempDir(), badgerdb.Options{})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = engine.Close() })
	s := &store{Solo: testkit.Bare(b, engine), tb: b}
	s.add(addInput{Count: *many})
	// run runs a new sender until it has started n attempts.
	run := func(n int, o outbox.Outcome) {
		ctx, cancel := context.WithCancel(b.Context())
		defer cancel()
		var started atomic.Int64
		_ = sender.New(s.Gateway, outbox.Webhook, func(context.Context, *outbox.Row, []string) outbox.Outcome {
			if started.Add(1) >= int64(n) {
				cancel()
			}
			return o
		}).Run(ctx) // the error comes from the context
	}
	find := func(b *testing.B) {
		b.Helper()
		for b.Loop() {
			s.look(func(v state.View) {
				n := 0
				outbox.QueueOf(v, outbox.Webhook, "").Each(v, func(urn.ID, state.Time) bool { n++; return n < outbox.MaxOutcomes })
			})
		}
	}
	runtime.GC()
	b.Run("find 512", find)
	b.Run("first attempt", func(b *testing.B) {
		b.ReportAllocs() // an upper bound of the sender's memory
		for b.Loop() {
			run(1, outbox.Outcome{})
		}
	})
	run(*many/10, sent)
	b.Run("find 512 after a tenth was sent", find)
}
