package integrations_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/op"
)

// An accepted manifest asks for the same after it was encoded.
func FuzzManifest(f *testing.F) {
	f.Add(`{"name":"p","version":"1","hooks":[{"before":"object.write","types":["invoice"],"on_error":"allow"},{"after":"object.*"}]}`)
	f.Add("\uFEFF" + `{"name":"p","version":"1","permissions":[" Object.Get","http:A.test:8","secret:Token@[::1]"],"config":{"a":1},"config_schema":{}}`)
	f.Add(`{"name":"../p","version":"1","terms":{}}`)
	catalog := core.NewCatalog()
	f.Fuzz(func(t *testing.T, text string) {
		m, refused := integrations.ParseManifest([]byte(text), catalog)
		if refused != nil {
			if refused.Code != fault.ValidationFailed {
				t.Fatal(refused)
			}
			return
		}
		logged, err := op.Marshal(m)
		again, refused := integrations.ParseManifest(logged, catalog)
		if err != nil || refused != nil || !slices.Equal(again.Requested(), m.Requested()) {
			t.Fatalf("%s became %+v: %v, %v", logged, again, err, refused)
		}
	})
}

func FuzzOutput(f *testing.F) {
	for _, seed := range []string{"", "{}", "null", `{"refuse":null}`, `{"refuse":[{"index":1,"reason":"no","pointer":"/data"}]}`, `{"refuse":[{"index":2}]}`, `{"refuse":[{"index":-1}]}`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, output string) {
		refusals, err := integrations.ParseOutput([]byte(output), 2)
		if err != nil && !errors.Is(err, integrations.InvalidOutput) || slices.ContainsFunc(refusals, func(r integrations.Refusal) bool { return r.Index > 1 }) {
			t.Fatal(refusals, err)
		}
	})
}
