package invitation_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// TestDeclineAndRevoke checks who can decline and who can revoke an invitation.
func TestDeclineAndRevoke(t *testing.T) {
	rows := []struct {
		name            string
		as              any
		token           string
		decline, revoke fault.Code
		by              urn.ID
	}{
		{"the invitee", "known", "", "", fault.PermissionDenied, "known"},
		{"a host for the invitee", actor{host, "known"}, "", "", fault.PermissionDenied, "known"},
		{"a user with the token", eve, "right", "", fault.NotFound, eve},
		{"a user with another token", eve, "wrong", fault.NotFound, fault.NotFound, ""},
		{"an outsider", eve, "", fault.NotFound, fault.NotFound, ""},
		{"a member", cyd, "", fault.NotFound, fault.NotFound, ""},
		{"the owner", ann, "", fault.PermissionDenied, "", ann},
		{"the inviter", bea, "", fault.PermissionDenied, "", bea},
		{"a host", host, "", "", "", host},
		{"anonymous with the token", "", "right", "", fault.APIKeyInvalid, ""},
		{"anonymous with another token", "", "wrong", fault.PermissionDenied, fault.APIKeyInvalid, ""},
		{"anonymous", "", "", fault.PermissionDenied, fault.APIKeyInvalid, ""},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			y := newInvitationFixture(t)
			known := y.known("dan@example.com")
			if row.as == any("known") {
				row.as = known
			}
			if row.as == any(actor{host, "known"}) {
				row.as = forUser(known)
			}
			if row.by == "known" {
				row.by = known
			}
			one := y.invite(bea, invitation.CreateInput{Identifier: "Dan@example.com"})
			in := invitation.DeclineInput{ID: one.ID}
			switch row.token {
			case "right":
				in.Token = &one.Token
			case "wrong":
				in.Token = new(strings.Repeat("A", 43))
			}
			got, err := doAs(y, row.as, invitation.Decline, in)
			if c := testkit.CodeOf(t, err); c != row.decline {
				t.Errorf("decline: %q, want %q (%v)", c, row.decline, err)
			}
			if err == nil {
				by := row.by
				if by == host {
					by = ""
				}
				if (by == "") != (got.TerminalBy == nil) || by != "" && *got.TerminalBy != by || got.Status != "declined" {
					t.Errorf("declined as %+v", got)
				}
				if _, err := doAs(y, row.as, invitation.Decline, in); testkit.CodeOf(t, err) != fault.InvitationNotPending {
					t.Errorf("again: %v", err)
				}
			}
			two := y.invite(bea, invitation.CreateInput{Identifier: "dan@example.com"})
			got, err = doAs(y, row.as, invitation.Revoke, invitation.Input{ID: two.ID})
			if c := testkit.CodeOf(t, err); c != row.revoke {
				t.Errorf("revoke: %q, want %q (%v)", c, row.revoke, err)
			}
			if err == nil {
				if got.Status != "revoked" || *got.TerminalBy != row.by {
					t.Errorf("revoked as %+v", got)
				}
				if _, err := doAs(y, row.as, invitation.Revoke, invitation.Input{ID: two.ID}); testkit.CodeOf(t, err) != fault.InvitationNotPending {
					t.Errorf("again: %v", err)
				}
			}
			y.Verify()
		})
	}
}

// TestGet checks who can see an invitation.
func TestGet(t *testing.T) {
	y := newInvitationFixture(t)
	known := y.known("dan@example.com")
	i := y.invite(bea, invitation.CreateInput{})
	for _, row := range []struct {
		as         any
		one, lists fault.Code
	}{
		{ann, "", ""},
		{bea, "", ""},
		{host, "", ""},
		{chef, "", ""},
		{known, "", fault.NotFound},
		{forUser(known), "", fault.NotFound},
		{cyd, fault.NotFound, fault.PermissionDenied},
		{eve, fault.NotFound, fault.NotFound},
		{tool, fault.NotFound, fault.NotFound},
	} {
		if _, err := doAs(y, row.as, invitation.Get, invitation.Input{ID: i.ID}); testkit.CodeOf(t, err) != row.one {
			t.Errorf("%v gets it: %v", row.as, err)
		}
		if _, err := doAs(y, row.as, invitation.List, invitation.ListInput{ID: y.org}); testkit.CodeOf(t, err) != row.lists {
			t.Errorf("%v lists: %v", row.as, err)
		}
	}
}

// An invitation to the identifier of an existing user does not create another user.
func TestIdentifierInUse(t *testing.T) {
	y := newInvitationFixture(t)
	known := y.known("Dan@Example.com")
	i := y.invite(ann, invitation.CreateInput{Identifier: "dan@example.com"})
	for _, who := range []any{host, ""} {
		if _, err := y.accept(who, i.ID, "", i.Token); testkit.CodeOf(t, err) != fault.IdentifierInUse {
			t.Errorf("as %v: %v", who, err)
		}
	}
	// The existing user can accept, in any spelling.
	if _, err := y.accept(known, i.ID, "DAN@Example.com", ""); err != nil {
		t.Errorf("the user who has it: %v", err)
	}
	mustAs(y, "root", identity.Archive, identity.ArchiveInput{ID: known})
	next := y.invite(ann, invitation.CreateInput{Identifier: "dan@example.com"})
	if _, err := y.accept("", next.ID, "", next.Token); err != nil {
		t.Errorf("once its user is archived: %v", err)
	}
	y.Verify()
}
