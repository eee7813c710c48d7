package transport_test

import (
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/transport"
)

// sink is a ResponseWriter that records only the status.
type sink struct {
	header http.Header
	status int
}

func (s *sink) Header() http.Header         { return s.header }
func (s *sink) WriteHeader(status int)      { s.status = status }
func (s *sink) Write(b []byte) (int, error) { return len(b), nil }

// BenchmarkServe measures a read by a scope member on one node, from the parsed request to the
// written response: everything except the connection and the leader's quorum round.
func BenchmarkServe(b *testing.B) {
	solo := testkit.New(b)
	s, err := transport.NewServer(transport.Config{
		Sets: core.Sets(), Runner: solo.Gateway, Version: "bench",
		Logger: slog.New(slog.DiscardHandler), Metrics: prometheus.NewRegistry(),
	})
	if err != nil {
		b.Fatal(err)
	}
	people := [2]urn.ID{"usr_01890a5d0c1e7000a000000000000004", "usr_01890a5d0c1e7000a000000000000005"}
	owner := solo.User(people[0])
	token := solo.Token(people[1])
	scope, err := tenancy.Create.Call(b.Context(), owner, tenancy.CreateInput{Name: "s"})
	if err != nil {
		b.Fatal(err)
	}
	if _, err := tenancy.Add.Call(b.Context(), owner, tenancy.AddInput{ID: scope.ID, PrincipalID: people[1], Role: tenancy.Editor}); err != nil {
		b.Fatal(err)
	}
	data := `{"text":"` + strings.Repeat("x", 240) + `"}`
	object, err := objects.Create.Call(b.Context(), owner, objects.CreateInput{Type: "note", Data: op.JSON(data)})
	if err != nil {
		b.Fatal(err)
	}
	if _, err := tenancy.Project.Call(b.Context(), owner, tenancy.ProjectInput{ID: scope.ID, ObjectID: object.ID, Level: "write"}); err != nil {
		b.Fatal(err)
	}
	question, err := json.Marshal(map[string]any{"action": "read", "object_id": object.ID})
	if err != nil {
		b.Fatal(err)
	}
	for _, row := range []struct{ name, method, path, body string }{
		{"get", "GET", "/v1/objects/" + string(object.ID), ""},
		{"check", "POST", "/v1/access/check", string(question)},
		{"list", "GET", "/v1/objects", ""},
		{"create", "POST", "/v1/objects", `{"type":"note","data":` + data + `}`},
	} {
		b.Run(row.name, func(b *testing.B) {
			body := strings.NewReader(row.body)
			r, err := http.NewRequestWithContext(b.Context(), row.method, row.path, io.NopCloser(body))
			if err != nil {
				b.Fatal(err)
			}
			r.ContentLength = int64(len(row.body))
			r.Header.Set("Authorization", "Bearer "+token)
			r.Header.Set("Content-Type", "application/json")
			b.ReportAllocs()
			for b.Loop() {
				body.Reset(row.body)
				w := &sink{header: http.Header{}}
				s.Handler.ServeHTTP(w, r)
				if w.status != http.StatusOK && w.status != http.StatusCreated {
					b.Fatal(w.status)
				}
			}
		})
	}
}
