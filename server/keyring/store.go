package keyring

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/semaphore"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/internal/sleep"
)

// Settings are the choices of the operator.
type Settings struct {
	Protection
	// External is a keyring that was read from ExternalPath, outside of the data directory; nil for none. It is
	// never written. Its changes are stored in the data directory, and without wrappers it encrypts them.
	// ExternalPath is empty if External is the file in the data directory: then it only replaces a new keyring.
	External     *File
	ExternalPath string
	// Disposable reports that the node is for development, so that the loss of its keyring does no harm.
	Disposable bool
}

// AllowSealing reports whether a new cluster seals content, which is lost with the keyring.
func (s *Settings) AllowSealing() bool {
	return s.Disposable || len(s.Wrappers) > 0 || s.Recipient != ""
}

// Options configure a Store.
type Options struct {
	Settings
	// Stored is the content of the file in the data directory; nil if there is none.
	Stored []byte
	// Save replaces that file atomically and durably.
	Save func(encoded []byte) error
	// ClusterID returns the id of the cluster without its incarnation; empty while the node has none.
	ClusterID func() (string, error)
	// Fatal stops a node that cannot get a keyring, such as after a RefusedError of all wrappers.
	Fatal func(error)
	Log   *slog.Logger
}

// ErrExternal reports that the data directory was written with another external keyring.
var ErrExternal = errors.New("is not the keyring with which the data directory was written")

// Store holds the current keyring of a node, and stores each change before it takes effect. It keeps
// the file key in memory, so only the start needs a wrapper.
type Store struct {
	options Options
	// local is the wrapper of an external keyring that is not wrapped itself.
	local   []Wrapper
	ring    atomic.Pointer[Keyring]
	missing atomic.Bool
	status  *wrapperBoard
	updated chan struct{} // makes Run check the wrappers now, because operators copy the file after a rotation

	calling *semaphore.Weighted // held while wrappers are called; guards file and retry
	file    *File               // the file to unlock; nil if there is none
	retry   backoff

	writing  sync.Mutex // held while the file is written; guards envelope
	envelope envelope
}

// NewStore returns the store of a node. It writes nothing. With wrappers, Run unlocks the keyring.
func NewStore(o Options) (*Store, error) {
	s := &Store{options: o, calling: semaphore.NewWeighted(1), status: newWrapperBoard(o.Wrappers, o.Log), updated: make(chan struct{}, 1)}
	if o.ExternalPath != "" && !o.External.Wrapped() {
		s.local = []Wrapper{o.External.plain.asKeyFile(o.ExternalPath)}
	}
	var err error
	if s.file, err = chooseFile(o.Stored, o.External); err != nil {
		return nil, err
	}
	s.missing.Store(s.file == nil)
	if s.file == nil || len(o.Wrappers) > 0 {
		return s, nil
	}
	u, err := s.unlock(context.Background())
	if err != nil {
		return nil, err
	}
	s.ring.Store(u.Keyring)
	return s, nil
}

// chooseFile prefers the file in the data directory, unless it has format 1 and so nothing to add.
func chooseFile(stored []byte, external *File) (*File, error) {
	if stored == nil {
		return external, nil
	}
	f, err := ParseFile(stored)
	if err != nil {
		return nil, damaged(err)
	}
	if external != nil && f.Format == format1 {
		return external, nil
	}
	return f, nil
}

func damaged(err error) error {
	return fmt.Errorf("%w; remove the file keyring from the data directory, and another node sends it", err)
}

// unlock opens the file with which the node started.
func (s *Store) unlock(ctx context.Context) (*Unlocked, error) {
	u, outcomes, err := s.file.unlock(ctx, slices.Concat(s.options.Wrappers, s.local))
	s.status.record(outcomes)
	switch {
	case errors.Is(err, errPayload) && s.file != s.options.External:
		return nil, damaged(err)
	case err == nil && s.local != nil && u.Keyring.ID() != s.options.External.plain.ID():
		return nil, ErrExternal
	case err != nil && s.local != nil && len(s.options.Wrappers) == 0 && slices.Contains(s.file.WrapperNames(), s.local[0].Name()):
		return nil, ErrExternal
	}
	return u, err
}

// Keyring returns the current keyring, or the fault keyring-unavailable.
func (s *Store) Keyring() (*Keyring, error) {
	if ring := s.ring.Load(); ring != nil {
		return ring, nil
	}
	if err := s.Locked(); err != nil {
		return nil, err
	}
	return nil, fault.New(fault.KeyringUnavailable, "the node has not received the keyring yet")
}

// Locked returns the fault keyring-unavailable while the node has no keyring because it waits for a wrapper.
func (s *Store) Locked() error {
	if s.ring.Load() != nil {
		return nil
	}
	if cause := s.status.cause(); cause != "" {
		return fault.New(fault.KeyringUnavailable, "%v (%s); the node keeps trying", errUnavailable, cause)
	}
	if !s.Missing() {
		return fault.New(fault.KeyringUnavailable, "the node has not unlocked the keyring yet")
	}
	return nil
}

// Update replaces the keyring by the result of change, which must not call Update. It needs no wrapper.
// If it returns nil, the result is on disk and the former file is gone. An equal result writes nothing.
func (s *Store) Update(change func(*Keyring) (*Keyring, error)) error {
	s.writing.Lock()
	defer s.writing.Unlock()
	ring, err := s.Keyring()
	if err != nil {
		return err
	}
	next, err := change(ring)
	if err != nil || next.Fingerprint() == ring.Fingerprint() {
		return err
	}
	e := s.envelope
	if len(s.options.Wrappers) == 0 {
		if e, err = s.newEnvelope(context.Background()); err != nil {
			return err
		}
	}
	sleep.Wake(s.updated)
	return s.save(next, e)
}

// newEnvelope returns a new file key. The keyring of a node with wrappers is never stored without one of them.
func (s *Store) newEnvelope(ctx context.Context) (envelope, error) { return s.renew(ctx, envelope{}) }

func (s *Store) renew(ctx context.Context, e envelope) (envelope, error) {
	cluster, err := s.options.ClusterID()
	if err != nil {
		return envelope{}, err
	}
	p := s.options.Protection
	if len(p.Wrappers) == 0 {
		p.Wrappers = s.local
	}
	e, outcomes, err := e.renew(ctx, cluster, p)
	if ctx.Err() == nil || err == nil {
		s.status.record(outcomes)
	}
	return e, err
}

// save writes the file. The caller holds writing.
func (s *Store) save(ring *Keyring, e envelope) error {
	encoded, err := e.seal(ring)
	if err == nil {
		err = s.options.Save(encoded)
	}
	if err == nil {
		s.use(ring, e)
	}
	return err
}

// use makes a keyring and the envelope of its file current. The caller holds writing.
func (s *Store) use(ring *Keyring, e envelope) {
	s.envelope = e
	s.status.stored(e)
	s.ring.Store(ring)
	s.missing.Store(false)
}

// FirstEpochKey returns a key for the first epoch of a cluster. It is random, unless the keyring is external and
// has no wrappers: that file cannot be updated, but has to open all backups until the first rotation.
func (s *Store) FirstEpochKey(epoch uint64) []byte {
	if s.local == nil || len(s.options.Wrappers) > 0 {
		return NewKey()
	}
	return s.options.External.plain.DerivedEpochKey(epoch)
}

// Wrappers returns the state of the configured wrappers, in their order.
func (s *Store) Wrappers() []WrapperStatus { return s.status.list() }

// Missing reports whether the node has to fetch the keyring from a member.
func (s *Store) Missing() bool { return s.missing.Load() }

// Create stores the keyring of a new cluster.
func (s *Store) Create(ctx context.Context) error {
	if s.options.External != nil {
		return nil
	}
	return s.Accept(ctx, Generate().Encode())
}

// Accept stores the keyring that a member sent to this joining node. If no wrapper answers, it returns
// when the next attempt is due.
func (s *Store) Accept(ctx context.Context, encoded []byte) error {
	ring, err := Parse(encoded)
	if err != nil {
		return err
	}
	if err := s.calling.Acquire(ctx, 1); err != nil {
		return err
	}
	defer s.calling.Release(1)
	e, err := s.newEnvelope(ctx)
	if err != nil {
		if IsRefused(err) {
			s.options.Fatal(err)
		}
		sleep.For(ctx, s.retry.next())
		return err
	}
	s.writing.Lock()
	defer s.writing.Unlock()
	return s.save(ring, e)
}

// Encode returns the keyring for another member.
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
