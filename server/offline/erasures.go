package offline

import (
	"context"
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/erasure"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects/lifecycle"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
)

// changesPerEntry keeps a command below the limit of keys.
const changesPerEntry = 50

// repeatErasures destroys what has lost its key in the newer state, and adds the erasures of that state.
func (n *newerState) repeatErasures(ctx context.Context, u *Unpacked, log *initialLog, out *Restored) error {
	if n == nil {
		return nil
	}

	fact := fault.Member{Name: "keys_from", Value: n.Manifest.ID}
	old := !feature.ScheduledBackups.EnabledAt(u.Manifest.Level)
	if old && n.Manifest.Sealed() {
		out.skip(n.Manifest.ID, fmt.Sprintf("the restored backup is below feature level %d, so request them again",
			feature.ScheduledBackups.Level()))
	}

	if old && !n.opens {
		out.KeysFrom = ""
		return nil
	}

	waiting := 0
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
				if e.NeedsLevel(v) {
					changes = append(changes, func(tx *op.Tx) {
						if erasure.AwaitLevel(tx, e.SubjectID) {
							waiting++
						}
					})
				}
			}

			if err := placeHolds(ctx, v, log, out); err != nil || out.Erasures == 0 {
				return err
			}

			return u.view(ctx, func(restored state.View) error {
				changes = append(changes, laterDecisions(restored, v, state.Time(log.now().UnixMicro()), out)...)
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

	if waiting > 0 {
		out.Warnings = append(out.Warnings, fmt.Sprintf("%d erasures wait for feature level %[2]d, and their data stays until then; "+
			"start only nodes of this release, and run weir cluster raise-level --level %[2]d",
			waiting, feature.ScopeErasure.Level()))
	}

	if err != nil {
		return err
	}

	return u.view(ctx, func(v state.View) error {
		for e := range erasure.All(v, "") {
			if ids := e.Ownerless(v, state.Time(log.now().UnixMicro())); len(ids) > 0 {
				out.Warnings = append(out.Warnings, fmt.Sprintf("the erasure of %s leaves these without an owner: %s; request it again with successors", e.SubjectID, ListIDs(ids)))
			}
		}
		return nil
	})
}

// laterDecisions returns the changes that make the repeated erasures cover the same objects and scopes as in the newer state.
func laterDecisions(restored, newer state.View, now state.Time, out *Restored) (changes []func(*op.Tx)) {
	if feature.LastingHolds.Enabled(restored) && anyUnfinished(newer) {
		for holder, id := range lifecycle.HeldSince(restored, newer) {
			changes = append(changes, func(tx *op.Tx) { lifecycle.KeepHeld(tx, holder, id) })
		}
	}

	before := len(changes)
	for owner, id := range erasure.GivenAway(restored, newer) {
		changes = append(changes, func(tx *op.Tx) { personal.Keep(tx, owner, id) })
	}

	for owner, id := range erasure.SharedSince(restored, newer, now) {
		changes = append(changes, func(tx *op.Tx) { personal.Keep(tx, owner, id) })
	}

	if kept := len(changes) - before; kept > 0 {
		out.Warnings = append(out.Warnings, fmt.Sprintf("the erasures skip %d objects, secrets and scopes that their subjects gave away after the backup; transfer them again", kept))
	}

	for _, scope := range erasure.ErasedScopes(restored, newer, now) {
		changes = append(changes, scope.Mark)
		if scope.Shared {
			out.Warnings = append(out.Warnings, fmt.Sprintf("the erased scope %s has other members in this backup, so it loses its texts but is not archived; "+
				"if it has no owner, repeat the erasure of %s with a successor", scope.ID, scope.SubjectID))
		}
	}

	return changes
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
