package apikey_test

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/guard"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

// lease stores a key of Ann as a job does, and returns its token.
func lease(script *testkit.Script) urn.Token {
	token := urn.Token{Secret: strings.Repeat("j", 43)}
	script.Change(func(tx *op.Tx) {
		token.KeyID = tx.NewID(urn.PrefixKey)
		apikey.PutLeased(tx, &apikey.Credential{
			ID: token.KeyID, PrincipalID: ann, Digest: token.Digest(), CreatedAt: tx.Time(),
		})
	})

	return token
}

func TestTokenOfAJobCreatesNoLastingAccess(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	key := keyOfAnn(t, s.User(ann), apikey.CreateInput{}).Key.ID
	job := s.As(lease(script).Reveal())

	const reason = "token of a job"
	guard.Refused(t, fault.PermissionDenied, reason, job, "key.create", `{"id":%q,"name":"test"}`, ann)
	guard.Refused(t, fault.PermissionDenied, reason, job, "key.issue", issueFor(ann))
	guard.Refused(t, fault.PermissionDenied, reason, job, "key.rotate", `{"id":%q}`, key)
	guard.Refused(t, fault.PermissionDenied, reason, job, "agent.create", `{"name":"helper"}`)
	s.Call(job, "object.list", `{}`)
}

func TestTokenOfAJobEndsWithTheKeysOfItsOwner(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	s.User(ann)
	first, second := lease(script), lease(script)

	s.Call(s.Admin(), "key.admin_revoke", `{"id":%q}`, first.KeyID)
	s.Refused(fault.APIKeyInvalid, s.As(first.Reveal()), "object.list", `{}`)
	s.Call(s.As(second.Reveal()), "object.list", `{}`)

	granted := apikey.Restrictions{GrantedAt: guard.In(s, 0)}
	s.Call(s.Admin(), "user.update", `{"id":%q,"password":%q}`, ann, signin.Password)
	s.Refused(fault.APIKeyInvalid, s.As(second.Reveal()), "object.list", `{}`)

	script.View(func(v *op.View) {
		if !granted.GrantRevoked(v, ann) || granted.GrantRevoked(v, ben) {
			t.Error("after a reset of Ann's password, want only her grants revoked")
		}
	})
}

// Webhooks, schedules and jobs act later with the restrictions of the credential that created them.
func TestStoredRestrictionsEndWithTheirSource(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	s.User(ann)
	s.User(ben)
	s.Host("shop")
	s.Host("suspended")
	s.Call(s.Admin(), "principal.suspend", `{"id":%q}`, ben)
	s.Call(s.Admin(), "principal.suspend", `{"id":"suspended"}`)

	for name, c := range map[string]struct {
		owner urn.ID
		by    apikey.Restrictions
		want  bool
	}{
		"all in force":          {ann, apikey.Restrictions{HostID: "shop", ExpiresAt: guard.In(s, time.Hour)}, true},
		"unknown owner":         {"unknown", apikey.Restrictions{}, false},
		"suspended owner":       {ben, apikey.Restrictions{}, false},
		"expired key":           {ann, apikey.Restrictions{ExpiresAt: guard.In(s, 0)}, false},
		"suspended host":        {ann, apikey.Restrictions{HostID: "suspended"}, false},
		"host without org.host": {ann, apikey.Restrictions{HostID: ann}, false},
	} {
		script.View(func(v *op.View) {
			if _, got := c.by.Caller(v, c.owner, v.Time); got != c.want {
				t.Errorf("%s: can act: got %t, want %t", name, got, c.want)
			}
		})
	}
}

func TestPluginActsOnlyWhileItIsActive(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	owner := guard.Holder(s, ann, op.InstallPlugins)
	org := signin.CreateOrg(t, owner)
	body := testkit.BodyOf("plugin.install")
	install := op.Call{
		Op: "plugin.install", Body: bytes.NewReader(body), BodySize: int64(len(body)), Trace: op.Trace{OrgID: org},
	}
	plugin := urn.ID(testkit.Call(t, owner, install, `{}`)["id"].(string))
	own := apikey.Claim{Principal: plugin.WithPrefix(urn.PrefixService), Credential: plugin}

	check := func(what string, claim apikey.Claim, want fault.Code) (caller op.Caller) {
		t.Helper()
		script.View(func(v *op.View) {
			var f *fault.Fault
			caller, f = apikey.Authenticate(v, claim, v.Time)
			testkit.ExpectCode(t, what, f.ErrorOrNil(), want)
		})

		return caller
	}

	check("before the activation", own, fault.APIKeyInvalid)

	s.Call(owner, "plugin.activate", `{"id":%q}`, plugin)
	caller := check("an active plugin", own, "")
	check("as a user", apikey.Claim{Principal: ann, Credential: plugin}, fault.APIKeyInvalid)
	check("as an unknown principal", apikey.Claim{Principal: "unknown", Credential: plugin}, fault.APIKeyInvalid)
	check("by a host", apikey.Claim{Principal: own.Principal, Credential: plugin, Host: "root"}, fault.APIKeyInvalid)
	check("as another plugin", apikey.Claim{Principal: own.Principal, Credential: ann.WithPrefix(urn.PrefixPlugin)},
		fault.APIKeyInvalid)

	script.Change(func(tx *op.Tx) {
		tx.Caller = caller
		testkit.ExpectCode(t, "lasting access", apikey.RefuseLeased(tx, "create", op.Principal(ann)), fault.PermissionDenied)
	})

	s.Call(s.Admin(), "org.suspend", `{"id":%q}`, org)
	check("in a suspended organization", own, fault.APIKeyInvalid)
}

func TestKeyOfAJobCannotBeAccepted(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	user := s.User(ann)
	in := apikey.AcceptInput{ID: lease(script).KeyID}

	s.Call(user, "key.get", in)
	s.Refused(fault.NotFound, user, "key.accept", in)
}

func TestOngoingTransferNeedsAKnownPrincipal(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	user := signin.SignUp(s, signin.Email)
	token, f := urn.ParseToken(signin.Login(t, s).AccessToken)
	testkit.ExpectCode(t, "parse the token", f.ErrorOrNil(), "")

	script.View(func(v *op.View) {
		for id, want := range map[urn.ID]fault.Code{urn.ID(user.ID): "", "unknown": fault.APIKeyInvalid} {
			_, f := apikey.Authenticate(v, apikey.Claim{Principal: id, Credential: token.KeyID, Ongoing: true}, v.Time)
			testkit.ExpectCode(t, "a transfer of "+string(id), f.ErrorOrNil(), want)
		}
	})
}
