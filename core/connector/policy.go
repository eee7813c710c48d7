package connector

import (
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// EntityPolicy is the name of policies in audit entries. A policy has the ID of its organization.
const EntityPolicy = "connector_policy"

// Policy contains the rules of an organization for its connectors.
type Policy struct {
	OrgID        urn.ID `cbor:"1,keyasint" json:"org_id" doc:"the organization"`
	SecondPerson bool   `cbor:"2,keyasint,omitempty" json:"second_person" doc:"whether an agreement must be approved by another administrator than the one who invited, accepted or changed its terms"`
}

var policies = state.NewTable(state.Spec[Policy]{
	Space:      key.ConnectorPolicy,
	Parts:      func(p *Policy) []any { return []any{p.OrgID} },
	References: func(p *Policy, to func(key.Key)) { to(state.Key(key.Scope, p.OrgID)) },
})

func findPolicy(v state.View, org urn.ID) (*Policy, bool) {
	return policies.FindByID(v, urn.PrefixOrg, org)
}

func policyOf(v state.View, org urn.ID) Policy {
	if p, ok := findPolicy(v, org); ok {
		return *p
	}
	return Policy{OrgID: org}
}

// PolicyInput selects an organization.
type PolicyInput struct {
	ID urn.ID `json:"id" op:"path,id=org" doc:"ID of the organization"`
}

// GetPolicy returns the policy of an organization.
var GetPolicy = op.NewQuery(Ops, op.Spec[PolicyInput, Policy]{
	Name:    "policy",
	Summary: "Show the rules of an organization for its connectors.",
	Route:   "GET /v1/orgs/{id}/connector-policy",
	Access:  op.May("read", op.Admin, func(in PolicyInput) op.Target { return op.Scope(in.ID) }),
	Faults:  manageFaults(),
	Example: PolicyInput{ID: exampleOrg},
	Result:  Policy{OrgID: exampleOrg, SecondPerson: true},
}, func(v *op.View, in PolicyInput) (Policy, error) { return policyOf(v, in.ID), nil })

// SetPolicyInput is the new policy.
type SetPolicyInput struct {
	ID           urn.ID `json:"id" op:"path,id=org" doc:"ID of the organization"`
	SecondPerson bool   `json:"second_person" op:"required" doc:"require that another administrator approves than the one who invited, accepted or changed the terms"`
}

// SetPolicy replaces the policy of an organization.
var SetPolicy = op.NewCommand(Ops, op.Spec[SetPolicyInput, Policy]{
	Name:    "set_policy",
	Since:   feature.Connectors,
	Summary: "Set the rules of an organization for its connectors.",
	Route:   "PUT /v1/orgs/{id}/connector-policy",
	Access:  op.May("update", op.Own, func(in SetPolicyInput) op.Target { return op.Scope(in.ID) }),
	Faults:  manageFaults(),
	Example: SetPolicyInput{ID: exampleOrg, SecondPerson: true},
	Result:  Policy{OrgID: exampleOrg, SecondPerson: true},
	Undo:    op.Reversible("connector.set_policy"),
}, func(tx *op.Tx, in SetPolicyInput) (Policy, error) {
	next := Policy{OrgID: in.ID, SecondPerson: in.SecondPerson}
	if next == policyOf(tx, in.ID) {
		return next, nil
	}
	r := op.Record{Action: "update", Entity: EntityPolicy, TargetID: in.ID, ScopeID: in.ID, After: next}
	if before, ok := findPolicy(tx, in.ID); ok {
		r.Before = before
	}
	policies.Put(tx.Tx, &next)
	tx.Record(r)
	return next, nil
})

var _ = op.NewEntity(Ops, op.Entity{
	Name: EntityPolicy, Since: feature.Connectors,
	Load: func(v state.View, org urn.ID) (op.EntityState, bool) {
		p, ok := findPolicy(v, org)
		if !ok {
			return op.EntityState{}, false
		}
		return op.EntityState{Type: EntityPolicy, ScopeID: org, OrgID: org, Ended: !p.SecondPerson, State: p, Content: p.SecondPerson}, true
	},
	Rights: func(_ state.View, org urn.ID) (see, revert []op.Right) {
		return []op.Right{{Target: op.Scope(org), Level: op.Admin}}, []op.Right{{Target: op.Scope(org), Level: op.Own}}
	},
	Revert: func(tx *op.Tx, org urn.ID, past state.View) error {
		was := policyOf(past, org)
		if was == policyOf(tx, org) {
			return op.NothingToRevert("the policy is unchanged")
		}
		policies.Put(tx.Tx, &was)
		return nil
	},
})
