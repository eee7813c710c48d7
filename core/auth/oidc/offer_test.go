package oidc_test

import (
	"testing"
	"time"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/auth/demand"
	"github.com/weir-store/weir/core/auth/oidc"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// withOffer returns an organization that has offered a role to a user of the cluster's provider, and that user.
func withOffer(t *testing.T, role tenancy.Role) (organization, op.Runner, urn.ID) {
	t.Helper()
	s := configured(t, asIs)
	in, err := finish(t, s, start(t, s), authAnn)
	testkit.ExpectCode(t, "login", err, "")
	me, err := auth.Me.Call(t.Context(), s.As(in.AccessToken), auth.MeInput{})
	testkit.ExpectCode(t, "profile", err, "")
	h := newOrganization(t, s, bob)
	_, err = org.AddMember.Call(t.Context(), h.owner, org.AddMemberInput{ID: h.id, UsrID: me.ID, Role: role})
	testkit.ExpectCode(t, "offer", err, "")
	return h, s.As(in.AccessToken), me.ID
}

func wantsMembership(t *testing.T, user op.Runner, role tenancy.Role, accepted bool) {
	t.Helper()
	me, err := auth.Me.Call(t.Context(), user, auth.MeInput{})
	if err != nil || len(me.Tenants) != 1 || me.Tenants[0].Role != role || *me.Tenants[0].Accepted != accepted {
		t.Errorf("got %+v, %v; want %s, accepted: %t", me.Tenants, err, role, accepted)
	}
}

// The provider of an organization claims the address of a user to whom the organization has offered a membership.
func TestOffersGiveProvidersNoUser(t *testing.T) {
	t.Parallel()
	h, user, id := withOffer(t, tenancy.Viewer)
	_, me, err := h.enter(t, authAnn+"&groups=writers")
	testkit.ExpectCode(t, "login", err, "")
	if me.ID == id {
		t.Error("the provider has logged in as the user")
	}
	_, err = oidc.Logout.Call(t.Context(), h.As(""), oidc.LogoutInput{Provider: h.id, Token: "1"})
	testkit.ExpectCode(t, "logout", err, "")
	wantsMembership(t, user, tenancy.Viewer, false)
}

func TestLoginAcceptsTheOffer(t *testing.T) {
	t.Parallel()
	for _, invited := range []tenancy.Role{"", tenancy.Editor} {
		h, user, _ := withOffer(t, tenancy.Viewer)
		h.trust(t, "example.com")
		in := oidc.StartInput{Provider: h.id}
		if invited != "" {
			i, err := invitation.Create.Call(t.Context(), h.owner, invitation.CreateInput{
				ID: h.id, Identifier: "ann@example.com", Role: invited, ExpiresAt: state.Time(h.Clock.Now().Add(time.Hour).UnixMicro()),
			})
			testkit.ExpectCode(t, "invite", err, "")
			in.Invitation = i.ID
		}
		out, err := oidc.Start.Call(t.Context(), h.As(""), in)
		testkit.ExpectCode(t, "start", err, "")
		_, err = oidc.Finish.Call(t.Context(), h.As(""), oidc.FinishInput{Back: oidc.Back{Provider: h.id, State: out.State, Secret: out.Secret, Code: authAnn}})
		testkit.ExpectCode(t, "finish", err, "")
		wantsMembership(t, user, tenancy.Highest([]tenancy.Role{tenancy.Viewer, invited}), true)
		h.Verify()
	}
}

// A login policy withholds the offered role, but a login would accept it.
func TestProvidersDoNotAcceptHigherRoles(t *testing.T) {
	t.Parallel()
	h, _, _ := withOffer(t, tenancy.Owner)
	admin := h.User(authEve)
	_, err := org.AddMember.Call(t.Context(), h.Admin(), org.AddMemberInput{ID: h.id, UsrID: authEve, Role: tenancy.Admin})
	testkit.ExpectCode(t, "add an admin", err, "")
	h.owner = admin
	testkit.ExpectCode(t, "configure", h.set(t, "create"), "")
	h.trust(t, "example.com")
	_, err = admin.Run(t.Context(), &op.Call{Op: demand.RequireOf.Name, Input: op.JSON(`{"org_id":"` + h.id + `","required":true}`)})
	testkit.ExpectCode(t, "require a second factor", err, "")
	_, _, err = h.enter(t, authAnn)
	testkit.ExpectCode(t, "login", err, fault.PermissionDenied)
}
