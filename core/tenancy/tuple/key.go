package tuple

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Key identifies a relationship: the subject has the relation to the object. Both IDs start
// with their type, even for types of the application.
type Key struct {
	Subject  urn.ID
	Relation string
	Object   urn.ID
}

// kind returns the type of an ID, which is its prefix. It is empty for principal IDs that a
// caller chose.
func kind(id urn.ID) string {
	prefix, _, typed := strings.Cut(string(id), "_")
	if !typed {
		return ""
	}
	return prefix
}

// shown returns an ID as replies show it: unchanged for built-in types, otherwise as a UUID.
func shown(id urn.ID) urn.ID {
	if urn.IsKnownPrefix(kind(id)) {
		return id
	}
	if _, uuid, f := urn.DecodeAny(id); f == nil {
		return urn.ID(uuid)
	}
	return id
}

// ShownObject returns the object's type and ID as replies show them.
func (k Key) ShownObject() (typ string, id urn.ID) { return kind(k.Object), shown(k.Object) }

// managed reports whether the relationship can only follow from a membership.
func (k Key) managed() bool { return isScope(k.Object) && isRole(k.Relation) }

func isScope(id urn.ID) bool {
	t := kind(id)
	return t == urn.PrefixOrg || t == urn.PrefixScope
}

func isPrincipal(id urn.ID) bool {
	t := kind(id)
	return t == urn.PrefixUser || t == urn.PrefixService
}

// roles are the built-in relations.
var roles = []tenancy.Role{tenancy.Owner, tenancy.Admin, tenancy.Editor, tenancy.Member, tenancy.Viewer, tenancy.Guest}

func isRole(relation string) bool { return slices.Contains(roles, tenancy.Role(relation)) }

// target returns the target for access decisions about an ID. It returns false for types
// without access levels.
func target(id urn.ID) (op.Target, bool) {
	switch kind(id) {
	case urn.PrefixObject:
		return op.Object(id), true
	case urn.PrefixOrg, urn.PrefixScope:
		return op.Scope(id), true
	case urn.PrefixUser, urn.PrefixService:
		return op.Principal(id), true
	}
	return op.Target{}, false
}

// ruleTarget returns the target for rules about an ID. Objects of the application are known to
// rules by their type.
func ruleTarget(id urn.ID) op.Target {
	t, ok := target(id)
	if !ok {
		t = op.NewObject(kind(id))
	}
	return t
}

// exists reports whether an ID exists. It returns true for types of the application, which are
// not stored here.
func exists(v state.View, c *op.Catalog, id urn.ID) bool {
	t := kind(id)
	if !urn.IsKnownPrefix(t) {
		return true
	}
	switch t {
	case urn.PrefixObject:
		_, ok := objects.Find(v, id)
		return ok
	case urn.PrefixOrg, urn.PrefixScope:
		_, ok := tenancy.Find(v, id)
		return ok
	case urn.PrefixUser, urn.PrefixService:
		_, ok := identity.Find(v, id)
		return ok
	case urn.PrefixPlugin, urn.PrefixListing: // they take no relationships, and an attempt must not reveal a private one
		return false
	}
	if c == nil {
		return false
	}
	e, ok := c.EntityOf(string(id))
	if !ok {
		return false
	}
	_, ok = e.Load(v, id)
	return ok
}

// refers calls to with the key of the row that an ID refers to, for the most common types.
func refers(id urn.ID, to func(key.Key)) {
	switch {
	case isPrincipal(id):
		to(state.Key(key.Principal, string(id)))
	case isScope(id):
		to(state.Key(key.Scope, id))
	case kind(id) == urn.PrefixObject:
		to(state.Key(key.Object, id))
	}
}

// A relation has 2 to 32 characters of a-z and _, and a type 2 to 6 letters a-z.
func isRelation(s string) bool {
	return letters(s, 32, func(b byte) bool { return b == '_' })
}

func isType(s string) bool {
	return letters(s, 6, func(byte) bool { return false })
}

func letters(s string, longest int, also func(b byte) bool) bool {
	for i := range len(s) {
		if (s[i] < 'a' || s[i] > 'z') && !also(s[i]) {
			return false
		}
	}
	return len(s) >= 2 && len(s) <= longest
}

const (
	relationForm = "must have 2 to 32 characters of a-z and _"
	typeForm     = "must have 2 to 6 letters a-z"
)

// badFormat returns a format error for the field at a JSON pointer.
func badFormat(at, detail string) *fault.Fault {
	return fault.New(fault.InvalidFormat, "%s %s", strings.TrimPrefix(at, "/"), detail).
		At(fault.Item{Pointer: at, Code: string(fault.InvalidFormat), Detail: detail})
}

func checkRelation(at, relation string) *fault.Fault {
	if !isRelation(relation) {
		return badFormat(at, relationForm)
	}
	return nil
}

// checkThing validates a type and an ID, in the fields name_type and name_id.
func checkThing(name, typ string, id *urn.ID) *fault.Fault {
	if !isType(typ) {
		return badFormat("/"+name+"_type", typeForm)
	}
	at := "/" + name + "_id"
	read, f := urn.NormalizeAny(typ, string(*id))
	switch {
	case f == nil:
		*id = read
		return nil
	case f.Code == fault.InvalidID:
		return f.At(fault.Item{Pointer: at, Code: string(f.Code), Detail: f.Detail})
	}
	return badFormat(at, "has another type than "+name+"_type")
}

// KeyInput identifies a relationship in requests.
type KeyInput struct {
	SubjectType string `json:"subject_type" op:"required,suggest=usr|svc|org|scp|obj" doc:"type of the subject: usr, svc, org, scp, obj or another type with 2 to 6 letters a-z"`
	SubjectID   urn.ID `json:"subject_id" op:"required" doc:"ID or UUID of the subject"`
	Relation    string `json:"relation" op:"required" doc:"relation of the subject to the object: 2 to 32 characters of a-z and _"`
	ObjectType  string `json:"object_type" op:"required,suggest=obj|org|scp" doc:"type of the object: org, scp, obj, usr or a type of your own with 2 to 6 letters a-z"`
	ObjectID    urn.ID `json:"object_id" op:"required" doc:"ID or UUID of the object"`
}

func (in *KeyInput) validate() *fault.Fault {
	if f := checkThing("subject", in.SubjectType, &in.SubjectID); f != nil {
		return f
	}
	if f := checkRelation("/relation", in.Relation); f != nil {
		return f
	}
	return checkThing("object", in.ObjectType, &in.ObjectID)
}

func (in *KeyInput) key() Key { return Key{in.SubjectID, in.Relation, in.ObjectID} }

// ParseObject parses the relation and the object of a grant whose subject is not known yet.
// Errors refer to the fields relation, object_type and object_id.
func ParseObject(relation, objectType string, objectID urn.ID) (Key, *fault.Fault) {
	if f := checkRelation("/relation", relation); f != nil {
		return Key{}, f
	}
	if f := checkThing("object", objectType, &objectID); f != nil {
		return Key{}, f
	}
	return Key{Relation: relation, Object: objectID}, nil
}
