package system

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Entity is the name of the cluster settings in the audit trail. There is one such entity, with the
// same ID.
const Entity = "cluster"

// ConfigureInput contains the limits to change.
type ConfigureInput struct {
	TupleDepth  *int64 `json:"max_tuple_depth,omitempty" op:"min=1,max=32" doc:"maximum number of rule steps between a checked relation and a tuple; unchanged when absent"`
	TupleFanOut *int64 `json:"max_tuple_fan_out,omitempty" op:"min=1,max=16384" doc:"maximum number of subjects that one step of a tuple rule can expand to; unchanged when absent"`
	// RemoveDeadAfter set to 0 disables automatic removal.
	RemoveDeadAfter  *int64 `json:"remove_dead_after_seconds,omitempty" op:"min=0,max=604800" doc:"remove a node automatically after this many seconds without contact, if that is safe: at least 600, or 0 to disable; unchanged when absent"`
	RequireOrg       *bool  `json:"require_org,omitempty" op:"schema=3,since=7" doc:"reject new objects that belong to no organization; requires cluster.admin; unchanged when absent"`
	SecretReveal     string `json:"secret_reveal,omitempty" op:"schema=4,since=10,enum=on|off" doc:"off disables secret.reveal; requires cluster.admin; unchanged when absent"`
	TrustAllUsers    *bool  `json:"trust_all_users,omitempty" op:"schema=5,since=11" doc:"accept every grant without an offer, for clusters whose users all trust each other; requires cluster.admin; unchanged when absent"`
	SealContent      *bool  `json:"seal_content,omitempty" op:"schema=7,since=11" doc:"encrypt the content of all objects, so that it can be erased; every restore then needs the keyring. It cannot be switched off; requires cluster.admin; unchanged when absent"`
	KeyringCopied    bool   `json:"keyring_copied,omitempty" op:"schema=7,since=11" doc:"with seal_content: confirms that you keep a copy of a keyring that has no wrapper and no recovery recipient"`
	RequireContracts *bool  `json:"require_contracts,omitempty" op:"schema=8,since=12" doc:"reject new objects whose type has no contract of the cluster or of their organization; requires cluster.admin; unchanged when absent"`
	// AccessTokenSeconds can only shorten the default lifetime.
	AccessTokenSeconds *int64 `json:"access_token_seconds,omitempty" op:"schema=9,since=12,min=5,max=900" doc:"lifetime of new access tokens of sessions, for example to test that an application refreshes them; requires cluster.admin; unchanged when absent"`
	TenantLimits
}

// needsAdministrator reports whether the input has a setting that operators cannot change.
func (in ConfigureInput) needsAdministrator() bool {
	return in.RequireOrg != nil || in.SecretReveal != "" || in.TrustAllUsers != nil || in.SealContent != nil ||
		in.RequireContracts != nil || in.AccessTokenSeconds != nil
}

// minRemoveDead is the minimum of RemoveDeadAfter, in seconds. Nodes under load can be unresponsive
// for some time.
const minRemoveDead = 600

// Configure sets limits for the whole cluster. All nodes apply them from the same log position on.
var Configure = op.NewCommand(Ops, op.Spec[ConfigureInput, Limits]{
	Name:    "configure",
	Schema:  9,
	Summary: "Set limits for the whole cluster.",
	Route:   "PATCH /v1/cluster/limits",
	Aliases: []string{"PATCH /v1/admin/config"},
	Access:  op.Holding("update", op.Operate, op.Administer),
	Faults:  []fault.Code{fault.PreconditionFailed, fault.InvalidTransition},
	Example: ConfigureInput{TupleDepth: new(int64(8))},
	Result:  Limits{TupleDepth: 8, TupleFanOut: 1024},
	Undo:    op.Reversible("cluster.configure"),
	Validate: func(in *ConfigureInput) *fault.Fault {
		if after := in.RemoveDeadAfter; after != nil && *after != 0 && *after < minRemoveDead {
			return fault.New(fault.ValidationFailed, "remove_dead_after_seconds: must be 0, or %d or more", minRemoveDead).
				At(fault.Item{Pointer: "/remove_dead_after_seconds", Code: "range", Detail: "nodes under load can be unresponsive for shorter periods"})
		}
		return nil
	},
}, func(tx *op.Tx, in ConfigureInput) (Limits, error) {
	s, founded := Load(tx)
	if !founded {
		return Limits{}, op.NotFound()
	}
	if in.needsAdministrator() {
		if err := tx.RequirePermission("update", op.Target{Entity: Entity, ID: Entity}, op.Administer); err != nil {
			return Limits{}, err
		}
	}
	before := *s
	s.Limits.TupleDepth = optional.Or(in.TupleDepth, s.Limits.TupleDepth)
	s.Limits.TupleFanOut = optional.Or(in.TupleFanOut, s.Limits.TupleFanOut)
	s.Limits.RemoveDeadAfter = optional.Or(in.RemoveDeadAfter, s.Limits.RemoveDeadAfter)
	s.Limits.RequireOrg = optional.Or(in.RequireOrg, s.Limits.RequireOrg)
	s.Limits.TrustAllUsers = optional.Or(in.TrustAllUsers, s.Limits.TrustAllUsers)
	s.Limits.RequireContracts = optional.Or(in.RequireContracts, s.Limits.RequireContracts)
	s.Limits.AccessTokenSeconds = optional.Or(in.AccessTokenSeconds, s.Limits.AccessTokenSeconds)
	var metadata []fault.Member
	if in.SealContent != nil && *in.SealContent != s.Limits.SealContent {
		if s.Limits.SealContent {
			return Limits{}, fault.New(fault.InvalidTransition, "sealing cannot be switched off")
		}
		s.Limits.SealContent, metadata = true, []fault.Member{{Name: "seal_content", Value: true}, {Name: "keyring_copied", Value: in.KeyringCopied}}
	}
	if in.SecretReveal == Off {
		s.Limits.SecretReveal = Off
	} else if in.SecretReveal != "" {
		s.Limits.SecretReveal = ""
	}
	s.Limits.TenantLimits = in.or(s.Limits.TenantLimits)
	if s.Limits != before.Limits {
		s.put(tx)
		tx.Record(op.Record{Action: "update", Entity: Entity, TargetID: Entity, Before: &before, After: s, Metadata: metadata})
	}
	return LimitsOf(tx), nil
})

func (s *Settings) put(tx *op.Tx) {
	s.Version++
	settings.Put(tx.Tx, s)
}

// The limits of the cluster can be rolled back.
var _ = op.NewEntity(Ops, op.Entity{
	Name: Entity,
	Load: func(v state.View, id urn.ID) (op.EntityState, bool) {
		s, founded := Load(v)
		if !founded || id != Entity {
			return op.EntityState{}, false
		}
		return op.EntityState{Type: Entity, Version: s.Version, State: s, Content: LimitsOf(v)}, true
	},
	Rights: op.Holders([]op.Permission{op.Administer, op.ReadAudit}, op.Administer),
	Revert: func(tx *op.Tx, _ urn.ID, past state.View) error {
		s, founded := Load(tx)
		was, had := Load(past)
		if !founded || !had {
			return op.NotFound()
		}
		was.Limits.SealContent = s.Limits.SealContent
		if s.Limits == was.Limits {
			return op.NothingToRevert("the limits are as they were")
		}
		s.Limits = was.Limits
		s.put(tx)
		return nil
	},
})
