package names

import (
	"testing"

	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

func TestKeyWinsOverName(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)

	for _, kind := range []struct{ prefix, create, rest string }{
		{urn.PrefixScope, "scope.create", ""},
		{urn.PrefixRule, "rule.create", `,"rule_type":"access","effect":"deny"`},
	} {
		s.Call(s.Admin(), kind.create, `{"name":"crm/staff"%s}`, kind.rest)
		named := s.Call(s.Admin(), kind.create, `{"name":"crm/"%s}`, kind.rest)
		keyed := s.Call(s.Admin(), kind.create, `{"name":"Staff","model_key":"crm/staff"%s}`, kind.rest)

		for text, want := range map[string]any{"crm/staff": keyed["id"], "Staff": keyed["id"], "crm/": named["id"]} {
			if got := lookUp(t, kinds.Finder(false, s.Admin()), kind.prefix, text); got != want {
				t.Errorf("look up %q after %s: got %s, want %s", text, kind.create, got, want)
			}
		}
	}
}
