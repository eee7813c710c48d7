package audit

import (
	"math/bits"
	"slices"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/key"
)

// A tile has a height of 8: the 256 hashes of one level are the leaves of a subtree whose
// root is one hash of the next level.
const (
	tileHeight = 8
	tileWidth  = 1 << tileHeight
	hashSize   = tlog.HashSize
)

// edgeEvery is the number of entries between two writes of the edge. It divides tileWidth.
const edgeEvery = 64

// grow adds an entry to the head, and stores the tiles that it completes and the edge.
func grow(tx *state.Tx, entry []byte) {
	h := tx.Head()
	leaf := chain.Leaf(entry)
	addLeaf(h, leaf)
	h.Peaks = chain.Grow(h.Peaks, h.Sequence, leaf)
	h.Sequence++
	h.Chain = chain.Hash(entry)
	if h.Sequence%edgeEvery != 0 {
		return
	}

	r := &reader{v: tx}
	if uint64(len(h.Leaves)) == ((h.Sequence-1)%tileWidth+1)*hashSize {
		r.last[0] = &tile{Number: (h.Sequence - 1) / tileWidth, Hashes: h.Leaves}
	}

	grew := true // whether the entry added a hash to the level
	for level, n := uint64(0), h.Sequence; n > 0; level, n = level+1, n/tileWidth {
		number, width := (n-1)/tileWidth, (n-1)%tileWidth+1
		switch {
		case width == tileWidth && grew:
			tiles.Insert(tx, &tile{Level: level, Number: number, Hashes: r.hashes(level, n-width, width)})
		case width < tileWidth && feature.TreeEdges.EnabledAt(h.Format) && (grew || !edges.Has(tx, edgeKey(level))):
			edges.PutWithoutHistory(tx, edgeKey(level), &tile{Level: level, Number: number, Hashes: r.hashes(level, n-width, width)})
		}
		grew = grew && width == tileWidth
	}
}

// addLeaf remembers the hash of the next entry, if the hashes before it in its tile are known.
func addLeaf(h *state.Head, leaf [32]byte) {
	known := h.Sequence % tileWidth * hashSize
	if known == 0 {
		h.Leaves = make([]byte, 0, tileWidth*hashSize)
	}
	if uint64(len(h.Leaves)) == known {
		h.Leaves = append(h.Leaves, leaf[:]...)
	}
}

// maxLevels is the number of tile levels of the largest tree.
const maxLevels = maxTreeBits/tileHeight + 1

// reader reads hashes of the tree: from complete tiles and the edge, otherwise from entries and
// lower tiles.
type reader struct {
	v state.View
	// last is the tile of each level that was read last, as far as it is known. Most reads are
	// sequential.
	last [maxLevels]*tile
}

// tile returns the hashes of a tile that are known: all of them if the tile is complete.
func (r *reader) tile(level, n uint64) *tile {
	if t := r.last[level]; t != nil && t.Number == n {
		return t
	}
	t, ok := tiles.Get(r.v, state.Key(key.AuditTile, level, n))
	if !ok {
		t, ok = edges.Get(r.v, edgeKey(level))
	}
	if !ok || t.Number != n {
		t = &tile{Level: level, Number: n}
	}
	r.last[level] = t
	return t
}

// hashes returns count hashes of a level, starting at index first. They must be in one
// tile.
func (r *reader) hashes(level, first, count uint64) []byte {
	t := r.tile(level, first/tileWidth)
	from, to := first%tileWidth, first%tileWidth+count
	if known := uint64(len(t.Hashes)) / hashSize; known < to {
		t.Hashes = slices.Concat(t.Hashes, r.compute(level, first-from+known, to-known)) // cached rows are shared
	}
	return t.Hashes[from*hashSize : to*hashSize]
}

// compute returns hashes that are not stored, from entries or from the level below.
func (r *reader) compute(level, first, count uint64) []byte {
	found := make([]byte, 0, count*hashSize)
	if level == 0 && count > fewEntries {
		// One scan is cheaper than many single reads.
		Each(r.v, first+1, first+count, func(_ uint64, entry []byte) {
			h := chain.Leaf(entry)
			found = append(found, h[:]...)
		})
		if uint64(len(found)) == count*hashSize {
			return found
		}
		found = found[:0] // load reports the missing entry
	}
	for n := first; n < first+count; n++ {
		var h [32]byte
		if level == 0 {
			h = chain.Leaf(load(r.v, n+1).Entry)
		} else {
			h = fold(r.hashes(level-1, n*tileWidth, tileWidth))
		}
		found = append(found, h[:]...)
	}
	return found
}

// fewEntries is the number of entries up to which single reads are used.
const fewEntries = 8

// fold returns the root of a complete subtree; the number of hashes is a power of two.
func fold(hashes []byte) [32]byte {
	if len(hashes) == hashSize {
		return [32]byte(hashes)
	}
	half := len(hashes) / 2
	return tlog.NodeHash(fold(hashes[:half]), fold(hashes[half:]))
}

// ReadHashes implements tlog.HashReader.
func (r *reader) ReadHashes(indexes []int64) ([]tlog.Hash, error) {
	out := make([]tlog.Hash, len(indexes))
	for i, index := range indexes {
		level, n := tlog.SplitStoredHashIndex(index)
		width := uint64(1) << (level % tileHeight)
		out[i] = fold(r.hashes(uint64(level/tileHeight), uint64(n)*width, width))
	}
	return out, nil
}

// Root returns the root of the tree over the first size entries, which must exist. The view
// must be of the newest state.
func Root(v state.View, size uint64) [32]byte { return chain.Root(peaks(v, size)) }

// peaks returns the roots of the complete subtrees of a tree of the given size.
func peaks(v state.View, size uint64) [][32]byte {
	if h := head(v); h.Sequence == size {
		return h.Peaks
	}
	r := &reader{v: v}
	var found [][32]byte
	for rest := size; rest > 0; {
		height := bits.Len64(rest) - 1
		width := uint64(1) << (height % tileHeight)
		n := (size - rest) >> height
		found = append(found, fold(r.hashes(uint64(height/tileHeight), n*width, width)))
		rest -= 1 << height
	}
	return found
}
