package portable

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
)

// NotShared is the warning of an item whose object was found by its key, and is not in the scope of the import.
const NotShared = "the object was not moved: it is not shared into the scope of the import, and keeps its shares"

// describePlace adds to the result of an item where the object with its key is, since an import does not move it.
func (m *importer) describePlace(r *ImportResult, h *objects.Header) {
	if !feature.ImportPlaces.Enabled(m.tx) {
		return
	}

	isMerged := r.Error == nil
	if isMerged && m.in.ScopeID != "" {
		r.Shared = new(isShared(m.tx, m.in.ScopeID, h.ID))
	}

	if (isMerged || r.Error.Code == string(fault.AlreadyExists)) && m.mayNameOwner(h) {
		r.OwnerID = h.OwnerID
		if !isMerged {
			r.ConflictID = h.ID
		}
	}
}

// mayNameOwner reports whether the object of another user is one that a host could list by acting for that user.
func (m *importer) mayNameOwner(h *objects.Header) bool {
	caller := &m.tx.Caller
	if caller.Host == "" || h.OwnerID == caller.ID || !caller.PermitsQuery("object", "list") {
		return false
	}

	owner, ok := identity.Find(m.tx, h.OwnerID)

	return ok && owner.Kind == identity.KindUser && owner.Lifecycle == identity.Active
}
