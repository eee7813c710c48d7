package branch

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/flow"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// destination is the scope and the owner that a merge gives a new object.
type destination struct {
	scope urn.ID
	level string
	// isProposed reports that the object has named the scope.
	isProposed bool
	// author is empty if the caller becomes the owner.
	author urn.ID
}

// digestOfScope returns the part of a state that names a proposed scope with its audience.
func digestOfScope(v state.View, d *objects.Destination) string {
	if d.ScopeID == "" {
		return ""
	}

	return digestOf(d.ScopeID, optional.Or(tenancy.PublicOf(v, d.ScopeID), tenancy.Public{}).Read)
}

// addDestination adds the proposed scope and owner of a new object to its item, and returns the digest of that effect.
func (r *review) addDestination(item *Change, h *objects.Header) (digest string) {
	if !feature.ReviewedMerges.Enabled(r.v.Now) {
		return ""
	}

	d := objects.DestinationOf(r.v.Now, h.ID)
	item.ProposedBy = soleAuthor(r.v, h)
	if d.ScopeID != "" {
		item.ScopeID = d.ScopeID
		item.Level = d.Level
		item.Public = tenancy.PublicOf(r.v.Now, d.ScopeID)
	}

	return digestOfScope(r.v.Now, d)
}

// soleAuthor returns the creator of a new object, unless another principal has changed it or its files. The principal
// of a plugin does not count, since its objects need the shares that only its own calls make.
func soleAuthor(v state.View, h *objects.Header) urn.ID {
	authors := objects.AuthorsOf(v, h.ID)
	isOther := func(a objects.Author) bool { return a.PrincipalID != h.OwnerID }
	if len(authors) == objects.MaxAuthors || slices.ContainsFunc(authors, isOther) {
		return ""
	}

	if creator, ok := identity.Find(v, h.OwnerID); !ok || creator.Kind == identity.KindPlugin {
		return ""
	}

	return h.OwnerID
}

var (
	audienceChanged = fault.Reason("merge-audience-changed",
		"the public access of the object's scope has changed since the review; review it again")
	publishedSince = fault.Reason("merge-agent-public-scope",
		"an agent has named a scope that is now public; reject the object, or choose its scope with environment.promote")
	scopeUnconfirmed = fault.Reason("merge-scope-unconfirmed",
		"the merge would share the new object into the scope that its author has named; check its scope_id in "+
			"environment.diff and set proposed_scopes, or merge with a newer command line, which shows the scope")
	publishesForAuthor = fault.Reason("merge-author-public-scope",
		"the scope is public, and the author of the object has not named it; choose another scope_id, or merge "+
			"without keep_authors")
	grantsForAuthor = fault.Reason("merge-author-level",
		"the author of the object has not named the scope, so its members can only get the level read; omit level, "+
			"or merge without keep_authors")
)

// confirms reports whether the caller knows that an object has named a scope. Clients of earlier releases do not show
// it, and call the object private.
func (in *MergeInput) confirms(d *objects.Destination) bool {
	if in.ProposedScopes || in.KeepAuthors {
		return true
	}

	return in.ScopeID == d.ScopeID && cmp.Or(in.Level, "read") == cmp.Or(d.Level, "read")
}

// planDestination sets step.destination for a new object.
func (m *merger) planDestination(s *step) error {
	s.destination = destination{scope: m.in.ScopeID, level: m.in.Level}
	if !feature.ReviewedMerges.Enabled(m.tx) {
		return nil
	}

	d := objects.DestinationOf(m.tx, s.object.ID)
	if _, reviewed := splitState(m.in.Items[s.index].State); reviewed != digestOfScope(m.tx, d) {
		return fault.New(fault.VersionConflict, "%s", audienceChanged)
	}

	if d.ByAgent && tenancy.PublicOf(m.tx, d.ScopeID) != nil {
		return fault.New(fault.PermissionDenied, "%s", publishedSince)
	}

	if d.ScopeID != "" && !m.in.confirms(d) {
		return fault.New(fault.PreconditionFailed, "%s", scopeUnconfirmed)
	}

	if d.ScopeID != "" {
		s.destination = destination{scope: d.ScopeID, level: d.Level, isProposed: true}
	}

	if m.in.KeepAuthors && s.object.OwnerID != m.tx.Caller.ID {
		s.destination.author = soleAuthor(m.tx, s.object)
	}

	return nil
}

// checkReviewer returns the steps without those whose object the caller could not create itself. It precedes all
// promotions, after which the caller may no longer read the targets of references.
func (m *merger) checkReviewer(steps []*step) (allowed []*step, _ error) {
	for _, s := range steps {
		var err error
		if s.destination.author != "" {
			err = s.destination.checkForAuthor(m.tx, s.object.ID)
		}

		if err == nil {
			allowed = append(allowed, s)
		} else if err := m.refuse(s.index, err); err != nil {
			return nil, err
		}
	}

	return allowed, nil
}

// checkForAuthor returns an error unless the caller may make an object live in the name of its author. A scope that the
// author has not named must neither publish the object nor let others change it.
func (d destination) checkForAuthor(tx *op.Tx, id urn.ID) error {
	if err := flow.CheckReviewer(tx, id, d.scope); err != nil {
		return err
	}

	switch {
	case d.isProposed || d.scope == "":
		return nil
	case tenancy.PublicOf(tx, d.scope) != nil:
		return fault.New(fault.PermissionDenied, "%s", publishesForAuthor)
	case cmp.Or(d.level, "read") != "read":
		return fault.New(fault.PermissionDenied, "%s", grantsForAuthor)
	}

	return nil
}

// promote makes a new object live, and describes that in its result.
func (m *merger) promote(s *step, result *MergeResult) error {
	d := s.destination
	result.Version = s.object.Version
	if d.isProposed {
		result.ScopeID = d.scope
	}

	if m.in.KeepAuthors {
		result.OwnerID = m.tx.Caller.ID
	}

	if d.author == "" {
		return flow.PromoteObject(m.tx, m.branch, s.object.ID, d.scope, d.level)
	}

	result.OwnerID = d.author

	return flow.PromoteForAuthor(m.tx, m.branch, s.object.ID, d.scope, d.level)
}

// publicOf returns the public access of the first public scope into which a merge has shared a new object.
func publicOf(tx *op.Tx, in *MergeInput, results []MergeResult) *tenancy.Public {
	seen := map[urn.ID]bool{}
	for _, r := range results {
		scope := in.ScopeOf(r)
		if r.Result != Created || seen[scope] {
			continue
		}

		seen[scope] = true
		if public := tenancy.PublicOf(tx, scope); public != nil {
			return public
		}
	}

	return nil
}
