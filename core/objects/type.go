package objects

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// EntityType is the entity name of object types in audit entries.
const EntityType = "object_type"

// Type is an object type that an application defined. It is created with its first object
// or when it is first configured, and is never deleted.
type Type struct {
	Name           string     `cbor:"1,keyasint" json:"name" doc:"the type"`
	Description    string     `cbor:"2,keyasint,omitempty" json:"description" doc:"description of the type for people"`
	RequireVersion bool       `cbor:"3,keyasint,omitempty" json:"require_version" doc:"whether update, delete and restore require the version that the change is based on"`
	EntryID        urn.ID     `cbor:"4,keyasint" json:"registry_entry_id" doc:"the entry of the type in the registry"`
	CreatedAt      state.Time `cbor:"5,keyasint" json:"created_at" doc:"time at which the type was first used or configured"`
	CreatedBy      urn.ID     `cbor:"6,keyasint" json:"created_by" doc:"the principal that first used or configured it"`
	CreatedByActor urn.ID     `cbor:"20,keyasint,omitempty" json:"created_by_actor,omitempty" doc:"the agent or impersonator that acted for created_by, if any"`
	Version        uint64     `cbor:"7,keyasint" json:"version" doc:"increases with each change of the configuration"`
}

// TableColumns implements op.Listed.
func (Type) TableColumns() []string {
	return []string{"name", "description", "require_version", "created_by", "created_at"}
}

// ETagVersion returns the version in the ETag header of the response.
func (t Type) ETagVersion() uint64 { return t.Version }

var types = state.NewTable(state.Spec[Type]{
	Space: key.ObjectType,
	Key:   func(t *Type) key.Key { return state.Key(key.ObjectType, t.Name) },
})

// FindType returns a type by its name.
func FindType(v state.View, name string) (*Type, bool) {
	return types.Get(v, state.Key(key.ObjectType, name))
}

// Types returns the names of the types that equal name in another Unicode form: see
// state.Spellings.
func Types(v state.View, name string) []string {
	return state.Spellings(v, state.Key(key.ObjectType), name)
}

// TypeNames returns the names of the first types that were used or configured.
func TypeNames(v state.View, limit int) (names []string) {
	for _, t := range state.Take(types.Scan(v, state.AfterPart("", key.ObjectType)), limit) {
		names = append(names, t.Name)
	}

	return names
}

// findOrCreateType returns a type, and creates it if it does not exist yet.
func findOrCreateType(tx *op.Tx, name string) (*Type, *fault.Fault) {
	if t, known := FindType(tx, name); known {
		return t, nil
	}
	e, f := registry.FindOrRegister(tx, registry.TypeURN(name), EntityType, urn.ID(name))
	if f != nil {
		return nil, f
	}
	t := &Type{Name: name, EntryID: e.ID, CreatedAt: tx.Time(), CreatedBy: tx.Caller.ID, CreatedByActor: tx.Delegate()}
	types.Insert(tx.Tx, t)
	return t, nil
}

// maxTypes is the number of types among a principal's objects above which the principal
// cannot add another type. Listing the objects costs one seek for each type.
const maxTypes = 1000

// typeLimit counts the new types that one command adds to the types of an owner.
type typeLimit struct {
	// holding is the owner and the organization of the new objects.
	holding holding
	counted bool
	types   int
	// last is the type that was counted last. It is new again if its object was undone.
	last string
}

// check returns a fault if no new objects of the type may be created, and a warning if the
// type is deprecated. It creates a type that does not exist yet.
func (n *typeLimit) check(tx *op.Tx, name string) (warning string, f *fault.Fault) {
	t, known := FindType(tx, name)
	if !known {
		if f := n.add(tx, name); f != nil {
			return "", f
		}
		if t, f = findOrCreateType(tx, name); f != nil {
			return "", f
		}
	}
	return registry.CheckReference(tx, t.EntryID)
}

// add counts one more type. The types of the owner are counted only once, since that costs
// a seek for each.
func (n *typeLimit) add(tx *op.Tx, name string) *fault.Fault {
	if n.counted && name == n.last {
		return nil
	}
	if !n.counted {
		n.counted, n.types = true, len(firstTypes(tx, n.holding.key(), maxTypes))
		state.Charge(tx, n.types*state.RecordWork/2)
	}
	if n.types >= maxTypes {
		return fault.New(fault.LimitExceeded, "you have objects of %d types, which is the maximum; use an existing type", maxTypes).
			With("max_types", int64(maxTypes))
	}
	n.types, n.last = n.types+1, name
	return nil
}

// checkStated returns a fault if the object's type requires a version and the request does
// not contain one.
func (h *Header) checkStated(tx *op.Tx, body uint64) *fault.Fault {
	if body != 0 || tx.Conditional() || h.IsFile() {
		return nil
	}
	if t, ok := FindType(tx, h.Type); !ok || !t.RequireVersion {
		return nil
	}
	return fault.New(fault.PreconditionRequired,
		"objects of this type require a version for each change: send the ETag as If-Match, or the number as version").
		With("type", h.Type).With("current", h.Version)
}

var sameSettings = fault.Reason("the type is configured like this already", "the type already has these settings")

// PastOfTypes declares object types as an entity with a history that can be read and rolled
// back.
var PastOfTypes = op.NewRowEntity(TypeOps, op.RowEntity[Type]{
	Name: EntityType,
	Find: func(v state.View, id urn.ID) (*Type, bool) { return FindType(v, string(id)) },
	State: func(_ state.View, t *Type) op.EntityState {
		return op.EntityState{Version: t.Version, State: t, Content: t.settings()}
	},
	Rights: op.Holders([]op.Permission{op.Administer}, op.Administer),
	Revert: func(tx *op.Tx, t, was *Type) error {
		if was == nil {
			was = &Type{}
		}
		if !t.set(tx, was.settings()) {
			return op.NothingToRevert(sameSettings)
		}
		return nil
	},
})

// settings is the part of a type that can be configured.
type settings struct {
	Description    string `json:"description"`
	RequireVersion bool   `json:"require_version"`
}

func (t *Type) settings() settings { return settings{t.Description, t.RequireVersion} }

// set changes the settings of the type and reports whether they differed.
func (t *Type) set(tx *op.Tx, s settings) bool {
	if t.settings() == s {
		return false
	}
	t.Description, t.RequireVersion = s.Description, s.RequireVersion
	t.Version++
	types.Put(tx.Tx, t)
	return true
}

// WildcardWarning returns a warning for a contract, a constraint or a binding for the type *, and "" for other types.
func WildcardWarning(typ string) string {
	if typ != "*" {
		return ""
	}
	return "* is not a wildcard, so this applies only to objects whose type is literally *; repeat the call for each type"
}
