package offline

import (
	"context"
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/backups"
	"github.com/weir-store/weir/core/erasure"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/lifecycle"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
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
	changes, err := n.lostKeys(ctx, u, fact, out)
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
				for owner, id := range erasure.SharedSince(restored, v, state.Time(log.now().UnixMicro())) {
					changes = append(changes, func(tx *op.Tx) { personal.Keep(tx, owner, id) })
				}
				if kept := len(changes) - before; kept > 0 {
					out.Warnings = append(out.Warnings, fmt.Sprintf("the erasures skip %d objects, secrets and scopes that their subjects gave away after the backup; transfer them again", kept))
				}
				for scope, subject := range erasure.ErasedScopes(restored, v) {
					changes = append(changes, func(tx *op.Tx) { tx.MarkErased(scope, subject) })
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
