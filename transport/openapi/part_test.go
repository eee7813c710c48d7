package openapi_test

import (
	"encoding/json"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/weir-store/weir/transport/openapi"
)

// TestPartsMakeTheWhole checks that the parts together contain the whole document.
func TestPartsMakeTheWhole(t *testing.T) {
	raw, whole := document(t)
	parts, err := openapi.Parts(raw)
	if err != nil {
		t.Fatal(err)
	}
	paths := map[string]any{}
	for name, text := range parts {
		var part map[string]any
		if err := json.Unmarshal(text, &part); err != nil {
			t.Fatal(err)
		}
		walk(part, name, func(at string, v map[string]any) {
			if ref, ok := v["$ref"].(string); ok {
				if _, found := lookup(part, ref); !found {
					t.Errorf("%s: %s leads nowhere", at, ref)
				}
			}
		})
		each(part, func(method, path string, o map[string]any) {
			item, _ := paths[path].(map[string]any)
			if item == nil {
				item = map[string]any{}
				paths[path] = item
			}
			if item[method] != nil {
				t.Errorf("%s %s is in two parts", method, path)
			}
			item[method] = o
		})
	}
	if diff := cmp.Diff(whole["paths"], any(paths)); diff != "" {
		t.Errorf("-whole +parts:\n%.2000s", diff)
	}
}
