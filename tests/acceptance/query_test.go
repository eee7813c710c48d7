//go:build e2e

package acceptance_test

import (
	"fmt"
	"math/rand/v2"
	"net/url"
	"strings"
	"testing"
)

// query returns the query of a URL from names and values in turn.
func query(pairs ...string) string {
	values := url.Values{}
	for i := 0; i < len(pairs); i += 2 {
		values.Set(pairs[i], pairs[i+1])
	}
	return "?" + values.Encode()
}

func TestInvalidQueries(t *testing.T) {
	shareCluster(t)
	alice := newcomer(t, "alice")
	alice.note(t, object{"status": "open", "a": 1})
	routes := []string{"/v1/objects", "/v1/objects/count"}
	for _, c := range []struct {
		filter   string
		position int64
		fix      string
	}{
		{"status = 'open'", 1, "data."},
		{"data.a == 1", 8, "write = instead of =="},
		{"data.a = open", 10, "quotes"},
		{"data.é = 'open", 10, "closing quote"},
		{strings.Repeat("(", 1000), 9, "8 levels"},
	} {
		for _, route := range routes {
			a := alice.ask(t, "GET", route+query("filter", c.filter), nil)
			a.is(t, 422, "validation-failed")
			problem := a.decode(t)
			if detail := text(problem["detail"]); a.place(t) != "?filter" || num(problem["position"]) != c.position ||
				!strings.Contains(detail, fmt.Sprint("position ", c.position)) || !strings.Contains(detail, c.fix) {
				t.Errorf("%v; want position %d and %q", a, c.position, c.fix)
			}
			alice.ask(t, "GET", route+query("search", c.filter), nil).is(t, 200, "")
		}
	}

	source := rand.NewChaCha8([32]byte{})
	for n := 1; n <= 40; n++ {
		noise := make([]byte, n*n)
		_, _ = source.Read(noise) // never fails
		route, valid := routes[n%2], strings.ToValidUTF8(strings.ReplaceAll(string(noise), "\x00", ""), " ")
		alice.ask(t, "GET", route+query("search", valid), nil).is(t, 200, "")
		for _, q := range []string{query("search", string(noise)), query("filter", string(noise)), query("filter", valid)} {
			if a := alice.ask(t, "GET", route+q, nil); a.status >= 500 {
				t.Error(a)
			}
		}
	}
}

// Each node has the shard in its cache before the changes, and is asked as soon as another node has acknowledged one.
func TestQueriesSeeChangesOfOtherNodes(t *testing.T) {
	shareCluster(t)
	alice, bob := newcomer(t, "alice"), newcomer(t, "bob")
	scope := alice.scope(t, "")
	alice.add(t, scope, bob, "viewer")
	bob.acceptOffers(t)
	shares := "/v1/scopes/" + scope + "/projections"
	for _, status := range []string{"open", "open", "done"} {
		alice.project(t, scope, alice.note(t, object{"status": status}), "read")
	}
	finds := func(p person, node int, want int64) {
		t.Helper()
		for _, q := range []string{query("filter", "data.status = 'open'"), query("search", "open")} {
			page := p.at(t, node, "GET", "/v1/objects"+q+"&count=exact&limit=2", nil).good(t)
			matches(t, page, object{"total": want, "has_more": want > 2})
			matches(t, p.at(t, node, "GET", "/v1/objects/count"+q, nil).good(t), object{"count": want, "complete": true})
		}
	}
	for a := range 3 {
		b := (a + 1) % 3
		finds(alice, b, 2)
		finds(bob, b, 2)
		id := text(alice.at(t, a, "POST", "/v1/objects", object{"type": "note", "data": object{"status": "open"}}).good(t)["id"])
		finds(alice, b, 3)
		alice.at(t, a, "POST", shares, object{"object_id": id, "level": "read"}).good(t)
		finds(bob, b, 3)
		alice.at(t, a, "DELETE", shares+"/"+id, nil).good(t)
		finds(bob, b, 2)
		alice.at(t, a, "PATCH", "/v1/objects/"+id, object{"status": "done"}).good(t)
		finds(alice, b, 2)
	}
}
