package ratelimit

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// slots is the number of parts that a window is divided into. A part counts until all of it is
// older than the window, so the limit is never exceeded in any window.
const slots = 60

// count is the number of recent actions of a principal that a rule limits.
type count struct {
	RuleID      urn.ID `cbor:"1,keyasint"`
	PrincipalID urn.ID `cbor:"2,keyasint"`
	// Width is the length of a part in microseconds. Parts are those with at least one action,
	// oldest first.
	Width int64  `cbor:"3,keyasint"`
	Parts []part `cbor:"4,keyasint"`
}

// part is the number of actions in one part of a window. Parts are numbered from 1970 on.
type part struct {
	Number int64 `cbor:"1,keyasint"`
	Times  int64 `cbor:"2,keyasint"`
}

func (c *count) key() key.Key { return state.Key(key.RateCount, c.RuleID, string(c.PrincipalID)) }

var countTable = state.NewTable(state.Spec[count]{
	Space: key.RateCount,
	Key:   func(c *count) key.Key { return c.key() },
	Trail: true,
})

// countActions counts n actions of the caller. If the rule does not allow them, it counts nothing
// and returns the time to wait in seconds.
func countActions(tx *op.Tx, rule urn.ID, t terms, n int64) (wait int64) {
	state.Charge(tx, 4*state.RecordWork)
	c := &count{RuleID: rule, PrincipalID: tx.Caller.ID, Width: t.Window * int64(state.Second) / slots}
	now := int64(tx.Time())
	if was, ok := countTable.Get(tx, c.key()); ok && was.Width == c.Width {
		for _, p := range was.Parts {
			if p.current(now, c.Width) {
				c.Parts = append(c.Parts, p)
			}
		}
	}
	over := n - t.Max
	for _, p := range c.Parts {
		over += p.Times
	}
	if over > 0 {
		return c.until(over, now, t.Window)
	}
	if last := len(c.Parts) - 1; last >= 0 && c.Parts[last].Number == now/c.Width {
		c.Parts[last].Times += n
	} else {
		c.Parts = append(c.Parts, part{now / c.Width, n})
	}
	countTable.Put(tx.Tx, c)
	c.deleteExpired(tx, now)
	return 0
}

// current reports whether the part overlaps the window that ends now.
func (p part) current(now, width int64) bool { return now < (p.Number+slots+1)*width }

// until returns the number of seconds until the given number of actions no longer counts; at most a
// whole window.
func (c *count) until(over, now, window int64) int64 {
	for _, p := range c.Parts {
		over -= p.Times
		if over <= 0 {
			left := state.Time((p.Number+slots+1)*c.Width - now)
			return max(int64((left+state.Second-1)/state.Second), 1)
		}
	}
	return window
}

// deleteExpired deletes the next row if it contains no current parts. Each call deletes at most one
// row, so unused rows do not accumulate and the cost per call is constant.
func (c *count) deleteExpired(tx *op.Tx, now int64) {
	next, ok := state.First(countTable.Scan(tx, state.Range{Prefix: state.Key(key.RateCount), After: c.key()}))
	if ok && !next.Parts[len(next.Parts)-1].current(now, next.Width) {
		countTable.Delete(tx.Tx, next.key())
	}
}
