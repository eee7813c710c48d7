package series

import (
	"math"
	"math/bits"
	"sync/atomic"
	"time"
)

// A histogram has 16 buckets for each power of two, from a microsecond to more than an hour.
const (
	subBits    = 4
	subBuckets = 1 << subBits
	buckets    = (32 - subBits + 1) * subBuckets
)

// histogram counts durations. It is safe for concurrent use.
type histogram [buckets]atomic.Uint32

func (h *histogram) observe(took time.Duration) {
	micros := uint64(min(max(took.Microseconds(), 0), math.MaxUint32))
	shift := max(bits.Len64(micros)-subBits-1, 0)
	h[shift*subBuckets+int(micros>>shift)].Add(1)
}

// upperBound returns the shortest duration that is too long for a bucket.
func upperBound(bucket int) time.Duration {
	shift := max(bucket/subBuckets-1, 0)
	return time.Duration(bucket-shift*subBuckets+1) << shift * time.Microsecond
}

// drain empties the histogram, and returns the number of durations and their 99th percentile.
// The percentile is the upper bound of its bucket, so it is up to a sixteenth too high.
func (h *histogram) drain() (count uint64, p99 time.Duration) {
	var counts [buckets]uint32
	for i := range h {
		counts[i] = h[i].Swap(0)
		count += uint64(counts[i])
	}
	var seen uint64
	for i, n := range counts {
		seen += uint64(n)
		if n > 0 && seen*100 >= count*99 {
			return count, upperBound(i)
		}
	}
	return 0, 0
}
