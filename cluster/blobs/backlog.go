package blobs

import (
	"maps"
	"slices"
	"sync"

	"github.com/weir-store/weir/storage/blobfs"
)

// maxBacklog is the number of lacking chunks that a node remembers, in about 8 MiB.
const maxBacklog = 100_000

// backlog contains the chunks that this node lacks. Beyond its limit it forgets random ones and only counts them, so that chunks
// that no member has cannot keep others out.
type backlog struct {
	limit int
	// added is signaled by each new chunk.
	added chan struct{}

	mu sync.Mutex
	// chunks has true for the damaged ones.
	chunks             map[blobfs.ChunkID]bool
	damaged, forgotten int
}

// add reports whether the chunk is new.
func (b *backlog) add(id blobfs.ChunkID, damaged bool) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	known := b.drop(id)
	if len(b.chunks) >= b.limit {
		for other := range b.chunks {
			b.drop(other)
			b.forgotten++
			break
		}
	}
	if b.chunks == nil {
		b.chunks = map[blobfs.ChunkID]bool{}
	}
	b.chunks[id] = damaged
	if damaged {
		b.damaged++
	}
	if !known {
		select {
		case b.added <- struct{}{}:
		default:
		}
	}
	return !known
}

func (b *backlog) remove(id blobfs.ChunkID) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.drop(id)
	if len(b.chunks) == 0 {
		b.chunks = nil // a map does not shrink
	}
}

func (b *backlog) drop(id blobfs.ChunkID) (known bool) {
	damaged, known := b.chunks[id]
	if damaged {
		b.damaged--
	}
	delete(b.chunks, id)
	return known
}

// recount forgets the missing chunks, before a pass that finds them all again.
func (b *backlog) recount() {
	b.mu.Lock()
	defer b.mu.Unlock()
	maps.DeleteFunc(b.chunks, func(_ blobfs.ChunkID, damaged bool) bool { return !damaged })
	b.forgotten = 0
}

func (b *backlog) has(id blobfs.ChunkID) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	_, known := b.chunks[id]
	return known
}

// list returns the chunks in random order.
func (b *backlog) list() []blobfs.ChunkID {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Collect(maps.Keys(b.chunks))
}

// count includes the forgotten chunks in the missing ones.
func (b *backlog) count() (missing, damaged, forgotten int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.chunks) - b.damaged + b.forgotten, b.damaged, b.forgotten
}
