package server

import (
	"context"
	"log/slog"
	"time"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/worker/runner"
)

const (
	// removeEvery is the shortest time between two searches for dead members.
	removeEvery = 5 * time.Second
	// silentAfter is the silence after which a member does not count as alive. It is much
	// shorter than the one after which a member may count as dead.
	silentAfter = 10 * time.Second
	// minVoters is the smallest number of voters that may remain. Two voters tolerate no
	// failure, like three with a dead one, and the dead one may return.
	minVoters = 3
)

// removeDeadNodes returns the task that removes dead members, one at a time, if the limits of the cluster allow it.
func removeDeadNodes(s runner.Store, node *cluster.Node, files *fileStorage, log *slog.Logger) runner.Task {
	var waiting string // the server whose removal was last put off
	step := func(ctx context.Context) (time.Time, error) {
		limits, err := runner.Read(s, system.LimitsOf)
		after, silent := time.Duration(limits.RemoveDeadAfter)*time.Second, time.Duration(0)
		if after == 0 {
			return time.Time{}, err
		}
		canSpare := func(dead cluster.Member) bool {
			can := files.canSpare(ctx, dead.Server)
			if !can && waiting != dead.Server {
				waiting = dead.Server
				log.Warn("keeping a dead node until a majority of the others has all chunks of files", "peer", dead.Node)
			}
			return can
		}
		members := node.Status().Members
		if dead, ok := removable(members, after, canSpare); ok {
			err = removeDead(ctx, s, node, dead, log)
		}
		for _, m := range members {
			silent = max(silent, m.Silent)
		}
		return s.Now().Add(after - silent), err // no member can be dead earlier
	}
	return runner.Task{Name: "dead_nodes", Run: func(ctx context.Context) error {
		sleep.For(ctx, removeEvery) // a new leader has not heard from the members yet
		return runner.OnChange(s, removeEvery, step)(ctx)
	}}
}

func removeDead(ctx context.Context, s runner.Store, node *cluster.Node, dead cluster.Member, log *slog.Logger) error {
	server, err := node.MayRemove(ctx, dead.Node)
	if err != nil {
		return err
	}
	log.Warn("removing a dead node", "peer", dead.Node, "silent", dead.Silent.String())
	in := system.ReplaceInput{ID: dead.Node, Silent: int64(dead.Silent / time.Second)}
	if _, err := system.Replace.Call(ctx, s.System(), in); err != nil {
		return err
	}
	return node.Remove(ctx, server)
}

// removable returns the member that has been dead for longest, if its removal is safe.
// The conditions follow raft-autopilot, but are stricter: the dead are a minority of the
// voters, a majority of all voters is alive, enough voters remain, and no learner is about
// to become a voter. canSpare is asked last, about the chunks of files.
func removable(members []cluster.Member, after time.Duration, canSpare func(cluster.Member) bool) (longest cluster.Member, found bool) {
	var voters, alive, dead int
	learning := false
	for _, m := range members {
		isDead := m.Silent >= after
		switch {
		case !m.Voter && m.Silent < silentAfter:
			learning = true
		case m.Voter:
			voters++
			if m.Silent < silentAfter {
				alive++
			}
			if isDead {
				dead++
			}
		}
		if isDead && m.Silent > longest.Silent {
			longest, found = m, true
		}
	}
	if !found || !longest.Voter {
		return longest, found && canSpare(longest) // the quorum does not depend on a learner
	}
	safe := 2*dead < voters && alive > voters/2 && voters-1 >= minVoters && !learning
	return longest, safe && canSpare(longest)
}
