package model

import (
	"fmt"

	"github.com/anishathalye/porcupine"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/jepsen/history"
)

// OnceStep is the kind of call in a history of items that only one caller can win.
type OnceStep string

// Calls that concern an invitation, a one-time share link, and a slug.
const (
	Look    OnceStep = "get"
	Accept  OnceStep = "accept"
	Decline OnceStep = "decline"
	Revoke  OnceStep = "revoke"
	Verify  OnceStep = "verify"
	// Take assigns the slug to an existing organization, Found to a new one. Drop releases it, and
	// Dissolve ends the organization.
	Take     OnceStep = "take"
	Found    OnceStep = "found"
	Drop     OnceStep = "drop"
	Dissolve OnceStep = "dissolve"
)

// OnceInput is a call that concerns one item. The field Who is the accepting user, or the organization for a
// slug.
type OnceInput struct {
	Thing string   `json:"thing"`
	Step  OnceStep `json:"step"`
	Who   string   `json:"who,omitempty"`
}

// OnceOutput is the state in the response: the status of an invitation with the accepting user, the
// status of a share link, or whether the organization has the slug.
type OnceOutput struct {
	State string `json:"state"`
}

// Pending is the initial state.
const Pending = "pending"

// AcceptedBy is the state of an invitation that a user has accepted.
func AcceptedBy(by string) string { return "accepted by " + by }

// Further states of invitations and share links.
const (
	Declined = "declined"
	Revoked  = "revoked"
	Consumed = "consumed"
)

// once returns the model of an item whose state is a string.
func once(initial string, step func(s string, in OnceInput, r result[OnceOutput]) (bool, string)) porcupine.Model {
	describe := func(i OnceInput, o result[OnceOutput]) string {
		return fmt.Sprintf("%s %s: %s %s %s", i.Step, i.Who, o.Outcome, o.Code, o.Out.State)
	}
	return machine(initial, func(in OnceInput) string { return in.Thing }, unlessNothing(step), describe)
}

// effect returns the next state for the outcome of a call that must succeed if it is legal, and
// otherwise be rejected for a valid reason.
func effect[S any](s, next S, legal, reason bool, outcome history.Outcome) (bool, S) {
	switch {
	case outcome == history.OK:
		return legal, next
	case outcome == history.Refused:
		return reason, s
	case legal: // unknown
		return true, next
	}
	return true, s
}

// seen compares a read with the state.
func seen(s string, r result[OnceOutput]) (bool, string) {
	return r.Outcome == history.Unknown || r.Outcome == history.OK && r.Out.State == s, s
}

// Invitation is the model of an invitation, which can be accepted, declined or revoked once.
func Invitation() porcupine.Model {
	return once(Pending, func(s string, in OnceInput, r result[OnceOutput]) (bool, string) {
		next := map[OnceStep]string{Accept: AcceptedBy(in.Who), Decline: Declined, Revoke: Revoked}[in.Step]
		if next == "" {
			return seen(s, r)
		}
		return effect(s, next, s == Pending, s != Pending && r.Code == fault.InvitationNotPending, r.Outcome)
	})
}

// Share is the model of a one-time share link. At most one verification succeeds, and none after a
// revocation. Revocations always succeed.
func Share() porcupine.Model {
	return once(Pending, func(s string, in OnceInput, r result[OnceOutput]) (bool, string) {
		switch in.Step {
		case Verify:
			return effect(s, Consumed, s == Pending, s == Consumed && r.Code == fault.ShareConsumed || s == Revoked && r.Code == fault.ShareRevoked, r.Outcome)
		case Revoke:
			return effect(s, Revoked, true, false, r.Outcome)
		}
		return seen(s, r)
	})
}

// Slug is the model of a name that at most one organization has. The state is the id of the
// organization, empty, or some for one created by a call with unknown outcome.
func Slug() porcupine.Model {
	return once("", func(s string, in OnceInput, r result[OnceOutput]) (bool, string) {
		taken := s != "" && r.Code == fault.OrgSlugConflict
		given := s
		if s == in.Who {
			given = ""
		}
		switch in.Step {
		case Found:
			return effect(s, made(r.Out.State), s == "", taken, r.Outcome)
		case Take:
			return effect(s, in.Who, s == "" || s == in.Who, taken && s != in.Who, r.Outcome)
		case Drop, Dissolve:
			return effect(s, given, true, false, r.Outcome)
		}
		has := ""
		if s == in.Who {
			has = in.Who
		}
		ok, _ := seen(has, r)
		return ok, s
	})
}
