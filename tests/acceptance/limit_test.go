//go:build e2e

package acceptance_test

import (
	"context"
	"net/http"
	"strconv"
	"strings"
	"testing"
)

// limit sets a rate limit for a principal of the test.
func limit(t *testing.T, in object) (name string) {
	t.Helper()
	name = "test-" + random()[:8]
	root().must(t, "PUT", "/v1/limits/"+name, in)
	return name
}

const whoAmI = "/v1/me"

// A rate limit allows its number of calls, reports the rest and rejects the next call. Other
// nodes enforce it too. Reads without a body, probes and revocations are not limited.
func TestA2_01LimitedCalls(t *testing.T) {
	p := newcomer(t, "busy")
	name := limit(t, object{"limit": 5, "window_seconds": 3600, "principal_id": p.id})
	policy := `"` + name + `";q=5;w=3600`
	for left := 4; left >= 0; left-- {
		a := p.at(t, 0, "GET", whoAmI, nil)
		a.is(t, http.StatusOK, "")
		if got := a.header.Get("RateLimit"); !strings.HasPrefix(got, `"`+name+`";r=`+strconv.Itoa(left)+";t=") {
			t.Errorf("RateLimit is %s with %d left", got, left)
		}
		if got := a.header.Get("RateLimit-Policy"); got != policy {
			t.Errorf("RateLimit-Policy is %s, want %s", got, policy)
		}
		if a.header.Get("X-RateLimit-Remaining") != strconv.Itoa(left) || a.header.Get("X-RateLimit-Limit") != "5" || a.header.Get("X-RateLimit-Reset") == "" {
			t.Errorf("the older headers say something else: %v", a.header)
		}
	}
	a := p.at(t, 0, "GET", whoAmI, nil)
	a.is(t, http.StatusTooManyRequests, "rate-limited")
	said := a.decode(t)
	wait, err := strconv.Atoi(a.header.Get("Retry-After"))
	if err != nil || wait < 1 || !strings.HasSuffix(a.header.Get("RateLimit"), ";r=0;t="+strconv.Itoa(wait)) {
		t.Errorf("Retry-After is %s, RateLimit %s", a.header.Get("Retry-After"), a.header.Get("RateLimit"))
	}
	if said["policy"] != name || text(said["limit"]) != "5" || text(said["retry_after"]) != strconv.Itoa(wait) {
		t.Errorf("%v", a)
	}
	p.at(t, 0, "HEAD", whoAmI, nil).is(t, http.StatusOK, "")
	p.at(t, 0, "GET", "/livez", nil).is(t, http.StatusOK, "")
	for node := 1; node < 3; node++ {
		through := 0
		until(t, "a node that has heard", func(context.Context) bool {
			if p.at(t, node, "GET", whoAmI, nil).status == http.StatusOK {
				through++
				return false
			}
			return true
		})
		if through > 5 {
			t.Errorf("node %d let %d calls through that had heard of none", node, through)
		}
	}
	p.at(t, 0, "GET", "/v1/limits", nil).is(t, http.StatusOK, "")
	keys := root().ask(t, "GET", "/v1/principals/"+p.id+"/keys", nil).items(t)
	p.at(t, 0, "DELETE", "/v1/keys/"+keys[0]["id"].(string), nil).is(t, http.StatusNoContent, "")
}

// Organizations have separate limits on a route, regardless of the caller's headers, and the
// response lists all limits.
func TestA2_02LimitsOfOrganizations(t *testing.T) {
	shareCluster(t)
	const route = "/v1/objects/count"
	host := newHost(t)
	type tenant struct {
		person
		org, limit string
		units      int
	}
	tenants := []*tenant{{units: 1}, {units: 3}}
	for _, x := range tenants {
		x.person = host.acting(user(t, "owner"))
		x.org, _ = x.found(t)
		x.limit = limit(t, object{"limit": x.units, "window_seconds": 3600, "operation": "object.count", "org_id": x.org})
	}
	for i, x := range tenants {
		for range x.units {
			x.at(t, 0, "GET", route, nil).is(t, http.StatusOK, "")
		}
		other := tenants[1-i].org
		a := x.at(t, 0, "GET", route, nil, "Weir-Trace-Scope", other, "X-Tenant-Id", other, "X-Forwarded-For", "192.0.2.9")
		a.is(t, http.StatusTooManyRequests, "rate-limited")
		if a.decode(t)["policy"] != x.limit {
			t.Errorf("%v names another limit than %s", a, x.limit)
		}
		x.at(t, 0, "GET", "/v1/objects", nil).is(t, http.StatusOK, "")
	}
	small := tenants[0]
	own := limit(t, object{"limit": 9, "window_seconds": 60, "principal_id": small.id})
	a := small.at(t, 0, "GET", route, nil)
	a.is(t, http.StatusTooManyRequests, "rate-limited")
	policies := a.header.Get("RateLimit-Policy")
	if !strings.Contains(policies, own) || !strings.Contains(policies, small.limit) || !strings.HasPrefix(a.header.Get("RateLimit"), `"`+small.limit) {
		t.Errorf("policies %s, of which %s is the least", policies, a.header.Get("RateLimit"))
	}
	shown := small.must(t, "GET", "/v1/limits", nil)["limits"].([]any)
	if len(shown) != 2 {
		t.Errorf("the limits on the caller are %v", shown)
	}
	root().ask(t, "PUT", "/v1/limits/x", object{"limit": 1, "operation": "object.fly"}).is(t, http.StatusUnprocessableEntity, "validation-failed")
	small.ask(t, "PUT", "/v1/limits/x", object{"limit": 1}).is(t, http.StatusForbidden, "permission-denied")
}

// Units are restored over time, one call after the other.
func TestA2_03LimitsComeBack(t *testing.T) {
	shareCluster(t)
	p := newcomer(t, "patient")
	limit(t, object{"limit": 2, "window_seconds": 4, "principal_id": p.id})
	spent := func() (calls int) {
		for p.at(t, 0, "GET", whoAmI, nil).status == http.StatusOK {
			calls++
		}
		return calls
	}
	if calls := spent(); calls < 2 {
		t.Errorf("%d calls went through of 2", calls)
	}
	for range 2 {
		until(t, "a call that is let through again", func(context.Context) bool {
			a := p.at(t, 0, "GET", whoAmI, nil)
			if wait := a.header.Get("Retry-After"); a.status != http.StatusOK && wait != "1" && wait != "2" {
				t.Errorf("%v has to wait %s s", a, wait)
			}
			return a.status == http.StatusOK
		})
	}
}

// An organization gets a warning for a soft quota and an error for a hard one, on any node.
func TestQuotasThatWarn(t *testing.T) {
	shareCluster(t)
	host := newHost(t)
	owner := host.acting(user(t, "owner"))
	org, _ := owner.found(t)
	path := "/v1/orgs/" + org + "/quotas"
	share := func(node int) answer {
		t.Helper()
		return owner.at(t, node, "POST", "/v1/scopes/"+org+"/projections", object{"object_id": owner.note(t, object{}), "level": "read"})
	}
	host.ask(t, "PUT", path, object{"soft": []any{"objects"}}).is(t, http.StatusUnprocessableEntity, "validation-failed")
	owner.ask(t, "PUT", path, object{"objects": 100}).is(t, http.StatusForbidden, "permission-denied")
	host.must(t, "PUT", path, object{"objects": 1, "members": 9, "soft": []any{"objects"}})
	if a := share(0); a.status != http.StatusCreated || a.header.Get("Quota-Warning") != "" {
		t.Errorf("the first: %v, warning %q", a, a.header.Get("Quota-Warning"))
	}
	for node := range 3 {
		if a := share(node); a.status != http.StatusCreated || a.header.Get("Quota-Warning") != `"objects";limit=1` {
			t.Errorf("one more at node %d: %v, warning %q", node, a, a.header.Get("Quota-Warning"))
		}
	}
	for _, item := range owner.must(t, "GET", path, nil)["quotas"].([]any) {
		q := item.(object)
		if resets, shown := q["resets_at"]; !shown || resets != nil || q["soft"] != (q["metric"] == "objects") {
			t.Errorf("shown: %v", q)
		}
		if q["metric"] == "objects" && (num(q["limit"]) != 1 || num(q["used"]) != 4) {
			t.Errorf("shown: %v", q)
		}
	}
	host.must(t, "PUT", path, object{"objects": 1})
	for node := range 3 {
		a := share(node)
		a.is(t, http.StatusTooManyRequests, "quota-exceeded")
		if p := a.decode(t); a.header.Get("Retry-After") == "" || p["metric"] != "objects" || num(p["limit"]) != 1 || num(p["used"]) != 4 {
			t.Errorf("refused: %v, Retry-After %q", p, a.header.Get("Retry-After"))
		}
	}
}

func text(v any) string {
	if s, ok := v.(interface{ String() string }); ok {
		return s.String()
	}
	s, _ := v.(string)
	return s
}
