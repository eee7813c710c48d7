package main

import (
	"context"
	"fmt"
	"strings"
	"time"
)

func redactionRates(context.Context) {
	d := secondsFlag("seconds", 2*time.Second, "length of each run of 64 clients")
	rounds := countFlag("rounds", 7, 1, "number of rounds")
	parseFlags()
	earlier, now := shareCards(startEarlier()), shareCards(startCluster())
	compare := func(label string) {
		list := gets("/v1/objects?limit=50")
		single := inTurn(*rounds, earlier.rate(64, *d, earlier.getCard), now.rate(64, *d, now.getCard))
		lists := inTurn(*rounds, earlier.rate(64, *d, list), now.rate(64, *d, list))
		report(label, "gets %s, lists %s", single[1].Over(single[0]).Range(), lists[1].Over(lists[0]).Range())
	}
	compare("without a rule")
	const rule = `{"name":"r","rule_type":"redaction","effect":"deny","conditions":{"redactions":` +
		`{"a":{"strategy":"mask","visible_chars":4},"b":{},"c.d":{},"e[*].f":{"strategy":"omit"},"g":{}}}}`
	root := now.cluster.root
	bind := "POST /v1/rules/" + root.call("POST /v1/rules", rule).text("id") + "/bindings"
	root.call(bind, `{"target_type":"object_type","target_id":"other"}`)
	compare("with a rule for another type")
	root.call(bind, `{"target_type":"scope","target_id":%q}`, now.scope)
	compare("with five hidden paths")
}

// cardReader is a member of a scope with 1,000 objects of 1 KiB.
type cardReader struct {
	principal
	scope   string
	getCard action
}

func shareCards(c *cluster) cardReader {
	member, scope := c.newUser(), c.root.call("POST /v1/scopes", `{"name":"cards"}`).text("id")
	c.root.call("POST /v1/scopes/"+scope+"/members", `{"principal_id":%q}`, member.id)
	card := `{"type":"card","data":{"a":"4111111111111111","b":1,"c":{"d":"x"},"e":[{"f":"x"},{"f":"y"}],"g":"x","text":"` + strings.Repeat("x", 900) + `"}}`
	cards := c.root.batch("object.create", 1000, same(card))
	paths := make([]string, len(cards))
	c.root.batch("scope.project", len(cards), func(i int) string {
		paths[i] = "/v1/objects/" + cards[i].text("id")
		return fmt.Sprintf(`{"id":%q,"object_id":%q}`, scope, cards[i].text("id"))
	})
	return cardReader{member, scope, gets(paths...)}
}
