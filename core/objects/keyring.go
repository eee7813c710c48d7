package objects

import (
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
)

// UploadKeyBinding precedes the reference in the binding of the key of an upload.
const UploadKeyBinding = "file/"

var _ = keys.Hold(Ops, contentKeys, func(k *storedKey) *keys.Wrapped { return &k.Wrapped },
	func(_ state.View, k *storedKey) []string { return []string{KeyBinding, UploadKeyBinding + k.Ref} })

// discardKey precedes each command that deletes or overwrites a content key.
func discardKey(tx *op.Tx, ref string) {
	if wrapped, ok := WrappedKey(tx, ref); ok {
		keys.Discard(tx, wrapped)
	}
}

// SealIfConfigured starts sealing content if the configuration asks for it.
func SealIfConfigured(tx *op.Tx, in system.ConfigureInput) error {
	if in.SealContent == nil || !*in.SealContent || SealingOf(tx).On {
		return nil
	}
	if !in.KeyringCopied {
		if err := keys.RequireRecovery(tx); err != nil {
			return err
		}
	}
	StartSealing(tx)
	return nil
}

// SealIfFounded starts sealing content in a new cluster that asks for it.
func SealIfFounded(tx *op.Tx, in apikey.FoundInput) error {
	if in.SealContent {
		StartSealing(tx)
	}
	return nil
}
