package identity

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/urn"
)

// UpdateInput selects a principal and contains its changes. Absent fields stay unchanged.
type UpdateInput struct {
	ID          urn.ID  `json:"id" op:"path,id=principal" doc:"the principal"`
	DisplayName *string `json:"display_name,omitempty" op:"max=255" doc:"new display name"`
	Metadata    op.JSON `json:"metadata,omitempty" op:"max=16KiB" doc:"metadata fields to set; null removes a field, others stay unchanged"`
	Version     uint64  `json:"version,omitempty" doc:"the version that you read; the request fails if there is a newer one"`
}

// Update changes the display name and the metadata of a principal.
var Update = op.NewCommand(Ops, op.Spec[UpdateInput, Principal]{
	Name:    "update",
	Summary: "Change the display name or metadata of a principal.",
	Route:   "PATCH /v1/principals/{id}",
	Access: op.Or(op.May("update", op.Own, func(in UpdateInput) op.Target { return op.Principal(in.ID) }).OrHolding(op.Administer),
		Managers, func(v *op.View, in UpdateInput) *op.Decision { return Managed(v, "update", in.ID) }),
	Faults:    []fault.Code{fault.PrincipalInactive, fault.VersionConflict, fault.PayloadTooLarge, fault.PreconditionFailed},
	Example:   UpdateInput{ID: "alice", Metadata: op.JSON(`{"floor":3}`)},
	Result:    Example,
	Undo:      op.Reversible("principal.update with the values before"),
	Versioned: true,
	Frozen:    op.ByOperator.ForHolders(op.Administer),
}, Amend)

// Amend is the handler of Update, for operations of other packages.
func Amend(tx *op.Tx, in UpdateInput) (Principal, error) {
	p, ok := Find(tx, in.ID)
	if !ok {
		return Principal{}, op.NotFound()
	}
	if f := p.CheckOrdinary(); f != nil {
		return Principal{}, f
	}
	if f := tx.CheckVersion(p.Version, in.Version); f != nil {
		return Principal{}, f
	}
	if p.Lifecycle == Archived {
		return Principal{}, fault.New(fault.PrincipalInactive, "the principal is archived and can no longer be changed")
	}
	before := *p
	p.DisplayName = optional.Or(in.DisplayName, p.DisplayName)
	var f *fault.Fault
	if p.Metadata, f = op.Merge(p.Metadata, in.Metadata); f != nil {
		return Principal{}, f
	}
	if !p.equals(&before) {
		p.change(tx, "update", before)
	}
	return p.ShownTo(&tx.Caller), nil
}
