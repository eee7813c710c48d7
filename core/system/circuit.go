package system

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// maxForced is the maximum number of circuit breakers that are set manually.
const maxForced = 100

// Forced is a circuit breaker that an administrator set manually, on all nodes.
type Forced struct {
	Target string `cbor:"1,keyasint" json:"target" doc:"the external destination, as host or host:port"`
	Force  string `cbor:"2,keyasint" json:"force" doc:"open, closed, or auto for automatic control by each node"`
}

// ForceOf returns the manual setting of a destination's circuit breaker: open, closed or auto.
func ForceOf(v state.View, target string) string {
	if s, founded := Load(v); founded {
		if i, held := findForced(s.Circuits, target); held {
			return s.Circuits[i].Force
		}
	}
	return "auto"
}

func findForced(all []Forced, target string) (int, bool) {
	return slices.BinarySearchFunc(all, target, func(f Forced, target string) int { return cmp.Compare(f.Target, target) })
}

// ForceInput sets one circuit breaker.
type ForceInput struct {
	Target string `json:"target" op:"path,min=1,max=255" doc:"the external destination, as host or host:port"`
	Force  string `json:"force" op:"required,enum=open|closed|auto" doc:"open blocks all requests to the destination, closed allows them regardless of failures, auto returns control to the nodes"`
}

// ForceCircuit sets the circuit breaker of an external destination on all nodes.
var ForceCircuit = op.NewCommand(Ops, op.Spec[ForceInput, Forced]{
	Name:    "force_circuit",
	Since:   feature.ClusterOperations,
	Summary: "Open or close the circuit breaker of an external destination, or return it to automatic control.",
	Route:   "PUT /v1/admin/circuits/{target}",
	Access:  op.Holding("update", op.Operate, op.Administer),
	Faults:  []fault.Code{fault.NotFound, fault.LimitExceeded},
	Example: ForceInput{Target: "hooks.example.com", Force: "open"},
	Result:  Forced{"hooks.example.com", "open"},
	Undo:    op.Final(fault.Reason("force what was before", "set the circuit to its previous state")),
}, func(tx *op.Tx, in ForceInput) (Forced, error) {
	out := Forced(in)
	s, founded := Load(tx)
	if !founded {
		return out, op.NotFound()
	}
	before := *s
	i, held := findForced(s.Circuits, in.Target)
	s.Circuits = slices.Clone(s.Circuits)
	switch {
	case in.Force == "auto" && held:
		s.Circuits = slices.Delete(s.Circuits, i, i+1)
	case in.Force == "auto":
		return out, nil
	case held && s.Circuits[i] == out:
		return out, nil
	case held:
		s.Circuits[i] = out
	case len(s.Circuits) == maxForced:
		return out, fault.New(fault.LimitExceeded, "at most %d circuit breakers can be set manually; return some to automatic control first", maxForced)
	default:
		s.Circuits = slices.Insert(s.Circuits, i, out)
	}
	s.put(tx)
	tx.Record(op.Record{Action: "update", Entity: Entity, TargetID: Entity, Before: &before, After: s})
	return out, nil
})

// Circuit is the state of a node's circuit breaker for an external destination.
type Circuit struct {
	Target string `json:"target" doc:"the external destination, as host or host:port"`
	NodeID string `json:"node_id" doc:"the node that calls the destination; empty if the circuit breaker was set manually and no node called it yet"`
	State  string `json:"state" doc:"closed, which is normal; half-open; or open, which blocks all requests"`
	Force  string `json:"force" doc:"open or closed if set manually, otherwise auto"`
}

// Circuits lists the circuit breakers of all nodes that reply.
type Circuits struct {
	Circuits []Circuit `json:"circuits" doc:"the circuit breakers, ordered by destination and node"`
}

// CircuitsInput is empty.
type CircuitsInput struct{}

// ShowCircuits queries all nodes. It works without a leader.
var ShowCircuits = op.NewLocal(Ops, op.Spec[CircuitsInput, Circuits]{
	Name:    "circuits",
	Summary: "Show the circuit breakers for external destinations on all nodes.",
	Route:   "GET /v1/admin/circuits",
	Access:  op.Holding("read", op.ReadOps, op.Administer),
	Result:  Circuits{[]Circuit{{Target: "hooks.example.com", NodeID: "n1", State: "open", Force: "auto"}}},
})
