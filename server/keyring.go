package server

import (
	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/cluster/datadir"
	"github.com/weir-store/weir/server/keyring"
)

// openKeyring returns the store for the keyring in the data directory.
func openKeyring(c *Config) (*keyring.Store, error) {
	stored, err := datadir.ReadKeyring(c.Data)
	if err != nil {
		return nil, err
	}
	return keyring.NewStore(keyring.Options{
		Stored: stored, External: c.Keyring,
		Save: func(encoded []byte) error { return datadir.SaveKeyring(c.Data, encoded) },
		ClusterID: func() (string, error) {
			name, err := datadir.ClusterIn(c.Data)
			id, _ := cluster.SplitName(name)
			return id, err
		},
	})
}
