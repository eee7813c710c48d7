package sync

import (
	"time"

	"github.com/weir-store/weir/core/connector/wire"
)

// usage follows the used parts of the rates as the partner counts them. Only one batch is in flight, so one that the partner delays would
// delay all withdrawals. It also bounds the withdrawals that a hostile partner can ask for.
type usage struct {
	objects, bytes uint64
	at             time.Time
}

// forBacklog returns the part of the rate of objects that other items than withdrawals can use at once.
func forBacklog(terms *wire.Direction) uint64 { return max(terms.ObjectsPerMinute*9/10, 1) }

// exhausted returns the usage after a backlog has taken all that it can.
func exhausted(terms *wire.Direction, at time.Time) usage {
	return usage{objects: forBacklog(terms), bytes: terms.BytesPerMinute, at: at}
}

// drained returns the usage at a later time.
func (u usage) drained(terms *wire.Direction, now time.Time) usage {
	minutes := max(now.Sub(u.at).Minutes(), 0)
	drain := func(used, rate uint64) uint64 { return used - uint64(min(float64(used), float64(rate)*minutes)) }
	return usage{objects: drain(u.objects, terms.ObjectsPerMinute), bytes: drain(u.bytes, terms.BytesPerMinute), at: now}
}

// add counts a batch that the partner has accepted.
func (u *usage) add(terms *wire.Direction, now time.Time, items uint64, contents []wire.Content) {
	*u = u.drained(terms, now)
	u.objects += items
	for _, c := range contents {
		u.bytes += uint64(len(c.Data))
	}
}

// fit returns how many items make a batch that the partner accepts now, and whether a rate is the limit. The first ones are withdrawals.
func (u usage) fit(terms *wire.Direction, withdrawals, items int, sizeOf func(int) uint64) (n int, limited bool) {
	var total uint64
	for n := range items {
		size, limit := sizeOf(n), terms.ObjectsPerMinute
		if n >= withdrawals {
			limit = forBacklog(terms)
		}
		switch {
		case total > 0 && total+size > wire.MaxContent:
			return n, false
		case u.objects+uint64(n) >= limit, size > 0 && u.bytes+total > 0 && u.bytes+total+size > terms.BytesPerMinute:
			return n, true
		}
		total += size
	}
	return items, false
}
