package contract_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/weir-store/weir/transport/openapi/contract"
)

func TestBreaks(t *testing.T) {
	was := []string{"GET /a", "GET /a gives 200 A", "GET /a needs x", "GET /a takes x string"}
	for _, row := range []struct {
		name string
		now  []string
		want []string
	}{
		{"nothing", was, nil},
		{"more", append([]string{"GET /a takes y string", "GET /b", "GET /b needs z"}, was...), nil},
		{"less is demanded", []string{"GET /a", "GET /a gives 200 A", "GET /a takes x string"}, nil},
		{"more is demanded", append([]string{"GET /a needs y"}, was...), []string{"new: GET /a needs y"}},
		{"something is gone", was[:3], []string{"gone: GET /a takes x string"}},
	} {
		t.Run(row.name, func(t *testing.T) {
			if diff := cmp.Diff(row.want, contract.Breaks(was, row.now)); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestFindings(t *testing.T) {
	for _, row := range []struct {
		name, paths string
		want        []string
	}{
		{"nothing", `"/a/{id}":{"get":{"operationId":"a","responses":{"200":{}}}}`, nil},
		{"one name for two", `"/a":{"get":{"operationId":"a"},"put":{"operationId":"a"}}`, []string{`PUT /a: the operationId "a" is missing or also used by "GET /a"`}},
		{"a change by anybody", `"/a":{"post":{"operationId":"a","security":[]}}`, []string{"POST /a: changes state but has no Idempotency-Key parameter"}},
		{"a query by anybody", `"/a":{"post":{"operationId":"a","x-kind":"query","security":[]}}`, nil},
		{"content of nothing", `"/a":{"get":{"operationId":"a","responses":{"204":{"content":{"text/plain":{}}}}}}`, []string{"GET /a: response 204 must not have content"}},
		{"no time to wait", `"/a":{"get":{"operationId":"a","responses":{"429":{}}}}`, []string{"GET /a: response 429 lacks the header Retry-After"}},
		{
			"no pages", `"/a":{"get":{"operationId":"a","responses":{"200":{"content":{"application/json":{"schema":{"properties":{"items":{"type":"array"}}}}}}}}}`,
			[]string{"GET /a: returns an unbounded list but has no cursor parameter"},
		},
		{
			"a word that may be a name", `"/a/{id}":{"get":{"operationId":"a"}},"/a/me":{"get":{"operationId":"b"}}`,
			[]string{"GET /a/me: ambiguous with /a/{id}"},
		},
		{
			"a word that is no name", `"/a/{id}":{"get":{"operationId":"a","parameters":[{"name":"id","in":"path","schema":{"pattern":"^[0-9]+$"}}]}},"/a/me":{"get":{"operationId":"b"}}`,
			nil,
		},
	} {
		t.Run(row.name, func(t *testing.T) {
			d, err := contract.Read([]byte(`{"openapi":"3.1.0","paths":{` + row.paths + `}}`))
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(row.want, d.Findings()); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestReadRefuses(t *testing.T) {
	for _, text := range []string{``, `[]`, `{}`, `{"openapi":"3.1.0","paths":{"/a":{"get":[]}}}`} {
		if _, err := contract.Read([]byte(text)); err == nil {
			t.Errorf("%q was read", text)
		}
	}
}
