package lifecycle

import (
	"context"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
)

// The sizes at which a command takes no further version. Versions that become hot travel in the basis.
const (
	coolBytes = 8 << 20
	warmBytes = op.MaxBasis * 3 / 4
)

// Pack lists versions of one object that change their tier.
type Pack struct {
	Versions []uint64  `json:"versions,omitempty" op:"max=500" doc:"the numbers of the versions"`
	Body     op.Stored `json:"body,omitzero" doc:"the part that has their ciphertext, in this order, if they become cold"`
	// Data is the content of the part until it is stored.
	Data []byte `json:"-"`
}

// room is the number of versions and bytes that a command can still cool.
type room struct{ versions, bytes int }

func newRoom() *room { return &room{stepSize, coolBytes} }

// coolable reports whether a version can become cold, and was written up to a time.
func coolable(h *objects.Header, x *objects.Version, cutoff state.Time) bool {
	return x.Body.Cold == nil && x.Sealed() && x.CreatedAt <= cutoff && (x.Number < h.Version || h.Lifecycle == objects.Tombstoned)
}

// pack collects the coolable versions of an object, and reports whether it had no room for some. It charges the rows to a budget,
// but does not stop for it.
func (r *room) pack(v state.View, h *objects.Header, cutoff state.Time, b *objects.Budget) (p Pack, more bool) {
	for x := range objects.VersionsOf(v, h.ID) {
		b.Spend(1)
		if !coolable(h, x, cutoff) {
			continue
		}
		if r.versions <= 0 || r.bytes <= 0 {
			return p, true
		}
		p.Versions, p.Data = append(p.Versions, x.Number), append(p.Data, x.Body.Bytes...)
		r.versions, r.bytes = r.versions-1, r.bytes-len(x.Body.Bytes)
	}
	return p, false
}

func (p *Pack) store(ctx context.Context, cold objects.ColdStore) (err error) {
	if len(p.Data) > 0 {
		p.Body, err = cold.Store(ctx, p.Data)
	}
	return err
}

// cool replaces the ciphertext of those versions that are still coolable by references to the stored part.
func (p *Pack) cool(tx *op.Tx, h *objects.Header, cutoff state.Time, position int64, facts ...fault.Member) (moved uint64, _ error) {
	if len(p.Body.Parts) != 1 {
		return 0, nil
	}
	part, offset := p.Body.Parts[0], int64(0)
	for _, n := range p.Versions {
		x, ok := objects.FindVersion(tx, h.ID, n)
		if !ok {
			return 0, op.NotFound()
		}
		objects.ReadWork.Charge(tx, x.Size)
		length := x.StoredSize()
		if coolable(h, x, cutoff) {
			x.Body.Bytes, x.Body.Cold = []byte{}, &objects.Cold{Part: part.ID, PartSize: part.Size, Offset: offset, Length: length}
			objects.ReplaceVersion(tx, x)
			moved++
		}
		offset += length
	}
	if offset != part.Size { // the error undoes the command
		return 0, fault.New(fault.PreconditionFailed, "the versions have changed while they were stored; try again")
	}
	if moved == 0 {
		return 0, nil
	}
	recordMove(tx, h, objects.TierCold, moved, facts...)
	return moved, blob.KeepPack(tx, p.Body, int(moved), position, tx.Caller.Accountable())
}

// warm returns the ciphertext of those versions that are still cold to their rows.
func (p *Pack) warm(tx *op.Tx, h *objects.Header) (moved uint64, _ error) {
	for _, n := range p.Versions {
		if x, ok := objects.FindVersion(tx, h.ID, n); ok && x.Body.Cold != nil {
			blob.ReleasePack(tx, x.Body.Cold.Part)
			if err := x.Warm(tx); err != nil {
				return 0, err
			}
			moved++
		}
	}
	if moved > 0 {
		recordMove(tx, h, objects.TierHot, moved)
	}
	return moved, nil
}

// recordMove adds an audit entry. Its entity is not the object, whose history and rollbacks do not depend on tiers.
func recordMove(tx *op.Tx, h *objects.Header, tier string, moved uint64, facts ...fault.Member) {
	record(tx, "set_tier", "", append(facts, fault.Member{Name: "object_id", Value: string(h.ID)}, fault.Member{Name: "tier", Value: tier}, fault.Member{Name: "versions", Value: moved})...)
}

// SetTierInput selects an object and a tier.
type SetTierInput struct {
	ID   urn.ID `json:"id" op:"path,id=obj" doc:"the object"`
	Tier string `json:"tier" op:"required,enum=hot|cold" doc:"cold moves versions to the file store, and hot back into the tables"`
	Pack Pack   `json:"pack,omitzero" op:"prepared" doc:"the versions to move"`
	More bool   `json:"more,omitempty" op:"prepared" doc:"whether other versions are eligible"`
}

// Moved is the result of SetTier.
type Moved struct {
	ObjectID urn.ID `json:"object_id" doc:"the object"`
	Tier     string `json:"tier" doc:"the tier that the versions are in now"`
	Moved    uint64 `json:"moved" doc:"the number of versions that this call has moved"`
	HasMore  bool   `json:"has_more" doc:"whether another call would move more"`
}

// SetTier moves versions between the tables and the file store.
var SetTier = op.NewCommand(objects.Ops, op.Spec[SetTierInput, Moved]{
	Name:    "set_tier",
	Since:   feature.Retention,
	Summary: "Move the earlier versions of an object to the file store, or back.",
	Doc: "One call moves up to 500 versions. The newest version of an active object always stays hot. It requires sealed content, " +
		"and does not apply to files, whose bytes are in the file store anyway.",
	Route:      "PUT /v1/objects/{id}/tier",
	Access:     op.May("update", op.Admin, func(in SetTierInput) op.Target { return op.Object(in.ID) }),
	Faults:     []fault.Code{fault.NotFound, fault.PreconditionFailed, fault.InvalidTransition, fault.Erased, fault.ImportedObject, fault.DependencyUnavailable, fault.RateLimited},
	Example:    SetTierInput{ID: sample.Object, Tier: objects.TierCold},
	Result:     Moved{ObjectID: sample.Object, Tier: objects.TierCold, Moved: 3},
	Undo:       op.Final(fault.Reason("tier-set", "a tier does not change the content; set the other tier with object.set_tier")),
	Alone:      true,
	Needs:      []op.Service{op.ServiceOf[objects.ColdStore]()},
	NeedsBasis: func(_ *op.View, in any) bool { return in.(SetTierInput).Tier == objects.TierHot },
	Prepare: func(env op.Env, in *SetTierInput) (string, error) {
		if err := op.Inspect(env, in.choose); err != nil {
			return "", err
		}
		return "", in.Pack.store(env.Context(), op.Use[objects.ColdStore](env))
	},
}, func(tx *op.Tx, in SetTierInput) (Moved, error) {
	tx.Rewrites = true
	out := Moved{ObjectID: in.ID, Tier: in.Tier, HasMore: in.More}
	h, err := findTiered(tx, in.ID)
	switch {
	case err != nil:
	case in.Tier == objects.TierCold:
		out.Moved, err = in.Pack.cool(tx, h, tx.Time(), 0)
	default:
		out.Moved, err = in.Pack.warm(tx, h)
	}
	return out, err
})

// findTiered returns an object whose versions can change their tier.
func findTiered(v state.View, id urn.ID) (*objects.Header, error) {
	h, ok := objects.Find(v, id)
	switch f := objects.RequireSealed(v); {
	case !ok:
		return nil, op.NotFound()
	case f != nil:
		return nil, f
	case objects.CheckErased(v, id) != nil:
		return nil, objects.CheckErased(v, id)
	case h.IsFile():
		return nil, fault.New(fault.PreconditionFailed, "a file has no tier, since its bytes are in the file store; use the ID of an object")
	}
	return h, nil
}

// choose selects the versions. A call that the log will refuse selects none, so that it writes nothing to the file store.
func (in *SetTierInput) choose(v *op.View) error {
	h, err := findTiered(v, in.ID)
	setTier, _ := v.Catalog.Lookup("object.set_tier")
	if err != nil || !v.Caller.Permits(setTier) || !v.Decide("update", op.Admin, op.Object(in.ID)).Allowed {
		return nil // the command in the log answers, and records a denial
	}
	if in.Tier == objects.TierCold {
		in.Pack, in.More = newRoom().pack(v, h, v.Time, new(objects.Budget))
		return growth.FileBytes.Check(v, v.Time, growth.Account{Owner: v.Caller.Accountable()}).ErrorOrNil()
	}
	size := int64(0)
	for x := range objects.VersionsOf(v, h.ID) {
		if x.Body.Cold == nil {
			continue
		}
		size += x.StoredSize()
		if len(in.Pack.Versions) == stepSize || size > warmBytes && len(in.Pack.Versions) > 0 {
			in.More = true
			break
		}
		in.Pack.Versions = append(in.Pack.Versions, x.Number)
	}
	return nil
}
