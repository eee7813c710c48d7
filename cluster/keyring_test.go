package cluster

import (
	"context"
	"os"

	"github.com/weir-store/weir/cluster/datadir"
)

// keyringFile is a keyring that names the node that created it.
type keyringFile struct{ dir, node string }

func (k keyringFile) Missing() bool {
	_, err := k.Encode()
	return err != nil
}

func (k keyringFile) Create(ctx context.Context) error {
	return k.Accept(ctx, []byte("keyring of "+k.node))
}

func (k keyringFile) Encode() ([]byte, error) {
	b, err := datadir.ReadKeyring(k.dir)
	if err == nil && b == nil {
		err = os.ErrNotExist
	}
	return b, err
}

func (k keyringFile) Accept(_ context.Context, b []byte) error { return datadir.SaveKeyring(k.dir, b) }

// Keyring returns the keyring of the node; nil if it has none.
func (r *testNode) Keyring() []byte {
	b, _ := r.config.Keyring.Encode()
	return b
}
