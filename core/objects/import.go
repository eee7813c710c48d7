package objects

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// An import is the read-only copy of an object of a partner. The principal of a connector owns it,
// and only Erase and the functions in this file change it. These add no audit records, because the entry of the
// connector's receipt covers a whole batch.

// Origin names the original of an import. The partner chose ObjectID, so it may not be a valid ID.
type Origin struct {
	ObjectID urn.ID `cbor:"1,keyasint"`
	Version  uint64 `cbor:"2,keyasint"`
	// Redacted reports that the partner has hidden a part of the newest version.
	Redacted bool `cbor:"3,keyasint,omitempty"`
	// Since is the first version that the import's own key opens. Earlier ones were withdrawn.
	Since uint64 `cbor:"4,keyasint,omitempty"`
	// Outdated is Version.Outdated of the newest version.
	Outdated bool `cbor:"5,keyasint,omitempty"`
}

// OriginInfo is the representation of an Origin in responses.
type OriginInfo struct {
	ObjectID    string `json:"object_id" doc:"ID of the object at the partner"`
	Version     uint64 `json:"version" doc:"number of the returned version at the partner"`
	ConnectorID urn.ID `json:"connector_id" doc:"the connector that received the object"`
	Redacted    bool   `json:"redacted,omitempty" doc:"true if the partner has hidden fields, so that the data are incomplete"`
	Outdated    bool   `json:"outdated,omitempty" doc:"true if the partner has a newer version that was rejected or has not arrived"`
	// References is a pointer, so that programs can compare two origins.
	References *map[string]urn.ID `json:"references,omitempty" doc:"with expand: keys in included, by partner's ID"`
}

// IsImport reports whether the object is an import.
func (h *Header) IsImport() bool { return h.Origin != nil }

// ConnectorID returns the connector that received an import.
func (h *Header) ConnectorID() urn.ID { return h.OwnerID.WithPrefix(urn.PrefixConnector) }

// Import is one version of an object that a connector received.
type Import struct {
	// ID is the import that gets the version; empty to create one.
	ID             urn.ID
	Type           string
	OwnerID, OrgID urn.ID
	OriginID       urn.ID
	OriginVersion  uint64
	// Commitment and Size describe the content before it was sealed.
	Commitment [32]byte
	Size       uint64
	// Sealed is the result of ContentKey.Seal with the shared key KeyRef, or else with Key.
	KeyRef string
	Key    *ImportKey
	Sealed []byte
	// Redacted reports that the partner has hidden a part of the content. With Restarts, Key replaces the key of the
	// earlier versions.
	Redacted, Restarts bool
	// ParentID, File and Uploaded are set for a file: its import, its facts, and the size of its new bytes.
	ParentID urn.ID
	File     *FileFacts
	Uploaded uint64
}

// PutImport creates an import or adds its next version, which restores a withdrawn one. If the type
// cannot be used, it returns a fault and writes nothing. After keys.Outdated, the caller must undo the transaction.
func PutImport(tx *op.Tx, in Import) (*Header, *fault.Fault) {
	h, f := in.header(tx)
	if f != nil {
		return nil, f
	}
	c := changeOf(h, change.Connector, change.Update)
	switch {
	case in.ID == "":
		c.Effect, c.Before = change.Create, nil
	case h.Lifecycle == Tombstoned:
		c.Effect = change.Restore
	}

	since := state.OrZero(h.Origin, h.IsImport()).Since
	if in.Key != nil {
		replaced, f := in.Key.assign(tx, h.ID, in.Restarts)
		if f != nil {
			return nil, f
		}

		if replaced || in.Restarts || c.Effect == change.Restore {
			since = h.Version + 1
		}
	}

	c.version = &Version{
		OriginVersion: in.OriginVersion, OriginRedacted: in.Redacted, Size: in.Size, Commitment: in.Commitment,
		Body: Body{Alg: algSealed, KeyRef: in.KeyRef, Bytes: in.Sealed, File: in.File},
	}
	h.Origin = &Origin{ObjectID: in.OriginID, Version: in.OriginVersion, Redacted: in.Redacted, Since: since}
	h.Bytes += in.Uploaded
	mustCommit(tx, c)
	return h, nil
}

// header returns the stored header of the import, or a new one.
func (in *Import) header(tx *op.Tx) (*Header, *fault.Fault) {
	if in.ID == "" {
		if f := in.checkType(tx); f != nil {
			return nil, f
		}

		return &Header{
			ID: tx.NewID(urn.PrefixObject), Type: in.Type, OwnerID: in.OwnerID, OrgID: in.OrgID, ParentID: in.ParentID,
			Lifecycle: Active, CreatedAt: tx.Time(), CreatedBy: in.OwnerID,
		}, nil
	}

	h, ok := Find(tx, in.ID)
	switch {
	case !ok || !h.IsImport() || h.OwnerID != in.OwnerID:
		return nil, op.NotFound()
	case h.Type != in.Type:
		return nil, fault.New(fault.PreconditionFailed, "the import has another type, which cannot change").With("type", h.Type)
	}
	return h, nil
}

// checkType returns a fault if no new objects can have the type. It creates a type that does not exist.
func (in *Import) checkType(tx *op.Tx) *fault.Fault {
	if in.ParentID != "" {
		return nil
	}

	if f := unreserved(tx, in.Type, "/type"); f != nil {
		return f
	}
	if t, known := FindType(tx, in.Type); known {
		_, f := registry.CheckReference(tx, t.EntryID)
		return f
	}
	f, _ := fault.Of(tx.Attempt(func() error {
		n := typeLimit{holding: holding{in.OwnerID, in.OrgID}}
		if _, f := n.check(tx, in.Type); f != nil {
			return f
		}
		return nil
	}))
	return f
}

// MarkOutdated gives an active import a version that repeats the newest one with the mark Outdated. So caches, watches
// and mirrors learn of the mark like of any change.
func MarkOutdated(tx *op.Tx, id urn.ID) *Header {
	h, _ := Find(tx, id)
	x := current(tx, h)

	c := changeOf(h, change.Connector, change.Update)
	h.Origin = new(*h.Origin)
	h.Origin.Outdated = true
	c.version = &Version{
		OriginVersion: x.OriginVersion, Outdated: true, Size: x.Size, Commitment: x.Commitment,
		Body: Body{Alg: algSealed, Bytes: []byte{}, File: x.Body.File},
	}
	mustCommit(tx, c)

	return h
}

// withContent returns the version that has the content of x: the one before it, if x only marks that as outdated.
func (x *Version) withContent(v state.View) *Version {
	if !x.Outdated {
		return x
	}

	earlier, _ := FindVersion(v, x.ObjectID, x.Number-1)

	return earlier
}

// isWithdrawn reports whether the partner has withdrawn an import since this version. v is the newest state.
func (x *Version) isWithdrawn(v state.View) bool {
	if x.Origin != OriginImport {
		return false
	}

	h, _ := Find(v, x.ObjectID)
	if h.Lifecycle == Tombstoned || x.Number < h.Origin.Since {
		return true
	}

	if x.Body.KeyRef == "" || x.Number == h.Version {
		return false
	}

	// The shared key of a connector outlasts a withdrawal.
	t, ok := lastTombstone(v, h.ID)

	return ok && x.Number <= t.LastVersion
}

// withdrawnVersion returns the fault for a read of a version for which isWithdrawn is true.
func withdrawnVersion(x *Version) *fault.Fault {
	return fault.New(fault.Erased, "the partner has withdrawn version %d; choose a later one", x.Number)
}

// isPartial reports whether the partner has hidden a part of this version of an import. Below feature.PartnerRecords,
// only the connector has stored that, and only for the newest version.
func (x *Version) isPartial(v state.View) bool {
	if x.Origin != OriginImport {
		return false
	}

	if x = x.withContent(v); x.Body.KeyRef == "" {
		return x.OriginRedacted
	}

	h, _ := Find(v, x.ObjectID)

	return state.Wired[Wiring](v).IsRedactedImport(v, h)
}

// withdrawn is the reason in the tombstones of imports.
const withdrawn = "withdrawn"

// WithdrawImport deletes an import unless it is deleted already, and destroys its own key. It returns nil if the import
// does not exist.
func WithdrawImport(tx *op.Tx, id urn.ID) *Header {
	h, ok := Find(tx, id)
	if !ok || !h.IsImport() {
		return nil
	}
	if h.Lifecycle == Active {
		c := changeOf(h, change.Connector, change.Delete)
		c.reason = op.PlainText([]byte(withdrawn))
		mustCommit(tx, c)
	}

	if feature.PartnerRecords.Enabled(tx) {
		DestroyContentKey(tx, string(id))
	}

	return h
}
