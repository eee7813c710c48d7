package system

import (
	"cmp"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// Limits affect the results of commands, so they are part of the replicated state.
type Limits struct {
	TupleDepth  int64 `cbor:"1,keyasint,omitempty" json:"max_tuple_depth,omitempty" doc:"maximum number of rule steps between a checked relation and a tuple; default 8"`
	TupleFanOut int64 `cbor:"2,keyasint,omitempty" json:"max_tuple_fan_out,omitempty" doc:"maximum number of subjects that one step of a tuple rule can expand to; default 1024"`
	// RemoveDeadAfter is disabled by default, because a removed node that only restarts slowly must
	// be set up anew.
	RemoveDeadAfter int64 `cbor:"3,keyasint,omitempty" json:"remove_dead_after_seconds,omitempty" doc:"remove a node automatically after this many seconds without contact, if that is safe; never when absent"`
	// RequireOrg rejects new records that belong to no organization.
	RequireOrg bool `cbor:"4,keyasint,omitempty" json:"require_org,omitempty" doc:"whether new objects must belong to an organization"`
	// SecretReveal is Off, or empty for on.
	SecretReveal string `cbor:"5,keyasint,omitempty" json:"secret_reveal,omitempty" doc:"off if the owners of secrets can't reveal their values"`
	// TrustAllUsers accepts every grant, as releases before feature level 11 did.
	TrustAllUsers bool `cbor:"6,keyasint,omitempty" json:"trust_all_users,omitempty" doc:"whether every grant counts as accepted, without an offer"`
	// SealContent is final: a rollback keeps it.
	SealContent bool `cbor:"8,keyasint,omitempty" json:"seal_content,omitempty" doc:"whether the content of objects is encrypted, so that every restore needs the keyring"`
	// RequireContracts rejects new objects whose type has no contract.
	RequireContracts bool `cbor:"9,keyasint,omitempty" json:"require_contracts,omitempty" doc:"whether the type of a new object must have a contract"`
	// AccessTokenSeconds applies to the tokens that are issued later.
	AccessTokenSeconds int64 `cbor:"10,keyasint,omitempty" json:"access_token_seconds,omitempty" doc:"lifetime of new access tokens of sessions; 900 when absent"`
	// TenantLimits are 0 below feature.TenantLimits.
	TenantLimits `cbor:"7,keyasint,omitzero"`
}

// LimitsOf returns the limits of a view, including defaults.
func LimitsOf(v state.View) Limits {
	var l Limits
	if s, founded := peek(v); founded {
		l = s.Limits
		if feature.TenantLimits.Enabled(s) {
			l.TenantLimits = l.or(defaultTenantLimits)
		}
	}
	l.TupleDepth, l.TupleFanOut = cmp.Or(l.TupleDepth, 8), cmp.Or(l.TupleFanOut, 1024)
	return l
}

// LimitsInput is empty: there is one cluster.
type LimitsInput struct{}

// GetLimits returns the limits of the cluster.
var GetLimits = op.NewQuery(Ops, op.Spec[LimitsInput, Limits]{
	Name:    "limits",
	Summary: "Show the limits of the whole cluster.",
	Route:   "GET /v1/cluster/limits",
	Aliases: []string{"GET /v1/admin/config"},
	Access:  op.Holding("read", op.ReadOps, op.Administer),
	Result:  Limits{TupleDepth: 8, TupleFanOut: 1024},
}, func(v *op.View, _ LimitsInput) (Limits, error) { return LimitsOf(v), nil })
