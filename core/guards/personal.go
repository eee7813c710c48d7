package guards

import (
	"fmt"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
)

// The limits of one search for personal objects: the visible scopes and shares that it reads, and the scopes that it
// names.
const (
	searchedScopes = 2000
	searchedShares = 20_000
	reportedScopes = 20
)

// ofExistingShares returns the findings of turning personal_objects off, which ends no share.
func ofExistingShares(v *op.View, in org.UpdateInput, _ org.Org) []finding {
	if optional.Or(in.PersonalObjects, true) {
		return nil
	}

	all := *v
	all.AllReasons = true // for tenancy.MayListShares
	s := shareSearch{v: &all}
	s.walk(in.ID)

	return s.findings()
}

// shareSearch looks for personal objects in the scopes of an organization. It counts only the shares that
// scope.projections shows the caller, also towards its limits.
type shareSearch struct {
	v              *op.View
	scopes, shares int
	found          []finding
	// unlisted are the scopes that the caller sees without their shares.
	unlisted []urn.ID
	// stopped reports that a limit has ended the search.
	stopped bool
}

// walk searches a scope and those below it.
func (s *shareSearch) walk(scope urn.ID) {
	if s.scopes == searchedScopes || len(s.found) == reportedScopes {
		s.stopped = true
		return
	}

	s.scopes++
	if tenancy.MayListShares(s.v, scope) {
		s.search(scope)
	} else {
		s.unlisted = append(s.unlisted, scope)
	}

	for child := range tenancy.Below(s.v, scope, "").Each {
		if s.stopped {
			return
		}

		if !child.Archived && !child.IsIncoming() && s.v.Decide("read", op.Read, op.Scope(child.ID)).Allowed {
			s.walk(child.ID)
		}
	}
}

func (s *shareSearch) search(scope urn.ID) {
	personal := 0
	for p := range tenancy.Listed(s.v, scope, op.ObjectQuery{ByType: true}).Each {
		h, ok := objects.Find(s.v, p.ObjectID)
		if !ok || h.Lifecycle != objects.Active || s.v.Decide("read", op.Read, h.Target()).DeniedBy != "" {
			continue
		}

		if s.shares == searchedShares {
			s.stopped = true
			break
		}

		s.shares++
		if h.OrgID == "" {
			personal++
		}
	}

	if personal == 0 {
		return
	}

	s.found = append(s.found, finding{
		Code: "personal-objects-shared", Pointer: "/personal_objects",
		Detail: fmt.Sprintf("personal objects stay shared into %s, outside the organization's guards: %d", scope, personal),
		Fix:    fmt.Sprintf("take them over with org.adopt and the scope_id %s, or end their shares", scope),
	})
}

func (s *shareSearch) findings() []finding {
	unexamined := func(detail string) {
		s.found = append(s.found, finding{
			Code: "personal-objects-unexamined", Pointer: "/personal_objects", Detail: detail,
			Fix: "as an owner of the organization, call org.adopt with each of these scopes as scope_id",
		})
	}

	if n := len(s.unlisted); n > 0 {
		const format = "personal objects may stay shared into the scopes whose shares you cannot list: %d, such as %s"
		unexamined(fmt.Sprintf(format, n, s.unlisted[0]))
	}

	if s.stopped {
		unexamined("personal objects may stay shared into further scopes, because the search has ended at its limit")
	}

	return s.found
}
