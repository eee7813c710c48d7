package contract

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// The values of ObjectReference.OnDelete.
const (
	Keep     = "keep"
	Restrict = "restrict"
	Cascade  = "cascade"
)

// ObjectReference declares that the texts at a path are the IDs of objects. core/objects/references enforces it.
type ObjectReference struct {
	Path     string `cbor:"1,keyasint" json:"path" op:"required,min=1,max=256" doc:"a path such as data.article; it steps into lists"`
	Type     string `cbor:"2,keyasint" json:"type" op:"required,compared=object_type,min=1,max=128" doc:"the type of the target"`
	OnDelete string `cbor:"3,keyasint" json:"on_delete,omitempty" op:"enum=keep|restrict|cascade" doc:"keep (default) lets the target be deleted; restrict refuses that; cascade deletes the referrers too"`
	Owned    bool   `cbor:"4,keyasint,omitempty" json:"owned,omitempty" doc:"the caller that sets the reference must own both objects"`
	// Names are the names of Path below data.
	Names []string `cbor:"5,keyasint" json:"-"`
	// Since is the version of the contract that has declared this path with this type and this OnDelete.
	Since uint64 `cbor:"6,keyasint" json:"-"`
	// FirstPath is the path in that version, if the reference has since moved to another path of a renamed field.
	FirstPath string `cbor:"16,keyasint,omitempty" json:"-"`

	// Existing, AllReferrers and Inherit are stored as true or nil. In an input, nil keeps the stored value.
	Existing     *bool `cbor:"7,keyasint,omitempty" json:"existing,omitempty" doc:"apply the reference to existing objects too, in the background; a cascade needs the permission data.write; absent keeps the stored value"`
	AllReferrers *bool `cbor:"8,keyasint,omitempty" json:"all_referrers,omitempty" doc:"restrict also counts the referrers in the organization that the deleter cannot read; only in contracts of the cluster; absent keeps the stored value"`
	Inherit      *bool `cbor:"9,keyasint,omitempty" json:"inherit,omitempty" doc:"each principal that reads the target also reads the referrer; for one reference of a contract of the cluster, with the permission data.read; absent keeps the stored value"`

	Build *ReferenceBuild `cbor:"-" json:"build,omitempty" doc:"the progress of existing and inherit, in the newest version; an input ignores it"`
}

// Declared is a reference with its contract.
type Declared struct {
	ContractID urn.ID
	ObjectReference
	// Aliases are the other paths of its field, if that was renamed.
	Aliases []rename.Path
}

// ReferencesOf returns the references of the objects of a type in an organization, which may be empty.
func ReferencesOf(v state.View, typ string, org urn.ID) (all []Declared) {
	for _, c := range Applying(v, typ, org) {
		for _, r := range c.References {
			all = append(all, c.Declare(v, r))
		}
	}
	return all
}

// nextReferences returns the references of the version that a call of Set appends. One that is unchanged keeps its Since.
// So does one that moves to another path of its field, by the entries before or after the call.
func (c *Contract) nextReferences(in SetInput, renames ...rename.Fields) (next []ObjectReference, _ *fault.Fault) {
	if in.References == nil {
		return c.References, nil
	}
	schema, _ := canon.ParseLarge(in.Schema) // the decoder has accepted it
	for i, r := range in.References {
		at := "/references/" + strconv.Itoa(i)
		if f := r.normalize(at, schema); f != nil {
			return nil, f
		}
		if slices.ContainsFunc(next, func(other ObjectReference) bool { return other.Path == r.Path }) {
			return nil, fault.Invalid(at+"/path", "is the path of an earlier reference; declare each path once")
		}

		next = append(next, r)
	}

	for i, was := range c.predecessors(next, renames) {
		next[i].succeed(was)
		if f := next[i].setOptions("/references/"+strconv.Itoa(i), &was, c.OrgID); f != nil {
			return nil, f
		}
	}

	return next, c.checkInherit(in, next, schema)
}

func (r *ObjectReference) declaresAlike(other ObjectReference) bool {
	return r.Path == other.Path && r.Type == other.Type && r.OnDelete == other.OnDelete
}

// normalize validates a reference of an input, and sets its defaults and Names. at is its JSON Pointer.
func (r *ObjectReference) normalize(at string, schema canon.Value) *fault.Fault {
	text := r.Path
	if !strings.Contains(text, "`") { // redaction rules mark lists in these ways
		text = strings.NewReplacer("[]", "", "[*]", "").Replace(text)
	}
	path, f := search.ParsePath(text, at+"/path")
	if f != nil {
		return f
	}
	if !path.InData() {
		return fault.Invalid(at+"/path", "must lead into the data, such as data.article")
	}
	if CheckType(r.Type) != nil {
		return fault.Invalid(at+"/type", "is reserved; name a type of your application")
	}
	if r.Type == "*" {
		return fault.Invalid(at+"/type", "must name one type; * is not a wildcard")
	}
	if r.OnDelete == Cascade && (text != r.Path || hasList(schema, path[1:])) {
		return fault.Invalid(at+"/on_delete", "cannot be cascade for a path that steps into a list; use restrict or keep")
	}
	r.Path, r.Names, r.OnDelete = path.String(), path[1:], cmp.Or(r.OnDelete, Keep)
	return nil
}

var unknownTarget = fault.Reason("unknown-target %s", "a reference has the target type %s, which has no contract; check its spelling and case")

// warnOfTargets returns a warning for the first of some references whose target type seems misspelled. Only cluster administrators may
// learn which types have objects, so for other callers a type needs a contract.
func (c *Contract) warnOfTargets(tx *op.Tx, references []ObjectReference) string {
	for _, r := range references {
		state.Charge(tx, 2*state.RecordWork)
		if _, used := objects.FindType(tx, r.Type); used && tx.Caller.Holds(op.Administer) {
			continue
		}
		if !contracts.Has(tx, keyOf("", r.Type)) && !contracts.Has(tx, keyOf(c.OrgID, r.Type)) {
			return fmt.Sprintf(unknownTarget, r.Type)
		}
	}
	return ""
}

// hasList reports whether a schema plainly describes a list on a path. Writes check the data in any case.
func hasList(schema canon.Value, names []string) bool {
	for _, name := range names {
		properties, _ := schema.Get("properties")
		schema, _ = properties.Get(name)
		if typ, _ := schema.Get("type"); typ.Text == "array" {
			return true
		}
	}
	return false
}

var onlyOwnersCascade = fault.Reason("contract-cascade-owners-only",
	"only an owner of the organization or a cluster administrator can declare a reference with on_delete cascade; ask one, or use restrict")

// checkCascades returns an error if some content would put a cascade into effect, and the caller may not declare one.
func (c *Contract) checkCascades(tx *op.Tx, next Content) error {
	isNew := func(r ObjectReference) bool {
		inEffect := c.Status == Active && slices.ContainsFunc(c.References, func(was ObjectReference) bool { return was.Since == r.Since && r.declaresAlike(was) })
		return r.OnDelete == Cascade && !inEffect
	}
	if next.Status != Active || !slices.ContainsFunc(next.References, isNew) || tx.Caller.Holds(op.Administer) {
		return nil
	}
	if OwnsOrg(tx.View(), c.OrgID) {
		return nil
	}
	return fault.New(fault.PermissionDenied, "%s", onlyOwnersCascade)
}

// OwnsOrg reports whether the caller is an active owner of an organization, which may be empty.
func OwnsOrg(v *op.View, id urn.ID) bool {
	org, ok := tenancy.Find(v.Now, id)
	if !ok {
		return false
	}

	_, role, active := tenancy.OrgRank(v.Now, org, v.Caller.ID, v.Time)

	return active && role == tenancy.Owner
}
