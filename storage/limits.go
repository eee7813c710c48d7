package storage

import "errors"

// The limits for one batch. The caller must keep them, since an engine that rejects a batch
// cannot continue. They are the limits of Badger with a memtable of 64 MiB.
const (
	// MaxKey and MaxValue limit a single write, in bytes.
	MaxKey   = 65_000 - 1
	MaxValue = 512<<10 - 6
	// MaxWrites and MaxBytes limit a batch, as measured by Size.
	MaxWrites = 104_856
	MaxBytes  = 10_066_328
)

const (
	// writeOverhead is added to the key and value of each write, batchOverhead to each batch.
	writeOverhead = 22
	batchOverhead = 64
)

// ErrTooLarge is returned by Apply and Replace if a batch or a value exceeds the limits.
var ErrTooLarge = errors.New("storage: batch or value too large")

// Size returns the number of writes and bytes of the batch, as engines count them.
func (b *Batch) Size() (writes, bytes int) {
	writes, bytes = 1, batchOverhead
	for i := range b.Commits {
		for j := range b.Commits[i].Writes {
			w := &b.Commits[i].Writes[j]
			writes++
			bytes += len(w.Key) + len(w.Value) + writeOverhead
		}
	}
	return writes, bytes
}
