package objects

import (
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
)

// UploadKeyBinding, followed by the reference, is the binding of the key of an upload.
const UploadKeyBinding = "file/"

var _ = keys.Hold(contentKeys, func(k *storedKey) *keys.Wrapped { return &k.Wrapped },
	func(_ state.View, k *storedKey) []string { return []string{UploadKeyBinding + k.Ref} })

// discardKey precedes each command that deletes or overwrites a content key.
func discardKey(tx *op.Tx, ref string) {
	if wrapped, ok := WrappedKey(tx, ref); ok {
		keys.Discard(tx, wrapped)
	}
}

var _ = op.NewGuard(Ops, system.Configure, func(tx *op.Tx, in system.ConfigureInput) error {
	if in.SealContent == nil || !*in.SealContent {
		return nil
	}
	if !in.KeyringCopied {
		if err := keys.RequireRecovery(tx); err != nil {
			return err
		}
	}
	return nil
})
