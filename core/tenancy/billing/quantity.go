package billing

import (
	"math"
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/stored"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// A cut is a time within an hour at which a subscription begins or ends. The events from a cut until the next one, or until the end of
// the hour, also have a sum with the granularity byPart. So an invoice is exact without reading any event.
const byPart = "part"

// hourCuts has the sorted cuts of one hour. They are never removed, since a rollback can restore their subscriptions.
type hourCuts struct {
	OrgID urn.ID       `cbor:"1,keyasint"`
	Hour  state.Time   `cbor:"2,keyasint"`
	Times []state.Time `cbor:"3,keyasint"`
}

var cutTable = state.TableOn(key.Declare(key.Space{ID: 0xE315, Layer: "billing", Name: "usage_cut", Volatile: true}),
	func(c *hourCuts) []any { return []any{c.OrgID, c.Hour} })

// maxCuts is the number of cuts in an hour. It has room for all starts and ends of a prorated month, and as many replaced ones.
const maxCuts = 4 * maxSubscriptions

// cutsIn returns the cuts of an hour, including the revocation of the organization.
func cutsIn(v state.View, org *tenancy.Header, hour state.Time) []state.Time {
	times := state.OrZero(cutTable.Find(v, org.ID, hour)).Times
	if i, found := slices.BinarySearch(times, org.EndedAt); !found && org.EndedAt > hour && org.EndedAt < hour+state.Hour {
		return slices.Insert(slices.Clone(times), i, org.EndedAt)
	}
	return times
}

// partAt returns the last cut that is not after a time.
func partAt(cuts []state.Time, at state.Time) (start state.Time, ok bool) {
	i, _ := slices.BinarySearch(cuts, at+1)
	if i == 0 {
		return 0, false
	}
	return cuts[i-1], true
}

// cutUsage adds a cut, now or at a later time. It moves the events that were recorded ahead of their time into the new part.
func cutUsage(tx *op.Tx, org urn.ID, at state.Time) {
	hour, end := bounds(Hour, at)
	times := state.OrZero(cutTable.Find(tx, org, hour)).Times
	i, found := slices.BinarySearch(times, at)
	if found || at == hour || len(times) == maxCuts {
		return
	}
	cutTable.Put(tx.Tx, &hourCuts{org, hour, slices.Insert(slices.Clone(times), i, at)})
	if at > tx.Time()+maxAhead {
		return
	}
	if i < len(times) {
		end = times[i]
	}
	for _, metric := range metricsOf(tx, org) {
		part := sumOfEvents(tx, org, metric, at, end)
		if part.Events == 0 {
			continue
		}
		sums.Put(tx.Tx, part)
		if i > 0 {
			earlier := sumAt(tx, org, metric, byPart, times[i-1])
			earlier.Amount -= part.Amount
			earlier.Adjustments -= part.Adjustments
			earlier.Events -= part.Events
			sums.Put(tx.Tx, earlier)
		}
	}
}

// sumOfEvents reads the events from one time until before another.
func sumOfEvents(v state.View, org urn.ID, metric string, from, until state.Time) *sum {
	s := &sum{OrgID: org, Metric: metric, Granularity: byPart, Start: from}
	state.Charge(v, state.RecordWork)
	r := state.Range{Prefix: events.Key(org, metric), After: events.Key(org, metric, from-1, uint64(math.MaxUint64))}
	for e := range events.Scan(v, r) {
		if e.At >= until {
			break
		}
		state.Charge(v, state.RecordWork)
		s.Amount, s.Events = s.Amount+e.Amount, s.Events+1
		if e.IsAdjustment {
			s.Adjustments += e.Amount
		}
	}
	return s
}

// quantityIn returns the quantity of a price from one time until before another, within one month. Each time is a cut or on the hour.
func quantityIn(v state.View, org urn.ID, metric string, from, until state.Time) int64 {
	v, _ = state.Newest(v)
	switch metric {
	case "":
		return 1
	case StoredObjects:
		return stored.Peak(v, org, from, until).Objects
	case StoredBytes:
		return stored.Peak(v, org, from, until).Bytes
	case Members:
		return stored.Peak(v, org, from, until).Members
	}
	if from == from.Month(0) && until == from.Month(1) {
		state.Charge(v, state.RecordWork)
		return sumAt(v, org, metric, Month, from).quantity()
	}
	first, last := roundUp(from, state.Hour), roundUp(until, state.Hour)
	if first == last {
		return addSums(v, org, metric, byPart, from, until)
	}
	return addSums(v, org, metric, byPart, from, first) + addHours(v, org, metric, first, last) - addSums(v, org, metric, byPart, until, last)
}

// addHours returns the quantity of whole hours. It reads one sum for each whole day among them.
func addHours(v state.View, org urn.ID, metric string, from, until state.Time) int64 {
	first := roundUp(from, state.Day)
	last, _ := bounds(Day, until)
	if first >= last {
		return addSums(v, org, metric, Hour, from, until)
	}
	return addSums(v, org, metric, Hour, from, first) + addSums(v, org, metric, Day, first, last) + addSums(v, org, metric, Hour, last, until)
}

// addSums returns the quantity of the sums that begin from one time until before another.
func addSums(v state.View, org urn.ID, metric, granularity string, from, until state.Time) (quantity int64) {
	if from == until {
		return 0
	}
	state.Charge(v, state.RecordWork)
	r := state.Range{Prefix: sums.Key(org, granularity, metric), After: sums.Key(org, granularity, metric, from-1)}
	for s := range sums.Scan(v, r) {
		if s.Start >= until {
			break
		}
		state.Charge(v, state.RecordWork)
		quantity += s.quantity()
	}
	return quantity
}

// roundUp returns the first start of an hour or a day that is not before a time.
func roundUp(t, unit state.Time) state.Time { return (t + unit - 1) / unit * unit }
