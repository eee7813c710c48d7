package openapi_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/google/go-cmp/cmp"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/openapi"
	"github.com/weir-store/weir/transport/wire"
)

// openapiSets returns all operations of the program and those declared in these tests.
func openapiSets() []*op.Set { return append(core.Sets(), openapiOps) }

func document(t *testing.T) ([]byte, map[string]any) {
	t.Helper()
	raw, err := openapi.Document(openapiSets(), "test")
	if err != nil {
		t.Fatal(err)
	}
	var d map[string]any
	if err := json.Unmarshal(raw, &d); err != nil {
		t.Fatal(err)
	}
	return raw, d
}

// TestGolden compares a small document with each kind of declaration. The reference pages
// cover the whole catalog.
func TestGolden(t *testing.T) {
	raw, err := openapi.Document([]*op.Set{openapiOps}, "test")
	if err != nil {
		t.Fatal(err)
	}

	const golden = "testdata/openapi.golden.json"
	if *update {
		if err := os.WriteFile(golden, raw, 0o644); err != nil {
			t.Fatal(err)
		}
	}

	want, err := os.ReadFile(golden)
	if err != nil {
		t.Fatal(err)
	}

	if diff := cmp.Diff(string(want), string(raw)); diff != "" {
		t.Errorf("run with -update if this is meant (-golden +document):\n%s", diff)
	}

	for range 5 {
		again, err := openapi.Document([]*op.Set{openapiOps}, "test")
		if err != nil || !bytes.Equal(again, raw) {
			t.Fatalf("the document is not always the same: %v", err)
		}
	}
}

// TestDocumentAndRoutesAgree checks that the document contains exactly the served routes.
func TestDocumentAndRoutesAgree(t *testing.T) {
	_, d := document(t)
	want := []string{wire.BatchMethod + " " + wire.BatchPath}
	for _, set := range openapiSets() {
		for _, o := range set.Operations() {
			for _, r := range wire.Routes(o) {
				want = append(want, strings.NewReplacer("/files/{path...}", "/files/{key}", "...}", "}").Replace(r.Pattern()))
			}
		}
	}
	var got []string
	each(d, func(method, path string, o map[string]any) {
		if _, derived := o["x-operation"]; !derived && o["operationId"] != "batch" {
			return // a test in rest checks that these are served
		}
		got = append(got, strings.ToUpper(method)+" "+path)
	})
	slices.Sort(want)
	slices.Sort(got)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("-served +described:\n%s", diff)
	}
}

func TestReferencesLead(t *testing.T) {
	_, d := document(t)
	walk(d, "", func(at string, v map[string]any) {
		ref, ok := v["$ref"].(string)
		if !ok {
			return
		}
		if len(v) != 1 {
			t.Errorf("%s: a reference has siblings", at)
		}
		if _, found := lookup(d, ref); !found {
			t.Errorf("%s: %s leads nowhere", at, ref)
		}
	})
}

func TestOperationsAreComplete(t *testing.T) {
	_, d := document(t)
	ids := map[string]bool{}
	tags := map[string]bool{}
	for _, tag := range d["tags"].([]any) {
		tags[tag.(map[string]any)["name"].(string)] = true
	}
	each(d, func(method, path string, o map[string]any) {
		at := method + " " + path
		id, _ := o["operationId"].(string)
		if id == "" || ids[id] {
			t.Errorf("%s: the operationId %q is empty or not unique", at, id)
		}
		ids[id] = true
		for _, tag := range o["tags"].([]any) {
			if !tags[tag.(string)] {
				t.Errorf("%s: the tag %v is not described", at, tag)
			}
		}
		if o["summary"] == "" {
			t.Errorf("%s: no summary", at)
		}
		pathMembers(t, at, path, o)
		security, said := o["security"].([]any)
		if command := o["x-idempotency"] == "key"; !said || (command && len(security) == 0) {
			t.Errorf("%s: the security is %v", at, o["security"])
		}
		for status, r := range o["responses"].(map[string]any) {
			response := r.(map[string]any)
			if ref, shared := response["$ref"].(string); shared {
				response, _ = lookup(d, ref)
			}
			if response["description"] == "" {
				t.Errorf("%s: %s is not described", at, status)
			}
			if _, content := response["content"]; content == (status == "204" || status == "304") {
				t.Errorf("%s: the content of %s is wrong", at, status)
			}
		}
	})
}

func pathMembers(t *testing.T, at, path string, o map[string]any) {
	t.Helper()
	var described []string
	list, _ := o["parameters"].([]any)
	for _, p := range list {
		if p := p.(map[string]any); p["in"] == "path" {
			described = append(described, "{"+p["name"].(string)+"}")
			if p["required"] != true {
				t.Errorf("%s: %s is optional", at, p["name"])
			}
		}
	}
	for _, name := range described {
		if !strings.Contains(path, name) {
			t.Errorf("%s: %s is not in the path", at, name)
		}
	}
	if strings.Count(path, "{") != len(described) {
		t.Errorf("%s: only %v are described", at, described)
	}
}

// TestDocumentIsValid validates the document with another implementation: syntax, references,
// and examples against their schemas.
func TestDocumentIsValid(t *testing.T) {
	raw, _ := document(t)
	for _, row := range []struct {
		name, from, to string
		valid          bool
	}{
		{"as it is", "", "", true},
		{"with an example that does not fit", `"kind": "user"`, `"kind": 7`, false},
		{"with a reference that leads nowhere", `#/components/schemas/Problem"`, `#/components/schemas/Trouble"`, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			changed := bytes.ReplaceAll(raw, []byte(row.from), []byte(row.to))
			if row.from == "" {
				changed = raw
			}
			d, err := openapi3.NewLoader().LoadFromData(changed)
			if err == nil {
				dropRepeats(d)
				err = d.Validate(t.Context())
			}
			if (err == nil) != row.valid {
				t.Error(err)
			}
		})
	}
}

// dropRepeats removes repeated uses of shared responses and examples, so that each is validated once. The validator compiles the
// schema anew for each use.
func dropRepeats(d *openapi3.T) {
	seen := map[[2]string]bool{}
	for _, response := range d.Components.Responses {
		for _, content := range response.Value.Content {
			for name, example := range content.Examples {
				use := [2]string{content.Schema.Ref, example.Ref}
				if seen[use] {
					delete(content.Examples, name)
				}
				seen[use] = content.Schema.Ref != "" && example.Ref != ""
			}
		}
	}
	for _, path := range d.Paths.Map() {
		for _, o := range path.Operations() {
			for _, response := range o.Responses.Map() {
				if response.Ref != "" {
					response.Value = openapi3.NewResponse().WithDescription("validated as a component")
				}
			}
		}
	}
}

func each(d map[string]any, visit func(method, path string, o map[string]any)) {
	for path, item := range d["paths"].(map[string]any) {
		for method, o := range item.(map[string]any) {
			visit(method, path, o.(map[string]any))
		}
	}
}

func walk(v any, at string, visit func(at string, v map[string]any)) {
	switch v := v.(type) {
	case map[string]any:
		visit(at, v)
		for name, e := range v {
			if name != "example" && name != "value" {
				walk(e, at+"/"+name, visit)
			}
		}
	case []any:
		for i, e := range v {
			walk(e, fmt.Sprintf("%s/%d", at, i), visit)
		}
	}
}

func lookup(d map[string]any, ref string) (map[string]any, bool) {
	at := d
	for name := range strings.SplitSeq(strings.TrimPrefix(ref, "#/"), "/") {
		next, ok := at[name].(map[string]any)
		if !ok {
			return nil, false
		}
		at = next
	}
	return at, true
}

// Each route documents its access rule, and administrative routes their permission.
func TestEachRouteSaysWhoMay(t *testing.T) {
	_, d := document(t)
	each(d, func(method, path string, o map[string]any) {
		access, _ := o["x-access"].(string)
		permissions, listed := o["x-permissions"].([]any)
		switch {
		case !listed, !slices.Contains([]string{op.ByOpenAccess, op.ByAnyPrincipal, op.ByLevel, op.ByPermission}, access):
			t.Errorf("%s %s does not say who may", method, path)
		case access == op.ByPermission && len(permissions) == 0, strings.HasPrefix(path, "/v1/admin/") && access != op.ByPermission:
			t.Errorf("%s %s asks for no permission", method, path)
		}
	})
}
