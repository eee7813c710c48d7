package blobfs

import (
	"os"

	"golang.org/x/sys/unix"
)

// evict removes a synced file from the page cache. Large uploads then reuse a few pages, and the tables of the engine stay cached.
func evict(path string) {
	if f, err := os.Open(path); err == nil {
		_ = unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED) // only advice
		_ = f.Close()
	}
}
