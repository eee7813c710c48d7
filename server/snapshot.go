package server

import (
	"context"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
)

// snapshots writes the state of this node to tables and truncates its log.
type snapshots struct {
	nodeID  string
	cluster *cluster.Node
}

func newSnapshots(nodeID string, c *cluster.Node) *snapshots {
	return &snapshots{nodeID: nodeID, cluster: c}
}

// take implements gateway.LocalAction.
func (s *snapshots) take(context.Context, any) (op.Record, gateway.Local, error) {
	record := op.Record{Entity: system.EntityNode, TargetType: system.EntityNode, TargetID: urn.ID(s.nodeID)}
	return record, func(ctx context.Context, _ any) (any, error) {
		c, err := s.cluster.CutLog(ctx)
		return system.Snapshotted{NodeID: s.nodeID, Revision: c.Durable, First: c.First, Last: c.Last, Bytes: c.Bytes}, err
	}, nil
}
