package tenancy

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// MayShare returns an error unless the caller could call Project for the member scope_id of its input.
func MayShare(tx *op.Tx, scope urn.ID) error {
	if objects.ProposesShares(tx) {
		return atScopeID(mayPropose(tx, scope))
	}

	return atScopeID(op.Require(Project.Operation, tx.View(), ProjectInput{ID: scope}))
}

// ShareNew runs Project for an object that the command has created, and adds the result to its reply. MayShare must have passed.
func ShareNew(tx *op.Tx, o *objects.Object, scope urn.ID, level string) error {
	out, err := op.Execute(Project.Operation, tx, ProjectInput{ID: scope, ObjectID: o.ID, Level: level})
	if err != nil {
		return atScopeID(err)
	}
	p := out.(Projection)
	if p.Public != nil {
		o.Public = &objects.PublicAccess{Read: string(p.Public.Read), Share: string(p.Public.Share)}
	}
	if p.Warnings == nil {
		return nil
	}
	for _, reason := range *p.Warnings {
		if err := o.WarnOf(tx, reason); err != nil {
			return err
		}
	}
	return nil
}

// atScopeID points a fault without a location to the member scope_id. The refusal of a plugin is about the content.
func atScopeID(err error) error {
	if f, ok := fault.Of(err); ok && len(f.Items) == 0 && f.Code != fault.HookRefused {
		_ = f.At(fault.Item{Pointer: "/scope_id", Code: string(f.Code), Detail: f.Detail}) // err wraps or equals f
	}
	return err
}
