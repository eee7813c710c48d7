package record

import (
	"cmp"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// The statuses that all kinds have. A kind can add others.
const (
	Active   = "active"
	Archived = "archived"
)

// Header contains the fields that all records have. A row embeds it with the tag cbor:"1,keyasint".
type Header struct {
	ID        urn.ID     `cbor:"1,keyasint" json:"id" doc:"ID of the record"`
	Name      string     `cbor:"2,keyasint,omitempty" json:"name" doc:"its name, which the command line accepts in place of the ID"`
	OwnerID   urn.ID     `cbor:"3,keyasint" json:"owner_id" doc:"the principal that created it or took it over"`
	ScopeID   urn.ID     `cbor:"4,keyasint,omitempty" json:"scope_id,omitempty" doc:"the scope that it belongs to"`
	OrgID     urn.ID     `cbor:"5,keyasint,omitempty" json:"org_id,omitempty" doc:"the organization that it belongs to"`
	Status    string     `cbor:"6,keyasint" json:"status" doc:"active or archived"`
	Version   uint64     `cbor:"7,keyasint" json:"version" doc:"increases with each change"`
	CreatedAt state.Time `cbor:"8,keyasint" json:"created_at" doc:"time of the creation"`
	UpdatedAt state.Time `cbor:"9,keyasint" json:"updated_at" doc:"time of the last change"`
}

// Columns implements op.Tabular.
func (Header) Columns() []string { return []string{"id", "name", "scope_id", "status", "updated_at"} }

// ETagVersion returns the version for the ETag header.
func (h Header) ETagVersion() uint64 { return h.Version }

type hasHeader interface{ header() *Header }

func (h *Header) header() *Header { return h }

func (h *Header) fields() Fields {
	return Fields{
		Record: owned.Record{ID: h.ID, OwnerID: h.OwnerID, ScopeID: h.ScopeID, OrgID: h.OrgID}, Indexed: true,
		Name: &h.Name, Status: &h.Status, Version: &h.Version, UpdatedAt: &h.UpdatedAt,
	}
}

// Fields locates the fields of Header in any row. The store writes through the pointers.
type Fields struct {
	owned.Record
	// Indexed is false for rows from before feature.OrgRecords, which are not in the index by organization.
	// IDs increase with time, so these rows are the first of their table.
	Indexed      bool
	Name, Status *string
	Version      *uint64
	// UpdatedAt and Revision describe the last change; each is nil if the row has no such field.
	UpdatedAt *state.Time
	Revision  *uint64
	// ended is Kind.Ended.
	ended string
}

func (f Fields) archived() bool { return *f.Status == cmp.Or(f.ended, Archived) }

// The keys of each index are these parts and the ID. Callers can choose the ID of an owner, so it is a text.

func (f Fields) ownerKeys(add func(...any)) { add(string(f.OwnerID)) }

func (f Fields) scopeKeys(add func(...any)) {
	if f.ScopeID != "" {
		add(f.ScopeID)
	}
}

func (f Fields) orgKeys(add func(...any)) {
	if f.Indexed && f.OrgID != "" {
		add(f.OrgID)
	}
}

func (f Fields) activeKeys(add func(...any)) {
	if !f.archived() {
		add(activeOf(f.OwnerID)...)
		add(activeIn(f.ScopeID)...)
	}
}

func activeOf(owner urn.ID) []any { return []any{"owner", string(owner)} }

func activeIn(scope urn.ID) []any {
	if scope == "" {
		return []any{"none"}
	}
	return []any{"scope", scope}
}

func (f Fields) references(to func(key.Key)) {
	to(state.Key(key.Principal, string(f.OwnerID)))
	if f.ScopeID != "" {
		to(state.Key(key.Scope, f.ScopeID))
	}
}

// ExampleHeader returns a header for the documentation.
func ExampleHeader(prefix, name string) Header {
	return Header{ID: urn.ID(prefix + "_01890a5d0c1e7000a000000000000001"), Name: name, OwnerID: "alice", Status: Active, Version: 1, CreatedAt: sample.Time, UpdatedAt: sample.Time}
}
