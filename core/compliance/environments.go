package compliance

import (
	"github.com/weir-store/weir/core/environments"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
)

// checkEnvironment compares an environment with its scope, and an object with its home.
func checkEnvironment(c *checkRun, row any) {
	switch x := row.(type) {
	case *environments.Environment:
		if scope, ok := tenancy.Find(c.v, x.ScopeID); !ok || !x.Matches(scope) {
			c.violation(x.ID, "its scope %s does not exist, or does not match it", x.ScopeID)
		}
	case *objects.Header:
		if x.HomeID == "" {
			return
		}
		if e, ok := environments.Find(c.v, x.EnvironmentID()); !ok || e.OrgID != x.OrgID {
			c.violation(x.ID, "its home %s is not the scope of an environment of its organization", x.HomeID)
		}
		if _, related := state.First(tuple.Granting(c.v, x.ID, "")); related || state.Any(tenancy.Shares(c.v, x.ID).Each, (*tenancy.Projection).Live) {
			c.violation(x.ID, "it is in an environment, but has a share or a relationship")
		}
	}
}
