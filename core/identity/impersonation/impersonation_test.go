package impersonation_test

import (
	"context"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/identity/impersonation"
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/tests/testkit"
)

// desk is a test store with a user, alice, and sue, who works in support and is a cluster
// administrator.
type desk struct {
	*testkit.Solo
	t *testing.T
	// support is the token of sue, and key the id of its key.
	support string
	key     urn.ID
	note    urn.ID
}

func newDesk(t *testing.T) *desk {
	t.Helper()
	d := &desk{Solo: testkit.New(t), t: t}
	d.support = d.Token("sue")
	testkit.Do(d.t, d.Admin(), identity.Permit.Call, identity.PermitInput{ID: "sue", Permission: op.Administer})
	token, f := urn.ParseToken(d.support)
	if f != nil {
		t.Fatal(f)
	}
	d.key = token.KeyID
	d.note = testkit.Do(d.t, d.User("alice"), objects.Create.Call, objects.CreateInput{Type: "note", Data: op.JSON(`{"title":"draft"}`)}).ID
	return d
}

// start starts an impersonation of alice by sue.
func (d *desk) start(mode string) under {
	d.t.Helper()
	begun := testkit.Do(d.t, d.As(d.support), impersonation.Start.Call, impersonation.StartInput{UserID: "alice", Reason: "cannot see her invoices", Mode: mode})
	return under{d.Gateway, d.support, begun.ID}
}

// under is a runner that sends requests under an impersonation.
type under struct {
	runner op.Runner
	token  string
	id     urn.ID
}

func (u under) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	c := *call
	c.Token, c.Impersonation = u.token, u.id
	return u.runner.Run(ctx, &c)
}

// Under an impersonation the caller sees the data of the user, can write if the user can,
// and is recorded in everything that it creates.
func TestActingOnBehalfOfAUser(t *testing.T) {
	d := newDesk(t)
	reader, writer := d.start(impersonation.ModeRead), d.start(impersonation.ModeWrite)
	if me := testkit.Do(d.t, reader, identity.Me.Call, identity.MeInput{}); me.ID != "alice" {
		t.Errorf("calls are made as %s", me.ID)
	}
	testkit.Do(d.t, reader, objects.Get.Call, objects.GetInput{ID: d.note})
	in := objects.CreateInput{Type: "note", Data: op.JSON(`{}`)}
	if _, err := objects.Create.Call(t.Context(), reader, in); !fault.Is(err, fault.PermissionDenied) {
		t.Errorf("to write under an impersonation that reads: %v", err)
	}
	made := testkit.Do(d.t, writer, objects.Create.Call, in)
	if made.OwnerID != "alice" || made.CreatedBy != "sue" || made.OnBehalfOf != "alice" {
		t.Errorf("created: %+v", made)
	}
	if v := testkit.Do(d.t, reader, objects.GetVersion.Call, objects.VersionInput{ID: made.ID, Version: 1}); v.CreatedBy != "sue" || v.OnBehalfOf != "alice" {
		t.Errorf("written: %+v", v)
	}
	if _, err := objects.Get.Call(t.Context(), d.As(d.support), objects.GetInput{ID: made.ID}); !fault.Is(err, fault.NotFound) {
		t.Errorf("what she created belongs to the user, and she sees it: %v", err)
	}
}

// All requests under an impersonation are recorded before the response, and the user can
// read the entries.
func TestUserReadsEntriesOfImpersonation(t *testing.T) {
	d := newDesk(t)
	before := d.Length()
	u := d.start(impersonation.ModeWrite)
	testkit.Do(d.t, u, identity.Me.Call, identity.MeInput{})
	testkit.Do(d.t, u, objects.Get.Call, objects.GetInput{ID: d.note})
	testkit.Do(d.t, u, objects.Update.Call, objects.UpdateInput{ID: d.note, Data: op.JSON(`{"title":"final"}`)})
	if _, err := apikey.Mine.Call(t.Context(), u, apikey.MineInput{}); !fault.Is(err, fault.PermissionDenied) {
		t.Errorf("keys: %v", err)
	}
	if _, err := apikey.Issue.Call(t.Context(), u, apikey.IssueInput{Name: "x", Scopes: []keyscope.Scope{"*.*"}}); !fault.Is(err, fault.PermissionDenied) {
		t.Errorf("a key: %v", err)
	}
	if d.Length() < before+5 {
		t.Errorf("the calls took %d entries", d.Length()-before)
	}
	testkit.Do(d.t, u, impersonation.Stop.Call, impersonation.StopInput{})
	d.Close() // which commits pending denials
	alice := testkit.Do(d.t, d.Admin(), apikey.Create.Call, apikey.CreateInput{PrincipalID: "alice", Name: "second"}).Token
	var got []string
	for _, e := range testkit.Do(d.t, d.As(alice), audit.Entries.Call, audit.EntriesInput{}).Items {
		if e.ActorID != "sue" {
			continue
		}
		var facts map[string]any
		if err := json.Unmarshal(e.Metadata, &facts); err != nil {
			t.Fatal(err)
		}
		if facts["on_behalf_of"] != "alice" || facts["impersonation_id"] != string(u.id) || e.CredentialID != d.key {
			t.Errorf("%s says %s of %s", e.Operation, e.Metadata, e.CredentialID)
		}
		got = append(got, e.Operation+" "+e.Action+" "+e.Outcome)
	}
	want := []string{
		"impersonation.start admin.impersonation.started ok", "principal.me read ok", "object.get read ok", "object.update update ok",
		"key.issue admin.impersonation.denied denied", "impersonation.stop admin.impersonation.stopped ok", "key.mine admin.impersonation.denied denied",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	d.Verify()
}

// apply applies a command that was accepted under an impersonation.
func (d *desk) apply(u under) error {
	d.t.Helper()
	_, refused := d.Judge(&entry.Command{
		Actor: "sue", Credential: d.key, Impersonation: u.id,
		Items: []entry.Item{{Op: objects.Create.Name, Schema: objects.Create.Schema, Input: []byte(`{"data":{},"type":"note"}`)}},
	})
	if refused != nil {
		return refused
	}
	return nil
}

// noted checks the recorded end of an impersonation and its reason. The leader records
// expirations, and only once.
func (d *desk) noted(u under, reason string) {
	d.t.Helper()
	shown := testkit.Do(d.t, d.Admin(), impersonation.Get.Call, impersonation.GetInput{ID: u.id})
	if shown.Active || shown.EndReason != reason {
		d.t.Errorf("shown: %+v", shown)
	}
	for _, want := range []bool{shown.EndedBy == "" || shown.EndedBy == op.System, false} {
		if n := d.RunDeadlines("impersonation"); (n > 0) != want {
			d.t.Errorf("%d are due, want any: %v", n, want)
		}
	}
	stopped := testkit.Do(d.t, d.Admin(), audit.Entries.Call, audit.EntriesInput{Filter: audit.Filter{Action: "admin.impersonation.stopped"}}).Items
	if len(stopped) != 1 || !strings.Contains(string(stopped[0].Metadata), reason) {
		d.t.Errorf("the trail says %+v", stopped)
	}
}

// When an impersonation ends, reads are rejected, and so are commands that were accepted
// before but not applied yet. It cannot be resumed.
func TestImpersonationsEnd(t *testing.T) {
	for _, row := range []struct {
		name   string
		end    func(d *desk, u under)
		want   fault.Code
		reason string
	}{
		{"by hand", func(d *desk, u under) {
			testkit.Do(d.t, d.As(d.support), impersonation.Revoke.Call, impersonation.RevokeInput{ID: u.id})
		}, fault.ImpersonationEnded, "manual"},
		{"from within", func(d *desk, u under) { testkit.Do(d.t, u, impersonation.Stop.Call, impersonation.StopInput{}) }, fault.ImpersonationEnded, "manual"},
		{"all of them", func(d *desk, _ under) {
			testkit.Do(d.t, d.As(d.support), impersonation.Stop.Call, impersonation.StopInput{})
		}, fault.ImpersonationEnded, "manual"},
		{"by an administrator", func(d *desk, u under) {
			testkit.Do(d.t, d.Admin(), impersonation.Revoke.Call, impersonation.RevokeInput{ID: u.id})
		}, fault.ImpersonationEnded, "admin_revoked"},
		{"by time", func(d *desk, _ under) { d.Clock.Advance(15 * time.Minute) }, fault.ImpersonationEnded, "expired"},
		{"the user is suspended, and resumed", func(d *desk, _ under) {
			testkit.Do(d.t, d.Admin(), identity.Suspend.Call, identity.LifecycleInput{ID: "alice"})
			testkit.Do(d.t, d.Admin(), identity.Resume.Call, identity.LifecycleInput{ID: "alice"})
		}, fault.ImpersonationEnded, "target_revoked"},
		{"the actor is suspended, and resumed", func(d *desk, _ under) {
			testkit.Do(d.t, d.Admin(), identity.Suspend.Call, identity.LifecycleInput{ID: "sue"})
			testkit.Do(d.t, d.Admin(), identity.Resume.Call, identity.LifecycleInput{ID: "sue"})
		}, fault.ImpersonationEnded, "actor_revoked"},
		{"the actor loses the permission, and gets it back", func(d *desk, _ under) {
			testkit.Do(d.t, d.Admin(), identity.Forbid.Call, identity.ForbidInput{ID: "sue", Permission: op.Administer})
			testkit.Do(d.t, d.Admin(), identity.Permit.Call, identity.PermitInput{ID: "sue", Permission: op.Administer})
		}, fault.ImpersonationEnded, "actor_revoked"},
		{"the actor loses a role, and gets it back", func(d *desk, _ under) {
			role := identity.GiveRoleInput{ID: "sue", Name: "auditor"}
			testkit.Do(d.t, d.Admin(), identity.GiveRole.Call, role)
			testkit.Do(d.t, d.Admin(), identity.RevokeRole.Call, identity.RevokeRoleInput{ID: "sue", Name: "auditor"})
			testkit.Do(d.t, d.Admin(), identity.GiveRole.Call, role)
		}, fault.ImpersonationEnded, "actor_revoked"},
		{"the cluster is restored", func(d *desk, _ under) {
			d.System(audit.Begin.Operation, audit.BeginInput{Incarnation: 2, Backup: "b", Digest: strings.Repeat("0", 64), Revision: 1})
		}, fault.ImpersonationEnded, "actor_revoked"},
		{"the actor's key is revoked", func(d *desk, _ under) {
			testkit.Do(d.t, d.Admin(), apikey.Revoke.Call, apikey.RevokeInput{ID: d.key})
		}, fault.APIKeyInvalid, "actor_revoked"},
	} {
		t.Run(row.name, func(t *testing.T) {
			d := newDesk(t)
			u := d.start(impersonation.ModeWrite)
			if err := d.apply(u); err != nil {
				t.Fatal(err)
			}
			row.end(d, u)
			if err := d.apply(u); !fault.Is(err, row.want) {
				t.Errorf("apply: %v", err)
			}
			_, err := objects.Get.Call(t.Context(), u, objects.GetInput{ID: d.note})
			if !fault.Is(err, row.want) {
				t.Errorf("read: %v", err)
			}
			d.noted(u, row.reason)
			d.Verify()
		})
	}
}

// An impersonation is valid only for the principal that started it, with the same key.
func TestAnImpersonationIsOfOneKey(t *testing.T) {
	d := newDesk(t)
	u := d.start(impersonation.ModeRead)
	second := testkit.Do(d.t, d.As(d.support), apikey.Create.Call, apikey.CreateInput{PrincipalID: "sue", Name: "second"}).Token
	for name, token := range map[string]string{"another": d.Token("eve"), "an administrator": d.Root, "another key": second} {
		if _, err := identity.Me.Call(t.Context(), under{d.Gateway, token, u.id}, identity.MeInput{}); !fault.Is(err, fault.ImpersonationEnded) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := impersonation.Start.Call(t.Context(), u, impersonation.StartInput{UserID: "eve", Reason: "one more reason"}); !fault.Is(err, fault.PreconditionFailed) {
		t.Errorf("from within: %v", err)
	}
	host := d.Host("shop")
	call := op.Call{Op: identity.Me.Name, Input: op.JSON(`{}`), Token: host, ActAs: "sue", Impersonation: u.id}
	if _, err := d.Run(t.Context(), &call); !fault.Is(err, fault.ImpersonationEnded) {
		t.Errorf("a host for its actor: %v", err)
	}
}

// The number of concurrent impersonations is limited, so that the entry that removes the
// caller's permissions has room for all of them.
func TestImpersonationsAreBounded(t *testing.T) {
	d := newDesk(t)
	for range 20 {
		d.start(impersonation.ModeRead)
	}
	again := impersonation.StartInput{UserID: "alice", Reason: "cannot see her invoices", Seconds: 60}
	if _, err := impersonation.Start.Call(t.Context(), d.As(d.support), again); !fault.Is(err, fault.LimitExceeded) {
		t.Errorf("one more: %v", err)
	}
	d.Clock.Advance(time.Hour)
	testkit.Do(d.t, d.As(d.support), impersonation.Start.Call, again)
	testkit.Do(d.t, d.Admin(), identity.Suspend.Call, identity.LifecycleInput{ID: "sue"})
	d.Verify()
}
