package cluster

import (
	"context"
	"errors"

	"github.com/weir-store/weir/cluster/disk"
	"github.com/weir-store/weir/cluster/raftlog"
	"github.com/weir-store/weir/cluster/scrub"
)

// Rewrite removes from the files of a node what it has discarded so far: tables rewrites the engine, whose
// size is bytes, and then the log loses the entries before the newest applied one.
func (n *Node) Rewrite(ctx context.Context, bytes int64, tables func(context.Context, func(bytes int) error) error) error {
	space := n.disk.Space()
	if err := space.CheckCopy(n.config.Node, bytes+space.Needed); err != nil {
		return err
	}
	applied, pace := n.machine.Position().Index, scrub.Pace(ctx, n.tuning.CompareRate)
	err := tables(ctx, func(bytes int) error {
		if n.disk.Space().Level != disk.Roomy {
			return disk.ErrNoRoom
		}
		return pace(bytes)
	})
	if err == nil {
		err = n.raftLog.Shorten(ctx, applied, n.maintenance.flush)
	}
	if err != nil || n.logFiles == nil {
		return err
	}
	if err = n.logFiles.Rewrite(); errors.Is(err, raftlog.ErrLost) {
		n.fail(err)
	}
	return err
}
