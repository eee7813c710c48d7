package system

import "github.com/weir-store/weir/core/op"

// Diagnostics contains the information needed to diagnose problems of the cluster. It contains no
// secrets and no stored data.
type Diagnostics struct {
	Program     string      `json:"program" doc:"the software version of the node that replies"`
	Cluster     Status      `json:"cluster" doc:"the members, as this node sees them"`
	Checks      Checks      `json:"checks" doc:"the results of this node's self-checks"`
	Maintenance Maintenance `json:"maintenance" doc:"the current maintenance mode"`
	Limits      Limits      `json:"limits" doc:"the limits of the cluster"`
	Circuits    Circuits    `json:"circuits" doc:"the circuit breakers for external destinations"`
	Objectives  SLO         `json:"slo" doc:"the service level objectives"`
}

// DiagnosticsInput is empty: the node that receives the call replies.
type DiagnosticsInput struct{}

// Diagnose returns everything the node knows about the health of the cluster. It works without a
// leader.
var Diagnose = op.NewLocal(Ops, op.Spec[DiagnosticsInput, Diagnostics]{
	Name:    "diagnostics",
	Summary: "Show all health information of the cluster in one reply, for support requests.",
	Route:   "GET /v1/admin/diagnostics",
	Access:  op.Holding("read", op.ReadOps, op.Administer),
	Result: Diagnostics{
		Program: "v1.0.0", Cluster: StatusQuery.Result.(Status), Checks: ShowChecks.Result.(Checks), Maintenance: sampleMaintenance,
		Limits: GetLimits.Result.(Limits), Circuits: ShowCircuits.Result.(Circuits), Objectives: ShowSLO.Result.(SLO),
	},
})
