package audit

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/badgerdb"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/rowcache"
)

// BenchmarkProofs measures proofs on Badger, with the stored edge of the tree and, at the feature
// level before it, without. At 65,535 and 1,048,575 entries the incomplete tiles are largest.
func BenchmarkProofs(b *testing.B) {
	var logs []*testLog
	for _, level := range []uint64{feature.TreeEdges.Level() - 1, feature.TreeEdges.Level()} {
		db, err := badgerdb.Open(b.TempDir(), badgerdb.Options{})
		if err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() {
			if err := db.Close(); err != nil {
				b.Error(err)
			}
		})
		l := newLogOver(b, rowcache.New(db, 64<<20, key.Hot))
		l.head.Format = level
		logs = append(logs, l)
	}

	for _, size := range []uint64{50_000, 65_535, 1_000_000, 1_048_575} {
		b.Run(strconv.FormatUint(size, 10), func(b *testing.B) {
			for _, l := range logs {
				l.fill(int(size-l.head.Sequence), 1000)
			}

			for _, c := range []struct {
				name string
				run  func(v state.View, random uint64)
			}{
				{"newest", func(v state.View, _ uint64) { proveRecord(v, size, size) }},
				{"inclusion", func(v state.View, n uint64) { proveRecord(v, n, size) }},
				{"consistency", func(v state.View, n uint64) { proveTree(v, n, size) }},
				{"root", func(v state.View, _ uint64) { Root(v, size-1) }},
			} {
				for _, l := range logs {
					b.Run(c.name+"/level"+strconv.FormatUint(l.head.Format, 10), func(b *testing.B) {
						v := l.view()
						var times []time.Duration
						for n := uint64(0); b.Loop(); n += 2654435761 {
							start := time.Now()
							c.run(v, 1+n%size)
							times = append(times, time.Since(start))
						}
						slices.Sort(times)
						b.ReportMetric(float64(times[len(times)/2].Microseconds()), "median-µs")
					})
				}
			}
		})
	}
}
