package gateway_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/tests/testkit"
)

func TestEndedTokensAreNoLeak(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	admin, soon := s.Admin(), state.Time(s.Clock.Now().Add(time.Minute).UnixMicro())
	s.User("bob")
	s.User("carol")
	key := func(in apikey.CreateInput) apikey.CreateOutput {
		in.Name = "ci"
		return do(t, apikey.Create.Call, admin, in)
	}
	rotated := func(overlap int64) string {
		k := key(apikey.CreateInput{PrincipalID: "root"})
		do(t, apikey.Rotate.Call, admin, apikey.RotateInput{ID: k.Key.ID, Overlap: overlap})
		return k.Token
	}
	db := createSecret(t, s, "db", leaked)
	grant := func(l secrets.Limits) secrets.GrantOutput {
		return do(t, secrets.Grant.Call, admin, secrets.GrantInput{Input: db, HolderID: "bob", Limits: l})
	}
	revoked, revokedRef := key(apikey.CreateInput{PrincipalID: "root"}), grant(secrets.Limits{})
	cases := []struct {
		name, token string
		want        fault.Code
	}{
		{"a live key", key(apikey.CreateInput{PrincipalID: "root"}).Token, fault.SecretLeakDetected},
		{"the key of a suspended principal", key(apikey.CreateInput{PrincipalID: "carol"}).Token, fault.SecretLeakDetected},
		{"a rotated key in its overlap", rotated(3600), fault.SecretLeakDetected},
		{"a live reference", grant(secrets.Limits{}).Token, fault.SecretLeakDetected},
		{"a revoked key", revoked.Token, ""},
		{"an expired key", key(apikey.CreateInput{PrincipalID: "root", ExpiresAt: soon}).Token, ""},
		{"a rotated key after its overlap", rotated(60), ""},
		{"a revoked reference", revokedRef.Token, ""},
		{"an expired reference", grant(secrets.Limits{ExpiresAt: soon}).Token, ""},
	}
	for _, c := range cases {
		if _, err := s.Run(t.Context(), noteCall(s, c.token)); !fault.Is(err, fault.SecretLeakDetected) {
			t.Errorf("%s, before it ends: %v", c.name, err)
		}
	}
	do(t, apikey.Revoke.Call, admin, apikey.RevokeInput{ID: revoked.Key.ID})
	do(t, secrets.RevokeRef.Call, admin, secrets.RefInput{ID: revokedRef.ID})
	do(t, identity.Suspend.Call, admin, identity.LifecycleInput{ID: "carol"})
	s.Clock.Advance(2 * time.Minute)
	for _, c := range cases {
		if _, err := s.Run(t.Context(), noteCall(s, c.token)); (err != nil || c.want != "") && !fault.Is(err, c.want) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.want)
		}
	}
	do(t, identity.Suspend.Call, admin, identity.LifecycleInput{ID: "bob", Reason: "published " + revoked.Token})
}

func TestChangeMayKeepAKey(t *testing.T) {
	t.Parallel()
	s := testkit.At(t, feature.Secrets.Level()-1)
	admin, stranger := s.Admin(), s.Token("zoe")
	key := func(scopes ...keyscope.Scope) string {
		return do(t, apikey.Create.Call, admin, apikey.CreateInput{PrincipalID: "root", Name: "ci", Scopes: scopes}).Token
	}

	old, other, blind := key(), key(), key("object.update")
	data := fmt.Sprintf(`{"header":"Bearer %s"}`, old)
	note := do(t, objects.Create.Call, admin, objects.CreateInput{Type: "note", Data: op.JSON(data)}).ID
	clean := do(t, objects.Create.Call, admin, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)}).ID
	for level := feature.Secrets.Level(); level <= system.Level; level++ {
		do(t, system.RaiseLevel.Call, admin, system.RaiseLevelInput{Level: level})
	}

	call := func(o *op.Operation, token, format string, args ...any) *op.Call {
		return &op.Call{Op: o.Name, Input: fmt.Appendf(nil, format, args...), Token: token}
	}

	const put = `{"id":%q,"data":{"n":1,"key":%q}}`
	keeps := call(objects.Update.Operation, s.Root, put, note, old)
	adds := call(objects.Update.Operation, s.Root, put, clean, old)
	batch := func(a, b *op.Call) *op.Call {
		return &op.Call{Op: op.Batch, Items: []op.Item{{Op: a.Op, Input: a.Input}, {Op: b.Op, Input: b.Input}}, Token: s.Root}
	}

	for _, c := range []struct {
		name    string
		call    *op.Call
		refused bool
	}{
		{"a PUT", keeps, false},
		{"a PATCH", call(objects.Patch.Operation, s.Root, `{"id":%q,"patch":{"key":%q}}`, note, old), false},
		{"a batch", batch(keeps, keeps), false},
		{"another key", call(objects.Update.Operation, s.Root, `{"id":%q,"data":{"a":"%s %s"}}`, note, old, other), true},
		{"another object", adds, true},
		{"another object in a batch", batch(keeps, adds), true},
		{"the reason", call(objects.Update.Operation, s.Root, `{"id":%q,"data":{},"reason":%q}`, note, old), true},
		{"a stranger", call(objects.Update.Operation, stranger, put, note, old), true},
		{"a key that cannot read", call(objects.Update.Operation, blind, put, note, old), true},
	} {
		if _, err := s.Run(t.Context(), c.call); (err != nil) != c.refused || c.refused && !fault.Is(err, fault.SecretLeakDetected) {
			t.Errorf("%s: %v", c.name, err)
		}
	}

	out := do(t, portable.Import.Call, admin, portable.ImportInput{Items: []portable.ImportItem{
		{ID: note, Type: "note", Data: op.JSON(data)}, {ID: clean, Type: "note", Data: op.JSON(data)}, {Type: "note", Data: op.JSON(data)},
	}})

	if got := out.Items; got[0].Error != nil || got[1].Error == nil || got[2].Error == nil {
		t.Errorf("an import: %+v", got)
	}
}
