//go:build e2e

package acceptance_test

import (
	"flag"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/jepsen/nemesis"
)

var (
	usageFigures  = flag.Duration("usage-figures", 0, "run TestUsageFigures, with this duration for each measurement")
	quotaBaseline = flag.String("quota-baseline", "", "run TestQuotaRates, against this program from before stored_objects")
	quotaRounds   = flag.Int("quota-rounds", 5, "the rounds of TestQuotaRates")
)

// newOrg creates an organization with a new owner, and returns its path and a key that is restricted to it.
func (r *rig) newOrg(t *testing.T) (path, token string) {
	t.Helper()
	keys := "/v1/principals/" + r.until(t, 201, 0, "POST", "/v1/principals", `{"kind":"user"}`)["id"].(string) + "/keys"
	owner := r.until(t, 201, 0, "POST", keys, `{"name":"k"}`)["token"].(string)
	post := func(path, body string) object {
		status, out := r.askAs(owner, 0, "POST", path, body)
		if status != 201 {
			t.Fatalf("%s: %d %v", path, status, out)
		}
		return out
	}
	id := post("/v1/orgs", `{}`)["org"].(object)["id"].(string)
	return "/v1/orgs/" + id, post(keys, `{"name":"org","org_id":"`+id+`"}`)["token"].(string)
}

// subscribe gives an organization limits that no measurement reaches.
func (r *rig) subscribe(t *testing.T, org string) {
	t.Helper()
	r.until(t, 200, 0, "PUT", "/v1/plans/large", `{"currency":"EUR","limits":[{"metric":"stored_objects","limit":1000000000},
		{"metric":"stored_bytes","limit":1000000000000},{"metric":"emails","window":"month","limit":1000000000}]}`)
	r.until(t, 200, 0, "PUT", org+"/subscription", `{"plan":"large"}`)
}

// quotaOf returns one item of the output of quota.get.
func quotaOf(out object, metric string) object {
	all := out["quotas"].([]any)
	return all[slices.IndexFunc(all, func(q any) bool { return q.(object)["metric"] == metric })].(object)
}

// TestQuotaRates measures creates with an earlier program and with this one in turn, and reports the medians of their ratios.
func TestQuotaRates(t *testing.T) {
	if *quotaBaseline == "" {
		t.Skip("runs with -quota-baseline")
	}
	rigs := []*rig{newRig(t, nemesis.Options{Binary: *quotaBaseline}), newRig(t, nemesis.Options{Binary: filepath.Join(dir, "weir")})}
	for _, kind := range []string{"personal", "unlimited", "limited"} {
		t.Run(kind, func(t *testing.T) {
			var org string // of this program
			tokens := []string{rigs[0].Root, rigs[1].Root}
			for i := 0; i < len(rigs) && kind != "personal"; i++ {
				org, tokens[i] = rigs[i].newOrg(t)
			}
			if kind == "limited" {
				rigs[1].subscribe(t, org)
			}
			compareCreates(t, rigs, tokens, *quotaRounds)
			if org != "" && quotaOf(rigs[1].until(t, 200, 0, "GET", org+"/quotas", ""), "stored_objects")["used"] == 0.0 {
				t.Error("the objects do not count for the organization")
			}
		})
	}
}

// eventList returns the input of usage.record for events of the amount 1, whose other members come from a function.
func eventList(count int, members func(i int) string) string {
	events := make([]string, count)
	for i := range events {
		events[i] = `{"metric":"emails","amount":1,` + members(i) + `}`
	}
	return `{"events":[` + strings.Join(events, ",") + `]}`
}

// TestUsageFigures reports the rate of events in calls of 500, and the time to read all pages of a month of hours.
func TestUsageFigures(t *testing.T) {
	if *usageFigures == 0 {
		t.Skip("runs with -usage-figures")
	}
	r := newRig(t, nemesis.Options{Binary: filepath.Join(dir, "weir")})
	t.Run("record", r.measureRecord)
	t.Run("get", r.measureHours)
}

func (r *rig) measureRecord(t *testing.T) {
	const size = 500
	encode, body := r.encoder(t, r.Root), eventList(size, func(i int) string { return fmt.Sprintf(`"key":"CALL-%d"`, i) })
	for _, clients := range []int{1, 4, 16} {
		org, _ := r.newOrg(t)
		r.subscribe(t, org)
		got := measureCalls(t, r, clients, *usageFigures, func(n int) [][]byte {
			return [][]byte{encode("POST", org+"/usage", strings.ReplaceAll(body, "CALL", strconv.Itoa(n)))}
		})
		t.Logf("%2d clients: %.0f events a second; a call takes %.1f ms, p99 %.1f ms", clients, size*got.PerSecond(), got.Milliseconds(50), got.Milliseconds(99))
		var recorded float64
		for _, month := range r.until(t, 200, 0, "GET", org+"/usage?granularity=month", "")["items"].([]any) {
			recorded += month.(object)["amount"].(float64)
		}
		if recorded < float64(size*got.Operations) {
			t.Errorf("%d calls have recorded only %.0f events", got.Operations, recorded)
		}
	}
}

func (r *rig) measureHours(t *testing.T) {
	const hours = 31 * 24
	org, _ := r.newOrg(t)
	now := time.Now().UTC()
	for half := range 2 {
		r.until(t, 200, 0, "POST", org+"/usage", eventList(hours/2, func(i int) string {
			return fmt.Sprintf(`"key":"%d-%d","at":%q`, half, i, now.Add(-time.Duration(2*i+half)*time.Hour).Format(time.RFC3339))
		}))
	}
	first := org + "/usage?metric=emails&granularity=hour&limit=200"
	pages, items := []string{first}, 0
	for more := true; more; {
		page := r.until(t, 200, 0, "GET", pages[len(pages)-1], "")
		items, more = items+len(page["items"].([]any)), page["has_more"] == true
		if more {
			pages = append(pages, first+"&cursor="+page["next_cursor"].(string))
		}
	}
	if items != hours {
		t.Fatalf("the month has %d hours, want %d", items, hours)
	}
	encode := r.encoder(t, r.Root)
	var requests [][]byte
	for _, path := range pages {
		requests = append(requests, encode("GET", path, ""))
	}
	for _, clients := range []int{1, 4} {
		got := measureCalls(t, r, clients, *usageFigures, func(int) [][]byte { return requests })
		t.Logf("%d clients: %d hours in %d pages take %.1f ms, p99 %.1f ms", clients, hours, len(pages), got.Milliseconds(50), got.Milliseconds(99))
	}
}
