package output

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/core/urn"
)

func TestIDsInCopiesGetOnlyTheNamesOfTheirTargets(t *testing.T) {
	const (
		local  = "obj_01890a5d0c1e7000a000000000000001"
		copied = "obj_01890a5d0c1e7000a000000000000002"
	)

	layout := Layout{
		Names:   naming(map[urn.ID]string{local: "Local", copied: "Copied"}),
		Columns: []string{"data.customer"},
	}
	for origin, want := range map[string]string{
		``:                                   "Local",
		`,"origin":"import"`:                 "",
		`,"origin":{"connector_id":"con_1"}`: "",

		`,"origin":{"connector_id":"con_1","references":{"` + local + `":"` + copied + `"}}`: "Copied",
	} {
		got := onTerminal(t, layout, 0, `[{"data":{"customer":"`+local+`"}`+origin+`}]`)
		for _, name := range []string{"Local", "Copied"} {
			if strings.Contains(got, name) != (name == want) {
				t.Errorf("the table of an object with %q is\n%s\nwant the name %q", origin, got, want)
			}
		}
	}
}
