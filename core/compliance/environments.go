package compliance

import (
	"github.com/weir-store/weir/core/environments"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
)

// checkEnvironment compares an environment with its scope, and an object with its home.
func checkEnvironment(c *checkRun, row any) {
	switch x := row.(type) {
	case *environments.Environment:
		if !matchesScope(c, *x) {
			c.violation(x.ID, "its scope %s does not exist, or does not match it", x.ScopeID)
		}
		if x.Branch {
			checkDraftCount(c, x)
		}
	case *objects.Header:
		if x.HomeID == "" {
			return
		}
		if e, ok := environments.Find(c.v, x.EnvironmentID()); !ok || e.OrgID != x.OrgID {
			c.violation(x.ID, "its home %s is not the scope of an environment of its organization", x.HomeID)
		}
		if _, related := state.First(tuple.Granting(c.v, x.ID, "")); related || state.Any(tenancy.Shares(c.v, x.ID).Each, (*tenancy.Projection).Live) {
			c.violation(x.ID, "it is in an environment, but has a share or a relation tuple")
		}
		if x.IsDraft() {
			checkDraft(c, x)
		}
	}
}

func matchesScope(c *checkRun, e environments.Environment) bool {
	scope, ok := tenancy.Find(c.v, e.ScopeID)
	if !ok {
		return false
	}

	if scope.Name == personal.Name && c.isBeingErased(scope.ID) {
		e.Name = personal.Name
	}
	return e.Matches(scope)
}

// checkDraftCount counts the open drafts of a branch in the newest state, since their counter has no history.
func checkDraftCount(c *checkRun, e *environments.Environment) {
	var open uint64
	for range objects.OpenDrafts(c.v.Now, e.ScopeID, "") {
		open++
	}
	c.Budget = max(c.Budget-int(open), 0)
	if counted := objects.CountDrafts(c.v.Now, e.ScopeID); counted != open || open > objects.MaxDrafts {
		c.violation(e.ID, "it has %d open drafts, and its counter has %d", open, counted)
	}
}

// checkDraft compares a draft with its original and its branch.
func checkDraft(c *checkRun, draft *objects.Header) {
	switch original, ok := objects.Find(c.v, draft.OriginalID); {
	case !draft.HomeID.IsBranch():
		c.violation(draft.ID, "it is a draft, but its home %s is not a branch", draft.HomeID)
	case !ok || original.IsDraft() || original.IsFile() || original.IsImport():
		c.violation(draft.ID, "its original %s does not exist, or cannot have drafts", draft.OriginalID)
	case original.Type != draft.Type || draft.BaseVersion == 0 || draft.BaseVersion > original.Version:
		c.violation(draft.ID, "its original %s has another type, or lacks its base version", original.ID)
	case draft.Lifecycle == objects.Active && state.OrZero(objects.FindDraft(c.v, draft.HomeID, original.ID)).ID != draft.ID:
		c.violation(draft.ID, "its branch has another open draft of %s", original.ID)
	}
}
