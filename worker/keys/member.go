// Package keys carries out rotations of the keyring. Every node keeps its own keyring in line with
// the state (Member), and the leader takes the steps that change the state (Rotator).
package keys

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/server/seal"
	"github.com/weir-store/weir/worker/runner"
)

// KeyringStore is the durable keyring of a node.
type KeyringStore interface {
	Keyring() (*keyring.Keyring, error)
	Update(change func(*keyring.Keyring) (*keyring.Keyring, error)) error
	Wrappers() []keyring.WrapperStatus
}

// Cluster reaches the members, by their server IDs.
type Cluster interface {
	Servers() (self string, members []string)
	// Fetch returns the encoded keyring of another member.
	Fetch(ctx context.Context, server string) ([]byte, error)
}

// Config has the dependencies of a Member.
type Config struct {
	Store   runner.Store
	Keyring KeyringStore
	Cluster Cluster
	// FirstEpochKey returns the key for the first epoch; nil for a random one.
	FirstEpochKey func(number uint64) []byte
	// Recovery reports whether the keyring file has a recovery recipient.
	Recovery bool
	// Disposable omits the warning about a keyring that cannot be recovered.
	Disposable bool
	// Files is nil for a store without files.
	Files Files
	Log   *slog.Logger
}

// Member fetches the epoch keys that the state names, deletes retired ones, and reports both.
type Member struct {
	Config
	// syncing keeps reports in the order of the changes.
	syncing sync.Mutex
	warned  bool // guarded by syncing
	// confirmed is set once the keyring with which the node started was compared with a recent state.
	confirmed atomic.Bool
	// rewritten is the epoch that was current when this process last rewrote the files.
	rewritten atomic.Uint64
}

// NewMember returns the member of a node.
func NewMember(c Config) *Member { return &Member{Config: c} }

const (
	// pause is the shortest time between two looks at the state.
	pause = 50 * time.Millisecond
	// longestPause bounds the time between two attempts after a failure.
	longestPause = time.Second
	// reportEvery bounds the delay of a report that no change of the state causes, such as one about a wrapper.
	reportEvery  = 10 * time.Second
	fetchTimeout = 2 * time.Second
)

// Run keeps the keyring in line with the state until the context ends.
func (m *Member) Run(ctx context.Context) {
	for delay, logged := pause, false; ctx.Err() == nil; {
		seen := m.Store.Published()
		err := m.Sync(ctx)
		if err == nil {
			delay, logged = pause, false
			sleep.For(ctx, pause)
			runner.Wait(ctx, m.Store, seen, m.Store.Now().Add(reportEvery))
			continue
		}
		if _, passing := fault.Of(err); !passing && !logged && ctx.Err() == nil { // readiness reports the faults of the cluster
			m.Log.Warn("failed to update the keyring", "error", err)
			logged = true
		}
		sleep.For(ctx, delay)
		if m.confirmed.Load() {
			delay = min(2*delay, longestPause)
		}
	}
}

// Sync brings the keyring in line with the published state, and reports it if it has changed.
func (m *Member) Sync(ctx context.Context) error {
	m.syncing.Lock()
	defer m.syncing.Unlock()
	ring, err := m.Keyring.Keyring()
	if err != nil {
		return err
	}
	if !m.confirmed.Load() && mayBeRetired(ring) {
		if err := m.Store.Confirmed(ctx, func(*op.View) error { return nil }); err != nil {
			return err
		}
	}
	epochs, err := load(m.Store)
	if err != nil {
		return err
	}
	err = m.deleteRetired(ring, epochs)
	m.confirmed.Store(true)
	for _, e := range seal.Missing(ring, epochs.Needed()) {
		// The first key of a cluster with an external keyring needs no other member.
		if derived := ring.DerivedEpochKey(e.Number); seal.NewEpochKey(e.Number, derived).Epoch == e {
			err = errors.Join(err, m.store(e.Number, derived))
		} else {
			err = errors.Join(err, m.fetch(ctx, e, epochs.InUse(e.Number)))
		}
	}
	if epochs.Last == 0 {
		return err
	}
	return errors.Join(err, m.report(ctx))
}

// mayBeRetired reports whether a rotation may have ended while the node was away. A rotation
// waits until every member has stored the new key, so such a node has two.
func mayBeRetired(ring *keyring.Keyring) bool { return len(ring.Epochs()) > 1 }

func load(s runner.Store) (*keys.Epochs, error) {
	epochs, err := runner.Read(s, keys.Load)
	return cmp.Or(epochs, &keys.Epochs{}), err
}

func (m *Member) deleteRetired(seen *keyring.Keyring, epochs *keys.Epochs) error {
	if !slices.ContainsFunc(seen.Epochs(), epochs.Retired) {
		return nil
	}
	return m.Keyring.Update(func(ring *keyring.Keyring) (*keyring.Keyring, error) {
		for _, number := range ring.Epochs() {
			if epochs.Retired(number) {
				ring = ring.WithoutEpoch(number)
			}
		}
		return ring, nil
	})
}

// fetch asks the members that have reported a key for it. For a key that is in use it asks the others too.
func (m *Member) fetch(ctx context.Context, e keys.Epoch, inUse bool) error {
	self, members := m.Cluster.Servers()
	members = slices.DeleteFunc(members, func(server string) bool { return server == self })
	sources, err := runner.Read(m.Store, func(v state.View) []string { return keys.Holders(v, members, e) })
	if err != nil || !inUse && len(sources) == 0 {
		return err // the report of the leader follows its announcement
	}
	for _, server := range members {
		if inUse && !slices.Contains(sources, server) {
			sources = append(sources, server)
		}
	}
	for _, server := range sources {
		secret, failed := m.fetchFrom(ctx, server, e)
		if failed == nil {
			return m.store(e.Number, secret)
		}
		err = errors.Join(err, failed)
	}
	return fmt.Errorf("no member sent the key of epoch %d: %v", e.Number, err) //nolint:errorlint // the faults of other nodes must not pass for faults of this one
}

func (m *Member) fetchFrom(ctx context.Context, server string, e keys.Epoch) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	encoded, err := m.Cluster.Fetch(ctx, server)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", server, err)
	}
	theirs, err := keyring.Parse(encoded)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", server, err)
	}
	if _, ok := seal.FindEpochKey(theirs, e); !ok {
		return nil, fmt.Errorf("%s does not have it", server)
	}
	secret, _ := theirs.EpochKey(e.Number)
	return secret, nil
}

func (m *Member) store(number uint64, secret []byte) error {
	return m.Keyring.Update(func(ring *keyring.Keyring) (*keyring.Keyring, error) { return ring.WithEpoch(number, secret) })
}

// report acknowledges the stored keyring, unless the state already describes it.
func (m *Member) report(ctx context.Context) error {
	ring, err := m.Keyring.Keyring()
	if err != nil {
		return err
	}

	self, members := m.Cluster.Servers()
	own := keys.Copy{ServerID: self, Fingerprint: ring.Fingerprint()}
	for _, number := range ring.Epochs() {
		secret, _ := ring.EpochKey(number)
		own.Epochs = append(own.Epochs, seal.NewEpochKey(number, secret).Epoch)
	}

	for _, w := range m.Keyring.Wrappers() {
		own.Wrappers = append(own.Wrappers, keys.Wrapper{Name: w.Name, KMS: w.Kind != "file", Outdated: w.Stale})
		if w.Copy.KeyVersion != "" {
			at := state.Time(max(w.Copy.WrappedAt.UnixMicro(), 0))
			own.Versions = append(own.Versions, keys.KeyVersion{Wrapper: w.Name, Version: w.Copy.KeyVersion, WrappedAt: at, Superseded: w.Superseded})
		}
	}

	changed, err := runner.Read(m.Store, func(v state.View) bool {
		stored := keys.CopyOf(v, self)
		own.Recovery, own.Rewritten = m.Recovery, max(stored.Rewritten, m.rewritten.Load())
		if !feature.KeyVersions.Enabled(v) {
			own.Versions, own.Recovery = nil, false
		}
		return !stored.Equal(&own)
	})
	if err != nil || !changed {
		return err
	}

	if _, err = keys.Acknowledge.Call(ctx, m.Store.System(), own); err != nil {
		return err
	}

	atRisk, err := runner.Read(m.Store, func(v state.View) bool { return keys.Unrecoverable(v, members) })
	if atRisk && !m.Disposable && !m.warned {
		m.Log.Warn(keys.NoRecovery)
	}

	m.warned = atRisk
	return err
}

// Check returns the fault keyring-unavailable if the keyring lacks a key that is in use, or keeps a retired one.
// It deletes retired keys itself, because otherwise all nodes would fail it at the same moment of a rotation.
func (m *Member) Check() error {
	ring, err := m.Keyring.Keyring()
	if err != nil {
		return err
	}
	if mayBeRetired(ring) && !m.confirmed.Load() {
		return fault.New(fault.KeyringUnavailable, "the node has not yet checked whether one of its epoch keys was retired")
	}
	epochs, err := load(m.Store)
	if err != nil {
		return err
	}
	if missing := seal.Missing(ring, epochs.Used()); len(missing) > 0 {
		return fault.New(fault.KeyringUnavailable, "the keyring lacks the key of epoch %d; start a member that has it, or install a current copy of the keyring", missing[0].Number)
	}
	if err := m.deleteRetired(ring, epochs); err != nil {
		return fault.New(fault.KeyringUnavailable, "the node cannot delete a retired epoch key; see its log").Wrap(err)
	}
	return nil
}
