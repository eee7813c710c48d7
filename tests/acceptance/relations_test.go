//go:build e2e

package acceptance_test

import (
	"fmt"
	"strings"
	"testing"
)

func TestAPageOfArticlesWithAuthorsAndFavouritesIsOneCall(t *testing.T) {
	shareCluster(t)
	alice, bob := newcomer(t, "alice"), newcomer(t, "bob")
	blog := alice.scope(t, "")
	alice.add(t, blog, bob, "editor")
	bob.acceptOffers(t)
	publish := func(p person, typ string, data object) string {
		id := text(p.must(t, "POST", "/v1/objects", object{"type": typ, "data": data})["id"])
		p.project(t, blog, id, "read")
		return id
	}
	authors := []string{publish(alice, "author", object{"name": "Alice", "bio": "long"}), publish(bob, "author", object{"name": "Bob", "bio": "long"})}
	var articles []string
	for n := range 22 {
		articles = append(articles, publish(alice, "article", object{"title": fmt.Sprint(n), "body": "long", "author": authors[n%2]}))
	}
	publish(alice, "favourite", object{"article": articles[21]})
	publish(alice, "favourite", object{"article": articles[20]})
	own := publish(bob, "favourite", object{"article": articles[21]})

	const referrers = "favourite:data.article"
	list := "/v1/objects" + query("type", "article", "scope_id", blog, "order", "-created_at", "limit", "20", "count", "exact",
		"fields", "data.title,data.author", "expand", "data.author", "expand_fields", "data.name", "referrers", referrers)
	a := bob.ask(t, "GET", list, nil)
	page, items := a.good(t), a.items(t)
	if len(items) != 20 || strings.Contains(fmt.Sprint(page), "long") {
		t.Fatalf("want 20 articles with the chosen fields: %v", a)
	}
	matches(t, page, object{"total": 22, "has_more": true, "included." + authors[0] + ".data.name": "Alice", "included." + authors[1] + ".data.name": "Bob"})
	for i, want := range []string{"map[count:2 own:" + own + "]", "map[count:1]", "map[count:0]"} {
		matches(t, items[i], object{"data": object{"title": fmt.Sprint(21 - i), "author": authors[(21-i)%2]}})
		if got := fmt.Sprint(items[i]["referrers"]); got != "map["+referrers+":"+want+"]" {
			t.Errorf("article %d has the referrers %s, want %s", i, got, want)
		}
	}
	second := bob.ask(t, "GET", list+"&offset=20", nil)
	matches(t, second.good(t), object{"total": 22, "has_more": false})
	matches(t, second.items(t)[0], object{"id": articles[1]})
}
