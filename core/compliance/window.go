package compliance

import (
	"bytes"
	"slices"
	"sort"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/key"
)

const (
	// A window ends after windowRows rows, or once it has windowBytes.
	windowRows  = 256
	windowBytes = 512 << 10
)

// window contains consecutive decoded rows of a key space. Checks share them and must not change them.
type window struct {
	// after is the position that the rows follow.
	after key.Key
	rows  []windowRow
	// raw is the memory of the encoded rows.
	raw []byte
	// isLast reports whether the space has no further rows.
	isLast bool
}

type windowRow struct {
	key key.Key
	raw []byte
	row any
}

// newWindows returns empty windows for the large key spaces that several checks walk, by the ID of the space.
func newWindows() map[uint16]*window {
	return map[uint16]*window{key.Object.ID: {}, key.ObjectVersion.ID: {}, key.Projection.ID: {}, key.Audit.ID: {}}
}

// walkSpace is Walk. If the space has a window, it also stops at the end of that, so that other checks can follow.
func (c *checkRun) walkSpace(v state.View, space key.Space, look func(k key.Key, raw []byte, row any)) (done bool) {
	w := c.windows[space.ID]
	if w == nil {
		return c.Walk(v, space, look, c.undecodable)
	}

	start, end := key.Prefix(key.New(space))
	if bytes.Compare(c.After, end) >= 0 {
		return true
	}

	var after key.Key
	if bytes.HasPrefix(c.After, start) {
		after = c.After
	}

	rows := w.rowsAfter(v, space, after)
	if len(rows) == 0 && !w.isLast { // the next row is damaged
		return c.Walk(v, space, look, c.undecodable)
	}

	for _, r := range rows {
		if c.Budget == 0 {
			return false
		}
		c.Budget--
		c.After = r.key
		look(r.key, r.raw, r.row)
	}
	return w.isLast
}

// rowsAfter returns the rows after a position. It moves the window there if necessary.
func (w *window) rowsAfter(v state.View, space key.Space, after key.Key) []windowRow {
	next := sort.Search(len(w.rows), func(i int) bool { return bytes.Compare(w.rows[i].key, after) > 0 })
	if bytes.Compare(w.after, after) <= 0 && (next < len(w.rows) || w.isLast) {
		return w.rows[next:]
	}

	w.load(v, space, after)
	return w.rows
}

// load reads the rows after a position. It stops before a damaged one, which each check must report itself.
func (w *window) load(v state.View, space key.Space, after key.Key) {
	*w = window{after: after, rows: w.rows[:0], raw: w.raw[:0]}
	position := state.ScanPosition{After: after, Budget: windowRows}

	add := func(k key.Key, raw []byte, row any) {
		w.raw = append(w.raw, raw...)
		w.rows = append(w.rows, windowRow{key: k, raw: slices.Clip(w.raw[len(w.raw)-len(raw):]), row: row})
		if len(w.raw) >= windowBytes {
			position.Budget = 0
		}
	}

	intact := true
	stop := func(state.Inconsistency) {
		intact = false
		position.Budget = 0
	}

	_ = attempt(func() { w.isLast = position.Walk(v, space, add, stop) && intact })
}
