package server

import (
	"context"
	"slices"
	"strings"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/cluster/datadir"
	"github.com/weir-store/weir/cluster/health"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/server/keyring"
)

// openKeyring returns the store for the keyring in the data directory.
func openKeyring(c *Config, fatal func(error)) (*keyring.Store, error) {
	if c.Keyring.External == nil { // otherwise the node has generated none
		if err := datadir.RemoveUnusedKeyring(c.Data); err != nil {
			return nil, err
		}
	}

	stored, err := datadir.ReadKeyring(c.Data)
	if err != nil {
		return nil, err
	}
	// A keyring that is encrypted by its own former content could never be opened again.
	settings := c.Keyring
	if datadir.IsKeyring(c.Data, settings.ExternalPath) {
		settings.ExternalPath = ""
	}
	for _, w := range settings.Wrappers {
		if path, ok := strings.CutPrefix(w.Name(), "file:"); ok && datadir.IsKeyring(c.Data, path) {
			return nil, keyring.Refuse("%s is the keyring itself, not a key file", path)
		}
	}
	return keyring.NewStore(keyring.Options{
		Settings: settings, Stored: stored, Fatal: fatal, Log: c.Log,
		Save: func(encoded []byte) error { return datadir.SaveKeyring(c.Data, encoded) },
		ClusterID: func() (string, error) {
			name, err := datadir.ClusterIn(c.Data)
			id, _ := cluster.SplitName(name)
			return id, err
		},
	})
}

// runKeyring runs the store. While its keyring is locked the node is degraded, so that another one leads.
func runKeyring(ctx context.Context, store *keyring.Store, board *health.Board) {
	store.Run(ctx, func(locked error) {
		if f, ok := fault.Of(locked); ok {
			board.Raise(health.KeyringUnavailable, f.Detail)
		} else {
			board.Clear(health.KeyringUnavailable)
		}
	})
}

// keyringGate refuses calls while the keyring is locked, because their answers would show sealed texts as null.
type keyringGate struct {
	runner  op.Runner
	catalog *op.Catalog
	keys    *keyring.Store
}

func newKeyringGate(runner op.Runner, catalog *op.Catalog, store *keyring.Store) *keyringGate {
	return &keyringGate{runner: runner, catalog: catalog, keys: store}
}

// Run implements op.Runner. Operators can still inspect the node. Reads of secrets pass too: they
// fail by themselves, and leave an audit entry.
func (g *keyringGate) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	if err := g.keys.Locked(); err != nil {
		o, known := g.catalog.Lookup(call.Op)
		if !known || o.Composite || o.Kind != op.KindLocal && !slices.Contains([]string{keys.Status.Name, secrets.Resolve.Name, secrets.Reveal.Name}, call.Op) {
			return nil, err
		}
	}
	return g.runner.Run(ctx, call)
}
