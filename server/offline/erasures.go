package offline

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/backups"
	"github.com/weir-store/weir/core/erasure"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/lifecycle"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/values"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
)

// changesPerEntry keeps a command below the limit of keys.
const changesPerEntry = 50

// repeatErasures destroys what has lost its key in the newer state, and adds the erasures of that state.
func (n *newerState) repeatErasures(ctx context.Context, u *Unpacked, log *initialLog, out *Restored) error {
	if n == nil {
		return nil
	}
	fact, old := fault.Member{Name: "keys_from", Value: n.Manifest.ID}, u.Manifest.Level < backups.Since
	if old && n.Manifest.Sealed() {
		out.skip(n.Manifest.ID, fmt.Sprintf("the restored backup is below feature level %d, so request them again", backups.Since))
	}
	if old && !n.opens {
		out.KeysFrom = ""
		return nil
	}
	var changes []func(tx *op.Tx)
	err := n.eachLostKey(u, func(k, value []byte) error {
		if key.SpaceID(k) == key.ContentKey.ID {
			_, parts := key.Decode(k)
			ref := parts.String()
			changes = append(changes, func(tx *op.Tx) { destroyContent(tx, ref, fact) })
			return parts.End()
		}
		lost := &values.Key{}
		changes = append(changes, func(tx *op.Tx) { destroySecret(tx, lost, fact) })
		return state.Unmarshal(bytes.Clone(value), lost)
	})
	out.ErasedKeys = int64(len(changes))
	if err == nil && !old && n.Manifest.Sealed() {
		// Erasures need a sealed store. The operator has confirmed this in the newer state.
		if _, err := system.Configure.Call(ctx, log, system.ConfigureInput{SealContent: new(true), KeyringCopied: true}); err != nil {
			return err
		}
		if !u.Manifest.Sealed() {
			out.Warnings = append(out.Warnings, "the backup precedes sealing, which is on again; objects that were purged since are back, unless an erasure covers them")
		}
		err = n.view(ctx, func(v state.View) error {
			for e := range erasure.All(v, "") {
				out.Erasures++
				changes = append(changes, func(tx *op.Tx) { erasure.Repeat(tx, *e) })
			}
			if err := placeHolds(ctx, v, log, out); err != nil || out.Erasures == 0 {
				return err
			}
			return u.view(ctx, func(restored state.View) error {
				if system.LevelOf(restored) >= tenancy.SinceLastingHolds && anyUnfinished(v) {
					for holder, id := range lifecycle.HeldSince(restored, v) {
						changes = append(changes, func(tx *op.Tx) { lifecycle.KeepHeld(tx, holder, id) })
					}
				}
				before := len(changes)
				for owner, id := range erasure.GivenAway(restored, v) {
					changes = append(changes, func(tx *op.Tx) { personal.Keep(tx, owner, id) })
				}
				if kept := len(changes) - before; kept > 0 {
					out.Warnings = append(out.Warnings, fmt.Sprintf("the erasures skip %d objects and secrets that their subjects gave away after the backup; transfer them again", kept))
				}
				return nil
			})
		})
	}
	for batch := range slices.Chunk(changes, changesPerEntry) {
		if err != nil {
			break
		}
		err = log.apply(ctx, func(tx *op.Tx) {
			for _, change := range batch {
				change(tx)
			}
			tx.Record(op.Record{Action: "update", Entity: system.Entity, TargetID: system.Entity, Metadata: []fault.Member{fact}})
		})
	}
	return err
}

// eachLostKey calls fn with the wrapped keys of the restored state that the newer one lacks.
func (n *newerState) eachLostKey(u *Unpacked, fn func(k, value []byte) error) error {
	newer, err := n.engine.Snapshot(n.engine.Published())
	if err != nil {
		return err
	}
	defer newer.Close()
	for _, space := range heldSpaces {
		err = errors.Join(err, scan(u.engine, space, func(k, value []byte) error {
			_, err := newer.Get(k)
			if errors.Is(err, storage.ErrNotFound) {
				return fn(k, value)
			}
			return err
		}))
	}
	return err
}

// destroyContent purges the object of a content key. Other keys belong to uploads and connectors.
func destroyContent(tx *op.Tx, ref string, fact fault.Member) {
	if prefix, _, f := urn.Decode(urn.ID(ref)); f == nil && prefix == urn.PrefixObject {
		if h, ok := objects.Find(tx, urn.ID(ref)); ok {
			lifecycle.Erase(tx, h, fact)
		}
	}
	objects.DestroyContentKey(tx, ref)
}

func destroySecret(tx *op.Tx, lost *values.Key, fact fault.Member) {
	if s, ok := secrets.Find(tx, lost.SecretID); ok {
		if v, ok := s.FindVersion(tx, lost.Version); ok {
			s.DestroyVersion(tx, v)
			s.Save(tx, secrets.ActionDestroy, v.Fact(), fact)
		}
	}
}

// anyUnfinished reports whether an erasure has data left to erase.
func anyUnfinished(v state.View) bool {
	return slices.ContainsFunc(erasure.Open(v), func(e *erasure.Row) bool { return e.ErasedAt == 0 })
}

// placeHolds adds the legal holds of the newer state. Without them, an erasure that they have stopped there would go on.
func placeHolds(ctx context.Context, newer state.View, log *initialLog, out *Restored) error {
	if !anyUnfinished(newer) {
		return nil
	}
	for h := range audit.HoldsInForce(newer) {
		in := audit.PlaceInput{Name: h.Name, Reason: h.Reason, TargetID: h.TargetID, ActorID: h.ActorID, ScopeID: h.ScopeID, Since: h.Since, Until: h.Until}
		_, err := audit.Place.Call(ctx, log, in)
		if f, refused := fault.Of(err); refused {
			out.Warnings = append(out.Warnings, fmt.Sprintf("the legal hold %s is not placed again, so erasures may purge its objects: %s", h.Name, f.Detail))
		} else if err != nil {
			return err
		}
	}
	return nil
}
