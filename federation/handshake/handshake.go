// Package handshake pairs two clusters and examines the way between them. Each failure that it reports has a
// side, a cause and a remedy.
package handshake

import (
	"context"
	"time"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/worker/outbound"
	"github.com/weir-store/weir/worker/runner"
)

// Config describes the node.
type Config struct {
	Store    runner.Store
	Keys     connector.Keys
	Outbound outbound.Config
	// AskAll calls Check on each member, including this one, and returns a channel that is closed after the last reply.
	// The channel has room for all replies.
	AskAll func(ctx context.Context, q Question) <-chan Reply
}

// Question asks a node to check connections.
type Question struct {
	// Own has the endpoints of this cluster, to check only those. Otherwise Connector names the partner to check too.
	Own       *wire.Identity `json:"own,omitempty"`
	Connector urn.ID         `json:"connector,omitempty"`
}

// Reply is the result of Check on one node.
type Reply struct {
	Node     string
	Findings []connector.Finding
	Err      error
}

// Service does the network's part of the operations on connectors.
type Service struct{ config Config }

// New returns the service of a node.
func New(c Config) *Service { return &Service{c} }

// The sides that a finding or fault names.
const (
	local   = connector.Local
	partner = "partner"
)

// checkTime limits the checks of a node: a handshake, and then a request.
const checkTime = 2*dialTime + time.Second

// Check runs the checks of this node.
func (s *Service) Check(ctx context.Context, q Question) ([]connector.Finding, error) {
	if q.Own == nil {
		return s.examineHere(ctx, q.Connector)
	}
	own, err := s.ownTarget(q.Own)
	if err != nil {
		return nil, err
	}
	return s.reach(ctx, own), nil
}

// Probe implements connector.Network. It returns as soon as one node has reached one endpoint.
func (s *Service) Probe(ctx context.Context, own *wire.Identity) error {
	ctx, cancel := context.WithTimeout(ctx, checkTime)
	defer cancel()
	var failed []connector.Finding
	for reply := range s.config.AskAll(ctx, Question{Own: own}) {
		if len(reached(reply.Findings)) > 0 {
			return nil
		}
		failed = append(failed, reply.findings()...)
	}
	return unreachable("no node reaches the federation endpoints of this cluster", failed)
}

// findings returns the findings of a node, or one about the node if it has not answered.
func (r *Reply) findings() []connector.Finding {
	if r.Err != nil {
		return []connector.Finding{{
			Check: checkNode, Node: r.Node, Side: local, Cause: "the node " + r.Node + " has not run its checks",
			Remedy: "ask an operator to check with weir cluster status that the node runs, and has the release of the others",
		}}
	}
	for i := range r.Findings {
		r.Findings[i].Node = r.Node
	}
	return r.Findings
}
