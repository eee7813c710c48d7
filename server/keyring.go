package server

import (
	"context"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/cluster/datadir"
	"github.com/weir-store/weir/cluster/health"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/server/keyring"
)

// openKeyring returns the store for the keyring in the data directory.
func openKeyring(c *Config, fatal func(error)) (*keyring.Store, error) {
	stored, err := datadir.ReadKeyring(c.Data)
	if err != nil {
		return nil, err
	}
	return keyring.NewStore(keyring.Options{
		Settings: c.Keyring, Stored: stored, Fatal: fatal, Log: c.Log,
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
