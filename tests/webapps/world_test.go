//go:build e2e

package webapps_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/identity/account"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/ratelimit"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/loopback/weirclient"
)

type user struct {
	id, key urn.ID
	token   string
}

func newUser(tb testing.TB, root *client.Client) user {
	tb.Helper()
	created, err := account.Create.Call(tb.Context(), root, account.CreateInput{})
	check(tb, err)
	key, err := apikey.Create.Call(tb.Context(), root, apikey.CreateInput{PrincipalID: created.ID, Name: "test"})
	check(tb, err)
	return user{created.ID, key.Key.ID, key.Token}
}

// world has the users and records of the cases for adapters. Alice owns the note, Bob can read it, and Eve cannot. Anyone can read the article.
type world struct {
	root            *client.Client
	rootToken       string
	alice, bob, eve user
	// limited can make one call a day. keys belong to Alice, and have one permission scope each.
	limited       user
	keys          map[keyscope.Scope]user
	note, article urn.ID
	cookie        string
}

// callsOfAVisitor is the number of reads without a credential, and of wrong credentials, that the node accepts from one address.
const callsOfAVisitor = 3

func newWorld(tb testing.TB, p *project) *world {
	tb.Helper()
	root, err := weirclient.New(p.Nodes(), p.Root, client.Attempts(5))
	check(tb, err)
	tb.Cleanup(func() { root.Close() })
	w := &world{root: root, rootToken: p.Root, keys: map[keyscope.Scope]user{}, cookie: sessionCookie(tb, p.Nodes()[0])}
	w.alice, w.bob, w.eve, w.limited = newUser(tb, root), newUser(tb, root), newUser(tb, root), newUser(tb, root)
	alice := root.ActingAs(w.alice.id)
	team, err := tenancy.Create.Call(tb.Context(), alice, tenancy.CreateInput{Name: "team"})
	check(tb, err)
	_, err = tenancy.Add.Call(tb.Context(), alice, tenancy.AddInput{ID: team.ID, PrincipalID: w.bob.id})
	check(tb, err)
	blog, err := tenancy.Create.Call(tb.Context(), root, tenancy.CreateInput{Name: "blog"})
	check(tb, err)
	_, err = p.Run(tb.Context(), "scope", "update", string(blog.ID), "--public", "anyone")
	check(tb, err)
	w.note, w.article = noteIn(tb, alice, team.ID), noteIn(tb, root, blog.ID)
	for _, scope := range []keyscope.Scope{"object.read", "object.create", "object.*", "principal.me", "flag.evaluate"} {
		key, err := apikey.Create.Call(tb.Context(), root, apikey.CreateInput{PrincipalID: w.alice.id, Name: "test", Scopes: []keyscope.Scope{scope}})
		check(tb, err)
		w.keys[scope] = user{w.alice.id, key.Key.ID, key.Token}
	}
	for _, limit := range []ratelimit.SetInput{
		{Name: "reads", Class: op.ClassVisitor, Units: new(int64(callsOfAVisitor))},
		{Name: "credentials", Class: op.ClassAuth, Units: new(int64(callsOfAVisitor))},
		{Name: "user", PrincipalID: w.limited.id, Units: new(int64(1))},
	} {
		limit.Window = 86400
		_, err := ratelimit.Set.Call(tb.Context(), root, limit)
		check(tb, err)
	}
	return w
}

// noteIn creates an object, and shares it into a scope.
func noteIn(tb testing.TB, owner *client.Client, scope urn.ID) urn.ID {
	tb.Helper()
	note, err := objects.Create.Call(tb.Context(), owner, objects.CreateInput{Type: "note", Data: op.JSON("{}")})
	check(tb, err)
	_, err = tenancy.Project.Call(tb.Context(), owner, tenancy.ProjectInput{ID: scope, ObjectID: note.ID})
	check(tb, err)
	return note.ID
}

// sessionCookie returns a cookie that the store accepts.
func sessionCookie(tb testing.TB, node string) string {
	tb.Helper()
	registered := send(tb, node+"/v1/auth/register", nil, `{"email":"ann@example.com","password":"Correct-Horse-7"}`)
	var exposed struct {
		Token string `json:"verification_token"`
	}
	check(tb, json.Unmarshal([]byte(registered.body), &exposed))
	send(tb, node+"/v1/auth/verify", nil, `{"token":"`+exposed.Token+`"}`)
	login := send(tb, node+"/v1/auth/login?session=cookie", headers{"Origin": node}, `{"identifier":"ann@example.com","password":"Correct-Horse-7"}`)
	cookie, _, _ := strings.Cut(login.header.Get("Set-Cookie"), ";")
	if me := send(tb, node+"/v1/auth/me", headers{"Cookie": cookie, "Origin": node}, ""); me.status != http.StatusOK {
		tb.Fatalf("no session: %s\n%s\n%s", registered.body, login.body, me.body)
	}
	return cookie
}
