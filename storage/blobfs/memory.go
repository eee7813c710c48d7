package blobfs

import (
	"context"
	"maps"
	"slices"
	"sync"
)

// Memory is a Store for tests. The zero value is empty.
type Memory struct {
	mu     sync.Mutex
	chunks map[ChunkID][]byte
}

// Name implements Store.
func (*Memory) Name() string { return Local }

// Room implements Store.
func (*Memory) Room(int64) error { return nil }

// Put implements Store.
func (m *Memory) Put(_ context.Context, id ChunkID, chunk []byte) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.chunks == nil {
		m.chunks = map[ChunkID][]byte{}
	}
	m.chunks[id] = chunk
	return nil
}

// Get implements Store.
func (m *Memory) Get(_ context.Context, id ChunkID) ([]byte, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	chunk, ok := m.chunks[id]
	switch {
	case !ok:
		return nil, ErrMissing
	case !Valid(id, chunk):
		return nil, ErrDamaged
	}
	return slices.Clone(chunk), nil
}

// Delete implements Store.
func (m *Memory) Delete(_ context.Context, part Part) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	for n := range part.Chunks() {
		delete(m.chunks, ChunkID{part.ID, n})
	}
	return nil
}

// All returns the stored chunks.
func (m *Memory) All() map[ChunkID][]byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	return maps.Clone(m.chunks)
}
