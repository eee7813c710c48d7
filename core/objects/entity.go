package objects

import (
	"bytes"
	"encoding/hex"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Past declares objects as an entity with a history that can be read and rolled back.
var Past = op.NewEntity(Ops, op.Entity{
	Name: op.EntityObject, Prefixes: []string{urn.PrefixObject},
	Load: func(v state.View, id urn.ID) (op.EntityState, bool) {
		h, ok := Find(v, id)
		if !ok {
			return op.EntityState{}, false
		}
		x := current(v, h)
		o := describe(h, x) // Redact adds the content
		k := h.entityState(x.comparable(), x.Size)
		k.State, k.Audited = o, h.storedAuditState(x)
		return k, true
	},
	Redact: func(v *op.View, id urn.ID, known any) any {
		o, _ := known.(Object)
		if o.Erased = CheckErased(v.Now, id) != nil; o.Erased { // a file keeps its key for a moment after the purge of its parent
			return o
		}
		// The permission audit.read does not open imports, since it would outlast a withdrawal.
		if x, ok := FindVersion(v.Now, id, o.Version); ok {
			o.show(x.Output(v, Recipient{Authorized: o.Origin == nil && v.Caller.Holds(op.ReadAudit)}))
		}
		return o
	},
	Rights: func(_ state.View, id urn.ID) (see, revert []op.Right) {
		return []op.Right{{Target: op.Object(id), Level: op.Read}, {Permission: op.ReadAudit}},
			[]op.Right{{Target: op.Object(id), Level: op.Admin}}
	},
	Revert: func(tx *op.Tx, id urn.ID, past state.View) error {
		return revert(tx, id, past, true)
	},
	RevertContent: func(tx *op.Tx, id urn.ID, past state.View) error {
		return revert(tx, id, past, false)
	},
})

// Outline is Past.Load without State, Audited and the data, so it reads no version. Two outlines of an object with the same version
// have equal contents if its full states do.
func Outline(v state.View, id urn.ID) (op.EntityState, bool) {
	h, ok := Find(v, id)
	if !ok {
		return op.EntityState{}, false
	}
	return h.entityState(nil, 0), true
}

func (h *Header) entityState(data op.JSON, size uint64) op.EntityState {
	own := h.withoutInherited()
	return op.EntityState{
		Type: h.Type, ScopeID: h.HomeID, OwnerID: own.OwnerID, OrgID: h.OrgID, Version: h.Version, Ended: h.Lifecycle == Tombstoned,
		Content: content{h.Type, own.OwnerID, h.Lifecycle, data, own.HomeID, h.Deletes, size},
	}
}

// storedAuditState returns the audit state of an object with a commitment that is computed
// from the stored body, unless that is sealed.
func (h *Header) storedAuditState(x *Version) *auditState {
	s := newAuditState(h, x)
	if !x.Sealed() {
		sum := canon.Commit(x.Body.Salt, x.Body.Bytes)
		s.Commitment = hex.EncodeToString(sum[:])
	}
	return s
}

// content is the part of an object that a rollback restores.
type content struct {
	Type      string  `json:"type"`
	OwnerID   urn.ID  `json:"owner_id"`
	Lifecycle string  `json:"lifecycle"`
	Data      op.JSON `json:"data"`
	HomeID    urn.ID  `json:"home_id,omitempty"`
	Deletes   bool    `json:"deletes,omitempty"`
	size      uint64
}

// Size returns the bytes that a rollback copies.
func (c content) Size() int { return int(c.size) }

// Equal reports whether other has the same canonical encoding, without computing it. Stored data are canonical.
func (c content) Equal(other any) bool {
	d, ok := other.(content)
	return ok && c.Type == d.Type && c.OwnerID == d.OwnerID && c.Lifecycle == d.Lifecycle && c.HomeID == d.HomeID && c.Deletes == d.Deletes && bytes.Equal(c.Data, d.Data)
}

// comparable returns a JSON value that is equal for versions of an object with equal data, unless only one of them is sealed.
// The versions of a draft must also have the same base and notes.
func (x *Version) comparable() op.JSON { return x.Proposed.addTo(x.comparableData()) }

func (x *Version) comparableData() op.JSON {
	switch {
	case !x.Sealed():
		return x.Body.Bytes
	case x.Body.Digest == nil: // an import, or erased
		return nil
	}
	return canon.AppendText(nil, hex.EncodeToString(x.Body.Digest))
}
