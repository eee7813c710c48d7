//go:build e2e

package acceptance_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/open-feature/go-sdk-contrib/providers/ofrep"
	"github.com/open-feature/go-sdk/openfeature"
)

// TestOpenFeatureProvider switches a flag on one node, and reads it with the provider of OpenFeature on the next.
func TestOpenFeatureProvider(t *testing.T) {
	shareCluster(t)
	ann := newcomer(t, "ann")
	shop := ann.scope(t, "")
	berlin := ann.scope(t, shop)
	var clients [3]*openfeature.Client
	for node := range clients {
		provider := ofrep.NewProvider(cluster.Nodes()[node]+"/v1/scopes/"+berlin, ofrep.WithBearerToken(ann.token), ofrep.WithClient(web))
		noError(t, openfeature.SetNamedProviderAndWait(fmt.Sprint(berlin, node), provider))
		clients[node] = openfeature.NewClient(fmt.Sprint(berlin, node))
	}
	bob := openfeature.NewEvaluationContext("bob", map[string]any{"plan": "free", "age": 1.5})
	for round := range 30 {
		c := []struct {
			value  any
			on     bool
			reason openfeature.Reason
		}{
			{true, true, openfeature.StaticReason},
			{false, false, openfeature.StaticReason},
			{object{"include": []string{"bob"}}, true, openfeature.TargetingMatchReason},
			{object{}, false, openfeature.SplitReason},
		}[round%4]
		ann.at(t, round%3, "PUT", "/v1/scopes/"+shop+"/settings/flag.checkout", object{"value": c.value}).good(t)
		got, err := clients[(round+1)%3].BooleanValueDetails(t.Context(), "checkout", !c.on, bob)
		if err != nil || got.Value != c.on || got.Reason != c.reason {
			t.Fatalf("round %d, %v: %+v, %v", round, c.value, got, err)
		}
	}
	if got, _ := clients[0].BooleanValueDetails(t.Context(), "unknown", true, openfeature.EvaluationContext{}); !got.Value || got.ErrorCode != openfeature.FlagNotFoundCode {
		t.Errorf("an unknown flag is %+v", got)
	}
}

func TestOFREP(t *testing.T) {
	shareCluster(t)
	ann, eve := newcomer(t, "ann"), newcomer(t, "eve")
	scope := "/v1/scopes/" + ann.scope(t, "")
	flags, bob := scope+"/ofrep/v1/evaluate/flags", `{"context":{"targetingKey":"bob"}}`
	ann.must(t, "PUT", scope+"/settings/flag.beta", object{"value": object{"include": []string{ann.id}}})
	for _, c := range []struct {
		as               person
		path, body, want string
		status           int
	}{
		{ann, flags, bob, `{"flags":[{"key":"beta","value":false,"reason":"SPLIT"}]}`, 200},
		{ann, flags + "/beta?flagConfigEtag=x", "", `{"key":"beta","value":true,"reason":"TARGETING_MATCH"}`, 200},
		{ann, flags + "/other", bob, `"errorCode":"FLAG_NOT_FOUND"`, 404},
		{ann, flags + "/a%ff", bob, `"key":"?"`, 404},
		{ann, flags + "/beta", `{`, `"errorCode":"PARSE_ERROR"`, 400},
		{ann, flags, `{"context":[]}`, `"errorCode":"INVALID_CONTEXT"`, 400},
		{ann, flags, `{"context":{"targetingKey":7}}`, `"pointer":"/context/targetingKey"`, 400},
		{ann, flags, `{"context":{"targetingKey":"` + strings.Repeat("ö", 1024) + `"}}`, `"flags"`, 200},
		{ann, flags, `{"context":{"targetingKey":"` + strings.Repeat("ö", 1025) + `"}}`, `"errorCode":"INVALID_CONTEXT"`, 400},
		{ann, "/v1/scopes/Shop/ofrep/v1/evaluate/flags", bob, `"parameter":"id"`, 400},
		{eve, flags, bob, `"errorCode":"GENERAL"`, 404},
		{root(), flags, bob, `"errorDetails":"only the members`, 403},
		{person{}, flags, bob, `"errorDetails"`, 401},
	} {
		if a := c.as.ask(t, "POST", c.path, c.body); a.status != c.status || !strings.Contains(string(a.body), c.want) {
			t.Errorf("%v; want %d with %s", a, c.status, c.want)
		}
	}
	etag := ann.ask(t, "POST", flags, bob).header.Get("ETag")
	ann.must(t, "PUT", scope+"/settings/theme", object{"value": "dark"})
	for node := range 3 {
		ann.at(t, node, "POST", flags, bob, "If-None-Match", "W/"+etag).is(t, 304, "")
	}
	eve.ask(t, "POST", flags, bob, "If-None-Match", etag).is(t, 404, "not-found")
	ann.ask(t, "POST", flags, nil, "If-None-Match", etag).is(t, 200, "") // another targeting key
	ann.must(t, "PUT", scope+"/settings/flag.beta", object{"value": true})
	ann.ask(t, "POST", flags, bob, "If-None-Match", etag).is(t, 200, "")
}

// TestOFREPWithoutTargetingKey evaluates each kind of flag as a service and as a user.
func TestOFREPWithoutTargetingKey(t *testing.T) {
	shareCluster(t)
	ann, shop := newcomer(t, "ann"), newHost(t)
	id := ann.scope(t, "")
	ann.add(t, id, shop, "viewer")
	scope := "/v1/scopes/" + id
	flags := scope + "/ofrep/v1/evaluate/flags"
	for name, c := range map[string]struct {
		value   any
		missing bool
	}{
		"on":       {true, false},
		"none":     {object{"rollout_percentage": 0}, false},
		"one":      {object{"rollout_percentage": 1}, true},
		"most":     {object{"rollout_percentage": 99}, true},
		"all":      {object{"rollout_percentage": 100}, false},
		"included": {object{"rollout_percentage": 50, "include": []string{shop.id}}, false},
		"others":   {object{"rollout_percentage": 50, "include": []string{"bob"}}, true},
	} {
		ann.must(t, "PUT", scope+"/settings/flag."+name, object{"value": c.value})
		entry := `{"key":"` + name + `","value":`
		for _, body := range []string{"", `{"context":{"plan":"free"}}`, `{"context":{"targetingKey":""}}`} {
			one := shop.ask(t, "POST", flags+"/"+name, body)
			all := shop.ask(t, "POST", flags, body)
			status, inOne, inAll := 200, entry, entry
			if c.missing {
				status, inOne, inAll = 400, `"errorCode":"TARGETING_KEY_MISSING"`, `{"key":"`+name+`","errorCode":"TARGETING_KEY_MISSING"`
			}
			if one.status != status || !strings.Contains(string(one.body), inOne) || all.status != 200 || !strings.Contains(string(all.body), inAll) {
				t.Errorf("%s with %q: %v and %v; want %d with %s, and %s", name, body, one, all, status, inOne, inAll)
			}
		}
		shop.ask(t, "POST", flags+"/"+name, `{"context":{"targetingKey":"eve"}}`).is(t, 200, "")
		ann.ask(t, "POST", flags+"/"+name, nil).is(t, 200, "")
	}
	if a := shop.ask(t, "POST", scope+"/flags/evaluate", object{"names": []string{"one"}}); a.items(t)[0]["reason"] != "SPLIT" {
		t.Errorf("flag.evaluate does not use the ID of the service: %v", a)
	}
	noError(t, openfeature.SetNamedProviderAndWait(id, ofrep.NewProvider(cluster.Nodes()[0]+scope, ofrep.WithBearerToken(shop.token), ofrep.WithClient(web))))
	got, _ := openfeature.NewClient(id).BooleanValueDetails(t.Context(), "one", true, openfeature.EvaluationContext{})
	if !got.Value || got.ErrorCode != openfeature.TargetingKeyMissingCode {
		t.Errorf("the provider returns %+v, want the default and the error", got)
	}
}
