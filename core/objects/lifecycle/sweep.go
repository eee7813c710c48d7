package lifecycle

import (
	"cmp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/secrets/leak"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops are the operations on the runs of retention rules.
var Ops = &op.Set{Noun: "retention", Group: "Compliance", Short: "Preview and run retention rules", InOrgs: true, Doc: "A retention rule cools, " +
	"deletes or purges objects and files by their age. Create and bind it like any rule; the cluster runs it once a day."}

// Entity is the entity of the audit entries about runs, tiers and the removal of ciphertext.
const Entity = "retention"

// removal is a purged object whose ciphertext, files or drafts remain.
type removal struct {
	PurgedAt state.Time `cbor:"1,keyasint"`
	ObjectID urn.ID     `cbor:"2,keyasint"`
	// FileID is the last file that is removed. Row is the last removed row of the next file, or after all files of the object itself.
	FileID urn.ID  `cbor:"3,keyasint,omitempty"`
	Row    key.Key `cbor:"4,keyasint,omitempty"`
	// Name is the position of blob.RemoveNames.
	Name key.Key `cbor:"5,keyasint,omitempty"`
	// NamesByVersion is set for a file that was purged at feature.FileNamesByVersion or later.
	NamesByVersion bool `cbor:"6,keyasint,omitempty"`
}

var removals = state.TableOn(key.Declare(key.Space{ID: 0xE2D2, Layer: "objects", Name: "purge_removal", Volatile: true}),
	func(r *removal) []any { return []any{r.PurgedAt, r.ObjectID} })

// Removed reports whether the ciphertext, the files, the drafts and their keys are removed for all objects that were purged up to a time.
func Removed(v state.View, until state.Time) bool {
	r, ok := state.First(removals.Under(v))
	return !ok || r.PurgedAt > until
}

// advance removes as much as the budget allows, and reports whether all is removed.
func (r *removal) advance(tx *op.Tx, b *objects.Budget) bool {
	if !eraseDrafts(tx, r.ObjectID, b) {
		return false
	}
	h, _ := objects.Find(tx, r.ObjectID)
	removing := func(x *objects.Version) {
		if x.Body.Cold != nil {
			blob.ReleasePack(tx, x.Body.Cold.Part)
		}
		if r.NamesByVersion {
			blob.RemoveName(tx, h, x)
		}
	}
	remove := func(id urn.ID) bool {
		if !b.Spend(objects.RowWrite) {
			return false
		}
		state.Charge(tx, 2*state.RecordWork)
		objects.DestroyContentKey(tx, string(id))
		return leak.RemovePointers(tx, id, b) && blob.RemoveBytes(tx, id, b) && objects.RemoveContent(tx, id, &r.Row, b, removing)
	}
	for {
		file, ok := state.First(objects.FilesAfter(tx, r.ObjectID, r.FileID))
		if !ok {
			break
		}
		if !remove(file.ID) {
			return false
		}
		r.FileID, r.Row = file.ID, nil
	}
	return remove(h.ID) && blob.RemoveUploads(tx, h.ID, b) && (r.NamesByVersion || blob.RemoveNames(tx, h, &r.Name, b))
}

// draftCost is the part of the budget for the purge of one draft.
const draftCost = 10 * objects.RowWrite

// eraseDrafts purges the drafts of a purged object, and reports whether none is left. Their removals get the time of its own, so
// Removed waits for them too.
func eraseDrafts(tx *op.Tx, original urn.ID, b *objects.Budget) bool {
	for {
		draft, ok := objects.AnyDraftOf(tx, original)
		if !ok {
			return true
		}
		if !b.Spend(draftCost) {
			return false
		}
		state.Charge(tx, state.RecordWork)
		Erase(tx, draft)
	}
}

// SweepInput is a position among the purged objects.
type SweepInput struct {
	PurgedAt state.Time `json:"purged_at,omitzero" doc:"when the object was purged"`
	ID       urn.ID     `json:"id,omitempty" op:"id=obj" doc:"the last object of the previous call; absent to begin with the first"`
}

// sweepBudget keeps a sweep below the limit of keys of a command: no row has more than two indexes.
const sweepBudget = 1000 * objects.RowWrite

// Sweep removes the remains of the purged objects after a position, and returns the next position. A large object thus takes turns
// with the others.
var Sweep = op.NewCommand(Ops, op.Spec[SweepInput, SweepInput]{
	Name:    "sweep",
	Since:   feature.Retention,
	Summary: "Remove the ciphertext and the files of purged objects.",
	Access:  op.Internal(objects.ActionPurge),
	Example: SweepInput{PurgedAt: sample.Time, ID: sample.Object},
	Undo:    op.Final(keyDestroyed),
}, func(tx *op.Tx, in SweepInput) (next SweepInput, _ error) {
	tx.Rewrites = true
	from := state.Range{Prefix: removals.Key()}
	if in.ID != "" {
		from.After = removals.Key(in.PurgedAt, in.ID)
	}
	b, done := objects.Budget(sweepBudget), uint64(0)
	for _, r := range state.Take(removals.Scan(tx, from), stepSize) {
		next = SweepInput{r.PurgedAt, r.ObjectID}
		if !r.advance(tx, &b) {
			removals.Put(tx.Tx, r)
			break
		}
		removals.Delete(tx.Tx, removals.Key(r.PurgedAt, r.ObjectID))
		b, done = b-objects.RowWrite, done+1
	}
	if next.ID != "" {
		record(tx, "sweep", "", fault.Member{Name: "objects", Value: done})
	}
	return next, nil
})

// record adds an audit entry that changes no entity.
func record(tx *op.Tx, action string, target urn.ID, facts ...fault.Member) {
	tx.Record(op.Record{Action: action, Entity: Entity, TargetID: cmp.Or(target, Entity), Metadata: facts})
}
