package invitation_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/guard"
	"github.com/weir-store/weir/tests/fixture/tenants"
	"github.com/weir-store/weir/tests/testkit"
)

func TestReachOfInvitations(t *testing.T) { tenants.Run(t, "testdata/access.txt") }

func TestAcceptingIdentifierHasAtMost320Bytes(t *testing.T) {
	t.Parallel()
	y := newInvitationFixture(t)
	i := y.invite(ann, invitation.CreateInput{})

	for length, want := range map[int]fault.Code{320: fault.IdentifierMismatch, 321: fault.ValidationFailed} {
		_, err := y.accept(forUser(dan), i.ID, strings.Repeat("a", length), "")
		testkit.ExpectCode(t, fmt.Sprintf("an identifier of %d bytes", length), err, want)
	}
}

func TestInvitationShowsItsIdentifierOnlyForItsDigest(t *testing.T) {
	t.Parallel()
	y := newInvitationFixture(t)
	i := y.invite(ann, invitation.CreateInput{})

	err := y.Look(func(v state.View) error {
		if _, ok := invitation.Stored(v, i.ID)(op.Digest{1}); ok {
			t.Error("got the identifier of the invitation for another digest, want none")
		}
		return nil
	})
	testkit.ExpectCode(t, "look", err, "")
}

func TestTokenForATakenIdentifierStaysOutOfTheLog(t *testing.T) {
	t.Parallel()
	y := newInvitationFixture(t)
	y.known("ed@example.com")
	i := y.invite(ann, invitation.CreateInput{Identifier: "ed@example.com"})
	entries := y.Length()

	_, err := y.accept("", i.ID, "", i.Token)
	testkit.ExpectCode(t, "accepting without an account", err, fault.IdentifierInUse)
	if got := y.Length(); got != entries {
		t.Errorf("the log has %d entries after the refusal, want %d", got, entries)
	}
}

func TestHandlerInvitesOnlyToTheSendersOrganization(t *testing.T) {
	t.Parallel()
	s := tenants.OpenScripted(t)

	in := invitation.CreateInput{ID: urn.ID(s.Names["org"]), Role: tenancy.Guest, ExpiresAt: state.MaxTime}
	testkit.ExpectCode(t, "a stranger invites", s.Execute("zoe", invitation.Create.Operation, in), fault.PermissionDenied)

	s.Play(`una scope.create {"name":"team"} team=id`)
	in.ID = urn.ID(s.Names["team"])
	testkit.ExpectCode(t, "an invitation to a scope", s.Execute("una", invitation.Create.Operation, in), fault.NotFound)
}

func TestInvitationsReportOutages(t *testing.T) {
	t.Parallel()
	y := newInvitationFixture(t)
	in := y.filled(invitation.CreateInput{})
	guard.ReportsOutages(t, y.Solo, y.tokens[ann], "invitation.create", in)

	answer := invitation.AcceptInput{ID: y.invite(ann, in).ID, Text: &in.Identifier}
	guard.ReportsOutages(t, y.Solo, y.tokens[dan], "invitation.accept", answer)
}

// A pending invitation has no user yet, which must not match a caller without an ID.
func TestHandlerShowsNoInvitationToAnAnonymousCaller(t *testing.T) {
	t.Parallel()
	s, _ := mailed(t)

	tenants.Inspect(t, s, "anonymous", func(v *op.View) {
		_, err := invitation.Get.Answer(v, invitation.Input{ID: urn.ID(s.Names["invitation"])})
		testkit.ExpectCode(t, "an anonymous caller reads the invitation", err, fault.NotFound)
	})
}
