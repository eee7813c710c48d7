package compliance

import (
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
)

// checkAgent compares an agent with its user and its keys.
func checkAgent(c *checkRun, row any) {
	p := row.(*identity.Principal)
	if !p.IsAgent() {
		return
	}
	if user, ok := identity.Find(c.v, p.UserID); !ok || user.IsAgent() {
		c.violation(p.ID, "its user %s does not exist, or is an agent", p.UserID)
	}
	own, ok := apikey.OfAgent(c.v, p.ID)
	apikey.EachLive(c.v, p.ID, c.v.At, func(k *apikey.Credential) bool {
		ok = ok && k.ID == own.ID
		return ok
	})
	if !ok || own.UserID != p.UserID {
		c.violation(p.ID, "it does not have exactly one key, or the key names another user")
	}
	if len(p.Permissions)+len(p.Assigned) > 0 {
		c.violation(p.ID, "it has permissions or roles of its own")
	}
}
