package invitation_test

import (
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/access/offer"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// offers returns the offers to a user, from pages of one.
func (y *invitationFixture) offers(user urn.ID) (all []consent.Offer) {
	y.t.Helper()
	for in := (offer.ListInput{Paging: op.Paging{Limit: 1}}); ; {
		page := mustAs(y, user, offer.List, in)
		all = append(all, page.Items...)
		if !page.HasMore {
			return all
		}
		in.Cursor = string(page.NextCursor)
	}
}

func TestInvitationsAreOffers(t *testing.T) {
	t.Parallel()
	y := newInvitationFixture(t)
	sam := y.known("sam@example.com")
	other := mustAs(y, dan, org.Create, org.CreateInput{Name: new("Other")}).Org.ID
	y.invite(ann, invitation.CreateInput{Identifier: "sam@example.com"}) // the next one replaces it
	first := y.invite(bea, invitation.CreateInput{Identifier: "SAM@example.com", Role: tenancy.Editor})
	second := y.invite(dan, invitation.CreateInput{ID: other, Identifier: "sam@example.com"})
	y.invite(ann, invitation.CreateInput{Identifier: "tom@example.com"})

	got := y.offers(sam)
	want := []consent.Offer{
		{ID: first.ID, TargetID: y.org, OrgID: y.org, Role: "editor", OfferedBy: bea, OfferedAt: first.CreatedAt, ExpiresAt: first.ExpiresAt},
		{ID: second.ID, TargetID: other, TargetName: "Other", OrgID: other, Role: "member", OfferedBy: dan, OfferedAt: second.CreatedAt, ExpiresAt: second.ExpiresAt},
	}
	if !slices.EqualFunc(got, want, func(g, w consent.Offer) bool {
		w.Kind, w.ReceiverID, w.OfferedByName = consent.KindInvitation, sam, g.OfferedByName
		return g == w
	}) {
		t.Fatalf("got %+v\nwant %+v", got, want)
	}
	for _, who := range []urn.ID{eve, ann, bea, host} {
		for _, answer := range []op.Command[offer.Input, consent.Offer]{offer.Accept, offer.Decline} {
			if _, err := doAs(y, who, answer, offer.Input{ID: first.ID}); testkit.CodeOf(t, err) != fault.NotFound {
				t.Errorf("%s as %s: %v", answer.Name, who, err)
			}
		}
	}
	mustAs(y, sam, offer.Accept, offer.Input{ID: first.ID})
	mustAs(y, sam, offer.Decline, offer.Input{ID: second.ID})
	if a, d := y.get(first.ID), y.get(second.ID); a.Status != invitation.StatusAccepted || d.Status != invitation.StatusDeclined || *d.TerminalBy != sam {
		t.Errorf("the invitations are %+v and %+v", a, d)
	}
	mine := mustAs(y, sam, org.List, org.ListInput{Mine: true}).Items
	if len(mine) != 2 || mine[1].ID != y.org || mine[1].Role != tenancy.Editor || !*mine[1].Accepted {
		t.Errorf("the organizations are %+v", mine)
	}
	y.invite(dan, invitation.CreateInput{ID: other, Identifier: "sam@example.com"})
	y.Clock.Advance(2 * time.Hour)
	if got := y.offers(sam); len(got) > 0 {
		t.Errorf("answered and expired invitations are listed: %+v", got)
	}
	y.Verify()
}

// The sender of an invitation knows its token, so a user that the token created has not proved the address.
func TestUnverifiedAddressesGetNoOffers(t *testing.T) {
	t.Parallel()
	y := newInvitationFixture(t)
	i := y.invite(eve, invitation.CreateInput{ID: mustAs(y, eve, org.Create, org.CreateInput{}).Org.ID})
	made, err := y.accept("", i.ID, "", i.Token)
	if err != nil {
		t.Fatal(err)
	}
	user := made.Membership.UsrID
	y.key(user)
	i = y.invite(ann, invitation.CreateInput{})
	if _, err := doAs(y, user, offer.Accept, offer.Input{ID: i.ID}); testkit.CodeOf(t, err) != fault.NotFound || len(y.offers(user)) > 0 {
		t.Errorf("accept: %v, offers: %+v", err, y.offers(user))
	}
}

func TestInviteesWithAnOfferedMembership(t *testing.T) {
	t.Parallel()
	for _, row := range []struct {
		name                   string
		offered, invited, want tenancy.Role
		suspended              bool
	}{
		{"the same role", tenancy.Member, tenancy.Member, tenancy.Member, false},
		{"a higher role", tenancy.Viewer, tenancy.Admin, tenancy.Admin, false},
		{"an admin does not demote an owner", tenancy.Owner, tenancy.Guest, tenancy.Owner, false},
		{"a suspension stays", tenancy.Member, tenancy.Member, "", true},
	} {
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()
			y := newInvitationFixture(t)
			sam := y.known("sam@example.com")
			m := mustAs(y, ann, org.AddMember, org.AddMemberInput{ID: y.org, UsrID: sam, Role: row.offered})
			if *m.Accepted {
				t.Fatal("the membership is not an offer")
			}
			if row.suspended {
				if _, err := y.as(ann).Run(t.Context(), &op.Call{Op: "membership.suspend", Input: op.JSON(`{"id":"` + m.ID + `"}`)}); err != nil {
					t.Fatal(err)
				}
			}
			i := y.invite(bea, invitation.CreateInput{Identifier: "sam@example.com", Role: row.invited})
			got, err := y.accept(sam, i.ID, "sam@example.com", "")
			switch {
			case row.suspended && testkit.CodeOf(t, err) != fault.DuplicateMembership:
				t.Errorf("got %v", err)
			case row.suspended:
			case err != nil || got.Membership.Role != row.want || !*got.Membership.Accepted || len(y.offers(sam)) > 0:
				t.Errorf("got %+v, %v, with the offers %+v", got.Membership, err, y.offers(sam))
			}
			y.Verify()
		})
	}
}

func TestInvitationsOfBlockedSenders(t *testing.T) {
	t.Parallel()
	y := newInvitationFixture(t)
	const address = "sam@example.com"
	sam := y.known(address)
	mailed := func() (ok bool) {
		t.Helper()
		i := mustAs(y, forUser(ann), invitation.Create, y.filled(invitation.CreateInput{Identifier: address, Send: true}))
		err := y.Confirmed(t.Context(), func(v *op.View) error {
			_, ok = invitation.MailOf(v, &outbox.Row{Reference: mail.Invitation + " " + string(i.ID)})
			return nil
		})
		testkit.ExpectCode(t, "reading the state", err, "")
		return ok
	}
	if !mailed() {
		t.Fatal("the first invitation is not mailed")
	}
	mustAs(y, sam, offer.Decline, offer.Input{ID: y.offers(sam)[0].ID, Block: true})
	if mailed() || len(y.offers(sam)) > 0 {
		t.Error("the invitation of a blocked sender is mailed or listed")
	}
	y.invite(bea, invitation.CreateInput{Identifier: address})
	testkit.EqualText(t, len(y.offers(sam)), 1)
}
