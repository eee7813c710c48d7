package objects

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Sealing records whether the cluster encrypts the content of objects, and its progress with earlier content.
type Sealing struct {
	// On reports that new content is sealed. It never changes back.
	On    bool       `cbor:"1,keyasint,omitempty"`
	Since state.Time `cbor:"2,keyasint,omitempty"`
	// Complete reports that no row has plain content.
	Complete bool `cbor:"3,keyasint,omitempty"`
	// After is the key of the last row that the leader has sealed or skipped, and Rows counts the sealed ones.
	After key.Key `cbor:"4,keyasint,omitempty"`
	Rows  uint64  `cbor:"5,keyasint,omitempty"`
	// Swept reports that no stored result of an idempotency key has plain content. Result is the position until then.
	Swept  bool   `cbor:"10,keyasint,omitempty"`
	Result []byte `cbor:"11,keyasint,omitempty"`
}

var (
	sealingSpace = key.Declare(key.Space{ID: 0xE2A0, Layer: "objects", Name: "sealing", Volatile: true, Hot: true})
	sealingKey   = state.Key(sealingSpace)
	sealing      = state.NewTable(state.Spec[Sealing]{Space: sealingSpace, Key: func(*Sealing) key.Key { return sealingKey }, Cacheable: state.AlwaysCacheable[Sealing]})
)

// SealingOf returns the sealing of the newest state.
func SealingOf(v state.View) Sealing {
	v, _ = state.Newest(v)
	if s, ok := sealing.Get(v, sealingKey); ok {
		return *s
	}
	return Sealing{}
}

// Put stores the progress.
func (s Sealing) Put(tx *op.Tx) { sealing.Put(tx.Tx, &s) }

// StartSealing makes the cluster seal content from now on. The caller checks the right, and that the keyring can be recovered.
func StartSealing(tx *op.Tx) {
	if !SealingOf(tx).On {
		_, exist := state.First(headers.Under(tx))
		exist = exist || state.Any(importKeys(tx, nil), func(*storedKey) bool { return true })
		Sealing{On: true, Since: tx.Time(), Complete: !exist}.Put(tx)
	}
}

// RequireSealed returns a fault unless all content is sealed.
func RequireSealed(v state.View) *fault.Fault {
	switch s := SealingOf(v); {
	case !s.On:
		return fault.New(fault.InvalidTransition, "the cluster does not seal content, so it cannot erase or move any; a cluster administrator sets seal_content with cluster.configure")
	case !s.Complete:
		return fault.New(fault.InvalidTransition, "the cluster is still sealing earlier content; cluster.tasks shows the progress")
	}
	return nil
}

// CheckErased returns the fault erased for an object that was purged and for its drafts, also in a view of the time before.
func CheckErased(v state.View, id urn.ID) error {
	v, _ = state.Newest(v)
	if at := state.OrZero(Find(v, id)).purgedAt(v); at != 0 {
		return fault.New(fault.Erased, "%s", erased).With("erased_at", at.String())
	}
	return nil
}

var erased = fault.Reason("object-erased", "the content of the object was erased; its history and audit trail remain")
