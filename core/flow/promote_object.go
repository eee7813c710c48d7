package flow

import (
	"github.com/weir-store/weir/core/environments"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// PromoteObject promotes one object of an environment that the caller administers, and shares it unless scope is empty.
func PromoteObject(tx *op.Tx, e *environments.Environment, id, scope urn.ID, level string) error {
	return (&PromoteInput{ScopeID: scope, Level: level}).take(tx, e, id)
}
