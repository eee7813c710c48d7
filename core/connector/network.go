package connector

import (
	"context"
	"crypto/ed25519"

	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Network is the service of the node that talks to partners and to the other nodes. Its errors are faults that name the side, the
// cause and the remedy.
type Network interface {
	// Probe connects from each node to the endpoints of this cluster. It fails if none of them presents one of its keys.
	Probe(ctx context.Context, own *wire.Identity) error
	// Pair calls the inviter.
	Pair(ctx context.Context, p *Pairing) (wire.PairAnswer, error)
	// Progress returns what the leader knows about the connectors beyond the state; nil if it does not answer.
	Progress(ctx context.Context) map[urn.ID]Progress
	// Examine checks the way to the partner of a connector from each node, and the problems in its status.
	Examine(ctx context.Context, c *Connector) ([]Finding, error)
}

var needsNetwork = op.ServiceOf[Network]()

// NotServing returns the fault of a cluster that cannot reach partners.
func NotServing() *fault.Fault {
	return fault.New(fault.DependencyUnavailable, "no node of this cluster serves partners; start the nodes with --federation-listen").With("side", Local)
}

// Pairing contains the input of the acceptor's call to the inviter.
type Pairing struct {
	Offer *wire.Offer
	// Identity and Key are the acceptor's own.
	Identity wire.Statement
	Key      ed25519.PrivateKey
	// Agreement is the completed text.
	Agreement     string
	AllowInternal bool
	Time          state.Time
}

// Progress is the state of a connector in the memory of the leader.
type Progress struct {
	// Waiting is the number of changed objects that are not in a batch yet, and Since the time of the oldest change.
	Waiting uint64     `json:"waiting,omitempty"`
	Since   state.Time `json:"since,omitzero"`
	// Error is the last failure of a request that has not succeeded since.
	Error string `json:"error,omitempty"`
}

// Finding is the result of one check of the doctor.
type Finding struct {
	Check    string `json:"check" doc:"what was checked, such as port or pin"`
	OK       bool   `json:"ok" doc:"whether the check passed"`
	Node     string `json:"node,omitempty" doc:"the node that checked"`
	Endpoint string `json:"endpoint,omitempty" doc:"the address that was checked"`
	Side     string `json:"side,omitempty" doc:"the side that must act: local or partner"`
	Cause    string `json:"cause,omitempty" doc:"the problem"`
	Remedy   string `json:"remedy,omitempty" doc:"what to do"`
}

// Diagnosis is the result of Doctor.
type Diagnosis struct {
	Healthy  bool      `json:"healthy" doc:"whether all checks passed"`
	Findings []Finding `json:"findings" doc:"the results of the checks"`
}

// DoctorInput selects a connector.
type DoctorInput struct {
	ID       urn.ID    `json:"id" op:"path,id=con" doc:"ID of the connector"`
	Findings []Finding `json:"-"`
}

// Doctor examines a connector. It is a query, not a local operation, because access depends on the connector.
var Doctor = op.NewQuery(Ops, op.Spec[DoctorInput, Diagnosis]{
	Name:    "doctor",
	Summary: "Check the way to the partner from each node, and name the side, cause and remedy of each problem.",
	Route:   "POST /v1/connectors/{id}/doctor",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.NotFound, fault.PermissionDenied, fault.DependencyUnavailable},
	Example: DoctorInput{ID: ExampleID},
	Result: Diagnosis{Findings: []Finding{{
		Check: "port", Node: "n1", Endpoint: "b1.example:8423", Side: "partner", Cause: "the connection was refused",
		Remedy: "start the node with --federation-listen, and open the port",
	}}},
	Cost:  10,
	Needs: []op.Service{needsNetwork},
	Prepare: func(env op.Env, in *DoctorInput) (_ string, err error) {
		progress, err := progressFor(env, in.ID)
		if err != nil {
			return "", err
		}
		var shown *Connector
		err = env.Look(func(v *op.View) {
			if c, err := FindManaged(v, "read", in.ID); err == nil && op.Permitted(v, "connector.doctor", *in) {
				examined := describe(v, c, progress[c.ID])
				shown = &examined
			}
		})
		if shown != nil {
			in.Findings, err = op.Use[Network](env).Examine(env.Context(), shown)
		}
		return "", err
	},
}, func(v *op.View, in DoctorInput) (Diagnosis, error) {
	if _, err := FindManaged(v, "read", in.ID); err != nil {
		return Diagnosis{}, err
	}
	d := Diagnosis{Healthy: len(in.Findings) > 0, Findings: append([]Finding{}, in.Findings...)}
	for _, f := range d.Findings {
		d.Healthy = d.Healthy && f.OK
	}
	return d, nil
})
