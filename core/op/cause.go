package op

import (
	"context"

	"github.com/weir-store/weir/core/urn"
)

// CausedBy returns a runner whose internal commands take the turns of a principal's tenant instead of the turns of the cluster. An
// organization can stand for the principal, and an empty one changes nothing. The commands still act as the cluster.
func CausedBy(system Runner, principal urn.ID) Runner { return caused{system, principal} }

type caused struct {
	runner    Runner
	principal urn.ID
}

// Run implements Runner.
func (c caused) Run(ctx context.Context, call *Call) (*Reply, error) {
	attributed := *call
	attributed.CausedBy = c.principal
	return c.runner.Run(ctx, &attributed)
}

// SoleCause returns the principal for CausedBy if all items of a step have the same one. A step that mixes principals is the
// cluster's own, and has none.
func SoleCause[T any](items []T, cause func(T) urn.ID) (sole urn.ID) {
	for i, item := range items {
		if i == 0 {
			sole = cause(item)
		} else if cause(item) != sole {
			return ""
		}
	}
	return sole
}
