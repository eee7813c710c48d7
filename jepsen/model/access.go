package model

import (
	"fmt"

	"github.com/anishathalye/porcupine"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/jepsen/history"
)

// AccessStep is the kind of call in an access history.
type AccessStep string

// Changes of a reader's access to an object that is shared for writing into a scope.
const (
	AddMember     AccessStep = "add-member"
	RemoveMember  AccessStep = "remove-member"
	Project       AccessStep = "project"
	Unproject     AccessStep = "unproject"
	SuspendReader AccessStep = "suspend-reader"
	ResumeReader  AccessStep = "resume-reader"
	ArchiveReader AccessStep = "archive-reader"
	RevokeKey     AccessStep = "revoke-key"
	BindRule      AccessStep = "bind-rule"
	UnbindRule    AccessStep = "unbind-rule"
	FreezeScope   AccessStep = "freeze-scope"
	UnfreezeScope AccessStep = "unfreeze-scope"
	ArchiveScope  AccessStep = "archive-scope"
	// The reader reads, updates or lists the object, or finds or counts it by a query. For CheckAccess
	// another principal checks the access of the reader.
	ReadObject   AccessStep = "read"
	WriteObject  AccessStep = "write"
	ListObjects  AccessStep = "list"
	QueryObjects AccessStep = "query"
	CountObjects AccessStep = "count"
	CheckAccess  AccessStep = "check"
)

// AccessInput is a call that concerns one reader and one object.
type AccessInput struct {
	Pair string     `json:"pair"`
	Step AccessStep `json:"step"`
}

// AccessOutput reports whether a call or check was allowed. A denial is a result, with its code in
// Why.
type AccessOutput struct {
	Allowed bool       `json:"allowed"`
	Why     fault.Code `json:"why,omitempty"`
}

// grants is the state for one reader and one object.
type grants struct {
	Member, Projected, Suspended, Gone, Keyless, Denied, Frozen, Archived bool
}

// isRejected reports whether all calls of the reader are rejected.
func (g grants) isRejected() bool { return g.Suspended || g.Gone || g.Keyless }

// hasAccess reports whether the reader has read access, even if the calls of the reader are
// rejected.
func (g grants) hasAccess() bool {
	return g.Member && g.Projected && !g.Archived && !g.Denied && !g.Suspended && !g.Gone
}

// Access is the model of an object that is shared through a scope. After an acknowledged revocation
// by member, share, key, principal, rule or scope, no later call on any node is allowed by it.
func Access() porcupine.Model {
	describe := func(i AccessInput, o result[AccessOutput]) string {
		return fmt.Sprintf("%s: %s %s allowed=%v %s", i.Step, o.Outcome, o.Code, o.Out.Allowed, o.Out.Why)
	}
	return machine(grants{}, func(in AccessInput) string { return in.Pair }, unlessNothing(stepAccess), describe)
}

func stepAccess(s grants, in AccessInput, r result[AccessOutput]) (bool, grants) {
	if legal, asked := s.answers(in.Step, r); asked {
		return legal, s
	}
	next, legal := s.after(in.Step)
	return effect(s, next, legal, s.validReason(in.Step, r.Code), r.Outcome)
}

// answers reports whether a read or check may have this result; asked is false for a change.
func (g grants) answers(step AccessStep, r result[AccessOutput]) (legal, asked bool) {
	allowed := g.hasAccess()
	switch step {
	case CheckAccess:
		return r.Outcome == history.Unknown || r.Outcome == history.OK && r.Out.Allowed == allowed, true
	case ReadObject, ListObjects, QueryObjects, CountObjects:
	case WriteObject:
		allowed = allowed && !g.Frozen
	default:
		return false, false
	}
	switch {
	case r.Outcome == history.Unknown:
		return true, true
	case r.Outcome != history.OK:
		return false, true
	case r.Out.Why == fault.APIKeyInvalid:
		return g.isRejected(), true
	}
	return !g.isRejected() && r.Out.Allowed == allowed, true
}

// after returns the state after a change, and whether the change is legal.
func (g grants) after(step AccessStep) (next grants, legal bool) {
	next = g
	open := !g.Frozen && !g.Archived
	switch step {
	case AddMember:
		next.Member = true
		return next, open && !g.Suspended && !g.Gone
	case RemoveMember:
		next.Member = false
		return next, !g.Archived || !g.Member
	case Project:
		next.Projected = true
		return next, open
	case Unproject:
		next.Projected = false
		return next, !g.Archived || !g.Projected
	case SuspendReader:
		next.Suspended = true
		return next, !g.Suspended && !g.Gone
	case ResumeReader:
		next.Suspended = false
		return next, g.Suspended && !g.Gone
	case ArchiveReader:
		next.Gone = true
		return next, !g.Gone
	case RevokeKey:
		next.Keyless = true
		return next, true
	case BindRule:
		next.Denied = true
		return next, true
	case UnbindRule:
		next.Denied = false
		return next, true
	case FreezeScope:
		next.Frozen = true
		return next, open
	case UnfreezeScope:
		next.Frozen = false
		return next, g.Frozen && !g.Archived
	case ArchiveScope:
		next.Archived = true
		return next, !g.Archived
	}
	return next, false
}

// validReason reports whether the reason for a rejected change was valid.
func (g grants) validReason(step AccessStep, code fault.Code) bool {
	switch code {
	case fault.PrincipalInactive:
		return step == AddMember && (g.Suspended || g.Gone)
	case fault.ScopeFrozen:
		return g.Frozen || g.Archived
	case fault.AlreadyTerminal:
		return g.Archived
	case fault.InvalidTransition:
		switch step {
		case SuspendReader:
			return g.Suspended || g.Gone
		case ResumeReader:
			return !g.Suspended || g.Gone
		case ArchiveReader:
			return g.Gone
		case UnfreezeScope:
			return !g.Frozen
		}
	}
	return false
}
