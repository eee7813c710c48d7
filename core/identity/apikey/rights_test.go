package apikey_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/tests/fixture/guard"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

const (
	ann        urn.ID = "usr_01890a5d0c1e7000a0000000000000a1"
	ben        urn.ID = "usr_01890a5d0c1e7000a0000000000000a2"
	unknownKey urn.ID = "pat_01890a5d0c1e7000a0000000000000ff"
)

var readObjects = []keyscope.Scope{"object.read"}

// keyOfAnn creates a key of Ann.
func keyOfAnn(t *testing.T, as op.Runner, in apikey.CreateInput) apikey.CreateOutput {
	t.Helper()
	in.PrincipalID, in.Name = ann, "test"

	return testkit.Do(t, as, apikey.Create.Call, in)
}

// issueFor returns the input for a key of a principal.
func issueFor(owner urn.ID) apikey.IssueInput {
	return apikey.IssueInput{Name: "test", Owner: owner, Scopes: readObjects}
}

func TestStrangersFindNoKeys(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	key, stranger := keyOfAnn(t, s.User(ann), apikey.CreateInput{}), s.User(ben)

	for _, name := range []string{"key.get", "key.rotate", "key.revoke", "key.archive", "key.accept"} {
		s.Refused(fault.NotFound, stranger, name, `{"id":%q}`, key.Key.ID)
		s.Refused(fault.NotFound, s.Admin(), name, `{"id":%q}`, unknownKey)
	}
	s.Refused(fault.NotFound, s.Admin(), "key.admin_revoke", `{"id":%q}`, unknownKey)
	s.Refused(fault.NotFound, stranger, "key.list", `{"id":%q}`, ann)
	s.Refused(fault.NotFound, stranger, "key.create", `{"id":%q,"name":"test"}`, ann)
	s.Refused(fault.PermissionDenied, stranger, "key.issue", issueFor(ann))

	s.Refused(fault.NotFound, s.Admin(), "key.create", `{"id":"unknown","name":"test"}`)
	s.Refused(fault.NotFound, s.Admin(), "key.issue", issueFor("unknown"))
	s.Call(s.As(key.Token), "principal.me", `{}`)
}

func TestTokensNeedAKnownKeyAndItsSecret(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	key := keyOfAnn(t, s.User(ann), apikey.CreateInput{}).Key.ID
	s.Call(s.Admin(), "key.rotate", `{"id":%q,"overlap_seconds":60}`, key)

	for _, id := range []urn.ID{key, unknownKey} {
		token := urn.Token{KeyID: id, Secret: strings.Repeat("x", 43)}
		s.Refused(fault.APIKeyInvalid, s.As(token.Reveal()), "principal.me", `{}`)
	}

	for _, id := range []urn.ID{unknownKey, "malformed", ""} {
		_, refused := s.Judge(&entry.Command{
			Actor: ann, Credential: id, Items: []entry.Item{{Op: "session.revoke_all", Schema: 1, Input: []byte(`{}`)}},
		})
		testkit.ExpectCode(t, "an entry with the key "+string(id), refused.ErrorOrNil(), fault.APIKeyInvalid)
	}
}

func TestTokenVerificationRejectsEndedKeys(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	key := keyOfAnn(t, s.User(ann), apikey.CreateInput{})
	s.Call(s.Admin(), "key.revoke", `{"id":%q}`, key.Key.ID)

	token, _ := urn.ParseToken(key.Token)
	script.View(func(v *op.View) {
		_, f := apikey.VerifyToken(v, token, v.Time)
		testkit.ExpectCode(t, "verify a revoked key", f.ErrorOrNil(), fault.APIKeyInvalid)
	})
}

func TestInactivePrincipalsGetNoSecrets(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	key := keyOfAnn(t, s.User(ann), apikey.CreateInput{}).Key.ID
	s.Call(s.Admin(), "principal.suspend", `{"id":%q}`, ann)

	s.Refused(fault.PrincipalInactive, s.Admin(), "key.issue", issueFor(ann))
	s.Refused(fault.PrincipalInactive, s.Admin(), "key.rotate", `{"id":%q}`, key)
}

func TestKeysGiveNoMorePermissionsThanTheCallerKeeps(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	key := keyOfAnn(t, guard.Holder(s, ann, op.ReadAudit), apikey.CreateInput{}).Key.ID
	temporary := guard.TemporaryAdmin(s)

	s.Refused(fault.PermissionDenied, guard.Holder(s, "manager", op.ManageKeys), "key.issue", issueFor(ann))
	s.Refused(fault.PermissionDenied, temporary, "key.create", `{"id":%q,"name":"test"}`, ann)

	refusal := s.Refused(fault.PermissionDenied, temporary, "key.rotate", `{"id":%q}`, key)
	testkit.EqualText(t, refusal["missing_permissions"], []op.Permission{op.ReadAudit})

	s.Call(guard.Holder(s, "auditor", op.ManageKeys, op.ReadAudit), "key.issue", issueFor(ann))
}

func TestNarrowKeysIssueAndAcceptNoWiderOnes(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	user := s.User(ann)
	narrow := s.As(keyOfAnn(t, user, apikey.CreateInput{Scopes: []keyscope.Scope{"key.*"}}).Token)
	short := s.As(keyOfAnn(t, user, apikey.CreateInput{ExpiresAt: guard.In(s, time.Hour)}).Token)
	pending := testkit.Do(t, guard.Holder(s, "manager", op.ManageKeys), apikey.Issue.Call, issueFor(ann))

	refusal := s.Refused(fault.InsufficientScope, narrow, "key.issue", issueFor(ann))
	testkit.EqualText(t, refusal["scope"], "object.read")

	s.Refused(fault.InsufficientScope, narrow, "key.accept", `{"id":%q}`, pending.ID)
	guard.Refused(t, fault.PermissionDenied, "expires before", short, "key.accept", `{"id":%q}`, pending.ID)
	s.Refused(fault.APIKeyInvalid, s.As(*pending.Token), "object.list", `{}`)
}

func TestKeyWithoutScopesPermitsNothing(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	token := s.Call(s.User(ann), "key.issue", `{"name":"test","scopes":[]}`)["key"].(string)

	s.Refused(fault.InsufficientScope, s.As(token), "object.list", `{}`)
}

func TestAcceptanceRequiresRecentLogin(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	owner := urn.ID(signin.SignUp(s, signin.Email).ID)
	in := apikey.AcceptInput{ID: testkit.Do(t, guard.TemporaryAdmin(s), apikey.Issue.Call, issueFor(owner)).ID}

	s.Refused(fault.StepUpRequired, signin.OldSession(t, s), "key.accept", in)
	s.Call(signin.SignIn(s, signin.Email, signin.Password), "key.accept", in)
}

func TestKeysOfAnOrganization(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	user := guard.Holder(s, ann, op.Administer)
	first, second, foreign := signin.CreateOrg(t, user), signin.CreateOrg(t, user), signin.CreateOrg(t, s.User(ben))
	confined := s.As(keyOfAnn(t, user, apikey.CreateInput{OrgID: first}).Token)

	for name, input := range map[string]string{
		"key.create": `{"id":%q,"name":"test","org_id":%q}`,
		"key.issue":  `{"owner":%q,"name":"test","scopes":["*.*"],"org_id":%q}`,
	} {
		s.Refused(fault.InsufficientScope, confined, name, input, ann, second)
		s.Refused(fault.NotFound, user, name, input, ann, foreign)

		_, err := testkit.Try(t, user, op.Call{Op: name, Trace: op.Trace{OrgID: first}}, input, ann, second)
		testkit.ExpectCode(t, name+" with the header of another organization", err, fault.NotFound)
	}

	listed := testkit.Do(t, confined, apikey.List.Call, apikey.ListInput{PrincipalID: ann}).Items
	mine := testkit.Do(t, confined, apikey.Mine.Call, apikey.MineInput{}).Items
	if len(listed) != 1 || len(mine) != 1 {
		t.Errorf("the key of the organization lists %+v and %+v, want only itself", listed, mine)
	}

	testkit.EqualText(t, keyOfAnn(t, confined, apikey.CreateInput{}).Key.OrgID, first)
	testkit.EqualText(t, s.Call(confined, "auth.me", `{}`)["effective_permissions"], nil)
}

func TestOnlyEndedKeysAreArchived(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	user := s.User(ann)
	key := keyOfAnn(t, user, apikey.CreateInput{})

	s.Refused(fault.PreconditionFailed, user, "key.archive", apikey.ArchiveInput{ID: key.Key.ID})
	s.Call(s.As(key.Token), "principal.me", `{}`)

	s.Call(user, "key.archive", apikey.ArchiveInput{ID: key.Key.ID, Force: true})
	s.Refused(fault.APIKeyInvalid, s.As(key.Token), "principal.me", `{}`)
	testkit.EqualText(t, len(testkit.Do(t, user, apikey.Mine.Call, apikey.MineInput{}).Items), 1)
}

func TestIntrospection(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	user := s.User(ann)
	key, revoked := keyOfAnn(t, user, apikey.CreateInput{}), keyOfAnn(t, user, apikey.CreateInput{})
	s.Call(user, "key.revoke", `{"id":%q}`, revoked.Key.ID)
	wrong := strings.Repeat("x", 43)

	for name, c := range map[string]struct {
		as            op.Runner
		token         string
		active, shown bool
	}{
		"the owner":        {user, key.Token, true, true},
		"an administrator": {s.Admin(), key.Token, true, true},
		"a revoked key":    {user, revoked.Token, false, true},
		"a stranger":       {s.User(ben), key.Token, false, false},
		"a wrong secret":   {user, urn.Token{KeyID: key.Key.ID, Secret: wrong}.Reveal(), false, false},
		"an unknown key":   {user, urn.Token{KeyID: unknownKey, Secret: wrong}.Reveal(), false, false},
		"not a token":      {user, "x", false, false},
	} {
		got := testkit.Do(t, c.as, apikey.Introspect.Call, apikey.IntrospectInput{Token: c.token})
		if got.Active != c.active || (got.Key != nil) != c.shown {
			t.Errorf("%s: got %+v, want active %t, key shown %t", name, got, c.active, c.shown)
		}
	}
}

func TestRollbackRestoresNoKey(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	user := s.User(ann)
	key := keyOfAnn(t, user, apikey.CreateInput{})
	back := guard.Back(op.EntityCredential, key.Key.ID, s.Published())

	s.Call(user, "key.rotate", `{"id":%q}`, key.Key.ID)
	guard.Unchanged(t, user, back)

	s.Call(user, "key.revoke", `{"id":%q}`, key.Key.ID)
	guard.Refused(t, fault.PreconditionFailed, "cannot be restored", user, "rollback.create", back)
}

func TestInvalidKeys(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	key := keyOfAnn(t, s.User(ann), apikey.CreateInput{}).Key.ID

	past := apikey.CreateInput{PrincipalID: ann, Name: "test", ExpiresAt: guard.In(s, -time.Second)}
	guard.Refused(t, fault.ValidationFailed, "/expires_at", s.Admin(), "key.create", past)

	for _, digest := range []string{"00", strings.Repeat("0", 64) + "x"} {
		for name, in := range map[string]any{
			"key.create": apikey.CreateInput{PrincipalID: ann, Name: "test", Digest: digest},
			"key.issue":  apikey.IssueInput{Name: "test", Scopes: readObjects, Digest: digest},
			"key.rotate": apikey.RotateInput{ID: key, Digest: digest},
		} {
			testkit.ExpectCode(t, name+" with the digest "+digest, guard.Apply(t, s, s.Root, name, in), fault.ValidationFailed)
		}
	}
}

func TestFoundingIsChecked(t *testing.T) {
	t.Parallel()
	s := testkit.Unfounded(t)
	digest := strings.Repeat("0", 64)
	const hostKey urn.ID = "pat_01890a5d0c1e7000a000000000000003"
	found := func(in apikey.FoundInput) error {
		in.ClusterID, in.KeyID = strings.Repeat("1", 32), unknownKey
		return guard.Apply(t, s, "", "key.found", in)
	}

	for name, in := range map[string]apikey.FoundInput{
		"a host without a digest":   {Digest: digest, HostKeyID: hostKey},
		"a digest without a host":   {Digest: digest, HostDigest: digest},
		"one key for root and host": {Digest: digest, HostKeyID: unknownKey, HostDigest: digest},
	} {
		testkit.ExpectCode(t, name, found(in), fault.ValidationFailed)
	}

	if err := found(apikey.FoundInput{Digest: strings.Repeat("x", 64)}); !strings.Contains(fmt.Sprint(err), "64 hex") {
		t.Errorf("a digest that is not hex: got %v, want that it needs 64 hex digits", err)
	}

	valid := apikey.FoundInput{Digest: digest, HostKeyID: hostKey, HostDigest: digest}
	testkit.ExpectCode(t, "a valid founding", found(valid), "")

	if err := found(valid); !fault.Is(err, fault.AlreadyExists) || strings.Contains(err.Error(), "regist") {
		t.Errorf("a second founding: got %v, want that the cluster exists", err)
	}
}

func TestUnchangedAndRevokedKeysAreNotReverted(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	user := s.User(ann)
	before := s.Published()
	id := keyOfAnn(t, user, apikey.CreateInput{}).Key.ID
	guard.NothingToRevert(t, script, op.EntityCredential, id, s.Published())

	s.Call(user, "key.revoke", `{"id":%q}`, id)
	guard.NothingToRevert(t, script, op.EntityCredential, id, before)
}

func TestTemporaryPermissionsIssueKeysAtEarlierLevels(t *testing.T) {
	t.Parallel()

	for level, want := range map[uint64]fault.Code{4: "", 5: fault.PermissionDenied} {
		s := testkit.At(t, level)
		guard.Holder(s, ann, op.ReadAudit)
		manager := guard.Holder(s, "manager", op.ManageKeys)
		in := identity.GiveRoleInput{ID: "manager", Name: "auditor", ExpiresAt: guard.In(s, time.Hour)}
		s.Call(s.Admin(), "principal.give_role", in)

		_ = testkit.Fails(t, want, manager, apikey.Issue.Call, issueFor(ann))
	}
}
