package seal

import (
	"context"
	"crypto/cipher"
	"errors"
	"io"
	"strings"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// Config has the dependencies of DataKeys.
type Config struct {
	Keyring Keyring
	// Look calls fn with the newest published state, if there is one.
	Look func(fn func(v state.View) error) error
	// Confirm returns when the published state includes every acknowledged command.
	Confirm func(ctx context.Context) error
	// WaitChange returns when a later revision is published, or with the error of the context.
	WaitChange func(ctx context.Context, after uint64) error
	// Members returns the server IDs of the members; nil for a store without a cluster.
	Members func() []string
	Random  io.Reader
}

// DataKeys opens the data keys in the state of a node. It implements keys.Service.
type DataKeys struct {
	config Config
	// opened has the secrets of stored data keys by ID. A rotation does not change them.
	opened *cache[string, []byte]
	// ciphers has the ciphers with which recently used data keys wrap, by ID. Making one takes longer than several uses.
	ciphers *cache[string, cipher.AEAD]
	// drawn has the keys that this node proposes for empty slots, so that the items of a batch and
	// concurrent calls carry the same one.
	drawn *cache[newSlot, *keys.DataKey]
	// inSlot has the IDs of the data keys that slots had last, which saves a scan.
	inSlot *cache[keys.Slot, string]
	// shared is the ID of the key for texts without an owner, once it exists.
	shared atomic.Pointer[string]
}

type newSlot struct {
	slot  keys.Slot
	epoch keys.Epoch
}

// The sizes of the caches. An opened key takes about 150 bytes, and a cipher about 1,000.
const (
	maxOpened  = 1 << 17
	maxCiphers = 1 << 12
	maxDrawn   = 1 << 12
)

// New returns the data keys of a node.
func New(c Config) *DataKeys {
	return &DataKeys{
		config: c, opened: newCache[string, []byte](maxOpened), drawn: newCache[newSlot, *keys.DataKey](maxDrawn),
		inSlot: newCache[keys.Slot, string](maxOpened), ciphers: newCache[string, cipher.AEAD](maxCiphers),
	}
}

// errBehind means that a newer state of this node may have a data key, or have it under an epoch
// key that the keyring has.
var errBehind = errors.New("seal: the state may be behind")

func noKeyring() *fault.Fault {
	return fault.New(fault.DependencyUnavailable, "this node does not have the current key of the keyring yet; try again shortly").With("retry_after", int64(1))
}

// look calls fn with the published state, and again with a confirmed one if it returns errBehind.
func (d *DataKeys) look(ctx context.Context, fn func(v state.View) error) error {
	err := errBehind
	attempt := func(v state.View) error {
		err = fn(v)
		return nil
	}
	if failed := d.config.Look(attempt); failed != nil {
		return failed
	}
	if !errors.Is(err, errBehind) {
		return err
	}
	if failed := d.config.Confirm(ctx); failed != nil {
		return failed
	}
	if failed := d.config.Look(attempt); failed != nil {
		return failed
	}
	if errors.Is(err, errBehind) {
		return noKeyring()
	}
	return err
}

// open returns the secret of a stored data key.
func (d *DataKeys) open(v state.View, k *keys.DataKey) ([]byte, error) {
	if secret, ok := d.opened.get(k.ID); ok {
		return secret, nil
	}
	for _, epoch := range keys.Load(v).Used() {
		if epoch.Number != k.Epoch {
			continue
		}
		wrapping, held := FindEpochKey(d.config.Keyring, epoch)
		if !held {
			return nil, errBehind
		}
		if secret, ok := wrapping.unwrap(k); ok {
			return d.opened.add(k.ID, secret), nil
		}
	}
	return nil, keys.Lost()
}

// secret returns the secret of the data key with an ID.
func (d *DataKeys) secret(ctx context.Context, id string) (secret []byte, err error) {
	if secret, ok := d.opened.get(id); ok {
		return secret, nil
	}
	if len(id) != 2*idSize {
		return nil, keys.Lost()
	}
	err = d.look(ctx, func(v state.View) (err error) {
		k, ok := keys.Find(v, id)
		if !ok {
			return errBehind
		}
		secret, err = d.open(v, k)
		return err
	})
	return secret, err
}

// Wrap implements keys.Service.
func (d *DataKeys) Wrap(env op.Env, owner keys.Owner, binding string, plain []byte) (out keys.Envelope, err error) {
	var slot keys.Slot
	var converted bool
	if err := env.Glance(func(v *op.View) { slot, converted = keys.SlotAt(owner, v.Time), keys.Load(v).Current.Number != 0 }); err != nil {
		return out, err
	}
	if !converted {
		d.awaitFirstEpoch(env.Context())
	}
	return d.wrapIn(env.Context(), slot, binding, plain)
}

// WrapIn implements keys.Wrapping.
func (d *DataKeys) WrapIn(v *op.View, owner keys.Owner, binding string, plain []byte) (keys.Envelope, error) {
	slot, epochs := keys.SlotAt(owner, v.Time), keys.Load(v)
	if epochs.Current.Number == 0 {
		d.awaitFirstEpoch(v.Context)
		return keys.Envelope{}, op.OutdatedBasis()
	}
	id, _ := d.inSlot.get(slot)
	k, ok := keys.Find(v, id)
	if !ok || k.Closed || !epochs.InUse(k.Epoch) {
		d.inSlot.remove(slot)
		if k, ok = keys.InSlot(v, slot); ok {
			d.inSlot.add(slot, k.ID)
		}
	}
	if ok {
		if secret, err := d.open(v, k); err == nil {
			return keys.Envelope{Wrapped: d.wrap(k.ID, secret, binding, plain)}, nil
		}
	}
	return d.wrapIn(v.Context, slot, binding, plain)
}

func (d *DataKeys) wrap(id string, secret []byte, binding string, plain []byte) keys.Wrapped {
	return keys.Wrapped(id + "." + encrypt(d.config.Random, d.cipherOf(id, secret), binding, plain))
}

// cipherOf returns the cipher with which a data key wraps.
func (d *DataKeys) cipherOf(id string, secret []byte) cipher.AEAD {
	if aead, ok := d.ciphers.get(id); ok {
		return aead
	}
	return d.ciphers.add(strings.Clone(id), gcm(derive(secret, wrapLabel)))
}

// Move returns a wrapped key under the open data key of a slot. One of the bindings must fit.
func (d *DataKeys) Move(ctx context.Context, wrapped keys.Wrapped, bindings []string, slot keys.Slot) (keys.Envelope, error) {
	var err error = keys.Lost()
	for _, binding := range bindings {
		var plain []byte
		if plain, err = d.Unwrap(ctx, wrapped, binding); err == nil {
			return d.wrapIn(ctx, slot, binding, plain)
		}
	}
	return keys.Envelope{}, err
}

// Forget drops all opened keys from memory.
func (d *DataKeys) Forget() {
	d.opened.clear()
	d.ciphers.clear()
	d.drawn.clear()
}

func (d *DataKeys) wrapIn(ctx context.Context, slot keys.Slot, binding string, plain []byte) (out keys.Envelope, err error) {
	var id string
	var secret []byte
	err = d.look(ctx, func(v state.View) (err error) {
		current := keys.Load(v).Current
		if k, ok := keys.InSlot(v, slot); ok {
			d.drawn.remove(newSlot{slot, current})
			id = k.ID
			secret, err = d.open(v, k)
			return err
		}
		wrapping, held := FindEpochKey(d.config.Keyring, current)
		if !held {
			return errBehind
		}
		out.New = d.drawn.add(newSlot{slot, current}, wrapping.NewDataKey(d.config.Random, slot))
		id = out.New.ID
		secret, _ = wrapping.unwrap(out.New) // the same epoch key wrapped it
		return nil
	})
	if err != nil {
		return keys.Envelope{}, err
	}
	out.Wrapped = d.wrap(id, secret, binding, plain)
	return out, nil
}

// firstEpochWait is how long a write waits for the first epoch, just after the feature level was raised.
const firstEpochWait = 3 * time.Second

// awaitFirstEpoch leaves errors to the next read of the state.
func (d *DataKeys) awaitFirstEpoch(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, firstEpochWait)
	defer cancel()
	for {
		var seen, current uint64
		err := d.config.Look(func(v state.View) error {
			seen, current = v.Revision(), keys.Load(v).Current.Number
			return nil
		})
		if err != nil || current != 0 || d.config.WaitChange(ctx, seen) != nil {
			return
		}
	}
}

// Unwrap implements keys.Service.
func (d *DataKeys) Unwrap(ctx context.Context, wrapped keys.Wrapped, binding string) ([]byte, error) {
	id, ciphertext := wrapped.Split()
	secret, err := d.secret(ctx, id)
	if err != nil {
		return nil, err
	}
	plain, ok := decrypt(d.cipherOf(id, secret), binding, ciphertext)
	if !ok {
		return nil, keys.Lost()
	}
	return plain, nil
}

// Members implements keys.Service.
func (d *DataKeys) Members() []string {
	if d.config.Members == nil {
		return nil
	}
	return d.config.Members()
}

// SharedID returns the ID of the data key for texts without an owner; empty while the published state has none.
func (d *DataKeys) SharedID() (id string, err error) {
	if known := d.shared.Load(); known != nil {
		return *known, nil
	}
	err = d.config.Look(func(v state.View) error {
		if k, ok := keys.InSlot(v, keys.SharedSlot()); ok {
			id = k.ID
			d.shared.Store(&k.ID)
		}
		return nil
	})
	return id, err
}

// TextKey returns the key for sealed texts under a data key.
func (d *DataKeys) TextKey(ctx context.Context, id string) ([]byte, error) {
	secret, err := d.secret(ctx, id)
	if err != nil {
		return nil, err
	}
	return derive(secret, textLabel), nil
}

// A data key is not used directly; each use derives its own key.
const (
	wrapLabel = "weir/wrap"
	textLabel = "weir/text"
)

func derive(secret []byte, label string) []byte {
	key := canon.HMAC(secret, []byte(label))
	return key[:]
}
