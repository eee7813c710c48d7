package connector

import (
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// ReportInput is the answer of the partner to control statements, or a refusal after which the leader stops.
type ReportInput struct {
	ID        urn.ID     `json:"id" op:"required,id=con" doc:"the connector"`
	Attempt   uint64     `json:"attempt" doc:"the attempt of the request"`
	Delivered uint64     `json:"delivered,omitempty" doc:"the last statement that the partner has handled"`
	Lost      *wire.Loss `json:"lost,omitempty" doc:"what this cluster has lost in a restore"`
	Problem   *Problem   `json:"problem,omitempty" doc:"the refusal"`
}

// Report records the result of a request to the partner.
var Report = op.NewCommand(Ops, op.Spec[ReportInput, op.Nothing]{
	Name:    "report",
	Since:   feature.Connectors,
	Summary: "Record that the partner has handled statements, or has refused a request.",
	Access:  op.Internal("update"),
	Faults:  []fault.Code{fault.NotFound},
	Example: ReportInput{ID: ExampleID, Delivered: 42},
	Undo:    op.Final("the request was sent"),
}, func(tx *op.Tx, in ReportInput) (op.Nothing, error) {
	c, err := FindInternal(tx, in.ID)
	if err != nil {
		return op.Nothing{}, err
	}
	f := FlowOf(tx, c.ID)
	switch {
	case f.Attempt != in.Attempt:
		return op.Nothing{}, nil
	case in.Problem != nil:
		f.Problem = &Problem{Code: in.Problem.Code, Detail: in.Problem.Detail, At: tx.Time()}
	default:
		if in.Lost != nil && f.Restored != nil {
			c.Lost.Local = in.Lost
			c.save(tx, "update", fault.Member{Name: "lost_upto", Value: in.Lost.LastEntry})
		}
		f.Delivered, f.Known, f.Restored = max(f.Delivered, in.Delivered), system.IncarnationOf(tx), nil
		f.retry()
	}
	f.Save(tx)
	return op.Nothing{}, nil
})

// RetryInput selects a connector.
type RetryInput struct {
	ID      urn.ID `json:"id" op:"path,id=con" doc:"ID of the connector"`
	Compare bool   `json:"compare,omitempty" doc:"also compare the objects of both directions, and send the differences"`
}

// Retry ends the pauses between attempts, and the stop after a refusal.
var Retry = op.NewCommand(Ops, op.Spec[RetryInput, Connector]{
	Name:    "retry",
	Since:   feature.Connectors,
	Summary: "Try to reach the partner now, also after it has refused a request.",
	Route:   "POST /v1/connectors/{id}/retry",
	Access:  op.Anyone("retry"),
	Faults:  manageFaults(fault.ConnectorInactive),
	Example: RetryInput{ID: ExampleID, Compare: true},
	Result:  example,
	Undo:    op.Final("a request that was sent cannot be recalled"),
}, func(tx *op.Tx, in RetryInput) (Connector, error) {
	c, err := FindManaged(tx.View(), "retry", in.ID)
	if err != nil {
		return Connector{}, err
	}
	if !c.Paired() || c.End.Closed {
		return Connector{}, c.inactive("the partner must accept the invitation first")
	}
	updateFlow(tx, c.ID, (*Flow).retry)
	c.save(tx, "retry", fault.Member{Name: "compare", Value: in.Compare})
	if in.Compare {
		c.AskToCompare(tx)
	}
	return reply(tx, c), nil
})
