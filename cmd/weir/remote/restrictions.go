package remote

import "github.com/weir-store/weir/core/urn"

// OrgFlag returns the value of --org. It ignores WEIR_ORG, which is set for many commands, and so states no restriction for one of them.
func (t *Target) OrgFlag() urn.ID { return urn.ID(t.org) }

// warnOfEmptyFlags prints a warning for each restricting flag that has no effect because it is empty.
func (t *Target) warnOfEmptyFlags(e Endpoint) {
	for _, f := range []struct{ name, value, effect string }{
		{"act-as", string(e.ActAs), "runs with the rights of the token; name a user"},
		{"impersonation", string(e.Impersonation), "runs with the rights of the token; name an impersonation"},
		{"org", string(e.Org), "is not restricted to an organization; name one"},
		{"token-file", t.tokenFile, "uses WEIR_TOKEN or the saved login; name a file"},
	} {
		if f.value == "" && t.isSet(f.name) {
			t.command.PrintErrf("warning: --%s is empty, so the command %s, or omit the flag\n", f.name, f.effect)
		}
	}
}
