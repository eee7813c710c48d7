//go:build e2e

package acceptance_test

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/tests/bench/sample"
)

// BenchmarkForeign compares the median response times for objects of another organization and for
// unknown IDs, in random order. "first" asks for each ID once, "repeated" always for the same.
func BenchmarkForeign(b *testing.B) {
	web.Transport = watched.next // checking the responses would add to both times
	defer func() { web.Transport = watched }()
	post := func(token, path string, body object) (out object) {
		a, err := send(b.Context(), 0, token, "POST", path, body, nil)
		if err != nil || a.status != 201 || json.Unmarshal(a.body, &out) != nil {
			b.Fatal(a, err)
		}
		return out
	}
	member := func() (token, org string) {
		id := post(cluster.Root, "/v1/principals", object{"kind": "user"})["id"].(string)
		token = post(cluster.Root, "/v1/principals/"+id+"/keys", object{"name": "k"})["token"].(string)
		return token, post(token, "/v1/orgs", object{"owns_objects": true})["org"].(object)["id"].(string)
	}
	other, _ := member()
	token, org := member()
	notes := object{"items": slices.Repeat([]object{{"type": "note", "data": object{}}}, 100)}
	for _, row := range []struct {
		name, method, org string
		repeated          bool
	}{
		{"get/header/first", "GET", org, false},
		{"get/header/repeated", "GET", org, true},
		{"get/plain/first", "GET", "", false},
		{"get/plain/repeated", "GET", "", true},
		{"delete/header/first", "DELETE", org, false},
		{"delete/plain/first", "DELETE", "", false},
	} {
		b.Run(row.name, func(b *testing.B) {
			var objects []any
			var times [2]sample.Sample
			order := rand.New(rand.NewPCG(1, 2))
			for b.Loop() {
				if len(objects) == 0 {
					objects = post(other, "/v1/objects/bulk", notes)["items"].([]any)
				}
				foreign := objects[0].(object)["id"].(string)
				if !row.repeated {
					objects = objects[1:]
				}
				ids := [2]string{foreign, foreign[:4] + "00" + foreign[6:]}
				for _, i := range order.Perm(2) {
					start := time.Now()
					a, err := send(b.Context(), 0, token, row.method, "/v1/objects/"+ids[i], nil, header{"Weir-Org", row.org})
					times[i] = append(times[i], time.Since(start).Seconds()*1000) // sample.Milliseconds keeps only whole microseconds
					if err != nil || a.status != 404 {
						b.Fatal(a, err)
					}
				}
			}
			foreign, unknown := times[0].Median(), times[1].Median()
			b.ReportMetric(unknown*float64(time.Millisecond), "ns/op")
			b.ReportMetric(foreign/unknown, "foreign/unknown")
		})
	}
}
