package keys

import (
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/key"
)

// Epoch identifies an epoch key. The zero Epoch is none.
type Epoch struct {
	Number uint64 `cbor:"1,keyasint,omitempty" json:"number" op:"required,min=1" doc:"the number of the epoch"`
	// Check tells this key from another one that a keyring has under the same number, such as one of
	// a cluster that was restored from the same backup.
	Check string `cbor:"2,keyasint,omitempty" json:"check" op:"required,max=64" doc:"a value derived from the key, which identifies it"`
}

// Epochs is the state of the keyring of the cluster.
type Epochs struct {
	// Current wraps new data keys. It is zero until the first epoch is activated.
	Current Epoch `cbor:"1,keyasint"`
	// Next was announced, and is on its way to the members.
	Next Epoch `cbor:"2,keyasint"`
	// Previous still wraps some data keys.
	Previous Epoch `cbor:"3,keyasint"`
	// Last is the highest number that was announced. Numbers are never used again.
	Last uint64 `cbor:"4,keyasint,omitempty"`
	// Requested is set from the request of a rotation until the activation of its epoch.
	Requested   bool       `cbor:"5,keyasint,omitempty"`
	ActivatedAt state.Time `cbor:"6,keyasint,omitempty"`
	// DataKeys counts the data keys of Current and Previous, and Remaining the data keys of Previous.
	DataKeys  uint64 `cbor:"7,keyasint,omitempty"`
	Remaining uint64 `cbor:"8,keyasint,omitempty"`
	// Marked counts the marked data keys. MarkedSince is the first mark since the activation of Current.
	Marked      uint64     `cbor:"9,keyasint,omitempty"`
	MarkedSince state.Time `cbor:"10,keyasint,omitempty"`
	// KeepsLinks is set from the request of an automatic rotation until the activation of its epoch.
	KeepsLinks bool `cbor:"11,keyasint,omitempty"`
	// LinkKey is the key of file links that such a rotation has carried over, wrapped by Current. If it is empty, that
	// key is derived from Current.
	LinkKey string `cbor:"12,keyasint,omitempty"`
}

var epochs = state.SingleRow[Epochs](key.KeyEpochs)

// Load returns the epochs. All are zero below feature.EpochKeys.
func Load(v state.View) *Epochs {
	return state.OrZero(epochs.Find(v))
}

func (e *Epochs) put(tx *op.Tx) { epochs.Put(tx.Tx, e) }

// InUse reports whether the data keys of an epoch can be opened.
func (e *Epochs) InUse(number uint64) bool {
	return number != 0 && (number == e.Current.Number || number == e.Previous.Number)
}

// Used returns the epochs whose keys wrap data keys, the older one first.
func (e *Epochs) Used() []Epoch {
	if e.Previous.Number != 0 && e.Remaining == 0 { // the backup that the rotation waits for must open without Previous
		return []Epoch{e.Current}
	}
	return slices.DeleteFunc([]Epoch{e.Previous, e.Current}, func(x Epoch) bool { return x.Number == 0 })
}

// NeedsEpoch reports whether the leader has to announce and activate an epoch, from feature.EpochKeys on.
func (e *Epochs) NeedsEpoch() bool { return e.Requested || e.Current.Number == 0 }

// running reports whether a rotation has yet to retire its epoch.
func (e *Epochs) running() bool { return e.NeedsEpoch() || e.Previous.Number != 0 }

// Retired reports whether members must delete the key of an epoch. That never changes back, so a node
// that is behind deletes no key that it needs later.
func (e *Epochs) Retired(number uint64) bool {
	return number <= e.Last && number != e.Next.Number && !e.InUse(number)
}

// Needed returns the epochs whose keys every member must store.
func (e *Epochs) Needed() []Epoch {
	if e.Next.Number == 0 {
		return e.Used()
	}
	return append(e.Used(), e.Next)
}
