package model

import (
	"fmt"

	"github.com/anishathalye/porcupine"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/jepsen/history"
)

// GrantStep is the kind of call in a history of grants.
type GrantStep string

// Calls that concern a user, an organization and a document of an application.
const (
	AddUser      GrantStep = "add"
	RemoveUser   GrantStep = "remove"
	SuspendOrg   GrantStep = "suspend-org"
	ReinstateOrg GrantStep = "reinstate-org"
	WriteTuple   GrantStep = "write-tuple"
	DeleteTuple  GrantStep = "delete-tuple"
	// JoinGroup and LeaveGroup add the user to a group that is a member of the organization, and
	// remove it.
	JoinGroup  GrantStep = "join-group"
	LeaveGroup GrantStep = "leave-group"
	// CheckMember checks the relationship that follows from the membership, and CheckTuple the one
	// that was written. ListMembers lists the members of the organization, and GetOrg reads the
	// organization as the user.
	CheckMember GrantStep = "check-member"
	CheckTuple  GrantStep = "check-tuple"
	ListMembers GrantStep = "list-members"
	GetOrg      GrantStep = "get-org"
)

// GrantInput is a call that concerns the grants of one user.
type GrantInput struct {
	Org  string    `json:"org"`
	Step GrantStep `json:"step"`
}

// GrantOutput contains the result: a check was allowed, a list contained the user, the organization
// was visible, or a deletion found a relationship.
type GrantOutput struct {
	Allowed bool `json:"allowed"`
}

// granted is the state of a user.
type granted struct{ member, suspended, written, inGroup bool }

// Grants is the model of a member of an organization, directly or by a group, with a relationship to
// a document. After an acknowledged revocation, no check on any node is allowed by it and no list
// contains the user; before, all are.
func Grants() porcupine.Model {
	describe := func(i GrantInput, o result[GrantOutput]) string {
		return fmt.Sprintf("%s: %s %s allowed=%v", i.Step, o.Outcome, o.Code, o.Out.Allowed)
	}
	return machine(granted{}, func(in GrantInput) string { return in.Org }, unlessNothing(stepGrants), describe)
}

func stepGrants(s granted, in GrantInput, r result[GrantOutput]) (bool, granted) {
	if allowed, asked := s.answer(in.Step); asked {
		return r.Outcome == history.Unknown || r.Outcome == history.OK && r.Out.Allowed == allowed, s
	}
	next, legal := s.after(in.Step, r)
	return effect(s, next, legal, s.validReason(in.Step, r.Code), r.Outcome)
}

// answer returns the expected result of a read or check; asked is false for a change.
func (s granted) answer(step GrantStep) (allowed, asked bool) {
	switch step {
	case CheckMember, GetOrg:
		return (s.member || s.inGroup) && !s.suspended, true
	case ListMembers:
		return s.member, true
	case CheckTuple:
		return s.written, true
	}
	return false, false
}

func (s granted) after(step GrantStep, r result[GrantOutput]) (next granted, legal bool) {
	next = s
	switch step {
	case AddUser:
		next.member = true
		return next, !s.member && !s.suspended
	case RemoveUser:
		next.member = false
		return next, true
	case JoinGroup, LeaveGroup:
		next.inGroup = step == JoinGroup
		return next, true
	case SuspendOrg:
		next.suspended = true
		return next, !s.suspended
	case ReinstateOrg:
		next.suspended = false
		return next, s.suspended
	case WriteTuple:
		next.written = true
		return next, !s.written
	case DeleteTuple:
		next.written = false
		return next, r.Outcome == history.Unknown || r.Out.Allowed == s.written
	}
	return next, false
}

// validReason reports whether the reason for a rejected call was valid.
func (s granted) validReason(step GrantStep, code fault.Code) bool {
	switch code {
	case fault.DuplicateMembership:
		return step == AddUser && s.member
	case fault.OrgNotActive:
		return step == AddUser && s.suspended
	case fault.AlreadyTerminal:
		return step == SuspendOrg && s.suspended
	case fault.InvalidTransition:
		return step == ReinstateOrg && !s.suspended
	case fault.DuplicateTuple:
		return step == WriteTuple && s.written
	case fault.NotFound:
		return step == DeleteTuple && !s.written
	}
	return false
}
