package cluster

import (
	"context"
	"errors"
	"time"

	"github.com/weir-store/weir/cluster/disk"
	"github.com/weir-store/weir/cluster/raftlog"
	"github.com/weir-store/weir/cluster/scrub"
	"github.com/weir-store/weir/internal/sleep"
)

// rewrittenLog is about the most that a rewrite keeps of the log. Raft waits while that is copied.
const rewrittenLog = 4 << 20

// Rewrite removes from the files of a node what it has discarded so far: tables rewrites the engine, whose
// size is bytes, and then the log loses the entries before the newest applied one.
func Rewrite(ctx context.Context, n *Node, bytes int64, tables func(context.Context, func(bytes int) error) error) error {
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
	if err != nil {
		return err
	}
	for {
		if cut, err := n.raftLog.CutBefore(applied, rewrittenLog); err != nil {
			return err
		} else if cut {
			break
		}
		if !sleep.For(ctx, maintainEvery) { // a copy of the state holds the entries, or the engine has not flushed them
			return ctx.Err()
		}
		if _, held := n.pins.Oldest(); !held && !n.maintenance.flush() {
			return disk.ErrNoRoom
		}
	}
	if n.logFiles == nil {
		return nil
	}
	begin := time.Now()
	if err = n.logFiles.Rewrite(); errors.Is(err, raftlog.ErrLost) {
		n.fail(err)
	}
	n.log.Debug("rewrote the log", "took", time.Since(begin))
	return err
}
