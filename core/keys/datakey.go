// Package keys stores the epochs of the keyring and the data keys that they wrap. An epoch key
// exists only in the keyrings of the nodes; the state has its number and a check value.
package keys

import (
	"context"
	"strings"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Service wraps and unwraps keys on a node. Its faults are dependency-unavailable and the faults
// from reading the state.
type Service interface {
	// Wrap encrypts a key under the owner's data key of the current month. Unwrap needs the same
	// binding, which names the purpose. The handler of the command must call Envelope.Accept.
	Wrap(env op.Env, owner Owner, binding string, plain []byte) (Envelope, error)
	// Unwrap decrypts a key. It waits if this node has not applied the command that stored the data key.
	Unwrap(ctx context.Context, wrapped Wrapped, binding string) ([]byte, error)
	// Members returns the server IDs of the members of the cluster.
	Members() []string
}

// Wrapping is implemented by the op.Sealer of a node. Unlike Service, it is available wherever the content of objects is read.
type Wrapping interface {
	// WrapIn is Service.Wrap in a rehearsal. It returns op.OutdatedBasis if v has no epoch yet.
	WrapIn(v *op.View, owner Owner, binding string, plain []byte) (Envelope, error)
	Unwrap(ctx context.Context, wrapped Wrapped, binding string) ([]byte, error)
	Random(n int) []byte
}

// Owner is the principal whose data a data key protects, within one organization or none.
type Owner struct {
	PrincipalID urn.ID `cbor:"1,keyasint,omitempty" json:"principal_id,omitempty" doc:"the owner of the data"`
	OrgID       urn.ID `cbor:"2,keyasint,omitempty" json:"org_id,omitempty" doc:"the organization of the data"`
}

// Records is the purpose of all data keys.
const Records = "records"

// Slot identifies the data that share a data key.
type Slot struct {
	Owner Owner `cbor:"1,keyasint" json:"owner" doc:"the owner"`
	// Month is written as 202601.
	Month   uint64 `cbor:"2,keyasint,omitempty" json:"month,omitempty" doc:"year and month of the writes, as six digits"`
	Purpose string `cbor:"3,keyasint" json:"purpose" op:"required,enum=records" doc:"the kind of data"`
}

// SharedSlot returns the slot of sealed texts that have no owner. It has no month.
func SharedSlot() Slot { return Slot{Purpose: Records} }

// SlotAt returns the slot of the records that an owner writes at a time.
func SlotAt(owner Owner, at state.Time) Slot {
	year, month, _ := time.UnixMicro(int64(at)).UTC().Date()
	return Slot{Owner: owner, Month: uint64(year*100 + int(month)), Purpose: Records}
}

func (s Slot) key(more ...any) key.Key {
	return state.Key(key.DataKeySlot, append([]any{string(s.Owner.PrincipalID), string(s.Owner.OrgID), s.Month, s.Purpose}, more...)...)
}

// DataKey is a random key, wrapped by an epoch key. A rotation changes Epoch and Wrapped, or deletes it if it is marked.
type DataKey struct {
	ID      string `cbor:"1,keyasint" json:"id" op:"required,min=32,max=32" doc:"32 random hex digits"`
	Slot    Slot   `cbor:"2,keyasint" json:"slot" doc:"the data that the key protects"`
	Epoch   uint64 `cbor:"3,keyasint" json:"epoch" op:"required,min=1" doc:"the epoch whose key wraps it"`
	Wrapped string `cbor:"4,keyasint" json:"wrapped" op:"required,max=128" doc:"the key, encrypted"`
	// Marked is set once a key that it wraps was discarded. Closed is set while a rotation replaces it.
	Marked bool `cbor:"5,keyasint,omitempty" json:"-"`
	Closed bool `cbor:"6,keyasint,omitempty" json:"-"`
}

var (
	bySlot = &state.Index[DataKey]{Space: key.DataKeySlot, Keys: func(k *DataKey, add func(key.Key)) { add(k.Slot.key(k.ID)) }}

	byEpoch = state.IndexOn(key.DataKeyEpoch, func(k *DataKey) []any { return []any{k.Epoch, k.ID} })

	dataKeys = state.TableOn(key.DataKey, func(k *DataKey) []any { return []any{k.ID} }, bySlot, byEpoch)
)

// Find returns the data key with an ID.
func Find(v state.View, id string) (*DataKey, bool) {
	return dataKeys.Get(v, state.Key(key.DataKey, id))
}

// InSlot returns the data key for new writes to a slot. It skips closed keys, and keys whose epoch was lost.
func InSlot(v state.View, s Slot) (*DataKey, bool) {
	epochs := Load(v)
	if epochs.Current.Number == 0 {
		return nil, false
	}
	return state.First(state.Where(bySlot.Scan(v, state.Range{Prefix: s.key()}), func(k *DataKey) bool { return !k.Closed && epochs.InUse(k.Epoch) }))
}

// Wrapped is a key that is encrypted under a data key: the ID of the data key, a dot, and the
// ciphertext. A rotation changes it only if the data key is marked; see Hold.
type Wrapped string

// Split returns the ID of the data key and the ciphertext.
func (w Wrapped) Split() (id, ciphertext string) {
	id, ciphertext, _ = strings.Cut(string(w), ".")
	return id, ciphertext
}

// IsInUse reports whether the data key exists, and no restore has abandoned its epoch.
func (w Wrapped) IsInUse(v state.View) bool {
	id, _ := w.Split()
	k, ok := Find(v, id)

	return ok && Load(v).InUse(k.Epoch)
}

// Envelope carries a wrapped key in a prepared member of a command.
type Envelope struct {
	Wrapped Wrapped `json:"wrapped" op:"required,max=256" doc:"the key, encrypted under a data key"`
	// New is set if the node found no data key in the slot.
	New *DataKey `json:"new,omitempty" doc:"the data key, if this is the first write of the month"`
}

// Accept stores the new data key of the envelope, if it has one, and returns the form to store. If
// the envelope does not fit the state any more, the node that received the call prepares it again;
// see IsOutdated. The handler must return the error unchanged.
func (e Envelope) Accept(tx *op.Tx, owner Owner) (Wrapped, error) { return e.accept(tx, &owner) }

// AcceptAny is Accept for a key that stays under the same data key if its owner changes.
func (e Envelope) AcceptAny(tx *op.Tx) (Wrapped, error) { return e.accept(tx, nil) }

func (e Envelope) accept(tx *op.Tx, owner *Owner) (Wrapped, error) {
	id, _ := e.Wrapped.Split()
	if k, stored := Find(tx, id); stored {
		if k.Closed || owner != nil && k.Slot.Owner != *owner || !Load(tx).InUse(k.Epoch) {
			return "", Outdated()
		}
		return e.Wrapped, nil
	}
	if e.New == nil || e.New.ID != id || owner != nil && e.New.Slot.Owner != *owner {
		return "", Outdated()
	}
	return e.Wrapped, add(tx, e.New)
}

// add stores the first data key of a slot.
func add(tx *op.Tx, k *DataKey) error {
	epochs := Load(tx)
	if _, taken := InSlot(tx, k.Slot); taken || k.Epoch != epochs.Current.Number {
		return Outdated()
	}
	dataKeys.Insert(tx.Tx, k)
	epochs.DataKeys++
	epochs.put(tx)
	return nil
}
