package backupsource

import (
	"encoding/hex"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/server/seal"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/backup"
)

// NameOf returns the name under which the keyring of a state is stored.
func NameOf(v state.View) backup.KeyringName {
	s, _ := system.Load(v)
	branch := audit.Branch(v)
	return backup.KeyringName{ClusterID: s.ClusterID, Incarnation: s.Incarnation, Branch: hex.EncodeToString(branch[:4]), Revision: v.Revision()}
}

// KeyringOf returns the encrypted keyring for a state; nil if it cannot be encrypted. It fails if it does not open the state.
func KeyringOf(v state.View, x *keyring.Exported) (*backup.Keyring, error) {
	if x.File == nil {
		return nil, nil
	}
	used := keys.Load(v).Used()
	if missing := seal.Missing(x.Keyring, used); len(missing) > 0 {
		return nil, fault.New(fault.KeyringUnavailable, "the keyring of this node lacks the key of epoch %d; try again shortly", missing[0].Number)
	}
	k := &backup.Keyring{KeyringName: NameOf(v), File: x.File, Fingerprint: x.Keyring.Fingerprint(), Protection: x.Protection}
	if len(used) > 0 {
		k.Oldest = used[0].Number
	}
	return k, nil
}

func (b *Source) keyringAt(snapshot storage.Snapshot) (_ *backup.Keyring, err error) {
	defer state.Guard(&err)
	x, err := b.Keys.Export()
	if err != nil {
		return nil, err
	}
	return KeyringOf(state.NewView(snapshot, nil), x)
}
