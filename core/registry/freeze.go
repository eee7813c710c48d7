package registry

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/key"
)

// Status is the status of the registry as a whole.
type Status struct {
	Frozen  bool   `cbor:"1,keyasint,omitempty" json:"frozen" doc:"whether new kinds and new entries of construct kinds are rejected"`
	Version uint64 `cbor:"2,keyasint" json:"version" doc:"increased by each freeze and unfreeze"`
}

// The status is a single row in the space of the settings.
var statuses = state.TableOn(key.Setting, func(*Status) []any { return []any{"registry"} })

func status(v state.View) Status {
	return *state.OrZero(statuses.Get(v, state.Key(key.Setting, "registry")))
}

func frozen(v state.View) bool { return status(v).Frozen }

func frozenFault() *fault.Fault {
	return fault.New(fault.RegistryFrozen, "the registry is frozen and accepts no new kinds and no new entries of construct kinds; unfreeze it first")
}

// Freeze rejects new kinds and new entries of construct kinds. Entities that other operations
// register, such as principals, scopes and object types, can still be created.
var Freeze = op.NewCommand(Ops, op.Spec[op.Nothing, Status]{
	Name:    "freeze",
	Summary: "Reject new kinds, and new entries of the kinds that applications are built from.",
	Route:   "POST /v1/registry/freeze",
	Access:  op.Holding("lifecycle_change", op.Administer),
	Result:  Status{Frozen: true, Version: 1},
	Undo:    op.Reversible("registry.unfreeze"),
	Relief:  true,
}, func(tx *op.Tx, _ op.Nothing) (Status, error) { return setFrozen(tx, true), nil })

// Unfreeze ends a freeze.
var Unfreeze = op.NewCommand(Ops, op.Spec[op.Nothing, Status]{
	Name:    "unfreeze",
	Summary: "Accept new kinds and entries again.",
	Route:   "POST /v1/registry/unfreeze",
	Access:  op.Holding("lifecycle_change", op.Administer),
	Result:  Status{Version: 2},
	Undo:    op.Reversible("registry.freeze"),
}, func(tx *op.Tx, _ op.Nothing) (Status, error) { return setFrozen(tx, false), nil })

func setFrozen(tx *op.Tx, to bool) Status {
	before := status(tx)
	if before.Frozen == to {
		return before
	}
	after := before.to(tx, to)
	tx.Record(op.Record{Action: "lifecycle_change", Entity: EntityRegistry, TargetID: EntityRegistry, Before: before, After: after})
	return after
}

func (s Status) to(tx *op.Tx, frozen bool) Status {
	s.Frozen, s.Version = frozen, s.Version+1
	statuses.Put(tx.Tx, &s)
	return s
}
