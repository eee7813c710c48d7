package compliance

import (
	"github.com/weir-store/weir/core/guards"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// rowsPerGuard is the part of a page's budget that the findings of one guard take, since they read types and objects.
const rowsPerGuard = 500

const guardsDoc = "the conditions of rules contain only known terms; a condition with an unknown term never matches " +
	"and causes a warning, as does a rule, a contract or a unique constraint with findings"

// checkGuards warns of rules, contracts and unique constraints that have less effect than they appear to have.
func checkGuards(c *checkRun) bool {
	return checkRuleTerms(c) && checkDataModel(c)
}

func checkDataModel(c *checkRun) bool {
	return c.walk(c.v, []key.Space{key.Contract, unique.Space()}, func(_ key.Key, _ []byte, row any) {
		switch x := row.(type) {
		case *contract.Contract:
			c.warnOfGuard(x.ID, guards.OfContract(c.v, x))
		case *unique.Constraint:
			if !x.IsDeleted() {
				c.warnOfGuard(x.ID(), guards.OfUnique(c.v, x))
			}
		}
	})
}

func (c *checkRun) warnOfGuard(id urn.ID, found []op.GuardFinding) {
	c.Budget = max(c.Budget-rowsPerGuard, 0)

	for _, x := range found {
		c.result.warning(string(id) + ": " + x.Warning() + " (" + x.Code + ")")
	}
}
