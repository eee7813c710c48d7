package ratelimit

import (
	"cmp"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// SetInput describes a limit.
type SetInput struct {
	Name        string `json:"name" op:"path,min=1,max=64" doc:"the name: lower-case letters, digits, hyphens and underscores"`
	Units       *int64 `json:"limit" op:"required,min=0,max=1000000000" doc:"the number of units per window; 0 disables the limit"`
	Window      int64  `json:"window_seconds,omitempty" op:"min=1,max=86400" doc:"the length of the window in seconds; default 60"`
	Class       string `json:"class,omitempty" op:"enum=read|write|auth|admin|visitor,below=12:read|write|auth|admin" doc:"only calls of this class; visitor: reads of public scopes without a credential"`
	Operation   string `json:"operation,omitempty" op:"filter,compared,max=64" doc:"only calls of this operation, for example object.create, or of a noun, for example object.*. The reference lists the operation of each route"`
	OrgID       urn.ID `json:"org_id,omitempty" op:"id=org" doc:"only calls of members of this organization, who share the limit"`
	PrincipalID urn.ID `json:"principal_id,omitempty" op:"id=principal" doc:"only calls of this principal"`
	Version     uint64 `json:"version,omitempty" op:"min=1" doc:"the expected current version; the request fails if it has changed"`
	op.Strictness
}

// Set creates, replaces or disables a limit.
var Set = op.NewCommand(Ops, op.Spec[SetInput, Limit]{
	Name:    "set",
	Summary: "Set or disable a rate limit.",
	Doc: "A call must satisfy all limits that apply to it. Calls are counted separately for each API key and for each user that a host acts for. Calls without a credential " +
		"are counted by network address. Calls that revoke access are not limited.",
	Route:     "PUT /v1/limits/{name}",
	Since:     feature.RateLimits,
	Cost:      op.Free, // otherwise, a limit could prevent its own removal
	Access:    op.Holding("update", op.Administer),
	Faults:    []fault.Code{fault.NotFound, fault.VersionConflict},
	Example:   SetInput{Name: "default", Units: new(int64(120)), Window: 60},
	Result:    example,
	Undo:      op.Reversible("limit.set"),
	Versioned: true,
	Validate: func(in *SetInput) *fault.Fault {
		if strings.ContainsFunc(in.Name, func(r rune) bool { return r != '-' && r != '_' && (r < '0' || r > '9') && (r < 'a' || r > 'z') }) {
			return fault.InvalidInput("/name", "format", "name can contain only lower-case letters, digits, hyphens and underscores")
		}
		if in.OrgID != "" && in.PrincipalID != "" {
			return fault.InvalidInput("/principal_id", "one-of", "specify either org_id or principal_id, but not both")
		}
		return nil
	},
	Frozen: op.ByOperator,
}, func(tx *op.Tx, in SetInput) (Limit, error) {
	before, had := find(tx, in.Name)
	current := uint64(0)
	if had {
		current = before.Version
	}
	if f := system.CheckVersion(tx, current, in.Version); f != nil {
		return Limit{}, f
	}
	if f := in.known(tx); f != nil {
		return Limit{}, f
	}
	if !had && len(set(tx)) == maxLimits {
		return Limit{}, fault.New(fault.LimitExceeded, "a cluster can have at most %d limits; reuse the name of a disabled one", maxLimits)
	}
	l := Limit{Name: in.Name, Units: *in.Units, Window: cmp.Or(in.Window, 60), Class: in.Class, Operation: in.Operation, OrgID: in.OrgID, PrincipalID: in.PrincipalID}
	r := op.Record{Action: "update", Entity: Entity, TargetID: urn.ID(in.Name), ScopeID: in.OrgID}
	if had {
		if l.content() == before.content() {
			return *before, nil
		}
		l.Version, r.Before = before.Version, before
	}
	l.put(tx)
	r.After = &l
	tx.Record(r)
	return l, nil
})

// known returns not-found if the organization or principal does not exist.
func (in *SetInput) known(tx *op.Tx) *fault.Fault {
	if in.OrgID != "" {
		if _, ok := tenancy.Find(tx, in.OrgID); !ok {
			return op.NotFound()
		}
	}
	if in.PrincipalID != "" {
		if _, ok := identity.Find(tx, in.PrincipalID); !ok {
			return op.NotFound()
		}
	}
	return nil
}

// ListInput is empty.
type ListInput struct{}

// Limits lists the limits that apply to a caller.
type Limits struct {
	Items []Shown `json:"limits" doc:"the limits, ordered by name; empty if your calls are not limited"`
}

// Shown is a limit with its accuracy.
type Shown struct {
	Limit
	Chunk int64 `json:"chunk" doc:"the maximum number of units that a node accepts before it learns about calls to other nodes. With n nodes, a burst can exceed the limit by up to (n-1) times this number"`
}

// List returns the limits that apply to the caller. Cluster administrators see all limits.
var List = op.NewQuery(Ops, op.Spec[ListInput, Limits]{
	Name:    "list",
	Summary: "Show the rate limits that apply to your calls.",
	Doc:     "Cluster administrators see all limits, including the default limits auth, oidc and visitors. These apply to calls without a credential that register users, log in, request e-mails or read public scopes. The header RateLimit-Policy of each reply also lists the limits.",
	Route:   "GET /v1/limits",
	Cost:    op.Free,
	Access:  op.Anyone("read"),
	Result:  Limits{[]Shown{{example, 120}}},
}, func(v *op.View, _ ListInput) (Limits, error) {
	out := Limits{Items: []Shown{}}
	sets := v.Caller.Holds(op.Administer)
	for _, l := range slices.Clone(Effective(v)) {
		if l.Class == op.ClassVisitor && !feature.PublicScopes.Enabled(v) {
			continue
		}
		_, mine := l.Subject(v.Now, &v.Caller, v.Trace.OrgID, v.Time)
		if !sets {
			l.ChangedBy = ""
		}
		if l.Units > 0 && (mine || sets) {
			out.Items = append(out.Items, Shown{l, l.Units})
		}
	}
	return out, nil
})
