package sync

import (
	"context"
	"crypto/ed25519"
	"slices"
	"sync"
	"time"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/worker/runner"
)

// directoryAge is how long a Directory is used after the state has changed. It bounds the cost of a flood of handshakes.
const directoryAge = 20 * time.Millisecond

// Directory knows the TLS keys of this cluster and of its partners, for handshakes. It may be slightly old; the handlers check again.
type Directory struct {
	store runner.Store
	keys  connector.Keys

	mu       sync.Mutex // guards the rest
	revision uint64
	loadedAt time.Time
	identity uint64
	served   []ed25519.PrivateKey
	partners map[string]int
	// invitedUntil is the expiry of the last invitation whose connector is not active yet.
	invitedUntil state.Time
}

// NewDirectory returns the directory of a node.
func NewDirectory(store runner.Store, keys connector.Keys) *Directory {
	return &Directory{store: store, keys: keys}
}

// Keys returns the own TLS keys, newest last; none while the node has no state or no keyring.
func (d *Directory) Keys() []ed25519.PrivateKey {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.refresh()
	return d.served
}

// Admit returns the number of connectors that a key belongs to, and whether an invitation is open.
func (d *Directory) Admit(pin string) (connectors int, pairing bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.refresh()
	return d.partners[pin], timeOf(d.store.Now()) < d.invitedUntil
}

// Confirm returns the number of connectors that a key belongs to in a confirmed state.
func (d *Directory) Confirm(ctx context.Context, pin string) (connectors int, err error) {
	err = d.store.Confirmed(ctx, func(v *op.View) error {
		connectors = 0
		for _, c := range connector.Open(v) {
			if slices.Contains(c.Partner.TLSKeys, pin) {
				connectors++
			}
		}
		return nil
	})
	return connectors, err
}

func (d *Directory) refresh() {
	revision := d.store.Published()
	if revision == d.revision || time.Since(d.loadedAt) < directoryAge {
		return
	}
	d.loadedAt = time.Now()
	if d.store.Look(d.load) == nil { // after a failure the old keys stay, and the next call tries again
		d.revision = revision
	}
}

func (d *Directory) load(v state.View) (err error) {
	d.partners, d.invitedUntil = map[string]int{}, 0
	for _, c := range connector.Open(v) {
		for _, pin := range c.Partner.TLSKeys {
			d.partners[pin]++
		}
		if c.Role == connector.Inviter && (c.State == connector.Invited || c.State == connector.Pending) {
			d.invitedUntil = max(d.invitedUntil, c.ExpiresAt)
		}
	}
	if own := connector.OwnIdentity(v); d.served == nil || own.Sequence != d.identity {
		d.served, err = d.keys.Served(own)
		d.identity = own.Sequence
	}
	return err
}

func timeOf(t time.Time) state.Time { return state.Time(t.UnixMicro()) }
