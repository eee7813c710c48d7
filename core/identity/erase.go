package identity

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/urn"
)

var _ = personal.Declare(Ops, principals, personal.Rows[Principal]{
	Of:    func(s *personal.Subject, r *Principal) bool { return s.Is(r.ID) },
	Clear: func(r *Principal) { r.DisplayName, r.Metadata = "", nil },
})

// Force suspends or archives a principal without checks and callbacks, unless it is missing or archived. It is for the principal of an
// uninstalled plugin, and for an erasure that is repeated after a restore, which nothing in the older state may prevent.
func Force(tx *op.Tx, id urn.ID, lifecycle string) {
	if p, ok := Find(tx, id); ok && p.Lifecycle != Archived && p.Lifecycle != lifecycle {
		before := *p
		p.setLifecycle(lifecycle, tx.Time())
		p.change(tx, "lifecycle_change", before, fault.Member{Name: "lifecycle", Value: lifecycle})
	}
}
