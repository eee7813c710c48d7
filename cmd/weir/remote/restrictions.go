package remote

import (
	"cmp"
	"os"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/urn"
)

// organization returns the text of --org or WEIR_ORG.
func (t *Target) organization() urn.ID { return urn.ID(cmp.Or(t.org, os.Getenv("WEIR_ORG"))) }

// Confinement returns the name or the ID of the organization to which a new credential is confined. It refuses an empty --org, which
// is usually an unset variable of a script.
func (t *Target) Confinement() (urn.ID, error) {
	org := t.organization()
	if org == "" && t.isSet("org") {
		return "", &failure.UsageError{Key: "--org", Problem: "is empty", Fix: "name an organization, or omit the flag for a credential that is not confined"}
	}
	return org, nil
}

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
