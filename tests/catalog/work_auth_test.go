package catalog_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/auth/demand"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
)

// The limits of one user.
const (
	maxSessions = 100
	maxUserKeys = 1000
	maxAgents   = 50
	maxFactors  = 20
	maxLinks    = 100
)

const (
	logInAnn    = `bob auth.login {"identifier":"ann@example.com","password":"Correct-Horse-7"}`
	orgProvider = `"issuer":"https://login.example.com","client_id":"weir","jit":"create"`
)

var longestName = strings.Repeat("😀", 128)

// sparseCase returns a case that starts from the seed and runs each function.
func sparseCase(name string, grow ...func(w *workStore)) workCase {
	return workCase{name: name, sparse: true, grow: func(w *workStore) {
		for _, f := range grow {
			f(w)
		}
	}}
}

// mustBatch runs a line n times in batches.
func (w *workStore) mustBatch(n int, format string, args ...any) {
	w.t.Helper()
	for ; n > 0; n -= 100 {
		if err := w.batch(min(n, 100), fmt.Sprintf(format, args...)); err != nil {
			w.t.Fatal(err)
		}
	}
}

// nameAnn sets $id to the registered user of the scenario, which then calls with an API key as "id".
func nameAnn(w *workStore) {
	if w.names["ann"] == "" {
		w.do(logInAnn + ` ann=access_token`)
	}
	w.do(`ann auth.me {} id=id`)
}

// fillSessions gives Ann as many sessions as fit beside the ones of the scenario.
func fillSessions(w *workStore) {
	w.repeat(maxSessions-2, `%s,"device":%q}`, strings.TrimSuffix(logInAnn, "}"), longestName)
}

// endSessions gives Ann ended sessions, and the most live ones.
func endSessions(w *workStore) { w.repeat(maxSessions+many, logInAnn) }

// largestKey returns the members of an input with the longest name and scopes.
func largestKey() string {
	scopes := make([]string, 32)
	for i := range scopes {
		scopes[i] = fmt.Sprintf("%s.%c%c", strings.Repeat("x", 61), 'a'+i/16, 'a'+i%16)
	}
	return fmt.Sprintf(`"name":%q,"scopes":%s`, longestName, listOf(scopes, "%q"))
}

// fillKeys gives $id the most keys and agents.
func fillKeys(w *workStore) {
	fields := largestKey()
	w.do(`id org.create {"name":"Keys"} keys=org.id`)
	w.mustBatch(maxAgents, `id agent.create {%s}`, fields)
	w.mustBatch(size.Of(100, maxUserKeys-3), `id key.create {"id":"$id","org_id":"$keys",%s}`, fields)
}

// endAgents gives alice revoked and expired agents, and all live ones but one.
func endAgents(w *workStore) {
	for range many / maxAgents / 2 {
		for _, id := range w.repeat(maxAgents-1, `alice agent.create {"name":"revoked"}`) {
			w.do(`alice agent.revoke {"id":%q}`, id)
		}
		w.mustBatch(maxAgents-1, `alice agent.create {"name":"expired","expires_at":%q}`, w.Clock.Now().Add(time.Hour).UTC().Format(time.RFC3339))
		w.Clock.Advance(2 * time.Hour)
	}
	w.mustBatch(maxAgents-1, `alice agent.create {"name":"live"}`)
}

// fillFactors gives Ann all passkeys but one.
func fillFactors(w *workStore) {
	for range maxFactors - 1 {
		w.passkey = testkit.Authenticator()
		w.do(`ann mfa.webauthn {"passkey":true} factor=id challenge=options.challenge user=options.user.id`)
		confirm := op.JSON(w.expand(`{"id":"$factor","credential":"$made"}`))
		if _, err := w.runner("ann").Run(w.t.Context(), &op.Call{Op: "mfa.confirm", Input: confirm}); err != nil { // do expects new recovery codes
			w.t.Fatal(err)
		}
	}
}

// joinOwnTeams adds $id to the teams of its own organization, each with a role in it.
func joinOwnTeams(w *workStore) {
	w.do(`id org.create {"name":"Acme"} org=org.id`)
	for _, id := range w.repeat(size.Of(50, 500), `id principal.create {"kind":"team","org_id":"$org"}`) {
		w.do(`id org.add_member {"id":"$org","usr_id":%q,"role":"member"}`, id)
		w.do(`id relationship.add {"parent_id":%q,"child_id":"$id"}`, id)
	}
}

// offerOrgs offers $id memberships in organizations that require a second factor.
func offerOrgs(w *workStore) {
	for range size.Of(20, 200) {
		w.do(`una org.create {"name":"Offered"} offered=org.id`)
		w.do(`una org.add_member {"id":"$offered","usr_id":"$id","role":"member"}`)
		w.do(`una mfa.require_of {"org_id":"$offered","required":true}`)
	}
}

// linkAccounts links accounts of a provider to Ann.
func linkAccounts(w *workStore, provider string, n int) {
	for i := range n {
		w.do(`bob oidc.start {"provider":%q} state=state secret=secret`, provider)
		w.do(`ann oidc.link {"provider":%q,"state":"$state","secret":"$secret","code":"subject=linked%d"}`, provider, i)
	}
}

func fillLinks(w *workStore) { linkAccounts(w, "acme", maxLinks-1) }

// logInByOrg measures a login with the provider of the user's own organization.
func logInByOrg(w *workStore) {
	w.do(`bob oidc.finish {"provider":"acme","state":"$state","secret":"$secret","code":"subject=1"} ann=access_token`)
	nameAnn(w)
	joinOwnTeams(w)
	w.do(`id oidc.set_of {"org_id":"$org",%s,"redirect_uris":["https://weir.example.com/back"]}`, orgProvider)
	linkAccounts(w, "$org", maxLinks-1)
	w.do(`bob oidc.start {"provider":"$org"} state=state secret=secret`)
	w.measure(`bob oidc.finish {"provider":"$org","state":"$state","secret":"$secret","code":"subject=linked0"}`)
}

// addProviders creates organizations whose providers have the longest redirect URIs.
func addProviders(w *workStore) {
	uris := slices.Repeat([]string{"https://weir.example.com/" + strings.Repeat("x", 2000)}, 16)
	for range size.Of(20, 400) {
		w.do(`una org.create {"name":"Acme"} org=org.id`)
		w.do(`una oidc.set_of {"org_id":"$org",%s,"redirect_uris":%s}`, orgProvider, listOf(uris, "%q"))
	}
}

var sessionsCase = sparseCase("sessions", fillSessions)

// workOfAuth has the commands for credentials. Live sessions, keys, agents, factors and links have limits. Ended ones must not be read.
var workOfAuth = workTable{
	"agent.create": {sparseCase("ended agents", endAgents)},
	"agent.revoke": nil,
	"auth.begin_anew": {
		sparseCase("keys", func(w *workStore) {
			w.mustBatch(size.Of(10, 40), `root key.create {"id":"alice",%s}`, largestKey()) // too few to end the step
			w.names["id"] = w.names["una"]
		}, fillKeys),
		sparseCase("providers", addProviders),
	},
	"auth.change_email":    nil,
	"auth.change_password": {sessionsCase},
	"auth.confirm_email":   nil,
	"auth.count_misses": {sparseCase("full", func(w *workStore) {
		digests := make([]int, 512)
		for i := range digests {
			digests[i] = i
		}
		w.measure(`system auth.count_misses {"misses":%s}`, listOf(digests, `{"under":"%064d","count":1000000}`))
	})},
	"auth.forget":          nil,
	"auth.forgot_password": nil,
	"auth.login":           {sparseCase("ended sessions", endSessions), sparseCase("teams and offers", nameAnn, joinOwnTeams, offerOrgs)},
	"auth.passkey_finish":  nil,
	"auth.passkey_start":   nil,
	"auth.register":        nil,
	"auth.resend":          nil,
	"auth.reset_password":  {sparseCase("credentials", nameAnn, fillSessions, fillKeys, fillFactors)},
	"auth.unlock":          nil,
	"auth.update_me": {sparseCase("teams and offers", func(w *workStore) {
		w.names["id"] = w.names["otto"]
		w.measure(`id auth.update_me {"display_name":"Otto"}`)
	}, joinOwnTeams, offerOrgs)},
	"auth.verify": nil,
	"key.issue": {sparseCase("keys", func(w *workStore) {
		w.mustBatch(size.Of(300, maxUserKeys-2), `alice key.create {"id":"alice","name":"key"}`)
		w.measure(`alice key.issue {"name":"last","scopes":[]}`)
	})},
	"mfa.confirm":    nil,
	"mfa.recovery":   nil,
	"mfa.remove":     nil,
	"mfa.remove_of":  {sparseCase("factors and sessions", fillSessions, fillFactors)},
	"mfa.require":    nil,
	"mfa.require_of": nil,
	"mfa.totp":       nil,
	"mfa.verify":     nil,
	"mfa.webauthn":   {sparseCase("factors", fillFactors)},
	"oauth.approve":  {sparseCase("ended agents", endAgents)},
	"oauth.revoke":   nil,
	"oauth.token":    nil,
	"oidc.finish":    {sparseCase("teams and links", logInByOrg)},
	"oidc.link":      {sparseCase("links", fillLinks, func(w *workStore) { w.do(`bob oidc.start {"provider":"acme"} state=state secret=secret`) })},
	"oidc.logout": {sparseCase("sessions", func(w *workStore) {
		for range maxSessions {
			w.do(`bob oidc.start {"provider":"acme"} state=state secret=secret`)
			w.do(`bob oidc.finish {"provider":"acme","state":"$state","secret":"$secret","code":"subject=1"}`)
		}
	})},
	"oidc.remove":    nil,
	"oidc.remove_of": nil,
	"oidc.set":       nil,
	"oidc.set_of":    nil,
	"oidc.start": {sparseCase("expired requests", func(w *workStore) {
		w.repeat(many, `bob oidc.start {"provider":"acme"}`)
		w.Clock.Advance(time.Hour)
	})},
	"oidc.trust":         nil,
	"oidc.unlink":        {sparseCase("links", fillLinks)},
	"session.logout":     nil,
	"session.refresh":    nil,
	"session.revoke":     nil,
	"session.revoke_all": nil,
	"session.revoke_of":  nil,
	"user.disable":       {sessionsCase},
	"user.update": {sparseCase("credentials", func(w *workStore) {
		w.do(`root user.update {"id":"$carol","email":"ann@example.com","password":"Correct-Horse-7"}`)
	}, nameAnn, fillSessions, fillKeys, fillFactors, func(w *workStore) {
		w.measure(`root user.update {"id":"$id","email":"ann@example.org","password":"Battery-Staple-8"}`)
	}), sparseCase("former addresses", func(w *workStore) {
		for i := range many - 1 {
			w.do(`root user.update {"id":"$carol","email":"carol%d@example.com"}`, i)
		}
	})},
}

// Leaving the teams requires a login.
func TestTeamsDoNotUseUpTheBudgetOfALogin(t *testing.T) {
	size.Long(t)
	t.Parallel()
	seed, _ := scenarios(t)
	base := newWorkBase(t, seed, func(w *workStore) {
		for range 17 {
			w.do(`una org.create {"name":"Acme"} org=org.id`)
			w.do(`host org.add_member {"id":"$org","usr_id":"$otto","role":"member"}`)
			for _, id := range w.repeat(100, `una principal.create {"kind":"team","org_id":"$org"}`) {
				w.do(`una org.add_member {"id":"$org","usr_id":%q,"role":"member"}`, id)
				w.do(`root relationship.add {"parent_id":%q,"child_id":"$otto"}`, id)
			}
		}
	})
	counted, all := runItem(t, base.engine, func(tx *state.Tx, now state.Time) {
		demand.RequiredFrom(tx, urn.ID(base.store.names["otto"]), now)
	})
	if counted >= all {
		t.Errorf("all %d units of the search count against the budget", counted)
	}
}
