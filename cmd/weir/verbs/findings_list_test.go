package verbs_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/testkit"
)

func TestListsPrintFindingsOnRequest(t *testing.T) {
	s := testkit.New(t)
	root := &desk{t: t, store: s, token: s.Root}
	root.run(`contract set invoice --schema {"required":["n"],"additionalproperties":false}`)

	const warning = `warning: invoice: the keyword "additionalproperties"`
	for command, want := range map[string]int{
		"contract list":                  0,
		"contract list --findings":       1,
		"contract list --findings --all": 1,
	} {
		if out := root.run(command); strings.Count(out, warning) != want {
			t.Errorf("weir %s printed\n%s\nwant %d times %q", command, out, want, warning)
		}
	}
}
