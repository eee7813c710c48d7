package contract_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/tests/testkit"
)

// remote lists the files and the cases of the suite whose schemas load remote documents. They must be refused.
var remote = []string{
	"draft2020-12/dynamicRef.json: strict-tree schema, guards against misspelled properties",
	"draft2020-12/dynamicRef.json: tests for implementation dynamic anchor and reference link",
	"draft2020-12/dynamicRef.json: $ref and $dynamicAnchor are independent of order - $defs first",
	"draft2020-12/dynamicRef.json: $ref and $dynamicAnchor are independent of order - $ref first",
	"draft2020-12/dynamicRef.json: $ref to $dynamicRef finds detached $dynamicAnchor",
	"draft2020-12/refRemote.json",
	"draft2020-12/vocabulary.json",
	"draft7/refRemote.json",
	"draft6/refRemote.json",
	"draft4/refRemote.json",
}

// suiteDialects has the dialect of each folder of the suite.
var suiteDialects = map[string]string{
	"draft2020-12": "https://json-schema.org/draft/2020-12/schema",
	"draft7":       "http://json-schema.org/draft-07/schema#",
	"draft6":       "http://json-schema.org/draft-06/schema#",
	"draft4":       "http://json-schema.org/draft-04/schema#",
}

func TestOfficialSuite(t *testing.T) {
	t.Parallel()
	suite := os.Getenv("TEST_WEIR_JSON_SCHEMA_SUITE")
	if suite == "" {
		t.Skip("needs TEST_WEIR_JSON_SCHEMA_SUITE; see docs/internals/testing.md")
	}

	user, passed := testkit.New(t).User("alice"), 0
	for folder, dialect := range suiteDialects {
		files, _ := filepath.Glob(filepath.Join(suite, folder, "*.json"))
		if len(files) == 0 {
			t.Logf("%s has no tests", folder)
		}

		for _, file := range files {
			name := folder + "/" + filepath.Base(file)
			for _, c := range readSuite(t, file) {
				trial := contract.Trial{Type: "any", Schema: withDialect(c.Schema, dialect), Formats: contract.FormatsAnnotate}
				loads := slices.Contains(remote, name) || slices.Contains(remote, name+": "+c.Description)
				for _, test := range c.Tests {
					got, err := contract.Validate.Call(t.Context(), user, contract.ValidateInput{Trial: trial, Data: test.Data})
					if loads && !fault.Is(err, fault.ValidationFailed) || !loads && (err != nil || got.Valid != test.Valid) {
						t.Errorf("%s: %s: %s: got %+v, %v", name, c.Description, test.Description, got, err)
					} else if !loads {
						passed++
					}
				}
			}
		}
	}

	if passed == 0 {
		t.Error("no test passed")
	}

	t.Logf("%d tests passed", passed)
}

type suiteCase struct {
	Description string
	Schema      op.Value
	Tests       []struct {
		Description string
		Data        op.Value
		Valid       bool
	}
}

func readSuite(t *testing.T, file string) (cases []suiteCase) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(text, &cases)
	}
	if err != nil {
		t.Fatal(err)
	}
	return cases
}

func withDialect(schema op.Value, dialect string) op.Value {
	v, _ := canon.Parse(schema)
	if _, named := v.Get("$schema"); named || v.Kind != canon.Object {
		return schema
	}
	return v.With("$schema", canon.Value{Kind: canon.String, Text: dialect}).Append(nil)
}
