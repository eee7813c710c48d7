package results

import (
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/key"
)

// Expiry removes expired results. It is not part of the state: its members only save scans, and the zero value removes the same rows.
type Expiry struct {
	// oldest is a time before which there are no rows in earlyResults, removed a day before which there are none in dailyResults.
	oldest, removed state.Time
	removedTo       key.Key
}

// Remove removes expired results, a few more than an entry with n commands can
// add.
func (e *Expiry) Remove(b *state.Batch, n int) {
	e.removeDays(b, n)
	e.removeByTime(b, n)
}

// removeDays removes the results of days whose results have all expired. The last such day
// and the last removed key are cached only to save the scan.
func (e *Expiry) removeDays(b *state.Batch, n int) {
	now := b.Head().Time
	kept := now/lifetime - 1
	if e.removed >= kept {
		return
	}
	tx := b.Begin(now, nil)
	rows := dailyResults.Open(tx, state.Range{Prefix: state.Key(key.IdempotencyDay), After: e.removedTo})
	e.removed = kept
	var expired []key.Key
	for found := 0; rows.Next(); {
		k := rows.Key()
		_, parts := key.Decode(k)
		day, _ := parts.Uint64(), parts.String()
		if state.Time(day) >= kept {
			break
		}
		if parts.End() == nil { // the first row of a result
			found++
		}
		if found > 2*n {
			e.removed = 0
			break
		}
		expired = append(expired, k)
	}
	rows.Close()
	for _, k := range expired {
		dailyResults.PutWithoutHistory(tx, k, nil)
		e.removedTo = k
	}
	tx.Keep()
}

// removeByTime removes expired results from before feature.DailyResults. The time of the oldest one
// is cached only to save the scan; a machine that has just started scans and removes the same
// rows.
func (e *Expiry) removeByTime(b *state.Batch, n int) {
	now := b.Head().Time
	if e.oldest+lifetime > now {
		return
	}
	tx := b.Begin(now, nil)
	e.oldest = now
	rows := byTime.Open(tx, state.Range{Prefix: state.Key(key.IdempotencyTime)})
	var expired []key.Key
	for rows.Next() {
		d := rows.Row()
		if d.At+lifetime > now || len(expired) >= 2*n {
			e.oldest = d.At
			break
		}
		expired = append(expired, d.key())
		for part := range d.Parts {
			expired = append(expired, partKey(d.Key, part+1))
		}
	}
	rows.Close()
	for _, k := range expired {
		earlyResults.Delete(tx, k)
	}
	tx.Keep()
}
