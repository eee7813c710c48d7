package blobfs

import (
	"context"
	"errors"
	"io"
	"sort"

	"github.com/weir-store/weir/internal/buffer"
)

// chunksAhead is the number of chunks that a sequential reader fetches in advance.
const chunksAhead = 2

// ReadAheadMemory is the size of these chunks.
const ReadAheadMemory = chunksAhead * ChunkSize

// Reader decrypts the parts of an upload. It implements io.ReadSeeker, and is not safe for concurrent use.
type Reader struct {
	// NoReadAhead makes the reader hold only one chunk.
	NoReadAhead bool

	ctx   context.Context // for Read, which takes no context
	store Store
	key   *Key
	parts []Part
	// ends has the offset after each part.
	ends []int64
	// plain is the chunk that begins at start.
	plain         []byte
	start, offset int64
	ahead         []*fetch
}

// fetch is a running or finished Get of the chunk between two offsets.
type fetch struct {
	id         ChunkID
	start, end int64
	done       chan struct{}
	chunk      []byte
	err        error
}

// NewReader returns a reader whose calls to the store end with ctx.
func NewReader(ctx context.Context, s Store, key *Key, parts []Part) *Reader {
	r := &Reader{ctx: ctx, store: s, key: key, parts: parts}
	for _, p := range parts {
		r.ends = append(r.ends, r.size()+p.Size)
	}
	return r
}

func (r *Reader) size() int64 {
	if len(r.ends) == 0 {
		return 0
	}
	return r.ends[len(r.ends)-1]
}

// Seek implements io.Seeker.
func (r *Reader) Seek(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekCurrent:
		offset += r.offset
	case io.SeekEnd:
		offset += r.size()
	}
	if offset < 0 {
		return 0, errors.New("blobfs: negative offset")
	}
	r.offset = offset
	return offset, nil
}

// Read implements io.Reader. It returns only bytes whose chunk was authenticated.
func (r *Reader) Read(p []byte) (int, error) {
	if r.offset >= r.size() {
		return 0, io.EOF
	}
	if r.offset < r.start || r.offset >= r.start+int64(len(r.plain)) {
		if err := r.load(); err != nil {
			return 0, err
		}
	}
	n := copy(p, r.plain[r.offset-r.start:])
	r.offset += int64(n)
	return n, nil
}

// load decrypts the chunk at the offset. Only a reader that has passed the end of a chunk reads ahead, so a short range costs one chunk.
func (r *Reader) load() error {
	sequential := !r.NoReadAhead && len(r.plain) > 0 && r.offset == r.start+int64(len(r.plain))
	if !sequential || len(r.ahead) == 0 {
		r.ahead = []*fetch{r.fetch(r.offset)}
	}
	for last := r.ahead[len(r.ahead)-1]; sequential && len(r.ahead) <= chunksAhead && last.end < r.size(); {
		last = r.fetch(last.end)
		r.ahead = append(r.ahead, last)
	}
	f := r.ahead[0]
	r.ahead[0], r.ahead, r.plain = nil, r.ahead[1:], r.plain[:0]
	<-f.done
	if f.err != nil {
		return f.err
	}
	if int64(len(f.chunk)) != f.end-f.start+Overhead {
		return ErrDamaged
	}
	plain, err := r.key.Open(r.plain, f.id, f.chunk)
	buffer.Release(f.chunk)
	r.plain, r.start = plain, f.start
	return err
}

// fetch starts to get the chunk that contains an offset.
func (r *Reader) fetch(offset int64) *fetch {
	i := sort.Search(len(r.ends), func(i int) bool { return r.ends[i] > offset })
	first := r.ends[i] - r.parts[i].Size
	number := (offset - first) / ChunkSize
	f := &fetch{id: ChunkID{r.parts[i].ID, int(number)}, start: first + number*ChunkSize, done: make(chan struct{})}
	f.end = min(f.start+ChunkSize, r.ends[i])
	go func() {
		defer close(f.done)
		f.chunk, f.err = r.store.Get(r.ctx, f.id)
	}()
	return f
}
