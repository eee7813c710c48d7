// Package blobtest provides a store of chunks in memory, for tests.
package blobtest

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/weir-store/weir/storage/blobfs"
)

// Memory is a blobfs.Store for tests. The zero value is empty.
type Memory struct {
	mu     sync.Mutex
	chunks map[blobfs.ChunkID][]byte
}

// Name implements blobfs.Store.
func (*Memory) Name() string { return blobfs.Local }

// Room implements blobfs.Store.
func (*Memory) Room(int64) error { return nil }

// Put implements blobfs.Store.
func (m *Memory) Put(_ context.Context, id blobfs.ChunkID, chunk []byte) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.chunks == nil {
		m.chunks = map[blobfs.ChunkID][]byte{}
	}
	m.chunks[id] = chunk
	return nil
}

// Get implements blobfs.Store.
func (m *Memory) Get(_ context.Context, id blobfs.ChunkID) ([]byte, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	chunk, ok := m.chunks[id]
	switch {
	case !ok:
		return nil, blobfs.ErrMissing
	case !blobfs.Valid(id, chunk):
		return nil, blobfs.ErrDamaged
	}
	return slices.Clone(chunk), nil
}

// Delete implements blobfs.Store.
func (m *Memory) Delete(_ context.Context, part blobfs.Part) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	for n := range part.Chunks() {
		delete(m.chunks, blobfs.ChunkID{Part: part.ID, Number: n})
	}
	return nil
}

// All returns the stored chunks.
func (m *Memory) All() map[blobfs.ChunkID][]byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	return maps.Clone(m.chunks)
}
