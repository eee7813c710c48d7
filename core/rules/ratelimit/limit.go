// Package ratelimit implements two kinds of rate limits: limits on calls, which each node counts in
// memory, and rules of the type rate_limit, which are counted in the replicated state.
package ratelimit

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops contains the operations on rate limits.
var Ops = &op.Set{Noun: "limit", Group: "Cluster", Short: "Limit the rate of calls", Doc: "Limits restrict the number of calls within a time " +
	"window. By default, only calls without a credential are limited, if they log in, register users or read public scopes."}

// Entity is the name of rate limits in the audit trail.
const Entity = "limit"

// maxLimits is the maximum number of limits of a cluster, since every call evaluates all of them.
const maxLimits = 100

// Limit is a rate limit: the number of units in a time window, and the calls that it applies to. A
// limit of 0 units is disabled.
type Limit struct {
	Name        string     `cbor:"1,keyasint" json:"name" doc:"the name, as shown in response headers"`
	Units       int64      `cbor:"2,keyasint" json:"limit" doc:"the number of units per window; most calls cost one unit"`
	Window      int64      `cbor:"3,keyasint" json:"window_seconds" doc:"the length of the window in seconds"`
	Class       string     `cbor:"4,keyasint,omitempty" json:"class,omitempty" doc:"the class of calls that the limit applies to; all when absent"`
	Operation   string     `cbor:"5,keyasint,omitempty" json:"operation,omitempty" doc:"the operation that the limit applies to, or all operations of a noun, for example auth.*; all when absent"`
	OrgID       urn.ID     `cbor:"6,keyasint,omitempty" json:"org_id,omitempty" doc:"the organization whose members share the limit"`
	PrincipalID urn.ID     `cbor:"7,keyasint,omitempty" json:"principal_id,omitempty" doc:"the principal that the limit applies to"`
	ChangedAt   state.Time `cbor:"8,keyasint" json:"changed_at" doc:"when the limit was set"`
	ChangedBy   urn.ID     `cbor:"9,keyasint" json:"changed_by" doc:"the principal that set the limit; empty if you cannot change it"`
	Version     uint64     `cbor:"10,keyasint" json:"version" doc:"increased by each change; 0 for a default limit"`
	op.Examined
}

// defaultLimits are the default limits for callers without a credential who register, log in,
// request e-mails or read public scopes, all of which cause work. Setting a limit of the same name
// replaces the default. The defaults are far above the needs of a large shared network.
var defaultLimits = []Limit{
	{Name: "auth", Units: 3000, Window: 60, Operation: "auth.*", ChangedBy: op.System},
	{Name: "oidc", Units: 3000, Window: 60, Operation: "oidc.*", ChangedBy: op.System},
	{Name: "visitors", Units: 3000, Window: 60, Class: op.ClassVisitor, ChangedBy: op.System},
}

// Default returns the default limit with a name.
func Default(name string) (Limit, bool) {
	return slicesx.Find(defaultLimits, func(l Limit) bool { return l.Name == name })
}

// AppliesTo reports whether the limit applies to an operation. auth.* includes the registration of OAuth clients, but not
// oauth.token: a hosted client refreshes the tokens of all its users from a few addresses.
func (l *Limit) AppliesTo(o *op.Operation) bool {
	noun, all := strings.CutSuffix(l.Operation, ".*")
	ofNoun := noun == o.Noun || noun == "auth" && o.Name == "oauth.register"
	ofClass := l.Class == "" || l.Class == o.Class || l.Class == op.ClassVisitor && o.Public
	return (l.Operation == "" || l.Operation == o.Name || all && ofNoun) && ofClass
}

// ETagVersion returns the version for the ETag header.
func (l Limit) ETagVersion() uint64 { return l.Version }

// Subject reports whether the limit applies to a caller, and returns the ID under which its calls
// are counted. An empty ID stands for the caller's network address. named is the header Weir-Org: an offered
// membership counts only if that or the key names its organization.
func (l *Limit) Subject(v state.View, caller *op.Caller, named urn.ID, at state.Time) (subject urn.ID, ok bool) {
	switch {
	case caller.ID == op.Visitor:
		return "", l.PrincipalID == "" && l.OrgID == ""
	case l.Class == op.ClassVisitor:
		return "", false
	case l.Version == 0:
		return "", caller.ID == ""
	case l.PrincipalID != "":
		return l.PrincipalID, l.PrincipalID == caller.ID || l.PrincipalID == caller.AgentOf(caller.ID)
	case l.OrgID != "" && (l.OrgID == caller.OrgID || l.OrgID == named):
		return l.OrgID, caller.ID != "" && tenancy.IsMemberOf(v, l.OrgID, caller.ID, at)
	case l.OrgID != "":
		return l.OrgID, caller.ID != "" && tenancy.Joined(v, l.OrgID, caller.ID, at)
	case caller.Host != "", caller.Agent != nil:
		return caller.ID, true // the host's key belongs to a whole application, and all agents of a user share one budget
	case caller.Credential != "":
		return caller.Credential, true
	}
	return caller.ID, true
}

// limitsRow is the single row that contains all limits, because every call reads them.
type limitsRow struct {
	Limits []Limit `cbor:"1,keyasint"`
}

var table = state.NewTable(state.Spec[limitsRow]{
	Space: key.Limit,
	Key:   func(*limitsRow) key.Key { return state.Key(key.Limit) },
	References: func(a *limitsRow, to func(key.Key)) {
		for i := range a.Limits {
			if id := a.Limits[i].OrgID; id != "" {
				to(state.Key(key.Scope, id))
			}
			if id := a.Limits[i].PrincipalID; id != "" {
				to(state.Key(key.Principal, string(id)))
			}
		}
	},
})

// Effective returns the limits of a view, including disabled ones.
func Effective(v state.View) []Limit {
	configured := set(v)
	cluster, founded := system.Load(v)
	limits := make([]Limit, 0, len(defaultLimits)+len(configured))
	for _, l := range defaultLimits {
		if slices.ContainsFunc(configured, func(c Limit) bool { return c.Name == l.Name }) {
			continue
		}
		if founded {
			l.ChangedAt = cluster.FoundedAt
		}
		limits = append(limits, l)
	}
	return append(limits, configured...)
}

// set returns the configured limits, ordered by name. They must not be modified.
func set(v state.View) []Limit {
	return state.OrZero(table.Get(v, state.Key(key.Limit))).Limits
}

func find(v state.View, name string) (*Limit, bool) {
	limits := set(v)
	i := slices.IndexFunc(limits, func(l Limit) bool { return l.Name == name })
	if i < 0 {
		return nil, false
	}
	l := limits[i]
	return &l, true
}

// put writes a limit and increments its version.
func (l *Limit) put(tx *op.Tx) {
	l.Version++
	l.ChangedAt, l.ChangedBy = tx.Time(), tx.Caller.ID
	limits := slices.DeleteFunc(slices.Clone(set(tx)), func(o Limit) bool { return o.Name == l.Name })
	at, _ := slices.BinarySearchFunc(limits, l.Name, func(o Limit, name string) int { return strings.Compare(o.Name, name) })
	table.Put(tx.Tx, &limitsRow{slices.Insert(limits, at, *l)})
}

// content is the part of a limit that a rollback restores.
type content struct {
	Units       int64  `json:"limit"`
	Window      int64  `json:"window_seconds"`
	Class       string `json:"class"`
	Operation   string `json:"operation"`
	OrgID       urn.ID `json:"org_id"`
	PrincipalID urn.ID `json:"principal_id"`
}

func (l *Limit) content() content {
	return content{l.Units, l.Window, l.Class, l.Operation, l.OrgID, l.PrincipalID}
}

var _ = op.NewRowEntity(Ops, op.RowEntity[Limit]{
	Name: Entity,
	Find: func(v state.View, id urn.ID) (*Limit, bool) { return find(v, string(id)) },
	State: func(_ state.View, l *Limit) op.EntityState {
		return op.EntityState{ScopeID: l.OrgID, Version: l.Version, Ended: l.Units == 0, State: l, Content: l.content()}
	},
	Rights: op.Holders([]op.Permission{op.Administer, op.ReadAudit}, op.Administer),
	Revert: func(tx *op.Tx, l, was *Limit) error {
		if was == nil {
			lifted := *l
			lifted.Units, was = 0, &lifted
		}
		if l.content() == was.content() {
			return op.NothingToRevert("the limit is that already")
		}
		was.Version = l.Version
		was.put(tx)
		return nil
	},
})

var example = Limit{
	Name: "default", Units: 120, Window: 60, ChangedAt: sample.Time, ChangedBy: "root", Version: 1,
}

// On is AppliesTo.
//
// Deprecated: use AppliesTo.
func (l *Limit) On(o *op.Operation) bool { return l.AppliesTo(o) }

var _ = op.Declare(Ops, op.Freezing{Entity: Entity, Allows: op.IfOperator})
