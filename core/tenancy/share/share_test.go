package share_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/share"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// linkFixture is a store with a note of alice's, and a scope with bob as administrator and vic as
// viewer that the note is shared with as admin. hanna is a host.
type linkFixture struct {
	*testkit.Solo
	t     *testing.T
	keys  map[urn.ID]string
	note  urn.ID
	scope urn.ID
}

const (
	owner  urn.ID = "usr_01890a5d0c1e7000a0000000000000e1"
	editor urn.ID = "usr_01890a5d0c1e7000a0000000000000e2"

	hours = int64(3600)
	doc   = "01890a5d-0c1e-7000-a000-0000000000d1"
)

func newLinkFixture(t *testing.T) *linkFixture {
	t.Helper()
	st := &linkFixture{Solo: testkit.New(t), t: t, keys: map[urn.ID]string{}}
	st.keys["root"] = st.Root
	for _, id := range []urn.ID{"alice", "bob", "vic", "zoe", "hanna", "tom", "adam", owner, editor} {
		st.keys[id] = st.Token(id)
	}
	mustWithKey(st, "root", identity.Permit.Call, identity.PermitInput{ID: "hanna", Permission: op.ActAsHost})
	mustWithKey(st, "root", identity.Permit.Call, identity.PermitInput{ID: "tom", Permission: op.WriteTuples})
	mustWithKey(st, "root", identity.Permit.Call, identity.PermitInput{ID: "adam", Permission: op.Administer})
	for id, relation := range map[urn.ID]string{owner: "owner", editor: "editor"} {
		mustWithKey(st, "tom", tuple.Create.Call, tuple.CreateInput{KeyInput: tuple.KeyInput{SubjectType: "usr", SubjectID: id, Relation: relation, ObjectType: "doc", ObjectID: doc}})
	}
	st.note = mustWithKey(st, "alice", objects.Create.Call, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)}).ID
	st.scope = mustWithKey(st, "alice", tenancy.Create.Call, tenancy.CreateInput{Name: "street"}).ID
	mustWithKey(st, "alice", tenancy.Add.Call, tenancy.AddInput{ID: st.scope, PrincipalID: "bob", Role: tenancy.Admin})
	mustWithKey(st, "alice", tenancy.Add.Call, tenancy.AddInput{ID: st.scope, PrincipalID: "vic", Role: tenancy.Viewer})
	mustWithKey(st, "alice", tenancy.Project.Call, tenancy.ProjectInput{ID: st.scope, ObjectID: st.note, Level: "admin"})
	return st
}

func doWithKey[In, Out any](st *linkFixture, as urn.ID, call func(context.Context, op.Runner, In) (Out, error), in In) (Out, fault.Code) {
	st.t.Helper()
	out, err := call(context.Background(), st.As(st.keys[as]), in)
	return out, testkit.CodeOf(st.t, err)
}

func mustWithKey[In, Out any](st *linkFixture, as urn.ID, call func(context.Context, op.Runner, In) (Out, error), in In) Out {
	st.t.Helper()
	return testkit.Do(st.t, st.As(st.keys[as]), call, in)
}

// input returns the input for a share link of the note for an hour.
func (st *linkFixture) input() share.CreateInput {
	return share.CreateInput{ObjectType: "obj", ObjectID: st.note, Relation: "viewer", ExpiresIn: hours}
}

func (st *linkFixture) share(as urn.ID, change func(in *share.CreateInput)) share.CreateOutput {
	st.t.Helper()
	in := st.input()
	if change != nil {
		change(&in)
	}
	return mustWithKey(st, as, share.Create.Call, in)
}

// verify presents a token without authentication.
func (st *linkFixture) verify(token string) fault.Code {
	st.t.Helper()
	_, code := doWithKey(st, "zoe", share.Verify.Call, share.VerifyInput{Token: token})
	return code
}

// An unknown token is rejected before the log.
func TestVerifyWithoutKey(t *testing.T) {
	st := newLinkFixture(t)
	out := st.share("alice", func(in *share.CreateInput) { in.SingleUse = true })
	rejected := func(token string, want fault.Code) {
		t.Helper()
		before := len(st.Entries)
		for _, as := range []urn.ID{"nobody", "zoe"} {
			if _, code := doWithKey(st, as, share.Verify.Call, share.VerifyInput{Token: token}); code != want {
				t.Errorf("%s got %q, want %q", as, code, want)
			}
		}
		if len(st.Entries) != before {
			t.Error("it is in the log")
		}
	}
	rejected(strings.Repeat("x", 43), fault.ShareInvalid)
	mustWithKey(st, "nobody", share.Verify.Call, share.VerifyInput{Token: out.Token})
	rejected(out.Token, fault.ShareConsumed)
	if e := mustWithKey(st, "root", audit.Entries.Call, audit.EntriesInput{Filter: audit.Filter{Action: share.ActionUse}}).Items; len(e) != 1 || e[0].ActorID != "" {
		t.Errorf("the trail has %+v", e)
	}
	st.Verify()
}

func TestLinkCreate(t *testing.T) {
	app := func(in *share.CreateInput) { in.ObjectType, in.ObjectID = "doc", doc }
	scope := func(in *share.CreateInput) { in.ObjectType, in.ObjectID = "scp", "" } // filled in below
	for _, row := range []struct {
		name   string
		as     urn.ID
		change func(in *share.CreateInput)
		want   fault.Code
	}{
		{"the owner of an object", "alice", nil, ""},
		{"who has admin on it", "bob", nil, ""},
		{"who has read on it", "vic", nil, fault.PermissionDenied},
		{"who does not see it", "zoe", nil, fault.NotFound},
		{"tuples.write", "tom", nil, ""},
		{"a host as itself", "hanna", nil, ""},
		{"cluster.admin shares nothing", "adam", nil, fault.NotFound},
		{"a scope, by its administrator", "bob", scope, ""},
		{"its ownership", "bob", func(in *share.CreateInput) { scope(in); in.Relation = "owner" }, fault.RoleHierarchy},
		{"its ownership, by an owner", "alice", func(in *share.CreateInput) { scope(in); in.Relation = "owner" }, ""},
		{"a scope, by a viewer", "vic", scope, fault.PermissionDenied},
		{"a scope, by a stranger", "zoe", scope, fault.NotFound},
		{"an application's object, by its owner's tuple", owner, app, ""},
		{"an application's object, by an editor's tuple", editor, app, fault.PermissionDenied},
		{"an object that there is not", "alice", func(in *share.CreateInput) { in.ObjectID = "obj_01890a5d0c1e7000a0000000000000ff" }, fault.NotFound},
		{"the same, by a host", "hanna", func(in *share.CreateInput) { in.ObjectID = "obj_01890a5d0c1e7000a0000000000000ff" }, fault.NotFound},
		{"bare digits", "alice", func(in *share.CreateInput) { in.ObjectID = urn.ID(strings.TrimPrefix(string(in.ObjectID), "obj_")) }, ""},
		{"an application's object, by a host", "hanna", app, ""},
		{"an application's object, by tuples.write", "tom", app, ""},
		{"an application's object, by a user", "alice", app, fault.PermissionDenied},
		{"another type's id", "hanna", func(in *share.CreateInput) { app(in); in.ObjectID = "file_01890a5d0c1e7000a0000000000000d1" }, fault.InvalidFormat},
		{"a type of seven letters", "hanna", func(in *share.CreateInput) { app(in); in.ObjectType = "project" }, fault.InvalidFormat},
		{"a type in upper case", "hanna", func(in *share.CreateInput) { app(in); in.ObjectType = "Doc" }, fault.InvalidFormat},
		{"the nil UUID", "hanna", func(in *share.CreateInput) { app(in); in.ObjectID = "00000000-0000-0000-0000-000000000000" }, fault.InvalidID},
		{"all f", "hanna", func(in *share.CreateInput) { app(in); in.ObjectID = urn.ID(strings.Repeat("f", 32)) }, fault.InvalidID},
		{"no UUID", "hanna", func(in *share.CreateInput) { app(in); in.ObjectID = "42" }, fault.InvalidID},
		{"a relation with a digit", "alice", func(in *share.CreateInput) { in.Relation = "reader2" }, fault.InvalidFormat},
		{"a relation of one letter", "alice", func(in *share.CreateInput) { in.Relation = "r" }, fault.InvalidFormat},
		{"a relation of 33 letters", "alice", func(in *share.CreateInput) { in.Relation = strings.Repeat("r", 33) }, fault.InvalidFormat},
		{"no lifetime", "alice", func(in *share.CreateInput) { in.ExpiresIn = 0 }, fault.ShareLifetime},
		{"a negative lifetime", "alice", func(in *share.CreateInput) { in.ExpiresIn = -1 }, fault.ShareLifetime},
		{"a second", "alice", func(in *share.CreateInput) { in.ExpiresIn = 1 }, ""},
		{"365 days", "alice", func(in *share.CreateInput) { in.ExpiresIn = 365 * 24 * hours }, ""},
		{"a second more", "alice", func(in *share.CreateInput) { in.ExpiresIn = 365*24*hours + 1 }, fault.ShareLifetime},
		{"longer than a number holds in microseconds", "alice", func(in *share.CreateInput) { in.ExpiresIn = 1 << 62 }, fault.ShareLifetime},
	} {
		t.Run(row.name, func(t *testing.T) {
			st := newLinkFixture(t)
			in := st.input()
			if row.change != nil {
				row.change(&in)
			}
			if in.ObjectType == "scp" {
				in.ObjectID = st.scope
			}
			out, code := doWithKey(st, row.as, share.Create.Call, in)
			if code != row.want {
				t.Fatalf("got %q, want %q", code, row.want)
			}
			if code != "" {
				return
			}
			if len(out.Token) != 43 || out.Share.CreatedBy != row.as || out.Share.Status != share.StatusActive || out.Share.ConsumedAt != nil || out.Share.RevokedAt != nil {
				t.Errorf("got %+v", out)
			}
			got := mustWithKey(st, "zoe", share.Verify.Call, share.VerifyInput{Token: out.Token})
			if want := (share.Handle{ShareID: out.Share.ID, ObjectType: out.Share.ObjectType, ObjectID: out.Share.ObjectID, Relation: in.Relation}); got != want {
				t.Errorf("verified as %+v, want %+v", got, want)
			}
		})
	}
}

// The link expires exactly at expires_at.
func TestLinkExpiry(t *testing.T) {
	st := newLinkFixture(t)
	out := st.share("alice", nil)
	if got := out.Share.ExpiresAt - out.Share.CreatedAt; int64(got) != hours*1e6 {
		t.Fatalf("it lives %d µs", got)
	}
	left := time.UnixMicro(int64(out.Share.ExpiresAt)).Sub(st.Clock.Now())
	st.Clock.Advance(left - time.Millisecond)
	if code := st.verify(out.Token); code != "" {
		t.Errorf("before its end: %q", code)
	}
	st.Clock.Advance(time.Millisecond)
	if code := st.verify(out.Token); code != fault.ShareExpired {
		t.Errorf("at its end: %q", code)
	}
	for at, want := range map[state.Time]string{out.Share.ExpiresAt - 1: share.StatusActive, out.Share.ExpiresAt: share.StatusExpired} {
		text, err := at.MarshalText()
		if err != nil {
			t.Fatal(err)
		}
		reply, err := st.As(st.keys["alice"]).Run(context.Background(), &op.Call{Op: share.Get.Name, Input: op.JSON(`{"id":"` + string(out.Share.ID) + `"}`), At: string(text)})
		if err != nil || !strings.Contains(string(reply.Output), `"status":"`+want+`"`) {
			t.Errorf("at %s it is not %s: %v", text, want, err)
		}
	}
}

// If there are several reasons to reject a token, the documented order applies.
func TestVerifyRejects(t *testing.T) {
	revoke := func(st *linkFixture, s share.Share) {
		mustWithKey(st, "alice", share.Revoke.Call, share.GetInput{ID: s.ID})
	}
	for _, row := range []struct {
		name   string
		single bool
		before func(st *linkFixture, out share.CreateOutput)
		token  string
		want   fault.Code
		status string
	}{
		{"unknown", false, nil, strings.Repeat("x", 43), fault.ShareInvalid, share.StatusActive},
		{"empty", false, nil, "-", fault.ShareInvalid, share.StatusActive},
		{"revoked", false, func(st *linkFixture, out share.CreateOutput) { revoke(st, out.Share) }, "", fault.ShareRevoked, share.StatusRevoked},
		{"used up", true, func(st *linkFixture, out share.CreateOutput) { st.verify(out.Token) }, "", fault.ShareConsumed, share.StatusConsumed},
		{"used, and good for more", false, func(st *linkFixture, out share.CreateOutput) { st.verify(out.Token) }, "", "", share.StatusActive},
		{"expired", false, func(st *linkFixture, _ share.CreateOutput) { st.Clock.Advance(2 * time.Hour) }, "", fault.ShareExpired, share.StatusExpired},
		{"revoked, used up and expired", true, func(st *linkFixture, out share.CreateOutput) {
			st.verify(out.Token)
			revoke(st, out.Share)
			st.Clock.Advance(2 * time.Hour)
		}, "", fault.ShareRevoked, share.StatusRevoked},
		{"used up and expired", true, func(st *linkFixture, out share.CreateOutput) {
			st.verify(out.Token)
			st.Clock.Advance(2 * time.Hour)
		}, "", fault.ShareConsumed, share.StatusConsumed},
		{"single use, but expired before", true, func(st *linkFixture, _ share.CreateOutput) { st.Clock.Advance(2 * time.Hour) }, "", fault.ShareExpired, share.StatusExpired},
	} {
		t.Run(row.name, func(t *testing.T) {
			st := newLinkFixture(t)
			out := st.share("alice", func(in *share.CreateInput) { in.SingleUse = row.single })
			if row.before != nil {
				row.before(st, out)
			}
			token := row.token
			if token == "" {
				token = out.Token
			}
			if got := st.verify(token); got != row.want {
				t.Errorf("got %q, want %q", got, row.want)
			}
			if got := mustWithKey(st, "alice", share.Get.Call, share.GetInput{ID: out.Share.ID}); got.Status != row.status {
				t.Errorf("it shows %s, want %s", got.Status, row.status)
			}
		})
	}
}

func TestManage(t *testing.T) {
	for _, row := range []struct {
		as                urn.ID
		list, get, revoke fault.Code
		listed            int
	}{
		{as: "alice", listed: 2},
		{as: "bob", listed: 2},
		{as: "hanna", listed: 2},
		{as: "tom", listed: 2},
		{as: "adam", listed: 2},
		{as: "vic", list: fault.PermissionDenied, get: fault.NotFound, revoke: fault.NotFound},
		{as: "zoe", list: fault.NotFound, get: fault.NotFound, revoke: fault.NotFound},
	} {
		t.Run(string(row.as), func(t *testing.T) {
			st := newLinkFixture(t)
			out := st.share("alice", nil)
			st.share("bob", nil)
			list, code := doWithKey(st, row.as, share.List.Call, share.ListInput{ObjectType: "obj", ObjectID: st.note})
			if code != row.list || len(list.Items) != row.listed {
				t.Errorf("list: %q, %d items", code, len(list.Items))
			}
			if _, code := doWithKey(st, row.as, share.Get.Call, share.GetInput{ID: out.Share.ID}); code != row.get {
				t.Errorf("get: %q", code)
			}
			if _, code := doWithKey(st, row.as, share.Revoke.Call, share.GetInput{ID: out.Share.ID}); code != row.revoke {
				t.Errorf("revoke: %q", code)
			}
			if code := st.verify(out.Token); (code == "") != (row.revoke != "") {
				t.Errorf("verify: %q", code)
			}
		})
	}
	t.Run("a creator without rights sees and revokes their own links", func(t *testing.T) {
		st := newLinkFixture(t)
		st.share("alice", nil)
		out := st.share("bob", nil)
		mustWithKey(st, "alice", tenancy.Remove.Call, tenancy.RemoveInput{ID: st.scope, PrincipalID: "bob"})
		list := mustWithKey(st, "bob", share.List.Call, share.ListInput{ObjectType: "obj", ObjectID: st.note})
		if len(list.Items) != 1 || list.Items[0].ID != out.Share.ID {
			t.Errorf("the creator sees %+v", list.Items)
		}
		mustWithKey(st, "bob", share.Revoke.Call, share.GetInput{ID: out.Share.ID})
	})
}

func TestRevoke(t *testing.T) {
	st := newLinkFixture(t)
	out := st.share("alice", nil)
	first := mustWithKey(st, "alice", share.Revoke.Call, share.GetInput{ID: out.Share.ID})
	if first.RevokedAt == nil || first.Status != share.StatusRevoked {
		t.Fatalf("got %+v", first)
	}
	st.Clock.Advance(time.Hour)
	before := st.Length()
	if again := mustWithKey(st, "hanna", share.Revoke.Call, share.GetInput{ID: out.Share.ID}); *again.RevokedAt != *first.RevokedAt {
		t.Errorf("revoked at %d, then at %d", *first.RevokedAt, *again.RevokedAt)
	}
	if got := st.entries(share.ActionRevoke); got != 1 {
		t.Errorf("%d entries of the trail, log from %d to %d", got, before, st.Length())
	}
}

// entries counts the audit entries with an action.
func (st *linkFixture) entries(action string) int {
	st.t.Helper()
	return len(mustWithKey(st, "root", audit.Entries.Call, audit.EntriesInput{Filter: audit.Filter{Action: action}}).Items)
}

// Pages are in order of creation, including ended links.
func TestListPages(t *testing.T) {
	st := newLinkFixture(t)
	var want []urn.ID
	for range 3 {
		want = append(want, st.share("alice", nil).Share.ID)
	}
	mustWithKey(st, "alice", share.Revoke.Call, share.GetInput{ID: want[1]})
	in := share.ListInput{ObjectType: "obj", ObjectID: st.note}
	in.Limit = 2
	for at := 0; ; {
		page := mustWithKey(st, "alice", share.List.Call, in)
		for _, s := range page.Items {
			if at >= len(want) || s.ID != want[at] {
				t.Fatalf("item %d is %s", at, s.ID)
			}
			at++
		}
		if !page.HasMore {
			if at != len(want) {
				t.Errorf("%d items", at)
			}
			break
		}
		in.Cursor = string(page.NextCursor)
	}
}

// The audit trail records each link and each use, but no token.
func TestTrail(t *testing.T) {
	st := newLinkFixture(t)
	out := st.share("alice", func(in *share.CreateInput) { in.SingleUse = true })
	st.verify(out.Token)
	st.verify(out.Token)
	st.verify(strings.Repeat("x", 43))
	mustWithKey(st, "alice", share.Revoke.Call, share.GetInput{ID: out.Share.ID})
	for action, want := range map[string]int{share.ActionCreate: 1, share.ActionUse: 1, share.ActionRevoke: 1} {
		if got := st.entries(action); got != want {
			t.Errorf("%s: %d entries", action, got)
		}
	}
	for i, e := range st.Entries {
		if strings.Contains(string(e), out.Token) {
			t.Errorf("the token is in entry %d of the log", i)
		}
	}
	st.Verify()
}

// Reverting the creation revokes the link. Revocation and use cannot be reverted.
func TestLinkRollback(t *testing.T) {
	st := newLinkFixture(t)
	out := st.share("alice", func(in *share.CreateInput) { in.SingleUse = true })
	created := mustWithKey(st, "root", audit.Entries.Call, audit.EntriesInput{Filter: audit.Filter{Action: share.ActionCreate}}).Items[0].ID
	st.verify(out.Token)
	mustWithKey(st, "alice", temporal.Create.Call, temporal.CreateInput{EntryID: created, Reason: "a mistake", Mode: "overwrite"})
	if got := mustWithKey(st, "alice", share.Get.Call, share.GetInput{ID: out.Share.ID}); got.Status != share.StatusRevoked || got.ConsumedAt == nil {
		t.Errorf("after the rollback: %+v", got)
	}
	if code := st.verify(out.Token); code != fault.ShareRevoked {
		t.Errorf("verify: %q", code)
	}
}
