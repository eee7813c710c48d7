package apikey_test

import (
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/identity/role"
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/tests/testkit"
)

// A key that another principal created is invalid until its owner accepts it.
func TestKeysForOthersNeedAcceptance(t *testing.T) {
	r := newRing(t)
	keeper, eve := r.User("keeper"), r.User("eve")
	give := func(name string, until state.Time) {
		t.Helper()
		if _, err := identity.GiveRole.Call(t.Context(), r.Admin(), identity.GiveRoleInput{ID: "keeper", Name: name, ExpiresAt: until}); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := role.Create.Call(t.Context(), r.Admin(), role.CreateInput{Name: "keys", Permissions: []op.Permission{op.ManageKeys}}); err != nil {
		t.Fatal(err)
	}
	give("keys", 0)
	issue := func() apikey.Issued {
		t.Helper()
		out, err := apikey.Issue.Call(t.Context(), keeper, apikey.IssueInput{Name: "backup", Scopes: []keyscope.Scope{"principal.read"}, Owner: "alice"})
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	made := issue()
	if made.Status != apikey.StatusPending || made.OfferedBy != "keeper" || r.opens(*made.Token) {
		t.Errorf("created with apikey.manage: %+v", made)
	}
	accept := func(as op.Runner, want fault.Code) {
		t.Helper()
		out, err := apikey.Accept.Call(t.Context(), as, apikey.AcceptInput{ID: made.ID})
		switch {
		case want != "" && !fault.Is(err, want), want == "" && err != nil:
			t.Errorf("accepted: %v, want %q", err, want)
		case want == "" && (out.Status != apikey.StatusActive || out.OfferedBy != ""):
			t.Errorf("accepted: %+v", out)
		}
	}
	accept(eve, fault.NotFound)
	accept(keeper, fault.NotFound)
	accept(r.Admin(), fault.PermissionDenied)
	accept(r.As(r.alice), "")
	accept(r.As(r.alice), "")
	if !r.opens(*made.Token) {
		t.Error("an accepted key is rejected")
	}

	// The same applies to temporary cluster administrators.
	give(role.Admin, state.Time(r.Clock.Now().Add(time.Hour).UnixMicro()))
	out, err := apikey.Create.Call(t.Context(), keeper, apikey.CreateInput{PrincipalID: "alice", Name: "mine"})
	if err != nil || out.Key.Status != apikey.StatusPending || r.opens(out.Token) {
		t.Errorf("made by an administrator for a time: %+v, %v", out.Key, err)
	}
	if _, err := apikey.Rotate.Call(t.Context(), r.As(r.alice), apikey.RotateInput{ID: out.Key.ID}); !fault.Is(err, fault.PreconditionFailed) {
		t.Errorf("a pending key was rotated: %v", err)
	}
	if _, err := apikey.Rotate.Call(t.Context(), keeper, apikey.RotateInput{ID: made.ID}); !fault.Is(err, fault.PermissionDenied) {
		t.Errorf("an administrator for a time rotated the key of another principal: %v", err)
	}
	made = issue()
	if _, err := apikey.Archive.Call(t.Context(), r.As(r.alice), apikey.ArchiveInput{ID: made.ID}); err != nil {
		t.Errorf("a pending key was not revoked: %v", err)
	}
	accept(r.As(r.alice), fault.PreconditionFailed)
	if r.opens(*made.Token) {
		t.Error("a revoked pending key is accepted")
	}
	r.Verify()
}

// Older nodes do not support pending keys.
func TestNoPendingKeysDuringUpgrade(t *testing.T) {
	s := testkit.At(t, 4)
	s.User("alice")
	keeper := s.User("keeper")
	if _, err := role.Create.Call(t.Context(), s.Admin(), role.CreateInput{Name: "keys", Permissions: []op.Permission{op.ManageKeys}}); err != nil {
		t.Fatal(err)
	}
	if _, err := identity.GiveRole.Call(t.Context(), s.Admin(), identity.GiveRoleInput{ID: "keeper", Name: "keys"}); err != nil {
		t.Fatal(err)
	}
	out, err := apikey.Issue.Call(t.Context(), keeper, apikey.IssueInput{Name: "backup", Owner: "alice", Scopes: []keyscope.Scope{"principal.read"}})
	if err != nil || out.Status != apikey.StatusActive {
		t.Errorf("%+v, %v", out, err)
	}
}

// A temporary key cannot create one that lasts longer.
func TestKeysMakeNoneThatLastLonger(t *testing.T) {
	r := newRing(t)
	soon := state.Time(r.Clock.Now().Add(time.Hour).UnixMicro())
	short := r.must(r.alice, apikey.CreateInput{ExpiresAt: soon})
	for _, wanted := range []state.Time{0, soon - 1, soon + 1} {
		want := soon
		if wanted == soon-1 {
			want = wanted
		}
		if got := r.must(short.Token, apikey.CreateInput{ExpiresAt: wanted}).Key.ExpiresAt; got != want {
			t.Errorf("wanted until %d, lasts until %d", wanted, got)
		}
	}
	out, err := apikey.Issue.Call(t.Context(), r.As(short.Token), apikey.IssueInput{Name: "long", Scopes: []keyscope.Scope{"object.read"}})
	if err != nil || *out.ExpiresAt != soon {
		t.Errorf("%+v, %v", out, err)
	}

	long := r.must(r.alice, apikey.CreateInput{}).Key.ID
	if _, err := apikey.Rotate.Call(t.Context(), r.As(short.Token), apikey.RotateInput{ID: long}); !fault.Is(err, fault.PermissionDenied) {
		t.Errorf("it got the secret of one that lasts: %v", err)
	}
	if _, err := apikey.Rotate.Call(t.Context(), r.As(short.Token), apikey.RotateInput{ID: short.Key.ID}); err != nil {
		t.Errorf("it got no other secret of its own: %v", err)
	}
}
