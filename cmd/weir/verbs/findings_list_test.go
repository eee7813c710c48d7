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

func TestProblemsOfContractsArePrintedOnce(t *testing.T) {
	s := testkit.New(t)
	root := &desk{t: t, store: s, token: s.Root}
	root.run(`contract set article --schema {}`)

	for _, test := range []struct{ command, problem string }{
		{`contract set * --schema {}`, "is not a wildcard"},
		{`contract set comment --schema {} --references [{"path":"data.a","type":"articles"}]`, "target type articles"},
		{`contract get comment --findings`, "target type articles"},
	} {
		if out := root.run(test.command); strings.Count(out, test.problem) != 1 {
			t.Errorf("weir %s printed\n%s\nwant %q once", test.command, out, test.problem)
		}
	}
}
