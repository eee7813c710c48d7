package bench

import (
	"bufio"
	"bytes"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/load"
)

// written makes the first requests of a client, as text.
func written(t *testing.T, workload string, seed uint64, client int) []string {
	t.Helper()
	work, err := find(workload)
	if err != nil {
		t.Fatal(err)
	}
	server, err := load.ParseServer("http://node1:8420/base", nil)
	if err != nil {
		t.Fatal(err)
	}
	s := newScript(work, seed, client, []urn.ID{"obj_one", "obj_two", "obj_six"})
	if err := s.compile(caller{server: server, token: "weir_secret"}, 64); err != nil {
		t.Fatal(err)
	}
	var all []string
	for range 50 {
		all = append(all, string(s.next()))
	}
	return all
}

var keys = regexp.MustCompile(`Idempotency-Key: "([^"]*)"`)

// TestSeeds: a seed and the number of a client make its calls. Only the
// idempotency keys differ, and all of them do.
func TestSeeds(t *testing.T) {
	seen := map[string]bool{}
	bare := func(requests []string) string {
		text := strings.Join(requests, "\n")
		for _, k := range keys.FindAllStringSubmatch(text, -1) {
			if seen[k[1]] {
				t.Errorf("the key %s comes twice", k[1])
			}
			seen[k[1]] = true
		}
		return keys.ReplaceAllString(text, "")
	}
	for _, w := range workloads {
		t.Run(w.Name, func(t *testing.T) {
			first := bare(written(t, w.Name, 7, 3))
			if again := bare(written(t, w.Name, 7, 3)); again != first {
				t.Errorf("the same seed made\n%s\nand\n%s", first, again)
			}
			if w.Name == "list" {
				return // has nothing to choose
			}
			if other := bare(written(t, w.Name, 8, 3)); other == first {
				t.Error("another seed made the same calls")
			}
			if other := bare(written(t, w.Name, 7, 4)); other == first {
				t.Error("another client made the same calls")
			}
		})
	}
}

// TestRequests: each request is valid HTTP, with a body of the declared length.
func TestRequests(t *testing.T) {
	count := map[string]int{}
	for _, w := range workloads {
		for _, text := range written(t, w.Name, 1, 0) {
			in := bufio.NewReader(strings.NewReader(text))
			r, err := http.ReadRequest(in)
			if err != nil {
				t.Fatalf("%v in\n%s", err, text)
			}
			body, err := io.ReadAll(r.Body)
			if err != nil || in.Buffered() > 0 || bytes.ContainsAny(body, "~") || strings.Contains(r.URL.Path, "~") {
				t.Fatalf("%v, %d bytes too many in\n%s", err, in.Buffered(), text)
			}
			if r.Host != "node1:8420" || !strings.HasPrefix(r.URL.Path, "/base/v1/") || r.Header.Get("Authorization") != "Bearer weir_secret" {
				t.Fatalf("%s", text)
			}
			if w.Name == "mixed" {
				count[r.Method]++
			}
		}
	}
	if count["GET"] < 30 || count["POST"] == 0 || len(count) != 3 {
		t.Errorf("mixed made %v", count)
	}
}

func BenchmarkNext(b *testing.B) {
	server, err := load.ParseServer("http://node1:8420", nil)
	if err != nil {
		b.Fatal(err)
	}
	work, err := find("object-create")
	if err != nil {
		b.Fatal(err)
	}
	s := newScript(work, 1, 0, nil)
	if err := s.compile(caller{server: server, token: "weir_secret"}, 256); err != nil {
		b.Fatal(err)
	}
	b.ReportAllocs()
	for b.Loop() {
		s.next()
	}
}
