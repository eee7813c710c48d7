//go:build e2e

package acceptance_test

import (
	"context"
	"flag"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/open-feature/go-sdk-contrib/providers/ofrep"
	"github.com/open-feature/go-sdk/openfeature"

	generator "github.com/weir-store/weir/internal/load"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/skip"
)

func TestA24_05SettingsGuide(t *testing.T) {
	shareCluster(t)
	skip.Without(t, "curl")
	expect(t, runCommands(t, "settings.md"), "checkout  true", "Shop\n", "light\n", "dark\n", "light\n",
		`{"key":"checkout","value":true,"reason":"TARGETING_MATCH"}`)
}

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

var settingFigures = flag.Duration("setting-figures", 0, "run TestSettingFigures, with this duration for each measurement")

// TestSettingFigures measures the calls in turn, five times, and reports the medians.
func TestSettingFigures(t *testing.T) {
	if *settingFigures == 0 {
		t.Skip("runs with -setting-figures")
	}
	r := newRig(t, nemesis.Options{Binary: filepath.Join(dir, "weir")})
	var scopes, names []string
	for parent := ""; len(scopes) <= 20; parent = fmt.Sprintf(`,"parent_id":%q`, strings.TrimPrefix(scopes[len(scopes)-1], "/v1/scopes/")) {
		scopes = append(scopes, "/v1/scopes/"+r.until(t, 201, 0, "POST", "/v1/scopes", `{"name":"level"`+parent+`}`)["id"].(string))
	}
	r.until(t, 201, 0, "PUT", scopes[0]+"/settings/theme", `{"value":"dark"}`)
	for i := range 20 {
		names = append(names, fmt.Sprintf(`"feature-%d"`, i))
		r.until(t, 201, 0, "PUT", fmt.Sprintf("%s/settings/flag.feature-%d", scopes[0], i), `{"value":{"rollout_percentage":50,"include":["ann","eve"]}}`)
	}
	calls := [][4]string{
		{"principal.me", "GET", "/v1/me"},
		{"flag.evaluate, own", "POST", scopes[0] + "/flags/evaluate", `{"targeting_key":"bob"}`},
		{"flag.evaluate at depth 20", "POST", scopes[20] + "/flags/evaluate", `{"targeting_key":"bob"}`},
		{"flag.evaluate with names", "POST", scopes[1] + "/flags/evaluate", `{"targeting_key":"bob","names":[` + strings.Join(names, ",") + `]}`},
		{"setting.get at depth 20", "GET", scopes[20] + "/settings/theme"},
	}
	figures := make([][4][]float64, len(calls))
	for round := range 5 {
		for i, c := range calls {
			result := measure(t, r, *settingFigures, r.Root, c[1], c[3], c[2])
			f := &figures[i]
			f[0], f[2], f[3] = append(f[0], result.PerSecond()), append(f[2], result.Milliseconds(99)), append(f[3], result.ServersEach())
			f[1] = append(f[1], result.PerSecond()/figures[0][0][round])
		}
	}
	for i, f := range figures {
		median := func(n int) float64 { return slices.Sorted(slices.Values(f[n]))[2] }
		t.Logf("%-26s %6.0f/s, %.2f of principal.me, p99 %.1f ms, %.0f µs of CPU on the nodes", calls[i][0], median(0), median(1), median(2), median(3))
	}
}

// measure lets 64 clients repeat a request to the leader, for each of the paths in turn.
func measure(t *testing.T, r *rig, d time.Duration, token, method, body string, paths ...string) *generator.Result {
	t.Helper()
	return measureWith(t, r, 64, d, token, method, body, paths...)
}

func measureWith(t *testing.T, r *rig, clients int, d time.Duration, token, method, body string, paths ...string) *generator.Result {
	t.Helper()
	encode := r.encoder(t, token)
	var requests [][]byte
	for _, path := range paths {
		requests = append(requests, encode(method, path, body))
	}
	return measureCalls(t, r, clients, d, func(n int) [][]byte { return requests[n%len(requests):][:1] })
}

// leaderServer returns the address of the leader for the load generator.
func (r *rig) leaderServer(t *testing.T) generator.Server {
	t.Helper()
	server, err := generator.ParseServer(r.Nodes()[r.leader(t)], nil)
	noError(t, err)
	return server
}

// encoder returns a function that encodes the requests of a caller.
func (r *rig) encoder(t *testing.T, token string) func(method, path, body string) []byte {
	t.Helper()
	server, fields := r.leaderServer(t), []generator.Field{{Name: "Authorization", Value: "Bearer " + token}, {Name: "Content-Type", Value: "application/json"}}
	return func(method, path, body string) []byte { return server.Request(method, path, fields, []byte(body)) }
}

// measureCalls lets clients send requests to the leader. next returns those that count as one call; its argument never repeats.
func measureCalls(t *testing.T, r *rig, clients int, d time.Duration, next func(n int) [][]byte) *generator.Result {
	t.Helper()
	const stride = 67 // a prime above the number of clients
	server, config := r.leaderServer(t), generator.Config{Clients: clients, Warmup: d / 5, Duration: d, Processes: r.PIDs()}
	result, err := generator.Run(t.Context(), config, func(n int) (generator.Caller, error) {
		conn := generator.NewConn(server, time.Minute)
		t.Cleanup(conn.Close)
		return callerFunc(func(ctx context.Context) error {
			n += stride
			for _, request := range next(n) {
				a, err := conn.Do(ctx, request)
				if err != nil {
					return err
				}
				if a.Status > 201 {
					return fmt.Errorf("status %d: %s", a.Status, a.Body)
				}
			}
			return nil
		}), nil
	})
	noError(t, err)
	noError(t, result.First)
	return result
}
