package agent_test

import (
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/agent"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/guard"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

const (
	ann urn.ID = "usr_01890a5d0c1e7000a0000000000000a1"
	ben urn.ID = "usr_01890a5d0c1e7000a0000000000000a2"
)

func wantStatus(t *testing.T, s *testkit.Solo, id any, want string) {
	t.Helper()

	all := testkit.Do(t, s.Admin(), agent.List.Call, agent.ListInput{UserID: ann}).Items
	i := slices.IndexFunc(all, func(a agent.Agent) bool { return string(a.ID) == id })
	if i < 0 || all[i].Status != want {
		t.Errorf("the agents are %+v, want %s with the status %s", all, id, want)
	}
}

// A host can create an agent for a user directly, or with a key that it got for the user.
func TestAgentsEndWithTheirHost(t *testing.T) {
	t.Parallel()

	for name, end := range map[string]func(s *testkit.Solo){
		"role revoked": func(s *testkit.Solo) {
			s.Call(s.Admin(), "principal.revoke_role", `{"id":"shop","name":"hosts"}`)
		},
		"role archived":  func(s *testkit.Solo) { s.Call(s.Admin(), "role.archive", `{"name":"hosts"}`) },
		"role expired":   func(s *testkit.Solo) { s.Clock.Advance(time.Hour) },
		"host suspended": func(s *testkit.Solo) { s.Call(s.Admin(), "principal.suspend", `{"id":"shop"}`) },
		"host archived":  func(s *testkit.Solo) { s.Call(s.Admin(), "principal.archive", `{"id":"shop"}`) },
	} {
		t.Run(name, func(t *testing.T) {
			s := testkit.New(t)
			own, _ := delegate(t, s, s.User(ann))
			hosted := s.For(s.Token("shop"), ann)
			s.Call(s.Admin(), "role.create", `{"name":"hosts","permissions":["org.host"]}`)
			s.Call(s.Admin(), "principal.give_role", object{"id": "shop", "name": "hosts", "expires_at": guard.In(s, time.Hour)})

			direct, id := delegate(t, s, hosted)
			indirect, _ := delegate(t, s, s.As(s.Call(hosted, "key.create", `{"id":%q,"name":"app"}`, ann)["token"].(string)))
			s.Call(direct, "object.list", `{}`)
			s.Call(indirect, "object.list", `{}`)

			end(s)

			for _, bot := range []op.Runner{direct, indirect} {
				s.Refused(fault.APIKeyInvalid, bot, "object.list", `{}`)
				s.Refused(fault.APIKeyInvalid, bot, "object.create", `{"type":"note","data":{}}`)
			}
			wantStatus(t, s, id, apikey.StatusSuspended)
			s.Call(own, "object.list", `{}`)
		})
	}
}

// The session of an OAuth client does not pass the checks of the agent's key, so Authenticate must repeat them.
func TestSessionsOfAnAgentEndWithItsKey(t *testing.T) {
	t.Parallel()

	for name, end := range map[string]func(s *testkit.Solo){
		"the host loses its permission": func(s *testkit.Solo) {
			s.Call(s.Admin(), "principal.forbid", `{"id":"shop","permission":"org.host"}`)
		},
		"the host is suspended": func(s *testkit.Solo) { s.Call(s.Admin(), "principal.suspend", `{"id":"shop"}`) },
		"the agent expires":     func(s *testkit.Solo) { s.Clock.Advance(time.Minute) },
	} {
		t.Run(name, func(t *testing.T) {
			s := testkit.New(t)
			s.User(ann)
			in := apikey.CreateInput{PrincipalID: ann, Name: "app", ExpiresAt: guard.In(s, time.Minute)}
			client := connect(s, s.As(testkit.Do(t, s.For(s.Host("shop"), ann), apikey.Create.Call, in).Token))
			s.Call(client, "object.list", `{}`)

			end(s)

			s.Refused(fault.APIKeyInvalid, client, "object.list", `{}`)
			s.Refused(fault.APIKeyInvalid, client, "object.create", `{"type":"note","data":{}}`)
		})
	}
}

// connect approves an OAuth client, and returns a runner with the session of its agent.
func connect(s *testkit.Solo, user op.Runner) op.Runner {
	const (
		client    = "https://chat.example.com/client.json"
		verifier  = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"
		challenge = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM"
	)

	approval := s.Call(user, "oauth.approve", object{
		"client_id": client, "redirect_uri": "https://chat.example.com/callback", "scope": "write",
		"code_challenge": challenge, "code_challenge_method": "S256",
	})
	tokens := s.Call(s.As(""), "oauth.token", object{
		"grant_type": "authorization_code", "client_id": client, "code": approval["code"], "code_verifier": verifier,
	})

	return s.As(tokens["access_token"].(string))
}

func TestAgentsEndWithTheirUser(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	bot, id := delegate(t, s, s.User(ann))

	s.Call(s.Admin(), "principal.suspend", `{"id":%q}`, ann)
	s.Refused(fault.APIKeyInvalid, bot, "object.list", `{}`)
	wantStatus(t, s, id, apikey.StatusSuspended)

	s.Call(s.Admin(), "principal.resume", `{"id":%q}`, ann)
	s.Call(bot, "object.list", `{}`)

	s.Call(s.Admin(), "principal.archive", `{"id":%q}`, ann)
	s.Refused(fault.APIKeyInvalid, bot, "object.list", `{}`)
}

func TestAgentsHaveNoMoreThanTheirCreator(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	user := guard.Holder(s, ann, op.ActAsHost, op.ReadUsers)
	s.User(ben)
	key := testkit.Do(t, user, apikey.Create.Call, apikey.CreateInput{
		PrincipalID: ann, Name: "app", ExpiresAt: guard.In(s, time.Hour), Scopes: []keyscope.Scope{"agent.create", "*.read"},
	})
	made := testkit.Do(t, s.As(key.Token), agent.Create.Call, agent.CreateInput{Name: "helper"})
	bot := s.As(made.Token)

	s.Refused(fault.InsufficientScope, bot, "object.create", `{"type":"note","data":{}}`)
	s.Refused(fault.NotFound, bot, "principal.get", `{"id":%q}`, ben)
	guard.Refused(t, fault.PermissionDenied, "acts only for its user", s.For(made.Token, ben), "object.list", `{}`)
	guard.Refused(t, fault.PreconditionFailed, "is an agent", user, "key.rotate", `{"id":%q}`, made.KeyID)
	s.Call(bot, "object.list", `{}`)

	s.Clock.Advance(time.Hour)
	s.Refused(fault.APIKeyInvalid, bot, "object.list", `{}`)
}

func TestAgentsRequireRecentLogin(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	delegate(t, s, signin.SignUp(s, signin.Email))

	s.Refused(fault.StepUpRequired, signin.OldSession(t, s), "agent.create", `{"name":"helper"}`)
}

func TestInvalidAgents(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	user := s.User(ann)
	unknown := "env_01890a5d0c1e7000a0000000000000ff"

	for reason, in := range map[string]object{
		"/branch":        {"branch": true, "environment_id": unknown},
		"/scopes":        {"scopes": []string{}},
		"in the future":  {"expires_at": guard.In(s, -time.Second)},
		"within 90 days": {"expires_at": guard.In(s, 91*24*time.Hour)},
	} {
		in["name"] = "helper"
		guard.Refused(t, fault.ValidationFailed, reason, user, "agent.create", in)
	}

	s.Refused(fault.NotFound, user, "agent.create", `{"name":"helper","environment_id":%q}`, unknown)

	err := guard.Apply(t, s, s.Root, "agent.create", agent.CreateInput{Name: "helper", Digest: "00"})
	testkit.ExpectCode(t, "an entry with a short digest", err, fault.ValidationFailed)

	err = guard.Apply(t, s, s.Root, "agent.create", op.JSON(`{"name":"helper","scopes":[]}`))
	testkit.ExpectCode(t, "an entry with empty scopes", err, fault.ValidationFailed)
}

func TestOrganizationOfAnAgent(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	user := s.User(ann)
	first, second, foreign := signin.CreateOrg(t, user), signin.CreateOrg(t, user), signin.CreateOrg(t, s.User(ben))
	key := s.As(s.Call(user, "key.create", `{"id":%q,"name":"ci","org_id":%q}`, ann, first)["token"].(string))
	in := agent.CreateInput{Name: "helper", OrgID: second}

	s.Refused(fault.NotFound, user, "agent.create", agent.CreateInput{Name: "helper", OrgID: foreign})
	s.Refused(fault.InsufficientScope, key, "agent.create", in)

	_, err := testkit.Try(t, user, op.Call{Op: "agent.create", Trace: op.Trace{OrgID: first}}, in)
	testkit.ExpectCode(t, "with the header of another organization", err, fault.ValidationFailed)

	id := testkit.Do(t, user, agent.Create.Call, in).ID
	s.Refused(fault.NotFound, key, "agent.revoke", `{"id":%q}`, id)
	testkit.EqualText(t, s.Call(key, "agent.list", `{}`)["items"], []any{})
}

func TestOnlyItsUserAndKeyManagersSeeAnAgent(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	stranger, manager := s.User(ben), guard.Holder(s, "manager", op.ManageKeys)
	bot, id := delegate(t, s, s.User(ann))
	s.Call(s.Admin(), "principal.create", `{"kind":"agent"}`) // it has no user, so it is not listed

	for _, c := range []struct {
		name string
		as   op.Runner
		in   agent.ListInput
		want int
	}{
		{"a stranger", stranger, agent.ListInput{}, 0},
		{"a stranger who names the user", stranger, agent.ListInput{UserID: ann}, 0},
		{"a manager", manager, agent.ListInput{All: true}, 1},
		{"a manager who names another agent", manager, agent.ListInput{All: true, Name: "other"}, 0},
	} {
		if got := testkit.Do(t, c.as, agent.List.Call, c.in).Items; len(got) != c.want {
			t.Errorf("%s lists %+v, want %d agents", c.name, got, c.want)
		}
	}

	s.Refused(fault.NotFound, stranger, "agent.revoke", `{"id":%q}`, id)
	s.Call(bot, "object.list", `{}`)

	// The last IDs have the UUIDs of the agent and of root's key.
	asUser := urn.ID(id.(string)).WithPrefix(urn.PrefixUser)
	for _, other := range []urn.ID{ann, "root", asUser, "svc_01890a5d0c1e7000a000000000000002"} {
		s.Refused(fault.NotFound, manager, "agent.revoke", `{"id":%q}`, other)
	}

	s.Call(manager, "agent.revoke", `{"id":%q}`, id)
	s.Refused(fault.APIKeyInvalid, bot, "object.list", `{}`)
}

func TestEmptyScopesDoNotBecomeTheDefault(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	s.User(ann)

	script.Change(func(tx *op.Tx) {
		tx.Caller = op.Caller{ID: ann}
		_, err := agent.Add(tx, agent.CreateInput{Name: "helper", Scopes: []keyscope.Scope{}}, "")
		testkit.ExpectCode(t, "add an agent with empty scopes", err, fault.ValidationFailed)
	})
}
