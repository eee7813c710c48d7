package invitation

import (
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// A command revokes at most maxCascade invitations of a sender who can no longer invite, and
// checks at most maxLooked pending ones. The others are reported as revoked too, because
// readers derive the status.
const (
	maxRevoked = 200
	maxScanned = 1000
)

// senderMembership returns the membership by which a principal invites to a role: its own, unless only the membership
// of one of its groups permits the invitation.
func senderMembership(v state.View, org *tenancy.Header, principal urn.ID, role tenancy.Role, at state.Time) (*tenancy.Membership, bool) {
	own, ok := tenancy.Current(v, org, principal, at)
	if ok && own.Status == tenancy.StatusActive && canInvite(own.Role, role) {
		return own, true
	}
	for _, group := range tenancy.GroupsIn(v, org.ID, principal, at) {
		if m, in := tenancy.Current(v, org, group, at); in && m.Role == tenancy.Admin {
			return m, true
		}
	}
	return own, ok
}

// RevokeOfMember revokes the invitations that a member can no longer send after it has left, was removed or got a lower role.
func RevokeOfMember(tx *op.Tx, org, principal urn.ID) error {
	revokeLost(tx, state.Key(key.InvitationInviter, string(principal), org))
	return nil
}

// RevokeOfArchived revokes the invitations of an archived principal.
func RevokeOfArchived(tx *op.Tx, in identity.ArchiveInput) error {
	revokeLost(tx, state.Key(key.InvitationInviter, string(in.ID)))
	return nil
}

// revokeLost revokes the pending invitations of a sender who can no longer send them, on behalf
// of the caller.
func revokeLost(tx *op.Tx, sent key.Key) {
	var lost []*Row
	var ends []end
	looked := 0
	orgs := map[urn.ID]*tenancy.Header{}
	for r := range byInviter.Scan(tx, state.Range{Prefix: sent}) {
		org, known := orgs[r.OrgID]
		if !known {
			org, _ = tenancy.Find(tx, r.OrgID)
			orgs[r.OrgID] = org
		}
		e := r.ended(tx, org, tx.Time())
		looked++
		if e.status != StatusRevoked {
			if looked >= maxScanned {
				break
			}
			continue
		}
		if e.at >= tx.Time() { // it ends because of this command
			e = revokedByCaller(tx)
		}
		lost, ends = append(lost, r), append(ends, e)
		if looked >= maxScanned || len(lost) >= maxRevoked {
			break
		}
	}
	for i, r := range lost {
		r.finish(tx, actionRevoke, ends[i])
	}
}

// stayRows are rows of a sender's stay: those whose role cannot invite to some role, in order, and the last one.
type stayRows struct {
	unable []*tenancy.Membership
	last   *tenancy.Membership
}

// stayKey is the question for the stayRows of the stay that begins with root.
type stayKey struct {
	root urn.ID
	role tenancy.Role
}

// rowsAfter returns stayRows that include those after a membership. A command reads the whole stay, once for all invitations.
func rowsAfter(v state.View, sent *tenancy.Membership, role tenancy.Role) stayRows {
	return state.OncePerCommand(v, stayKey{sent.Root, role}, func(v state.View) stayRows {
		start := sent.ID
		if state.InCommand(v) {
			start = sent.Root
		}
		var found stayRows
		found.last, _ = tenancy.FindMembership(v, start)
		for m := range state.ChargeLeftovers(v, tenancy.History(v, sent.ScopeID, sent.PrincipalID, start).Each) {
			if m.Root != sent.Root {
				break
			}
			if !canInvite(m.Role, role) {
				found.unable = append(found.unable, m)
			}
			found.last = m
		}
		return found
	})
}
