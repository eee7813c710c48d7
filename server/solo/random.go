package solo

import (
	"crypto/sha256"
	"encoding/binary"
	"sync"
)

// Random is a seeded source of random bytes.
type Random struct {
	mu    sync.Mutex // guards state
	state [32]byte
}

// NewRandom returns a source with a seed.
func NewRandom(seed uint64) *Random {
	return &Random{state: sha256.Sum256(binary.BigEndian.AppendUint64(nil, seed))}
}

// Read fills b.
func (r *Random) Read(b []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for n := 0; n < len(b); n += len(r.state) {
		r.state = sha256.Sum256(r.state[:])
		copy(b[n:], r.state[:])
	}
	return len(b), nil
}
