package model

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/anishathalye/porcupine"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/jepsen/history"
)

// Users is the number of users in each organization of a history.
const Users = 4

// Nobody is used instead of a user for a host that acts for itself, and for a missing successor.
const Nobody = -1

// OrgStep is the kind of call in a history of organizations.
type OrgStep string

// Calls that concern the memberships of an organization.
const (
	ReadMembers OrgStep = "read"
	Join        OrgStep = "add"
	ChangeRole  OrgStep = "change-role"
	Suspend     OrgStep = "suspend"
	Reinstate   OrgStep = "reinstate"
	Leave       OrgStep = "self-leave"
	Expel       OrgStep = "admin-remove"
	Transfer    OrgStep = "transfer-ownership"
)

// Roles in histories.
const (
	Owner  = "owner"
	Admin  = "admin"
	Member = "member"
)

var ranks = map[string]int{Owner: 4, Admin: 3, Member: 2}

// OrgInput is a call that concerns the memberships of one organization. Users are numbers from 0 to
// Users-1.
type OrgInput struct {
	Org  string  `json:"org"`
	Step OrgStep `json:"step"`
	// Actor is the user that the host acts for, or Nobody for the host itself.
	Actor int `json:"actor"`
	// User is the user to change, and Mem the id of the membership.
	User int    `json:"user"`
	Mem  string `json:"mem,omitempty"`
	// Other is the new owner, and OtherMem the id of the membership if it is given.
	Other    int    `json:"other"`
	OtherMem string `json:"other_mem,omitempty"`
	Role     string `json:"role,omitempty"`
	// AlwaysLeaves reports that the cluster is known to have the feature level from which suspended members can leave.
	AlwaysLeaves bool `json:"always_leaves,omitempty"`
}

// Seat is an active or suspended membership of a user; the zero value is none.
type Seat struct {
	ID        string `json:"id,omitempty"`
	Role      string `json:"role,omitempty"`
	Suspended bool   `json:"suspended,omitempty"`
}

func (s Seat) live() bool   { return s.Role != "" }
func (s Seat) active() bool { return s.live() && !s.Suspended }
func (s Seat) leads() bool  { return s.active() && (s.Role == Owner || s.Role == Admin) }

// some is the id of a membership created by a call with unknown outcome, until a response contains
// the id.
const some = "?"

// Founder is the membership of the creator of an organization, whose id is in the first response.
var Founder = Seat{ID: some, Role: Owner}

// names reports whether an id may identify the membership.
func (s Seat) names(id string) bool { return s.live() && (s.ID == id || s.ID == some) }

// stale reports whether an id may identify a former membership.
func (s Seat) stale(id string) bool { return s.ID != id || s.ID == some }

// OrgOutput contains the active members for a read, and the ids of new memberships for a change.
type OrgOutput struct {
	Active [Users]Seat `json:"active"`
	// Twice reports that a member was listed more than once.
	Twice    bool   `json:"twice,omitempty"`
	Mem      string `json:"mem,omitempty"`
	OtherMem string `json:"other_mem,omitempty"`
}

// seats is the state of an organization.
type seats [Users]Seat

// Org is the model of an organization: each user has at most one membership, at least one owner is
// active at any time, and only permitted users can make a change. Rejections must have a valid
// reason.
func Org(initial [Users]Seat) porcupine.Model {
	describe := func(i OrgInput, o result[OrgOutput]) string {
		if i.Step == ReadMembers {
			return fmt.Sprintf("read: %s %s", o.Outcome, seats(o.Out.Active))
		}
		return fmt.Sprintf("%d: %s %d(%s) to %d(%s) %s: %s %s", i.Actor, i.Step, i.User, tail(i.Mem), i.Other, tail(i.OtherMem), i.Role, o.Outcome, o.Code)
	}
	return machine(seats(initial), func(in OrgInput) string { return in.Org }, unlessNothing(stepOrg), describe)
}

func tail(id string) string { return id[max(0, len(id)-4):] }

func (s seats) String() string {
	var b strings.Builder
	for u, seat := range s {
		if seat.live() {
			fmt.Fprintf(&b, "%d:%s(%s)", u, seat.Role, tail(seat.ID))
			if seat.Suspended {
				b.WriteString("suspended")
			}
			b.WriteByte(' ')
		}
	}
	return b.String()
}

func stepOrg(s seats, in OrgInput, r result[OrgOutput]) (bool, seats) {
	if in.Step == ReadMembers {
		if r.Outcome != history.OK {
			return r.Outcome == history.Unknown, s
		}
		return s.shows(r.Out)
	}
	next, legal := s.after(in, r)
	return effect(s, next, legal, s.validReason(in, r.Code), r.Outcome)
}

// shows compares the active members with the result of a read, and learns unknown ids.
func (s seats) shows(out OrgOutput) (bool, seats) {
	for u, seen := range out.Active {
		seat := s[u]
		if !seat.active() {
			seat = Seat{}
		}
		if seat.ID == some && seen.ID != "" {
			seat.ID, s[u].ID = seen.ID, seen.ID
		}
		if seat != seen {
			return false, s
		}
	}
	return !out.Twice, s
}

// isOnlyOwner reports whether a user is the only active owner.
func (s seats) isOnlyOwner(user int) bool {
	for u, seat := range s {
		if u != user && seat.active() && seat.Role == Owner {
			return false
		}
	}
	return s[user].active() && s[user].Role == Owner
}

// canManage reports whether the actor can change or assign a role.
func (s seats) canManage(actor int, role string) bool {
	if actor == Nobody {
		return true
	}
	a := s[actor]
	return a.leads() && ranks[role] <= ranks[a.Role]
}

// after returns the state after a call, and whether the call is legal.
func (s seats) after(in OrgInput, r result[OrgOutput]) (next seats, legal bool) {
	next = s
	seat := s[in.User]
	self := in.Actor == in.User
	switch in.Step {
	case Join:
		next[in.User] = Seat{ID: made(r.Out.Mem), Role: in.Role}
		return next, !seat.live() && s.canManage(in.Actor, in.Role)
	case ChangeRole:
		if seat.Role != in.Role {
			next[in.User] = Seat{ID: made(r.Out.Mem), Role: in.Role}
		}
		return next, seat.active() && seat.names(in.Mem) && s.canManage(in.Actor, seat.Role) && s.canManage(in.Actor, in.Role) &&
			(seat.Role != Owner || self || in.Actor == Nobody) && (in.Role == Owner || !s.isOnlyOwner(in.User))
	case Suspend:
		next[in.User].Suspended = true
		return next, seat.active() && seat.names(in.Mem) && s.canManage(in.Actor, seat.Role) &&
			(seat.Role != Owner || self || in.Actor == Nobody) && !s.isOnlyOwner(in.User)
	case Reinstate:
		next[in.User].Suspended = false
		return next, seat.live() && seat.Suspended && seat.names(in.Mem) && s.canManage(in.Actor, seat.Role)
	case Expel:
		next[in.User] = Seat{}
		if in.Actor == Nobody {
			return next, seat.names(in.Mem) && !s.isOnlyOwner(in.User)
		}
		return next, seat.names(in.Mem) && seat.Role != Owner && !self && s.canManage(in.Actor, seat.Role)
	case Leave:
		return s.left(in)
	case Transfer:
		return s.transferred(in, r)
	}
	return next, false
}

func (s seats) left(in OrgInput) (next seats, legal bool) {
	next = s
	next[in.User] = Seat{}
	seat := s[in.User]
	legal = seat.names(in.Mem) && (in.Actor == in.User || in.Actor == Nobody)
	if in.Other == Nobody {
		return next, legal && !s.isOnlyOwner(in.User)
	}
	if next[in.Other].Role != Owner {
		next[in.Other] = Seat{ID: some, Role: Owner}
	}
	return next, legal && seat.active() && seat.Role == Owner && in.Other != in.User && s[in.Other].active()
}

func (s seats) transferred(in OrgInput, r result[OrgOutput]) (next seats, legal bool) {
	next = s
	from, to := s[in.User], s[in.Other]
	next[in.User] = Seat{ID: made(r.Out.Mem), Role: Member}
	if to.Role != Owner {
		next[in.Other] = Seat{ID: made(r.Out.OtherMem), Role: Owner}
	}
	return next, from.active() && to.active() && from.names(in.Mem) && to.names(in.OtherMem) && from.Role == Owner &&
		in.User != in.Other && (in.Actor == in.User || in.Actor == Nobody)
}

// made returns the id of a new membership, or some if it is unknown.
func made(id string) string { return cmp.Or(id, some) }

// validReason reports whether the reason for a rejected call was valid.
func (s seats) validReason(in OrgInput, code fault.Code) bool {
	seat := s[in.User]
	acting := Seat{Role: Owner}
	if in.Actor != Nobody {
		acting = s[in.Actor]
	}
	if in.Step == Leave && in.AlwaysLeaves && in.Other == Nobody && seat.Suspended && !seat.stale(in.Mem) {
		return false
	}
	switch code {
	case fault.SoleOwner:
		return s.isOnlyOwner(in.User)
	case fault.DuplicateMembership:
		return in.Step == Join && seat.live()
	case fault.RoleHierarchy:
		return in.Actor != Nobody && (seat.Role == Owner || ranks[seat.Role] > ranks[acting.Role] || ranks[in.Role] > ranks[acting.Role])
	case fault.PermissionDenied:
		return in.Actor != Nobody && (!acting.leads() || in.Step == Transfer && in.Actor != in.User)
	case fault.UseSelfLeave:
		return in.Step == Expel && in.Actor == in.User
	case fault.NotFound:
		return in.Actor != Nobody && !acting.active() || in.Step == Leave && in.Other != Nobody && !s[in.Other].active()
	case fault.MembershipNotActive:
		return seat.stale(in.Mem) || !seat.active()
	case fault.InvalidTransition:
		return in.Step == Reinstate && (seat.stale(in.Mem) || !seat.Suspended)
	case fault.FromNotActive:
		return in.Step == Transfer && (seat.stale(in.Mem) || !seat.active())
	case fault.ToNotActive:
		return in.Step == Transfer && (s[in.Other].stale(in.OtherMem) || !s[in.Other].active())
	case fault.FromNotOwner:
		return seat.Role != Owner
	}
	return false
}
