package reads

import (
	"crypto/sha256"
	"slices"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// The modes of recording reads.
const (
	// Strict: the response waits until the read is recorded.
	Strict = "strict"
	// Batched: reads are recorded together, shortly after the response.
	Batched = "batched"
	// Off: reads are not recorded.
	Off = "off"
	// Default: the mode of the cluster. For the cluster itself it is Batched.
	Default = "default"
)

// EntityPolicy is the entity name of read policies in audit entries.
const EntityPolicy = "read_policy"

// Policy defines how reads are recorded: for objects of a type, for access through a scope,
// or for the whole cluster.
type Policy struct {
	ID      urn.ID `cbor:"1,keyasint" json:"id" doc:"cluster, type:<type> or scope:<id>"`
	Type    string `cbor:"2,keyasint,omitempty" json:"type,omitempty" doc:"type of the objects"`
	ScopeID urn.ID `cbor:"3,keyasint,omitempty" json:"scope_id,omitempty" doc:"the scope that gives the reader access"`
	Mode    string `cbor:"4,keyasint" json:"mode" doc:"strict, batched, off or default"`
	// Scopes, in the policy of the cluster, is the number of scopes with strict mode. While
	// it is 0, lists do not need to search for such scopes.
	Scopes    uint64     `cbor:"5,keyasint,omitempty" json:"-"`
	ChangedAt state.Time `cbor:"6,keyasint" json:"changed_at" doc:"time of the last change"`
	ChangedBy urn.ID     `cbor:"7,keyasint" json:"changed_by" doc:"the principal that made the last change"`
	op.Examined
}

var policies = state.NewTable(state.Spec[Policy]{
	Space:     key.AuditReadPolicy,
	Cacheable: state.AlwaysCacheable[Policy],
	Key:       func(p *Policy) key.Key { return policyKey(p.ID) },
	References: func(p *Policy, to func(key.Key)) {
		if p.ScopeID != "" {
			to(state.Key(key.Scope, p.ScopeID))
		}
	},
})

func policyKey(id urn.ID) key.Key { return state.Key(key.AuditReadPolicy, string(id)) }

const ofCluster urn.ID = "cluster"

// policyOf returns the id of the policy for a type or a scope. It contains a hash of a type
// name that is not a word: the trail would replace such an id by a digest, and filters
// could not find it.
func policyOf(kind, name string) urn.ID {
	id := kind + ":" + name
	if !chain.IsWord(id) {
		sum := sha256.Sum256([]byte(name))
		id = kind + "-sha256:" + chain.HexBytes(sum[:])
	}
	return urn.ID(id)
}

// PolicyIDs returns the IDs of the policies of the cluster, of a scope and of some types, whether or not they are set.
func PolicyIDs(scope urn.ID, types ...string) []urn.ID {
	ids := []urn.ID{ofCluster, policyOf("scope", string(scope))}
	for _, typ := range types {
		ids = append(ids, policyOf("type", typ))
	}
	return ids
}

// Mode returns how a read must be recorded: the strictest mode of the policies for its type
// and for the scopes that give the reader access, or the mode of the cluster if there are
// none. The decision d is the one that allowed the read. A list has no single decision; it
// is strict if the reader belongs to any strict scope. So is a read through a public scope below one. Reads by a host on behalf of a user
// are recorded like the user's own reads.
func Mode(v state.View, caller *op.Caller, r *op.Record, d *op.Decision) string {
	cluster, ok := policies.Get(v, policyKey(ofCluster))
	if !ok {
		return Batched // no policy was ever set
	}
	mode := Default
	if r.TargetType != "" {
		mode = stricter(mode, modeOf(v, policyOf("type", r.TargetType)))
	}
	if r.TargetType == objects.FileType {
		mode = stricter(mode, parentMode(v, r))
	}
	for _, path := range d.Reasons {
		for _, scope := range [...]urn.ID{path.ScopeID, path.FromScopeID} {
			if scope != "" && mode != Strict {
				mode = stricter(mode, modeOf(v, policyOf("scope", string(scope))))
			}
		}
	}
	if scope, ok := tenancy.Find(v, r.PublicIn); ok && scope.IsPublic() {
		mode = stricter(mode, modeOf(v, policyOf("scope", string(scope.ID))))
	}
	if mode != Strict && cluster.Scopes > 0 && isPublicBelowStrict(v, r, d) {
		return Strict
	}
	if r.TargetID == "" && mode != Strict && cluster.Scopes > 0 && belongs(v, caller.ID) {
		return Strict
	}
	if mode == Default {
		return cluster.Mode
	}
	return mode
}

// isPublicBelowStrict reports whether a read goes through a public scope that is below a strict one.
func isPublicBelowStrict(v state.View, r *op.Record, d *op.Decision) bool {
	if scope, ok := tenancy.Find(v, r.PublicIn); ok && scope.IsPublic() {
		return inStrictScope(v, scope.ID)
	}
	return slices.ContainsFunc(d.Reasons, func(way op.Reason) bool { return way.Via == op.ViaPublic && inStrictScope(v, way.ScopeID) })
}

// inStrictScope reports whether a scope or one above it has a strict policy.
func inStrictScope(v state.View, scope urn.ID) bool {
	for h := range tenancy.Lineage(v, scope) {
		if modeOf(v, policyOf("scope", string(h.ID))) == Strict {
			return true
		}
	}
	return false
}

// AreStrict implements access.Wiring.ReadsAreStrict.
func AreStrict(v state.View, scope urn.ID, types ...string) bool {
	cluster, ok := policies.Get(v, policyKey(ofCluster))
	if !ok {
		return false
	}
	mode := modeOf(v, policyOf("scope", string(scope)))
	for _, typ := range types {
		mode = stricter(mode, modeOf(v, policyOf("type", typ)))
	}
	if mode == Default {
		mode = cluster.Mode
	}
	return mode == Strict || cluster.Scopes > 0 && inStrictScope(v, scope)
}

// HasPolicies reports whether a policy was ever set. Without one, no ordinary read is strict.
func HasPolicies(v state.View) bool { return policies.Has(v, policyKey(ofCluster)) }

// ListsAreStrict implements objects.Wiring.ListsAreStrict.
func ListsAreStrict(v *op.View, typ string) bool {
	return Mode(v.Now, &v.Caller, &op.Record{TargetType: typ, PublicIn: v.PublicIn}, &op.Decision{}) == Strict
}

// parentMode returns the mode for the type of the object whose files were read.
func parentMode(v state.View, r *op.Record) string {
	file := r.TargetID
	if len(r.IDs) > 0 {
		file = r.IDs[0]
	}
	if parent, ok := objects.Find(v, objects.Granting(v, file)); ok {
		return modeOf(v, policyOf("type", parent.Type))
	}
	return Default
}

// modeOf returns the mode of a policy, or Default if there is none.
func modeOf(v state.View, id urn.ID) string {
	if p, ok := policies.Get(v, policyKey(id)); ok {
		return p.Mode
	}
	return Default
}

// ModesOf returns the mode of a policy, and the mode that applies, which is the cluster's in place of Default.
func ModesOf(v state.View, id urn.ID) (own, applied string) {
	if own = modeOf(v, id); own != Default {
		return own, own
	}

	return own, modeOf(v, ofCluster)
}

// belongs reports whether a principal is, or ever was, a member of a strict scope or of a
// scope below one, directly or by its current groups.
func belongs(v state.View, principal urn.ID) bool {
	strict := func(scope urn.ID) bool { return modeOf(v, policyOf("scope", string(scope))) == Strict }
	strictScopes := func(yield func(urn.ID) bool) {
		scopePolicies(v).Each(func(p *Policy) bool { return p.Mode != Strict || yield(p.ScopeID) })
	}
	anyStrict := func(held []tenancy.Holding) bool {
		return slices.ContainsFunc(held, func(m tenancy.Holding) bool { return strict(m.ScopeID) || slices.ContainsFunc(m.Above, strict) })
	}
	s := tenancy.SubjectOf(v, principal)
	held, _ := s.Reaching(v, strictScopes, anyStrict)
	return anyStrict(held)
}

// HasScopePolicies reports whether a policy was set for any scope. Mode then needs a decision with
// all reasons.
func HasScopePolicies(v state.View) bool {
	return HasPolicies(v) && scopePolicies(v).Exists()
}

func scopePolicies(v state.View) *state.Rows[Policy] {
	return policies.Open(v, state.Range{Prefix: append(state.Key(key.AuditReadPolicy), "scope"...)})
}

// stricter returns the stricter of two modes.
func stricter(a, b string) string {
	for _, mode := range [...]string{Strict, Batched, Off} {
		if a == mode || b == mode {
			return mode
		}
	}
	return Default
}

// SetPolicyInput describes a read policy.
type SetPolicyInput struct {
	Type    string `json:"type,omitempty" op:"filter,compared=object_type,max=128" doc:"reads of objects of this type; set either type, scope_id, or neither for the whole cluster"`
	ScopeID urn.ID `json:"scope_id,omitempty" op:"id=scp|org" doc:"reads that are allowed through this scope"`
	Mode    string `json:"mode" op:"required,enum=strict|batched|off|default" doc:"strict: the response waits until the read is recorded; batched: reads are recorded shortly after the response; off: not recorded; default: the mode of the cluster"`
	op.Strictness
}

// SetPolicy sets how reads are recorded. Reads of secrets, blobs and the trail itself, and
// exports, are always strict.
var SetPolicy = op.NewCommand(Ops, op.Spec[SetPolicyInput, Policy]{
	Name:    "set_policy",
	Summary: "Set how reads are recorded, for an object type, a scope or the cluster.",
	Doc: "If several policies apply to a read, through the type of the object or the scopes that give access to it, the strictest one is " +
		"used. Without one, the mode of the cluster applies, which is batched by default. Reads of secrets, blobs and the audit trail, and " +
		"exports, are always strict.",
	Route:   "PUT /v1/audit/read-policies",
	Access:  op.Holding("update", op.Administer),
	Faults:  []fault.Code{fault.NotFound},
	Example: SetPolicyInput{Type: "note", Mode: Strict},
	Result:  examplePolicy,
	Undo:    op.Reversible("read.set_policy"),
	Validate: func(in *SetPolicyInput) *fault.Fault {
		if in.Type != "" && in.ScopeID != "" {
			return fault.InvalidInput("/scope_id", "one-of", "set either type or scope_id, not both")
		}
		return nil
	},
	Frozen: op.ByOperator,
}, func(tx *op.Tx, in SetPolicyInput) (Policy, error) {
	p := Policy{ID: ofCluster, Type: in.Type, ScopeID: in.ScopeID}
	switch {
	case in.Type != "":
		p.ID = policyOf("type", in.Type)
	case in.ScopeID != "":
		if _, ok := tenancy.Find(tx, in.ScopeID); !ok {
			return Policy{}, op.NotFound()
		}
		p.ID = policyOf("scope", string(in.ScopeID))
	}
	before, known := policies.Get(tx, policyKey(p.ID))
	if known && before.Mode == in.Mode {
		return *before, nil
	}
	r := op.Record{Action: "update", Entity: EntityPolicy, TargetID: p.ID, ScopeID: in.ScopeID}
	if known {
		r.Before = before
	}
	set := p.set(tx, in.Mode)
	r.After = set
	tx.Record(r)
	return *set, nil
})

// set changes the mode of a policy and updates the number of strict scopes.
func (p Policy) set(tx *op.Tx, mode string) *Policy {
	was := modeOf(tx, p.ID)
	cluster, ok := policies.Get(tx, policyKey(ofCluster))
	if !ok {
		cluster = &Policy{ID: ofCluster, Mode: Batched, ChangedAt: tx.Time(), ChangedBy: op.System}
	}
	if p.ID == ofCluster {
		p.Scopes = cluster.Scopes
		if mode == Default {
			mode = Batched
		}
	} else {
		if p.ScopeID != "" && was == Strict {
			cluster.Scopes--
		}
		if p.ScopeID != "" && mode == Strict {
			cluster.Scopes++
		}
		policies.Put(tx.Tx, cluster)
	}
	p.Mode, p.ChangedAt, p.ChangedBy = mode, tx.Time(), tx.Caller.ID
	policies.Put(tx.Tx, &p)
	return &p
}

// isDefault reports whether the policy has no effect.
func (p *Policy) isDefault() bool {
	return p.Mode == Default || p.ID == ofCluster && p.Mode == Batched
}

// The only content that a rollback restores is the mode.
var _ = op.NewEntity(Ops, op.Entity{
	Name: EntityPolicy,
	Load: func(v state.View, id urn.ID) (op.EntityState, bool) {
		p, ok := policies.Get(v, policyKey(id))
		if !ok {
			return op.EntityState{}, false
		}
		type content struct {
			Mode string `json:"mode"`
		}
		return op.EntityState{Type: EntityPolicy, ScopeID: p.ScopeID, Ended: p.isDefault(), State: p, Content: content{p.Mode}}, true
	},
	Rights: op.Holders([]op.Permission{op.ReadAudit, op.Administer}, op.Administer),
	Revert: func(tx *op.Tx, id urn.ID, past state.View) error {
		now, ok := policies.Get(tx, policyKey(id))
		if !ok {
			return op.NothingToRevert("there is no policy")
		}
		mode := modeOf(past, id)
		if id == ofCluster && mode == Default {
			mode = Batched
		}
		if now.Mode == mode {
			return op.NothingToRevert("the policy is that already")
		}
		now.set(tx, mode)
		return nil
	},
})

// PoliciesInput selects a page of policies.
type PoliciesInput struct{ op.Paging }

// Policies lists the policies that were set.
var Policies = op.NewQuery(Ops, op.Spec[PoliciesInput, op.Page[Policy]]{
	Name:    "policies",
	Summary: "List the policies for recording reads.",
	Doc:     "If the list is empty, all reads are recorded in batches.",
	Route:   "GET /v1/audit/read-policies",
	Access:  op.Holding("read", op.ReadAudit),
	Faults:  []fault.Code{fault.InvalidCursor},
	Result:  op.NewPage([]Policy{examplePolicy}, ""),
}, func(v *op.View, in PoliciesInput) (op.Page[Policy], error) {
	r := state.AfterPart(in.Cursor, key.AuditReadPolicy)
	show := func(p *Policy) (Policy, bool) { return *p, !p.isDefault() }
	return op.EagerPageBy(policies.Scan(v, r), in.Paging, show, func(p *Policy) op.Cursor { return op.Cursor(p.ID) }), nil
})

var examplePolicy = Policy{ID: "type:note", Type: "note", Mode: Strict, ChangedAt: sample.Time, ChangedBy: "alice"}

var _ = op.Declare(Ops, op.Freezing{Entity: EntityPolicy, Allows: op.IfOperator})
