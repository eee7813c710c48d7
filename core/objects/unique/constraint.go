// Package unique keeps values in the data of objects unique. Nodes compute keyed digests of the values before the log, and
// the state has a row for each digest, so that applying a command never reads content.
package unique

import (
	"cmp"
	"strings"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops are the operations on unique constraints.
var Ops = &op.Set{Noun: "unique", Group: "Data model", Short: "Keep fields of objects unique", InOrgs: true, Doc: "A unique constraint refuses an " +
	"object that has the same values at some paths as another object of its type."}

// Entity is the name of constraints in audit entries and event types.
const Entity = "unique_constraint"

// The ranges within which values are unique.
const (
	PerCreator      = "creator"
	PerOrganization = "organization"
	PerCluster      = "cluster"
)

// The statuses of a constraint. Only audit entries show a deleted one.
const (
	Building = "building"
	Active   = "active"
	Failed   = "failed"
	deleted  = "deleted"
)

// The causes of a failed build.
const (
	Duplicate  = "duplicate"
	Unreadable = "unreadable"
)

// The key spaces.
var (
	constraintSpace = key.Declare(key.Space{ID: 0xE152, Layer: "objects", Name: "unique_constraint"})
	listedSpace     = key.Declare(key.Space{ID: 0xE153, Layer: "objects", Name: "unique_listed"})
	enforcedSpace   = key.Declare(key.Space{ID: 0xE154, Layer: "objects", Name: "unique_enforced", Volatile: true, Hot: true})
	valueSpace      = key.Declare(key.Space{ID: 0xE155, Layer: "objects", Name: "unique_value", Volatile: true})
	holderSpace     = key.Declare(key.Space{ID: 0xE156, Layer: "objects", Name: "unique_holder", Volatile: true})
	workSpace       = key.Declare(key.Space{ID: 0xE157, Layer: "objects", Name: "unique_work", Volatile: true, Hot: true})
)

// Constraint requires that no two objects of a type within a range have equal values at all of its paths.
type Constraint struct {
	Type       string     `cbor:"1,keyasint" json:"type" doc:"the type of the objects"`
	Name       string     `cbor:"2,keyasint" json:"name" doc:"the name of the constraint"`
	OrgID      urn.ID     `cbor:"3,keyasint,omitempty" json:"org_id,omitempty" doc:"the organization whose objects it covers; absent for a constraint of the cluster"`
	Paths      []string   `cbor:"4,keyasint" json:"paths" doc:"the paths whose values are unique together"`
	Per        string     `cbor:"5,keyasint" json:"per" doc:"the range within which the values are unique: creator, organization or cluster"`
	IgnoreCase bool       `cbor:"6,keyasint,omitempty" json:"ignore_case" doc:"whether texts that differ only in case are equal"`
	Status     string     `cbor:"7,keyasint" json:"status" doc:"building while existing objects are added, then active or failed; a failed constraint refuses nothing"`
	Cause      string     `cbor:"8,keyasint,omitempty" json:"cause,omitempty" doc:"why it failed: duplicate if objects have equal values, or unreadable if its creator cannot read an existing object; an active one has duplicate if a rename has made values equal"`
	CreatedAt  state.Time `cbor:"9,keyasint" json:"created_at" doc:"time at which it was created"`
	CreatedBy  urn.ID     `cbor:"10,keyasint" json:"created_by" doc:"the principal that created it"`
	// Revision is the revision of its creation, at which the rights of its creator count.
	Revision uint64 `cbor:"11,keyasint" json:"-"`
	// Build identifies the rows of its values. It is the revision at which their build began.
	Build uint64 `cbor:"12,keyasint" json:"-"`
	// KeyCheck identifies the key of the digests.
	KeyCheck string `cbor:"13,keyasint" json:"-"`
	// Members are the parsed paths, without data.
	Members [][]string `cbor:"15,keyasint" json:"-"`
	// Duplicates are some of the objects that made it fail.
	Duplicates []urn.ID `cbor:"14,keyasint,omitempty" json:"-"`

	ModelKey string `cbor:"16,keyasint,omitempty" json:"model_key,omitempty" doc:"the key that assigns it to the model of an application; absent if it has none"`
	// Restores is the revision of the first creation, if a rollback has brought the constraint back.
	Restores uint64 `cbor:"17,keyasint,omitempty" json:"-"`
}

// enforcing reports whether writes are checked against the constraint.
func (c *Constraint) enforcing() bool { return c.Status == Building || c.Status == Active }

// listed indexes the constraints that are not deleted.
var listed = state.IndexOn(listedSpace, func(c *Constraint) []any {
	return state.If(c.Status != deleted, string(c.OrgID), c.Type, c.Name)
})

var constraints = state.TableOn(constraintSpace, func(c *Constraint) []any { return []any{string(c.OrgID), c.Type, c.Name} }, listed)

// enforcedSet repeats the constraints of a type and organization that check writes, so that a write needs no scan.
type enforcedSet struct {
	OrgID       urn.ID       `cbor:"1,keyasint,omitempty"`
	Type        string       `cbor:"2,keyasint"`
	Constraints []Constraint `cbor:"3,keyasint"`
}

var enforced = state.TableOn(enforcedSpace, func(s *enforcedSet) []any { return []any{string(s.OrgID), s.Type} })

func enforcedKey(typ string, org urn.ID) key.Key {
	return key.New(enforcedSpace).String(string(org)).String(typ)
}

// Applies reports whether a constraint checks the objects of a type in an organization, which can be empty.
func Applies(v state.View, typ string, org urn.ID) bool {
	return enforced.Has(v, enforcedKey(typ, "")) || org != "" && enforced.Has(v, enforcedKey(typ, org))
}

// applying returns the constraints that check such objects, the organization's first. They must not be changed.
func applying(v state.View, typ string, org urn.ID) (all []*Constraint) {
	for {
		if s, ok := enforced.Get(v, enforcedKey(typ, org)); ok {
			for i := range s.Constraints {
				all = append(all, &s.Constraints[i])
			}
		}
		if org == "" {
			return all
		}
		org = ""
	}
}

// store writes a constraint.
func (c *Constraint) store(tx *op.Tx) {
	constraints.Put(tx.Tx, c)
	set := enforcedSet{OrgID: c.OrgID, Type: c.Type}
	for other := range state.Where(listed.Under(tx, string(c.OrgID), c.Type), (*Constraint).enforcing) {
		set.Constraints = append(set.Constraints, *other)
	}
	if set.Constraints == nil {
		enforced.Delete(tx.Tx, enforcedKey(c.Type, c.OrgID))
	} else {
		enforced.Put(tx.Tx, &set)
	}
}

// save stores a constraint and records the action. before is nil if the name is new.
func (c *Constraint) save(tx *op.Tx, action string, before *Constraint) {
	c.store(tx)
	tx.Record(op.Record{Action: action, Entity: Entity, TargetID: c.ID(), ScopeID: c.OrgID, Before: optional.Any(before), After: c})
}

// ID returns the ID in audit entries: the organization or the word cluster, the type and the name, separated by slashes.
func (c *Constraint) ID() urn.ID {
	return cmp.Or(c.OrgID, PerCluster) + urn.ID("/"+c.Type+"/"+c.Name)
}

// find returns a constraint by its ID, also a deleted one. Only the type can contain slashes.
func find(v state.View, id urn.ID) (*Constraint, bool) {
	org, rest, _ := strings.Cut(string(id), "/")
	slash := strings.LastIndexByte(rest, '/')
	if slash < 0 || org == "" {
		return nil, false
	}
	if org == PerCluster {
		org = ""
	}
	return constraints.Find(v, org, rest[:slash], rest[slash+1:])
}
