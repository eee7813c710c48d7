package server

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
)

// status describes the cluster as this node sees it, with the status of the other nodes.
func (b *backend) status(ctx context.Context, _ any) (any, error) {
	s, err := b.fullStatus(ctx)
	if err != nil {
		return nil, err
	}
	for i := range s.Nodes {
		s.Nodes[i].Disk = nil // every principal gets this status
	}
	return s, nil
}

// fullStatus is status with the disks of the nodes.
func (b *backend) fullStatus(ctx context.Context) (system.Status, error) {
	s := b.cluster.Status()
	id, incarnation := cluster.SplitName(s.ClusterID)
	out := system.Status{ClusterID: id, Incarnation: incarnation, NodeID: s.Node, LeaderID: s.Leader, Term: s.Term, Revision: s.Revision}
	err := b.look(func(v state.View) {
		out.Level = v.FeatureLevel()
		out.CopyOf = system.CopyOf(v).Of
		if _, out.Paused = system.Paused(v); out.Paused {
			waiting := outbox.CountWaiting(v) + mail.CountPending(v)
			out.Waiting = &waiting
		}
	})
	if err != nil {
		return system.Status{}, err
	}

	out.Nodes = make([]system.Node, len(s.Members))
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	var requests sync.WaitGroup
	reports := make([]cluster.Status, len(s.Members))
	for i, m := range s.Members {
		out.Nodes[i] = system.Node{ID: m.Node, Role: s.RoleOf(m), Health: "alive", Reasons: []system.Reason{}, URL: m.HTTP, Address: m.Address}
		if m.Node == s.Node {
			setNodeStatus(&out.Nodes[i], s)
			continue
		}

		requests.Go(func() {
			other, err := b.cluster.StatusOf(ctx, m)
			if err != nil {
				out.Nodes[i].Health = "silent"
				return
			}
			reports[i] = other
			setNodeStatus(&out.Nodes[i], other)
		})
	}

	requests.Wait()
	out.CopyFailures = copyFailures(append(reports, s))
	newest := s.Index
	for _, x := range out.Nodes {
		newest = max(newest, x.Index)
	}

	for i, x := range out.Nodes {
		if x.Index > 0 {
			out.Nodes[i].Lag = newest - x.Index
		}
	}

	slices.SortFunc(out.Nodes, func(a, b system.Node) int { return cmp.Compare(a.ID, b.ID) })
	return out, nil
}

// copyFailures merges the reports of the members: only the leader knows of Raft's own transfers.
func copyFailures(reports []cluster.Status) (list []system.CopyFailure) {
	all := map[string]string{}
	for _, r := range reports {
		maps.Copy(all, r.CopyFailures)
	}
	for _, node := range slices.Sorted(maps.Keys(all)) {
		list = append(list, system.CopyFailure{NodeID: node, Detail: all[node]})
	}
	return list
}

// adminStatus is fullStatus with the last changes of the leader.
func (b *backend) adminStatus(ctx context.Context, _ any) (any, error) {
	s, err := b.fullStatus(ctx)
	if err != nil {
		return nil, err
	}
	s.Elections = b.elections()
	return s, nil
}

// elections returns the last leader changes that this node observed, oldest first.
func (b *backend) elections() []system.Election {
	list := []system.Election{}
	for _, e := range b.cluster.Status().Elections {
		list = append(list, system.Election{Timestamp: state.Time(e.Time.UnixMicro()), LeaderID: e.Leader, Term: e.Term})
	}
	return list
}

// setNodeStatus copies the status that a node reports.
func setNodeStatus(to *system.Node, s cluster.Status) {
	to.Revision, to.Index, to.Level = s.Revision, s.Index, max(s.Level, 1)
	to.UsesKey, to.AcceptsKeys = s.UsesKey, s.AcceptsKeys
	if s.Disk.Total > 0 {
		to.Disk = &system.Disk{FreeBytes: s.Disk.Free, TotalBytes: s.Disk.Total, MinFreeBytes: s.Disk.Needed}
	}
	for _, r := range s.Reasons {
		to.Health = "degraded"
		to.Reasons = append(to.Reasons, system.Reason{Code: string(r.Code), Detail: r.Detail, Since: state.Time(r.Since.UnixMicro())})
	}
}
