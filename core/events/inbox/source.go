// Package inbox receives signed webhooks of other systems and turns them into events.
package inbox

import (
	"strings"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops contains the operations on sources.
var Ops = &op.Set{
	Noun: "inbox", Group: "Events", Short: "Receive webhooks from other systems", InOrgs: true,
	Doc: "A source accepts signed webhooks from another system, and turns each into an event of its scope.",
}

const (
	// Entity is the name of sources in audit entries.
	Entity = "inbox_source"
	prefix = "inb"
	// maxSources is the maximum number of active sources in a scope.
	maxSources = 100
)

// The signature schemes.
const (
	Standard = "standard"
	HexHMAC  = "hmac_sha256_hex"
)

// The statuses of a source.
const (
	Active   = "active"
	Archived = "archived"
)

// Source accepts signed requests from another system.
type Source struct {
	ID              urn.ID     `cbor:"1,keyasint" json:"id" doc:"ID of the source; the other system sends its requests to /v1/inbox/{id}"`
	Name            string     `cbor:"2,keyasint" json:"name" doc:"the events have the type inbound.<name>"`
	ScopeID         urn.ID     `cbor:"3,keyasint" json:"scope_id" doc:"the scope whose readers see the events"`
	OrgID           urn.ID     `cbor:"4,keyasint,omitempty" json:"org_id,omitempty" doc:"the organization of the scope"`
	OwnerID         urn.ID     `cbor:"5,keyasint" json:"owner_id" doc:"the principal that created the source or took it over; it is the actor of the events"`
	Scheme          string     `cbor:"6,keyasint" json:"scheme" doc:"standard or hmac_sha256_hex"`
	SignatureHeader string     `cbor:"7,keyasint,omitempty" json:"signature_header,omitempty" doc:"the header with the signature"`
	IDHeader        string     `cbor:"8,keyasint,omitempty" json:"id_header,omitempty" doc:"the header with the ID of a message"`
	Status          string     `cbor:"9,keyasint" json:"status" doc:"active or archived"`
	Version         uint64     `cbor:"10,keyasint" json:"version" doc:"increases with every change"`
	CreatedAt       state.Time `cbor:"11,keyasint" json:"created_at" doc:"when the source was created"`
	Sealed          op.Sealed  `cbor:"12,keyasint" json:"-"`
}

// ETagVersion returns the version for the ETag header.
func (s Source) ETagVersion() uint64 { return s.Version }

// Columns implements op.Tabular.
func (Source) Columns() []string { return []string{"id", "name", "scope_id", "scheme", "status"} }

// byScope contains the active sources.
var byScope = &state.Index[Source]{
	Space: key.InboxScope,
	Keys: func(s *Source, add func(key.Key)) {
		if s.Status == Active {
			add(state.Key(key.InboxScope, s.ScopeID, s.ID))
		}
	},
}

var sources = state.NewTable(state.Spec[Source]{
	Space: key.InboxSource,
	Key:   func(s *Source) key.Key { return state.Key(key.InboxSource, s.ID) },
	References: func(s *Source, to func(key.Key)) {
		to(state.Key(key.Scope, s.ScopeID))
		to(state.Key(key.Principal, string(s.OwnerID)))
	},
	Indexes: []*state.Index[Source]{byScope},
})

func find(v state.View, id urn.ID) (*Source, bool) {
	if !urn.IsValid(id, prefix) {
		return nil, false
	}
	return sources.Get(v, state.Key(key.InboxSource, id))
}

// OwnerOf returns the principal on whose behalf a source receives messages; empty if the source does not exist.
func OwnerOf(v state.View, id urn.ID) urn.ID {
	if s, ok := find(v, id); ok {
		return s.OwnerID
	}
	return ""
}

// findManaged returns a source to the administrators of its scope and the owners of its organization. For all others it does not exist.
func findManaged(v *op.View, action string, id urn.ID) (*Source, error) {
	s, ok := find(v, id)
	if ok && owned.OwnsOrg(v, s.OrgID) {
		return s, v.RequireLevel(action, op.Own, op.Scope(s.OrgID))
	}
	if !ok || !owned.Administers(v, s.ScopeID) {
		return nil, op.DeniedAsNotFound(action, op.Target{Entity: Entity, ID: id}, op.Decision{})
	}
	return s, v.RequireLevel(action, op.Admin, op.Scope(s.ScopeID))
}

// checkRoom returns a fault if a scope cannot have another source.
func checkRoom(v state.View, scope urn.ID) *fault.Fault {
	n := 0
	byScope.Open(v, state.After("", key.InboxScope, scope)).Each(func(*Source) bool { n++; return true })
	if n >= maxSources {
		return fault.New(fault.LimitExceeded, "a scope can have at most %d sources; archive one", maxSources)
	}
	return events.CheckOpen(v, scope)
}

// check returns a fault for settings with which a source cannot work.
func check(s *Source) *fault.Fault {
	switch {
	case !events.IsName(s.Name) || strings.Contains(s.Name, "."):
		return events.Invalid("name", "must have 1 to 32 characters from a-z, 0-9 and _")
	case s.Scheme == Standard && s.SignatureHeader+s.IDHeader != "":
		return events.Invalid("scheme", "standard has fixed headers; omit signature_header and id_header, or use hmac_sha256_hex")
	case s.Scheme == HexHMAC && !isHeader(s.SignatureHeader):
		return events.Invalid("signature_header", "must be the name of a header, such as X-Hub-Signature-256")
	case s.IDHeader != "" && !isHeader(s.IDHeader):
		return events.Invalid("id_header", "must be the name of a header, such as X-GitHub-Delivery")
	}
	return nil
}

func isHeader(name string) bool {
	return name != "" && strings.Trim(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_") == ""
}

// save stores a source and adds an audit record. before is nil for a new one.
func save(tx *op.Tx, action string, before any, s *Source) {
	s.Version++
	sources.Put(tx.Tx, s)
	tx.Record(op.Record{Action: action, Entity: Entity, TargetID: s.ID, ScopeID: s.ScopeID, Before: before, After: *s})
}

var example = Source{
	ID: "inb_01890a5d0c1e7000a000000000000060", Name: "github", ScopeID: "scp_01890a5d0c1e7000a000000000000004", OwnerID: "alice",
	Scheme: HexHMAC, SignatureHeader: "X-Hub-Signature-256", IDHeader: "X-GitHub-Delivery", Status: Active, Version: 1, CreatedAt: 1767225600000000,
}
