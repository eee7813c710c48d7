package lifecycle

import (
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Holds are the legal holds in force, as far as they protect objects. Their members since and until select only audit entries.
type Holds struct {
	v       state.View
	all     bool
	targets []urn.ID
	// parents are the objects that have a held file or a held draft.
	parents []urn.ID
	holders []holder
	// lasting reports whether the cluster has feature.LastingHolds.
	lasting bool
}

// holder is an owner or a scope whose objects are held.
type holder struct {
	id      urn.ID
	isScope bool
	// since is the time at which the hold was placed.
	since state.Time
	// hasGranted reports that a grant of a contract names the scope.
	hasGranted bool
	// importer is the owner of the imports of an incoming scope.
	importer urn.ID
}

// holdersOf returns the owner and the scope that a hold names.
func holdersOf(v state.View, h *audit.Hold) (found []holder) {
	if h.ActorID != "" {
		found = append(found, holder{id: h.ActorID, since: h.PlacedAt})
	}
	named := urn.IsValid(h.ScopeID, urn.PrefixScope, urn.PrefixOrg, urn.PrefixEnvironment) // a restored backup can precede the scope
	if !feature.LastingHolds.Enabled(v) {
		_, named = tenancy.Find(v, h.ScopeID)
	}
	if named {
		scope := h.ScopeID.WithPrefix(urn.PrefixScope)
		hasGranted := len(grants.TypesNaming(v, scope)) > 0
		x := holder{id: scope, isScope: true, since: h.PlacedAt, hasGranted: hasGranted}
		if in, ok := tenancy.Find(v, scope); ok && in.IsIncoming() && feature.ImportHolds.Enabled(v) {
			x.importer = in.SourceID
		}

		found = append(found, x)
	}
	return found
}

// has reports whether the holder is the owner, the organization, the home or the incoming scope of an object.
func (x holder) has(h *objects.Header) bool {
	if x.importer != "" {
		return x.importer == h.OwnerID
	}

	if x.isScope {
		return tenancy.SameScope(x.id, h.OrgID) || tenancy.SameScope(x.id, h.HomeID)
	}
	return x.id == h.OwnerID
}

// keeps reports whether an object has left the holder since the hold was placed, or has been shared into it
// since, or is granted to it.
func (x holder) keeps(v state.View, object urn.ID) bool {
	state.Charge(v, state.RecordWork)
	if d, ok := departures.Find(v, string(x.id), object); ok && d.LeftAt >= x.since {
		return true
	}
	if !x.isScope {
		return false
	}
	share, ok := tenancy.Projected(v, x.id, object)
	if ok && (share.Live() || share.RevokedAt >= x.since) {
		return true
	}

	return x.hasGranted && grants.Gives(v, object, x.id)
}

// hasDraftOf reports whether the holder had a draft of an object when the hold was placed. Later drafts do not count, or a held principal
// could prevent the purge of each object that it reads. keeps has charged the lookup.
func (x holder) hasDraftOf(v state.View, original urn.ID) bool {
	draft, ok := objects.OldestDraftOf(v, original, x.id)
	return ok && draft.CreatedAt <= x.since
}

// LoadHolds reads the holds. The result is valid until they change.
func LoadHolds(v state.View) *Holds {
	all := &Holds{v: v, lasting: feature.LastingHolds.Enabled(v)}
	for h := range audit.HoldsInForce(v) {
		state.Charge(v, state.RecordWork)
		all.all = all.all || h.TargetID+h.ActorID+h.ScopeID == ""
		all.holders = append(all.holders, holdersOf(v, h)...)
		if h.TargetID != "" {
			all.targets = append(all.targets, h.TargetID)
		}
		if target, ok := objects.Find(v, h.TargetID); ok && target.IsFile() {
			all.parents = append(all.parents, target.ParentID)
		} else if ok && target.IsDraft() && target.ErasedAt == 0 {
			all.parents = append(all.parents, target.OriginalID)
		}
	}
	return all
}

// Protect reports whether a hold prevents the purge of an object. The header of a file must come from objects.Find.
func (all *Holds) Protect(h *objects.Header) bool {
	if h.IsDraft() {
		state.Charge(all.v, state.RecordWork)
		original, _ := objects.Find(all.v, h.OriginalID)
		return all.cover(h) || all.cover(original)
	}
	if all.cover(h) || slices.Contains(all.parents, h.ID) {
		return true
	}
	return !h.IsFile() && slices.ContainsFunc(all.holders, func(x holder) bool { return x.hasDraftOf(all.v, h.ID) })
}

// cover reports whether a hold applies to an object itself, or to the object of a file.
func (all *Holds) cover(h *objects.Header) bool {
	object := h.ID
	if h.IsFile() {
		object = h.ParentID
	}
	switch {
	case all.all || slices.Contains(all.targets, h.ID) || slices.Contains(all.targets, object):
		return true
	case slices.ContainsFunc(all.holders, func(x holder) bool { return x.has(h) }):
		return true
	}
	return all.lasting && slices.ContainsFunc(all.holders, func(x holder) bool { return x.keeps(all.v, object) })
}

// lookups returns the number of records that Protect may look up, and charges.
func (all *Holds) lookups() int {
	if !all.lasting {
		return 0
	}
	return len(all.holders)
}

// HeldBy is references.Wiring.Holds.
func HeldBy(v state.View) func(h *objects.Header) bool { return LoadHolds(v).Protect }
