package op

import (
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/urn"
)

// Public is a kind of credential that its owner gives to strangers; empty for all other credentials. The credentials of one kind and
// owner share budgets that are apart from the owner's, so that a bearer cannot lock the owner out.
type Public string

// The kinds of public credentials.
const (
	// FlagKeys are API keys that can only evaluate feature flags.
	FlagKeys Public = "flag_keys"
	// Links are file links and share links.
	Links Public = "links"
)

// Of returns the name under which the credentials of an owner are counted. It is the owner itself for those that are not public.
func (p Public) Of(owner urn.ID) urn.ID {
	if p == "" {
		return owner
	}
	return owner + "/" + urn.ID(p)
}

// Public returns the kind of the caller's credential. The bearer of a share link is not a caller, since it has no principal.
func (c *Caller) Public() Public {
	switch {
	case c.ByFileLink:
		return Links
	case IsFlagKey(c.Credential, c.Scopes):
		return FlagKeys
	}
	return ""
}

// IsFlagKey reports whether a credential with its permission scopes is one of the FlagKeys.
func IsFlagKey(credential urn.ID, scopes []keyscope.Scope) bool {
	return len(scopes) == 1 && scopes[0] == "flag.evaluate" && urn.IsValid(credential, urn.PrefixKey)
}
