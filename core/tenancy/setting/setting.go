// Package setting stores values of a scope that the scopes below inherit, and evaluates those that are feature flags.
package setting

import (
	"bytes"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops are the operations on settings.
var Ops = &op.Set{Noun: Entity, Group: "Release", Short: "Keep values that the scopes below inherit", InOrgs: true, Doc: "A setting is " +
	"a JSON value of a scope. The scopes below inherit it, unless they have their own."}

// Entity is the name of settings in audit entries.
const Entity = "setting"

// prefix begins the IDs of settings. It stands for preference: unlike set, all releases reserve it, so no
// principal has such an ID.
const prefix = "pre"

// The values of Setting.Status.
const (
	Active  = "active"
	Deleted = "deleted"
)

// The limits of a scope. MaxKeys includes deleted settings, whose rows stay and whose index entries a scan must skip.
const (
	MaxActive = 1000
	MaxKeys   = 5000
)

// Setting is the value of a key in one scope.
type Setting struct {
	ID        urn.ID     `cbor:"1,keyasint" json:"id" doc:"ID of the setting, for its history and for rollbacks"`
	ScopeID   urn.ID     `cbor:"2,keyasint" json:"scope_id" doc:"ID of the scope"`
	Key       string     `cbor:"3,keyasint" json:"key" doc:"the key"`
	Value     op.Value   `cbor:"4,keyasint,omitempty" json:"value,omitempty" doc:"any JSON value, including null"`
	Version   uint64     `cbor:"5,keyasint" json:"version" doc:"increases with each change, also with a deletion"`
	Status    string     `cbor:"6,keyasint" json:"status" doc:"active or deleted"`
	UpdatedAt state.Time `cbor:"7,keyasint" json:"updated_at" doc:"time of the last change"`
	UpdatedBy urn.ID     `cbor:"8,keyasint" json:"updated_by" doc:"the principal that made the last change"`
	// Salt keeps readers of the audit trail from confirming a guess of the value by its digests.
	Salt [32]byte `cbor:"9,keyasint" json:"-"`
}

// ETagVersion returns the version for the ETag header.
func (s Setting) ETagVersion() uint64 { return s.Version }

// count contains the numbers of a scope that MaxActive and MaxKeys limit.
type count struct {
	ScopeID urn.ID `cbor:"1,keyasint"`
	Active  int    `cbor:"2,keyasint"`
	Keys    int    `cbor:"3,keyasint"`
}

var (
	rowSpace   = key.Declare(key.Space{ID: 0xE280, Layer: "settings", Name: "scope_setting", Hot: true})
	countSpace = key.Declare(key.Space{ID: 0xE284, Layer: "settings", Name: "scope_setting_count"})

	byID   = state.IndexOn(key.Declare(key.Space{ID: 0xE281, Layer: "settings", Name: "scope_setting_id"}), func(s *Setting) []any { return []any{string(s.ID)} })
	active = state.IndexOn(key.Declare(key.Space{ID: 0xE282, Layer: "settings", Name: "scope_setting_active"}),
		func(s *Setting) []any { return state.If(s.Status == Active, s.ScopeID, s.Key) })
	// flags is apart from active, since the row cache keeps only scans of all keys with a prefix.
	flags = state.IndexOn(key.Declare(key.Space{ID: 0xE283, Layer: "settings", Name: "scope_setting_flag", Hot: true}), func(s *Setting) []any {
		return state.If(s.Status == Active && strings.HasPrefix(s.Key, flagPrefix), s.ScopeID, s.Key)
	})
	settings = state.NewTable(state.Spec[Setting]{
		Space:      rowSpace,
		Parts:      func(s *Setting) []any { return []any{s.ScopeID, s.Key} },
		Indexes:    []*state.Index[Setting]{byID, active, flags},
		Cacheable:  state.AlwaysCacheable[Setting],
		References: func(s *Setting, to func(key.Key)) { to(state.Key(key.Scope, s.ScopeID)) },
	})
	counts = state.TableOn(countSpace, func(c *count) []any { return []any{c.ScopeID} })
)

// findActive returns the setting of a scope itself, unless it is deleted.
func findActive(v state.View, scope urn.ID, name string) (*Setting, bool) {
	s, ok := settings.Find(v, scope, name)
	return s, ok && s.Status == Active
}

// write stores the next version of a setting, which nil deletes. It returns false if the scope has no room for it.
func (s *Setting) write(tx *op.Tx, value op.Value) bool {
	c := counts.FindOr(tx, &count{ScopeID: s.ScopeID})
	before := *c
	if s.Version == 0 {
		s.ID = tx.NewID(prefix)
		c.Keys++
	}
	if s.Status == Active {
		c.Active--
	}
	s.Status = Deleted
	if value != nil {
		s.Status = Active
		c.Active++
	}
	if c.Active > MaxActive || c.Keys > MaxKeys {
		return false
	}
	if *c != before {
		counts.Put(tx.Tx, c)
	}
	s.Value, s.Salt, s.Version, s.UpdatedAt, s.UpdatedBy = bytes.Clone(value), tx.Random(), s.Version+1, tx.Time(), tx.Caller.ID
	settings.Put(tx.Tx, s)
	return true
}

// isKey reports whether a text has the form of a key.
func isKey(text string) bool {
	return text != "" && len(text) <= 128 && !strings.ContainsFunc(text, func(c rune) bool {
		return (c < 'a' || c > 'z') && (c < 'A' || c > 'Z') && (c < '0' || c > '9') && c != '.' && c != '_' && c != '-'
	})
}

// isMember reports whether the caller has a role other than guest in the scope itself.
func isMember(v *op.View, scope urn.ID) bool {
	d := v.Decide("read", op.Read, op.Scope(scope))
	return d.Allowed && slices.ContainsFunc(d.Reasons, func(way op.Reason) bool {
		return way.Via == op.ViaMembership && way.Level >= op.Read && way.Role != string(tenancy.Guest)
	})
}

// members is the Access of a query whose handler calls requireMember.
var members = op.Anyone("read").InHandler("the members of the scope, except guests", fault.NotFound, fault.PermissionDenied)

// requireMember returns an error unless the caller is a member of a scope, and the scope exists at the revision of the view.
func requireMember(v *op.View, scope urn.ID) error {
	if !isMember(v, scope) {
		if err := v.RequireLevel("read", op.Read, op.Scope(scope)); err != nil {
			return err
		}
		f := fault.New(fault.PermissionDenied, "only the members of a scope, except guests, can read its settings and flags; ask an administrator of the scope for a role")
		return &op.AccessDenied{Fault: f, Action: "read", Target: op.Scope(scope), Decision: op.Decision{Visible: true}}
	}
	if _, ok := tenancy.Find(v, scope); !ok {
		return op.NotFound()
	}
	return nil
}

// inherits reports whether the caller gets the settings from above a scope in which it is a member. In an environment it also needs
// a role in the organization, since every member can create an environment and add guests to it.
func inherits(v *op.View, scope urn.ID) bool {
	h, ok := tenancy.Find(v, scope)
	return ok && (h.Kind != tenancy.KindEnvironment || h.ParentID != "" && isMember(v, h.ParentID))
}

// lineage returns the IDs of a scope and, if inherited is set, of the scopes above it, nearest first.
func lineage(v state.View, scope urn.ID, inherited bool) (ids []urn.ID) {
	if !inherited {
		return []urn.ID{scope}
	}
	for h := range tenancy.Lineage(v, scope) {
		ids = append(ids, h.ID)
	}
	return ids
}

var example = Setting{
	ID: prefix + "_01890a5d0c1e7000a000000000000001", ScopeID: sample.Scope, Key: "theme", Value: op.Value(`"dark"`),
	Version: 1, Status: Active, UpdatedAt: sample.Time, UpdatedBy: "alice",
}
