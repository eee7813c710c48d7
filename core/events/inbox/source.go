// Package inbox receives signed webhooks of other systems and turns them into events.
package inbox

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/record"
	"github.com/weir-store/weir/core/sample"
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
	// Prefix is the prefix of the IDs of sources.
	Prefix = "inb"
	// maxSources is the maximum number of active sources in a scope.
	maxSources = 100
)

// The statuses of a source.
const (
	Active   = record.Active
	Archived = record.Archived
)

// Source accepts signed requests from another system.
type Source struct {
	ID              urn.ID     `cbor:"1,keyasint" json:"id" doc:"ID of the source; the other system sends its requests to /v1/inbox/{id}"`
	Name            string     `cbor:"2,keyasint" json:"name" doc:"the events have the type inbound.<name>, or inbound.<name>.<type> if the message has a type"`
	ScopeID         urn.ID     `cbor:"3,keyasint" json:"scope_id" doc:"the scope whose readers see the events"`
	OrgID           urn.ID     `cbor:"4,keyasint,omitempty" json:"org_id,omitempty" doc:"the organization of the scope"`
	OwnerID         urn.ID     `cbor:"5,keyasint" json:"owner_id" doc:"the principal that created the source or took it over; it is the actor of the events"`
	Scheme          string     `cbor:"6,keyasint" json:"scheme" doc:"standard, hmac_sha256_hex, github, stripe, slack, shopify or svix"`
	SignatureHeader string     `cbor:"7,keyasint,omitempty" json:"signature_header,omitempty" doc:"the header with the signature"`
	IDHeader        string     `cbor:"8,keyasint,omitempty" json:"id_header,omitempty" doc:"the header with the ID of a message"`
	Status          string     `cbor:"9,keyasint" json:"status" doc:"active or archived"`
	Version         uint64     `cbor:"10,keyasint" json:"version" doc:"increases with every change"`
	CreatedAt       state.Time `cbor:"11,keyasint" json:"created_at" doc:"when the source was created"`
	Sealed          op.Sealed  `cbor:"12,keyasint" json:"-"`
	TypeHeader      string     `cbor:"13,keyasint,omitempty" json:"type_header,omitempty" doc:"the header with the type of a message"`
	// RecentFailures is a pointer, so that sources stay comparable.
	RecentFailures *[]Failure `cbor:"-" json:"recent_failures,omitempty" doc:"only from inbox.get: the last 20 reasons for which requests were refused within 7 days, the newest first"`
}

// ETagVersion returns the version for the ETag header.
func (s Source) ETagVersion() uint64 { return s.Version }

// Columns implements op.Tabular.
func (Source) Columns() []string { return []string{"id", "name", "scope_id", "scheme", "status"} }

// byScope contains the active sources.
var byScope = state.IndexOn(key.InboxScope, func(s *Source) []any { return state.If(s.Status == Active, s.ScopeID, s.ID) })

// A rollback does not restore the secret, which may have been replaced because it leaked.
var sources = record.Declare(Ops, record.Kind[Source]{
	Entity: Entity, Prefix: Prefix, Noun: "source of inbound webhooks", Since: feature.Events,
	Spaces: record.Spaces{Rows: key.InboxSource}, Indexes: []*state.Index[Source]{byScope},
	Content: func(s *Source) []any { return []any{&s.SignatureHeader, &s.IDHeader, &s.TypeHeader} },
	Manage:  owned.ScopeAdmin | owned.OrgOwner,
	Events:  "created updated transferred archived restored",
	Fields: func(s *Source) record.Fields {
		return record.Fields{Record: owned.Record{ID: s.ID, OwnerID: s.OwnerID, ScopeID: s.ScopeID, OrgID: s.OrgID}, Name: &s.Name, Status: &s.Status, Version: &s.Version}
	},
	Released: &record.Released{
		ArchivedCode: fault.PreconditionFailed, ArchivedDetail: "the source is archived; create a new one",
		Unchanged: op.NothingToRevert("the source is unchanged"), OmitsOrg: true,
	},
}).OnRollback(func(tx *op.Tx, s, before *Source) error {
	if before.Status == Archived && s.Status == Active {
		if f := checkRoom(tx, s.ScopeID); f != nil {
			return fault.New(fault.PreconditionFailed, "%s", f.Detail)
		}
	}
	return nil
})

// OwnerOf returns the principal on whose behalf a source receives messages; empty if the source does not exist.
func OwnerOf(v state.View, id urn.ID) urn.ID {
	return state.OrZero(sources.Find(v, id)).OwnerID
}

// checkRoom returns a fault if a scope cannot have another source.
func checkRoom(v state.View, scope urn.ID) *fault.Fault {
	n := len(slices.Collect(byScope.Under(v, scope)))
	state.Charge(v, n*state.RecordWork)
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
	case s.Scheme != HexHMAC && s.SignatureHeader+s.IDHeader != "":
		return events.Invalid("scheme", s.Scheme+" has fixed headers; omit signature_header and id_header, or use hmac_sha256_hex")
	case s.Scheme == HexHMAC && !isHeader(s.SignatureHeader):
		return events.Invalid("signature_header", "must be the name of a header, such as X-Hub-Signature-256")
	case s.IDHeader != "" && !isHeader(s.IDHeader):
		return events.Invalid("id_header", "must be the name of a header, such as X-GitHub-Delivery")
	case s.TypeHeader != "" && !isHeader(s.TypeHeader):
		return events.Invalid("type_header", "must be the name of a header, such as X-GitHub-Event")
	case s.TypeHeader != "" && (strings.EqualFold(s.TypeHeader, s.SignatureHeader) || hasCredential(s.TypeHeader)):
		return events.Invalid("type_header", "must not be a header with a signature or a credential, since events show its value")
	}
	return nil
}

func hasCredential(header string) bool {
	return slices.ContainsFunc([]string{"authorization", "cookie", "signature", "hmac", "secret", "token"}, func(word string) bool {
		return strings.Contains(strings.ToLower(header), word)
	})
}

func isHeader(name string) bool {
	return name != "" && strings.Trim(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_") == ""
}

var example = Source{
	ID: "inb_01890a5d0c1e7000a000000000000060", Name: "github", ScopeID: sample.Scope, OwnerID: "alice",
	Scheme: HexHMAC, SignatureHeader: "X-Hub-Signature-256", IDHeader: "X-GitHub-Delivery", Status: Active, Version: 1, CreatedAt: sample.Time,
}

var _ = sources.OnErase(func(s *Source) { s.Sealed = "" }, func(s *Source) {
	s.SignatureHeader, s.IDHeader, s.TypeHeader = "", "", ""
}, nil)
