package compliance

import (
	"github.com/weir-store/weir/core/guards"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// checkRuleTerms warns of active rules that have findings.
func checkRuleTerms(c *checkRun) bool {
	return c.walk(c.v, []key.Space{key.Rule}, func(k key.Key, _ []byte, _ any) {
		id := state.TailID(urn.PrefixRule, k)
		c.warnOfGuard(id, guards.ExamineRules(c.v)(id))
	})
}

// checkTupleRule warns of tuple rules without effect: access to stored entities comes from tuples
// and memberships only.
func checkTupleRule(c *checkRun, row any) {
	r, ok := row.(*tuple.Rules)
	if !ok {
		return
	}
	for _, relation := range r.Ignored() {
		c.result.warning(r.ObjectType + ": the tuple rules of the relation " + relation + " have no effect; remove them, or use another relation")
	}
}
