package objects

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// TypeOps are the operations on types of objects.
var TypeOps = &op.Set{Noun: "object_type", Group: "Data model", Short: "Configure types of objects", Doc: "An object type is a name that the " +
	"application chooses for its objects. A type can require that each change names the version that it is based on."}

// ConfigureInput holds the settings of a type.
type ConfigureInput struct {
	Name           string  `json:"name" op:"path,compared=object_type,min=1,max=128" doc:"the type; it does not need to have objects yet"`
	Description    *string `json:"description,omitempty" op:"max=1024" doc:"description of the type for people; unchanged if absent"`
	RequireVersion *bool   `json:"require_version,omitempty" doc:"whether update, delete and restore require a version, in If-Match or version; unchanged if absent"`
}

// Configure sets the description and the settings of a type.
var Configure = op.NewCommand(TypeOps, op.Spec[ConfigureInput, Type]{
	Name:    "configure",
	Summary: "Set the description of an object type and whether its changes require a version.",
	Route:   "PUT /v1/object-types/{name}",
	Access:  op.Holding("update", op.Administer),
	Example: ConfigureInput{Name: "invoice"},
	Result:  exampleType,
	Undo:    op.Reversible("restore the previous settings with object_type.configure"),
}, func(tx *op.Tx, in ConfigureInput) (Type, error) {
	was, known := FindType(tx, in.Name)
	if !known {
		if f := unreserved(tx, in.Name, "/name"); f != nil {
			return Type{}, f
		}
	}
	t, f := findOrCreateType(tx, in.Name)
	if f != nil {
		return Type{}, f
	}
	s := t.settings()
	if in.Description != nil {
		s.Description = *in.Description
	}
	if in.RequireVersion != nil {
		s.RequireVersion = *in.RequireVersion
	}
	r := op.Record{Action: "update", Entity: EntityType, TargetID: urn.ID(t.Name), After: t}
	if known {
		r.Before = was
	}
	if t.set(tx, s) || !known {
		tx.Record(r)
	}
	return *t, nil
})

// TypeInput names a type.
type TypeInput struct {
	Name string `json:"name" op:"path,min=1,max=128" doc:"the type"`
}

// GetType returns a type.
var GetType = op.NewQuery(TypeOps, op.Spec[TypeInput, Type]{
	Name:    "get",
	Summary: "Show an object type.",
	Route:   "GET /v1/object-types/{name}",
	Access:  op.Holding("read", op.Administer),
	Faults:  []fault.Code{fault.NotFound},
	Example: TypeInput{Name: "invoice"},
	Result:  exampleType,
}, func(v *op.View, in TypeInput) (Type, error) {
	t, ok := FindType(v, in.Name)
	if all := Types(v, in.Name); !ok && len(all) > 0 {
		t, ok = FindType(v, all[0])
	}
	if !ok {
		return Type{}, op.NotFound()
	}
	return *t, nil
})

// TypesInput pages through the types.
type TypesInput struct {
	op.Paging
}

// ListTypes lists by name the types that were used or configured.
var ListTypes = op.NewQuery(TypeOps, op.Spec[TypesInput, op.Page[Type]]{
	Name:    "list",
	Summary: "List the object types.",
	Route:   "GET /v1/object-types",
	Access:  op.Holding("list", op.Administer),
	Example: TypesInput{},
	Result:  op.NewPage([]Type{exampleType}, ""),
}, func(v *op.View, in TypesInput) (op.Page[Type], error) {
	r := state.AfterPart(in.Cursor, key.ObjectType)
	return op.EagerPageBy(types.Scan(v, r), in.Paging, op.Whole, func(t *Type) op.Cursor { return op.Cursor(t.Name) }), nil
})

var exampleType = Type{
	Name: "invoice", Description: "Invoices sent to customers", RequireVersion: true, EntryID: "reg_01890a5d0c1e7000a000000000000001",
	CreatedAt: sample.Time, CreatedBy: "alice", Version: 1,
}
