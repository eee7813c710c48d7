package server

import (
	"context"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/server/keyring"
	keytasks "github.com/weir-store/weir/worker/keys"
	"github.com/weir-store/weir/worker/runner"
)

// epochKeys connects the keyring of this node with the epochs in the state. It implements keytasks.Cluster and keytasks.Files.
type epochKeys struct {
	backend *backend
	ring    *keyring.Store
	store   *store
	member  *keytasks.Member // set by open
}

func newEpochKeys(b *backend, ring *keyring.Store, s *store) *epochKeys {
	return &epochKeys{backend: b, ring: ring, store: s}
}

// open returns the task of the leader. It is called once, when the gateway exists.
func (e *epochKeys) open(store runner.Store, c *Config) runner.Task {
	e.member = keytasks.NewMember(keytasks.Config{
		Store: store, Keyring: e.ring, Cluster: e, FirstEpochKey: e.ring.FirstEpochKey, Files: e, Log: c.Log,
		Recovery: c.Keyring.Recipient != "", Disposable: c.Keyring.Disposable,
	})
	return keytasks.NewRotator(e.member).Task()
}

// Servers implements keytasks.Cluster.
func (e *epochKeys) Servers() (self string, members []string) {
	return e.backend.cluster.Servers()
}

// Fetch implements keytasks.Cluster.
func (e *epochKeys) Fetch(ctx context.Context, server string) ([]byte, error) {
	return e.backend.cluster.FetchKeyring(ctx, server)
}

// Verify implements keytasks.Files.
func (e *epochKeys) Verify(ctx context.Context) error { return e.store.disk.VerifyTables(ctx) }

// Rewrite implements keytasks.Files. The caches come last, because readers of the old tables fill them.
func (e *epochKeys) Rewrite(ctx context.Context) error {
	if err := e.backend.cluster.Rewrite(ctx, e.store.disk.Size().Bytes, e.store.disk.Rewrite); err != nil {
		return err
	}
	e.backend.gateway.DataKeys.Forget()
	return nil
}

func (e *epochKeys) members() []string {
	_, members := e.Servers()
	return members
}

// check returns the fault keyring-unavailable unless the keyring fits the state.
func (e *epochKeys) check() error { return e.member.Check() }

// checkFirst returns a fault while the cluster waits for its first epoch. Until then it cannot store
// secrets, and a copy of the keyring would not open later backups.
func (e *epochKeys) checkFirst() error {
	return e.backend.gateway.Look(func(v state.View) error {
		if feature.EpochKeys.Enabled(v) && keys.Load(v).Current.Number == 0 {
			return fault.New(fault.KeyringUnavailable, "the leader has not activated the first epoch of the keyring yet")
		}
		return nil
	})
}

// await returns when the keyring fits the state, or the context ends. Without the keys, the tasks of
// a leader would take sealed texts for lost.
func (e *epochKeys) await(ctx context.Context) {
	for ctx.Err() == nil && e.check() != nil {
		sleep.For(ctx, 20*time.Millisecond)
	}
}
