package deadline

import (
	"context"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// ForCommand returns the declaration of a kind whose records have their own index, and an internal command that ends them.
// The command is proposed below feature.Deadlines. From that level on, Run executes it, so audit entries name the same
// operation at every level.
func ForCommand[In any](c op.Command[In, op.Nothing], input func(ids []urn.ID) In, index func(state.View, func(state.Time, string) bool)) op.Deadline {
	return op.Deadline{
		Kind:  c.Noun,
		Index: index,
		Handle: func(tx *op.Tx, id string) error {
			tx.SetOperation(c.Name)
			_, err := op.Execute(c.Operation, tx, input([]urn.ID{urn.ID(id)}))
			return err
		},
		Propose: func(ctx context.Context, system op.Runner, ids []string) error {
			typed := slicesx.Map(ids, func(id string) urn.ID { return urn.ID(id) })
			_, err := c.Call(ctx, system, input(typed))
			return err
		},
	}
}

// OfPrincipal is the op.Deadline.Cause of a kind whose IDs are principals.
func OfPrincipal(_ state.View, id string) urn.ID { return urn.ID(id) }
