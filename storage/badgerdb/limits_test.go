package badgerdb

import (
	"bytes"
	"errors"
	"fmt"
	"testing"

	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/tests/size"
)

// The limits in package storage, which the state machine enforces, are exactly the limits of this
// engine.
func TestBoundsMatchTheEngine(t *testing.T) {
	size.Long(t)
	t.Parallel()
	key := func(size int) []byte { return bytes.Repeat([]byte("k"), size) }
	// full returns writes with the maximum number of bytes of a batch, plus some more.
	full := func(more int) (writes []storage.Write) {
		for i := range 21 {
			writes = append(writes, storage.Write{Key: []byte{byte(i)}, Value: make([]byte, 479_000)})
		}
		b := storage.Batch{Commits: []storage.Commit{{Writes: writes}}}
		_, size := b.Size()
		writes[0].Value = make([]byte, len(writes[0].Value)+storage.MaxBytes-size+more)
		return writes
	}
	count := func(n int) (writes []storage.Write) {
		for i := range n {
			writes = append(writes, storage.Write{Key: []byte{byte(i >> 16), byte(i >> 8), byte(i)}})
		}
		return writes
	}
	for _, c := range []struct {
		name   string
		writes []storage.Write
		fits   bool
	}{
		{"the longest key", []storage.Write{{Key: key(storage.MaxKey)}}, true},
		{"a longer key", []storage.Write{{Key: key(storage.MaxKey + 1)}}, false},
		{"the largest value", []storage.Write{{Key: key(1), Value: make([]byte, storage.MaxValue)}}, true},
		{"a larger value", []storage.Write{{Key: key(1), Value: make([]byte, storage.MaxValue+1)}}, false},
		{"all bytes", full(0), true},
		{"one byte more", full(1), false},
		{"all writes", count(storage.MaxWrites - 1), true},
		{"one write more", count(storage.MaxWrites), false},
	} {
		for _, serving := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s/serving=%t", c.name, serving), func(t *testing.T) {
				d := openDB(t, t.TempDir(), Options{Serving: serving})
				defer closeDB(t, d)
				err := d.Apply(&storage.Batch{Commits: []storage.Commit{{Revision: 1, Writes: c.writes}}})
				if c.fits && err != nil || !c.fits && !errors.Is(err, storage.ErrTooLarge) {
					t.Errorf("apply: %v; fits: %v", err, c.fits)
				}
			})
		}
	}
}
