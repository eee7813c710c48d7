package keyring

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/weir-store/weir/core/fault"
)

// Options configure a Store.
type Options struct {
	// Stored is the content of the file in the data directory; nil if there is none.
	Stored []byte
	// Save replaces that file atomically and durably.
	Save func(encoded []byte) error
	// ClusterID returns the id of the cluster without its incarnation; empty while the node has none.
	ClusterID func() (string, error)
	// External is a keyring from outside the data directory; nil for none. It is never written.
	External *File
}

// WrapperStatus is the state of one wrapper on one node.
type WrapperStatus struct {
	// Name is the value of the setting; Kind is file, transit or awskms.
	Name, Kind string
	// Up reports whether the last call succeeded. Otherwise Error is the cause.
	Up    bool
	Error string
	// Stale reports that the file has no copy of its current key for this wrapper.
	Stale bool
}

// Store holds the current keyring of a node, and stores each change before it takes effect.
type Store struct {
	options Options
	ring    atomic.Pointer[Keyring]
	mu      sync.Mutex // held while the file is written
}

// NewStore returns the store of a node. It writes nothing.
func NewStore(o Options) (*Store, error) {
	s := &Store{options: o}
	if o.External != nil {
		s.ring.Store(o.External.plain)
	}
	if o.Stored != nil {
		f, err := ParseFile(o.Stored)
		if err != nil {
			return nil, fmt.Errorf("%w; remove the file keyring from the data directory, and another node sends it", err)
		}
		if o.External == nil || f.plain.ID() == o.External.plain.ID() {
			s.ring.Store(f.plain)
		}
	}
	return s, nil
}

// Keyring returns the current keyring, or the fault keyring-unavailable.
func (s *Store) Keyring() (*Keyring, error) {
	if ring := s.ring.Load(); ring != nil {
		return ring, nil
	}
	return nil, fault.New(fault.KeyringUnavailable, "the node has not received the keyring yet")
}

// Update replaces the keyring by the result of change, which must not call Update. It calls no wrapper.
// If it returns nil, the result is on disk and the former file is gone. An equal result writes nothing.
func (s *Store) Update(change func(*Keyring) (*Keyring, error)) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	ring, err := s.Keyring()
	if err != nil {
		return err
	}
	next, err := change(ring)
	if err != nil || next.Fingerprint() == ring.Fingerprint() {
		return err
	}
	return s.save(next)
}

func (s *Store) save(ring *Keyring) error {
	cluster, err := s.options.ClusterID()
	if err != nil {
		return err
	}
	encoded, err := envelope{cluster: cluster, key: NewKey()}.seal(ring)
	if err == nil {
		err = s.options.Save(encoded)
	}
	if err == nil {
		s.ring.Store(ring)
	}
	return err
}

// Wrappers returns the state of the configured wrappers, in their order.
func (s *Store) Wrappers() []WrapperStatus { return nil }

// Missing reports whether the node has to fetch the keyring from a member.
func (s *Store) Missing() bool { return s.ring.Load() == nil }

// Create stores the keyring of a new cluster.
func (s *Store) Create(ctx context.Context) error {
	if s.options.External != nil {
		return nil
	}
	return s.Accept(ctx, Generate().Encode())
}

// Accept stores the keyring that a member sent to this joining node.
func (s *Store) Accept(_ context.Context, encoded []byte) error {
	ring, err := Parse(encoded)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.save(ring)
}

// Encode returns the keyring for a joining node.
func (s *Store) Encode() ([]byte, error) {
	ring, err := s.Keyring()
	if err != nil {
		return nil, err
	}
	return ring.Encode(), nil
}

// Check returns the fault keyring-unavailable while the node has no open keyring.
func (s *Store) Check() error {
	_, err := s.Keyring()
	return err
}

// Derive is Keyring.Derive of the current keyring.
func (s *Store) Derive(label string) ([]byte, error) {
	ring, err := s.Keyring()
	if err != nil {
		return nil, err
	}
	return ring.Derive(label)
}

// EpochKey is Keyring.EpochKey of the current keyring.
func (s *Store) EpochKey(epoch uint64) ([]byte, bool) {
	ring, err := s.Keyring()
	if err != nil {
		return nil, false
	}
	return ring.EpochKey(epoch)
}

// Seed is Keyring.LogSeed of the current keyring.
func (s *Store) Seed(label string) ([32]byte, error) {
	ring, err := s.Keyring()
	if err != nil {
		return [32]byte{}, err
	}
	return ring.LogSeed(label)
}
