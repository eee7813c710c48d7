package tenancy

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

var guestRefused = fault.Kind{
	Name: "guest-cannot-create", Code: fault.PermissionDenied,
	Detail: "guests cannot add objects to this organization; ask for the role editor in one of its scopes, or send the header Weir-Org: none for a personal object",
}

// IsGuestRefusal reports whether CheckGuest has returned an error.
func IsGuestRefusal(err error) bool { return guestRefused.Matches(err) }

// RestrictsGuests reports whether an organization, which may be empty, has turned guests_create off. It is an objects.Check.Applies.
func RestrictsGuests(v state.View, _ string, org urn.ID) bool {
	if org == "" {
		return false
	}
	h, ok := Find(v, org)
	return ok && h.RestrictsGuests
}

// CheckGuestChange is CheckGuest as a check of objects that are created in an organization or enter it, and of new files.
func CheckGuestChange(tx *op.Tx, c *objects.Mutation) error {
	if c.After.IsFile() {
		return CheckGuestFile(tx.View(), c.After)
	}
	return CheckGuest(tx.View(), c.After.OrgID, c.After.HomeID)
}

// CheckGuestFile is CheckGuest for a new file of an object. It applies only to the caller's own objects: the right to change
// another one was given by a principal that could have added the file itself.
func CheckGuestFile(v *op.View, object *objects.Header) error {
	if object.OwnerID != v.Caller.ID {
		return nil
	}
	return CheckGuest(v, object.OrgID, object.HomeID)
}

// CheckGuest returns an error if an organization does not let the caller add objects, because it is a guest. An object with a home
// passes, since it needs the write level in that environment.
func CheckGuest(v *op.View, org, home urn.ID) error {
	if org == "" || home != "" {
		return nil
	}
	h, ok := Find(v.Now, org)
	if !ok || !h.RestrictsGuests || !isPassiveGuest(v.Now, h, v.Caller.ID, v.Time) {
		return nil
	}
	return &op.AccessDenied{Fault: guestRefused.New(), Action: "create", Target: op.Scope(org), Decision: op.Decision{Visible: true}}
}

// OverseesObject reports whether the caller owns the organization of an object whose owner is a guest or not an active member.
func OverseesObject(v *op.View, object urn.ID) bool {
	h := state.OrZero(objects.Find(v.Now, object))
	org, ok := Find(v.Now, h.OrgID)
	if !ok || !org.Shares() || !v.InOrg(op.Object(object)) {
		return false
	}
	if _, role, _ := OrgRank(v.Now, org, v.Caller.ID, v.Time); role != Owner {
		return false
	}
	_, role, active := OrgRank(v.Now, org, h.OwnerID, v.Time)
	return role == Guest || !active
}

// passiveGuestKey is the question of isPassiveGuest.
type passiveGuestKey struct {
	org, principal urn.ID
	at             state.Time
}

// isPassiveGuest reports whether a principal is a user with no role above guest in an organization, and without the write level in
// any of its scopes. Service accounts and plugins are guests only so that they can join scopes.
func isPassiveGuest(v state.View, org *Header, principal urn.ID, at state.Time) bool {
	return state.OncePerCommand(v, passiveGuestKey{org.ID, principal, at}, func(v state.View) bool {
		if _, role, _ := OrgRank(v, org, principal, at); role.exceeds(Guest) {
			return false
		}
		p, ok := identity.Find(v, principal)
		return ok && p.Kind == identity.KindUser && !writesBelow(v, org, principal, at)
	})
}

// writesBelow reports whether a principal has the write level in a scope below an organization. Environments do not count, since every
// member can create one and choose its editors.
func writesBelow(v state.View, org *Header, principal urn.ID, at state.Time) bool {
	subject := SubjectOf(v, principal)
	held, _ := subject.Reaching(v, slices.Values([]urn.ID{org.ID}), nil)
	for _, m := range held {
		if m.InEnvironment || m.Role.OnScope() < op.Write || !m.Live(at) || !m.Reaches(org.ID) {
			continue
		}
		state.Charge(v, state.RecordWork)
		scope, ok := Find(v, m.ScopeID)
		if ok && scope.Status() == StatusActive && m.EffectiveIn(v, scope, at).Status == StatusActive {
			return true
		}
	}
	return false
}
