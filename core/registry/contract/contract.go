// Package contract stores the versioned JSON Schemas that the data of object types must satisfy. The node evaluates
// them, never a command: see Validator.
package contract

import (
	"crypto/sha256"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops are the operations on contracts.
var Ops = &op.Set{Noun: Entity, Group: "Data model", Short: "Require a JSON Schema for a type", InOrgs: true, Doc: "A contract is a " +
	"versioned JSON Schema that the data of an object type must satisfy, in the whole cluster or in one organization."}

// Entity is the name of contracts in audit entries. Since is their feature level.
const (
	Entity = "contract"
	prefix = "ctr"
)

// The values of Contract.Mode, Contract.Formats and Contract.Status.
const (
	ModeEnforce = "enforce"
	ModeWarn    = "warn"

	FormatsAssert   = "assert"
	FormatsAnnotate = "annotate"

	Active   = "active"
	Archived = "archived"
)

// maxPerOrg limits the active contracts of an organization.
const maxPerOrg = 1000

// Contract is one version of the contract for a type, of the cluster or of an organization.
type Contract struct {
	ID      urn.ID `cbor:"1,keyasint" json:"id" doc:"ID of the contract"`
	Type    string `cbor:"2,keyasint" json:"type" doc:"the object type"`
	OrgID   urn.ID `cbor:"3,keyasint,omitempty" json:"org_id,omitempty" doc:"the organization to whose objects it applies; absent if it applies to all objects of the type"`
	Version uint64 `cbor:"4,keyasint" json:"version" doc:"increases with each change"`
	Content
	CreatedAt state.Time `cbor:"5,keyasint" json:"created_at" doc:"time of the first version"`
	UpdatedAt state.Time `cbor:"6,keyasint" json:"updated_at" doc:"time of this version"`
	UpdatedBy urn.ID     `cbor:"7,keyasint" json:"updated_by" doc:"the principal that wrote this version"`
	// Digest is the SHA-256 of Schema, by which nodes find its compiled form.
	Digest  [sha256.Size]byte `cbor:"8,keyasint" json:"-"`
	Warning string            `cbor:"-" json:"warning,omitempty" doc:"in the reply of contract.set: a likely mistake"`

	RemovedRenames map[string]string `cbor:"-" json:"removed_renames,omitempty" doc:"in the reply of contract.set: the entries of renamed that the call has removed, which widens access"`
	op.Examined
}

// Content is the part of a contract that a rollback restores.
type Content struct {
	Schema      op.Value `cbor:"10,keyasint" json:"schema" doc:"the JSON Schema"`
	Mode        string   `cbor:"11,keyasint" json:"mode" doc:"enforce refuses invalid data; warn stores it and returns a warning"`
	Formats     string   `cbor:"12,keyasint" json:"formats" doc:"assert checks the keyword format; annotate ignores it"`
	Description string   `cbor:"13,keyasint,omitempty" json:"description" doc:"description of the contract for people"`
	Status      string   `cbor:"14,keyasint" json:"status" doc:"active or archived"`
	Edition     uint64   `cbor:"15,keyasint,omitempty" json:"edition,omitempty" doc:"the rules by which the schema is read: 2, or absent for edition 1"`

	References []ObjectReference `cbor:"16,keyasint,omitempty" json:"references,omitempty" doc:"the paths that contain the IDs of other objects"`
	FieldOrder []string          `cbor:"17,keyasint,omitempty" json:"field_order,omitempty" doc:"the paths of the fields in the order of tables and forms; other properties follow as in schema"`

	Defaults bool     `cbor:"19,keyasint,omitempty" json:"defaults,omitempty" doc:"true if a create fills absent fields from the keyword default; absent otherwise"`
	Label    []string `cbor:"20,keyasint,omitempty" json:"label,omitempty" doc:"the paths of the fields by which tables, pickers and diffs show an object"`
	ModelKey string   `cbor:"21,keyasint,omitempty" json:"model_key,omitempty" doc:"the key of the contract in the model of an application; absent if it has none"`

	Grants map[string]DataGrant `cbor:"22,keyasint,omitempty" json:"grants,omitempty" doc:"the access that the data of each object give, by name"`

	Renamed map[string]string `cbor:"18,keyasint,omitempty" json:"renamed,omitempty" doc:"the new path of each renamed field, by its old path; guards cover both"`
	// RenamedFields are the fields that Renamed describes.
	RenamedFields rename.Fields `cbor:"28,keyasint,omitempty" json:"-"`
}

// Columns implements op.Tabular.
func (Contract) Columns() []string {
	return []string{"type", "org_id", "version", "mode", "status", "edition", "updated_at"}
}

// ETagVersion returns the version for the ETag header. There is none during a build, whose progress has no version.
func (c Contract) ETagVersion() uint64 {
	if c.IsBuilding() {
		return 0
	}

	return c.Version
}

var (
	active = state.IndexOn(key.ContractActive, func(c *Contract) []any { return state.If(c.Status == Active, string(c.OrgID), c.Type) })
	// contracts has the newest version of each contract.
	contracts = state.NewTable(state.Spec[Contract]{
		Space:     key.Contract,
		Key:       func(c *Contract) key.Key { return keyOf(c.OrgID, c.Type) },
		Indexes:   []*state.Index[Contract]{active},
		Cacheable: state.AlwaysCacheable[Contract],
		References: func(c *Contract, to func(key.Key)) {
			if c.OrgID != "" {
				to(state.Key(key.Scope, c.OrgID))
			}
		},
	})
	versions = state.NewTable(state.Spec[Contract]{
		Space:      key.ContractVersion,
		Parts:      func(c *Contract) []any { return []any{c.ID, c.Version} },
		References: func(c *Contract, to func(key.Key)) { to(keyOf(c.OrgID, c.Type)) },
	})
)

func keyOf(org urn.ID, typ string) key.Key {
	return key.New(key.Contract).String(string(org)).String(typ)
}

// Applying returns the active contracts for an object of a type: the cluster's first, then the organization's.
// org may be empty. Callers must not change their schemas.
func Applying(v state.View, typ string, org urn.ID) (found []*Contract) {
	if c, ok := contracts.Get(v, keyOf("", typ)); ok && c.Status == Active {
		found = append(found, c)
	}
	if org == "" {
		return found
	}
	if c, ok := contracts.Get(v, keyOf(org, typ)); ok && c.Status == Active {
		found = append(found, c)
	}
	return found
}

// FindVersion returns a version of a contract.
func FindVersion(v state.View, id urn.ID, version uint64) (*Contract, bool) {
	if !urn.IsValid(id, prefix) {
		return nil, false
	}
	return versions.Find(v, id, version)
}

// Find returns the newest version of a contract.
func Find(v state.View, id urn.ID) (*Contract, bool) {
	first, ok := FindVersion(v, id, 1)
	if !ok {
		return nil, false
	}
	return contracts.Get(v, keyOf(first.OrgID, first.Type))
}

// CheckType returns a fault for the types that Weir reserves for itself.
func CheckType(typ string) *fault.Fault {
	if typ != "secret" && !strings.HasPrefix(typ, "weir.") {
		return nil
	}
	const detail = "secret and names that begin with weir. are reserved"
	return fault.New(fault.ValidationFailed, "the type is reserved; choose another name").At(fault.Item{Parameter: "type", Code: "reserved", Detail: detail})
}

func missing() *fault.Fault {
	return fault.New(fault.NotFound, "this type has no such contract; check the type, and name the organization of the contract in the header Weir-Org")
}

var example = Contract{
	ID: "ctr_01890a5d0c1e7000a000000000000001", Type: "invoice", Version: 1, CreatedAt: sample.Time, UpdatedAt: sample.Time, UpdatedBy: "alice",
	Content: Content{
		Schema: op.Value(`{"properties":{"total":{"minimum":0,"type":"integer"}},"required":["total"]}`),
		Mode:   ModeEnforce, Formats: FormatsAssert, Status: Active,
	},
}
