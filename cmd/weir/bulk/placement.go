package bulk

import (
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/transport/wire"
)

// placement is the owner and the scope that a row names. The rows of one call share it.
type placement struct{ owner, scope urn.ID }

// byPlacement groups rows by their owner and scope, in the order of their first rows.
func byPlacement(rows []*row) (groups [][]*row) {
	positions := map[placement]int{}
	for _, r := range rows {
		at, found := positions[r.placement]
		if !found {
			at, positions[r.placement] = len(groups), len(groups)
			groups = append(groups, nil)
		}
		groups[at] = append(groups[at], r)
	}
	return groups
}

// keyOrder keeps the rows with one key in the order of the file, which the calls of a round would change if the rows
// have different placements.
type keyOrder struct {
	// isKeyUnknown reports whether any two rows can have the same key.
	isKeyUnknown bool
	admitted     map[string]placement
	held         map[string]bool
}

func newKeyOrder(isKeyUnknown bool) *keyOrder {
	return &keyOrder{isKeyUnknown: isKeyUnknown, admitted: map[string]placement{}, held: map[string]bool{}}
}

// isHeld reports whether an earlier row with the key of a row waits for the next round.
func (o *keyOrder) isHeld(r *row) bool { return o.held[r.key] }

// admit reports whether a row can be in the round.
func (o *keyOrder) admit(r *row) bool {
	if r.key == "" && !o.isKeyUnknown {
		return true
	}

	if earlier, found := o.admitted[r.key]; found && earlier != r.placement {
		o.held[r.key] = true
		return false
	}

	o.admitted[r.key] = r.placement

	return true
}

// refusesPlacement reports whether a call has failed for its owner or scope, so that calls with other ones can succeed.
func (s *sender) refusesPlacement(f *fault.Fault) bool {
	if f == nil || s.options.links.owner == "" && s.options.links.scope == "" {
		return false
	}
	if f.Code == fault.PermissionDenied { // the caller is not a host, or the owner may not share into the scope
		return !slices.ContainsFunc(f.Items, func(item fault.Item) bool { return item.Header == wire.HeaderActAs })
	}
	return slices.Contains([]fault.Code{fault.NotFound, fault.InvalidIDType, fault.PrincipalInactive, fault.ScopeFrozen, fault.OrgNotActive}, f.Code)
}

// refusal returns the error of the rows whose placement is refused.
func (p placement) refusal(f *fault.Fault) string {
	switch {
	case f.Code == fault.PrincipalInactive:
		return fmt.Sprintf("the owner %s is not active; resume the user for the import", p.owner)
	case p.scope == "":
		return f.Detail
	case p.owner == "":
		return fmt.Sprintf("cannot be shared into %s: %s", p.scope, f.Detail)
	case f.Code == fault.NotFound:
		return fmt.Sprintf("the owner %s cannot share it into %s; check the ID of the scope, and that the owner is its member", p.owner, p.scope)
	}
	return fmt.Sprintf("the owner %s cannot share it into %s: %s", p.owner, p.scope, f.Detail)
}
