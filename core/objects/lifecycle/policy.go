package lifecycle

import (
	"slices"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/rules/retain"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// policy decides which objects and files one rule applies to, in one state and at one time. Plans, steps and previews share it.
type policy struct {
	v   state.View
	now state.Time
	// action is empty if the rule has no targets.
	action  string
	targets []*retain.Target
	holds   *Holds
	// bound caches the rules with the action, by organization.
	bound map[urn.ID][]*retain.Target
	// parent is the last result of parentOf.
	parent *objects.Header
	// lookups counts the targets, shares, parents, files and departures that were read since the last call of takeLookups.
	lookups int
}

func loadPolicy(v state.View, now state.Time, rule urn.ID) *policy {
	p := &policy{v: v, now: now, targets: slices.Collect(retain.Of(v, rule)), holds: LoadHolds(v), bound: map[urn.ID][]*retain.Target{}}
	if len(p.targets) > 0 {
		p.action = p.targets[0].Action
	}
	p.count(len(p.targets))
	return p
}

// count charges a number of lookups.
func (p *policy) count(n int) {
	p.lookups += n
	state.Charge(p.v, n*state.RecordWork)
}

// takeLookups returns the number of lookups since its last call.
func (p *policy) takeLookups() (n int) {
	n, p.lookups = p.lookups, 0
	return n
}

// boundIn returns the rules with the action that are bound in an organization, or to types if org is empty.
func (p *policy) boundIn(org urn.ID) []*retain.Target {
	all, known := p.bound[org]
	if !known {
		all = slices.Collect(retain.In(p.v, org))
		p.count(len(all))
		all = slices.DeleteFunc(all, func(x *retain.Target) bool { return x.Action != p.action })
		p.bound[org] = all
	}
	return all
}

// parentOf returns the object of a file.
func (p *policy) parentOf(file *objects.Header) *objects.Header {
	if p.parent == nil || p.parent.ID != file.ParentID {
		p.count(1)
		p.parent = state.OrZero(objects.Find(p.v, file.ParentID))
	}
	return p.parent
}

// covers reports whether the target and the conditions of a rule match an object or a file.
func (p *policy) covers(x *retain.Target, h *objects.Header) bool {
	if h.IsFile() {
		return x.Files && (x.TargetID == objects.FileType || p.contains(x, p.parentOf(h)))
	}
	return (len(x.Types) == 0 || slices.Contains(x.Types, h.Type)) && p.contains(x, h)
}

// contains reports whether an object is in the target of a rule, whatever its conditions are.
func (p *policy) contains(x *retain.Target, h *objects.Header) bool {
	switch {
	case x.OrgID == "":
		return x.TargetID == h.Type
	case x.OrgID != h.OrgID:
		return false
	case tenancy.SameScope(urn.ID(x.TargetID), h.OrgID) || tenancy.SameScope(urn.ID(x.TargetID), h.HomeID):
		return true
	}
	p.count(1)
	share, ok := tenancy.Projected(p.v, urn.ID(x.TargetID), h.ID)
	return ok && share.Live()
}

// target returns the first target of the rule that covers an object; nil if there is none.
func (p *policy) target(h *objects.Header) *retain.Target {
	if i := slices.IndexFunc(p.targets, func(x *retain.Target) bool { return p.covers(x, h) }); i >= 0 {
		return p.targets[i]
	}
	return nil
}

// cutoff returns the latest time that is old enough for the action on an object: the longest period of all rules that cover it
// decides, and for a file also of those that cover its object. It is 0 if the rule does not apply.
func (p *policy) cutoff(h *objects.Header) state.Time {
	if h.ErasedAt != 0 || h.IsImport() || p.target(h) == nil {
		return 0
	}
	if h.IsDraft() && h.Lifecycle == objects.Active && p.action != retain.Purge { // it waits for its review, or ends with its original
		return 0
	}
	if in, ok := tenancy.Find(p.v, h.OrgID); ok && !in.Archived && (in.Frozen || in.Suspended) {
		return 0
	}
	days := p.targets[0].Days
	for _, org := range [...]urn.ID{"", h.OrgID} {
		for _, x := range p.boundIn(org) {
			if x.Days > days && (p.covers(x, h) || h.IsFile() && p.covers(x, p.parentOf(h))) {
				days = x.Days
			}
		}
	}
	return max(p.now-state.Time(days)*state.Day, 0)
}

// judge reports whether the action is due for an object or a file, and whether a hold or retain_until prevents it. For the action cool,
// it does not look at the versions. The header of a file must come from objects.Find.
func (p *policy) judge(h *objects.Header) (cutoff state.Time, due, held bool) {
	if cutoff = p.cutoff(h); cutoff == 0 {
		return 0, false, false
	}
	ended := endedAt(p.v, h)
	switch p.action {
	case retain.Delete:
		due = ended == 0 && h.UpdatedAt <= cutoff && !p.filesChangedAfter(h, cutoff)
	case retain.Purge:
		due = ended != 0 && ended <= cutoff && !p.filesChangedAfter(h, cutoff)
	case retain.Cool:
		due = h.CreatedAt <= cutoff && (h.Version > 1 || h.Lifecycle != objects.Active)
	}
	if !due {
		return cutoff, false, false
	}
	p.lookups += p.holds.lookups()
	removesFiles := p.action == retain.Purge || h.IsFile() // a deleted object keeps its files
	return cutoff, true, p.holds.Protect(h) || removesFiles && isRetained(p.v, h, p.now)
}

// filesChangedAfter reports whether a file makes its object younger than a time.
func (p *policy) filesChangedAfter(h *objects.Header, cutoff state.Time) bool {
	if h.IsFile() || !feature.FilesVersions.Enabled(p.v) {
		return false
	}
	for at := range h.FileChanges(p.v) {
		p.lookups++
		if at > cutoff {
			return true
		}
	}
	return false
}
