package cluster

import (
	"fmt"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/tests/size"
)

func TestLeaderWithHangingDiskIsReplaced(t *testing.T) {
	t.Parallel()
	for _, row := range []struct {
		name  string
		nodes int
		hang  func(*virtualCluster, *virtualNode)
	}{
		{"in the log", 3, func(_ *virtualCluster, n *virtualNode) { n.disk.set(forever) }},
		{"in the log, five nodes", 5, func(_ *virtualCluster, n *virtualNode) { n.disk.set(forever) }},
		{"in the engine, after the last log write", 3, func(c *virtualCluster, n *virtualNode) {
			n.applying.set(forever)
			for range 2 { // as many entries as can be in flight
				go n.writes()
				c.pass(100 * time.Millisecond)
			}
			n.disk.set(forever)
		}},
	} {
		t.Run(row.name, func(t *testing.T) {
			inVirtualCluster(t, row.nodes, func(t *testing.T, c *virtualCluster) {
				leader, others := c.roles()
				term := leader.Term()

				row.hang(c, leader)
				c.within(8*time.Second, "a write on a follower", others[0].writes)

				c.pass(time.Minute)
				if err := leader.Ready(); !fault.Is(err, fault.ApplyStalled) {
					t.Errorf("the readiness of the former leader is %v, want apply-stalled", err)
				}
				if stuck := leader.Stall().Stuck; stuck > time.Second {
					t.Errorf("the former leader counts as stuck for %v, want that it blames its disk", stuck)
				}
				if running := leader.tasks.Load(); running != 0 {
					t.Errorf("the former leader runs %d tasks, want none", running)
				}
				c.within(0, "a refusal by the former leader", func() bool { return fault.Is(leader.write(), fault.NoLeader) })

				leader.disk.set(0)
				leader.applying.set(0)
				c.within(5*time.Second, "the former leader recovers", func() bool {
					return leader.Ready() == nil && leader.writes() && leader.Confirm(t.Context()) == nil
				})
				if got := leader.Term(); got != term+1 {
					t.Errorf("the term is %d, want %d after one election", got, term+1)
				}
			})
		})
	}
}

func TestLeaderWithStalledEngineIsReplaced(t *testing.T) {
	t.Parallel()
	inVirtualCluster(t, 3, func(t *testing.T, c *virtualCluster) {
		leader, others := c.roles()
		leader.applying.set(forever)
		c.within(10*time.Second, "a write on a follower", others[0].writes)

		if stall := leader.Stall(); stall.Stuck != stall.Duration {
			t.Errorf("with a working disk, %v of %v count as stuck, want all", stall.Stuck, stall.Duration)
		}
	})
}

func TestLeaderStaysIfNoMajorityIsFaster(t *testing.T) {
	t.Parallel()
	for _, row := range []struct {
		name        string
		sync, apply time.Duration
	}{
		{"slow disks", 700 * time.Millisecond, 0},
		{"syncs above the election time", 1500 * time.Millisecond, 0},
		{"overdue syncs", 4 * time.Second, 0},
		{"entries that stall all nodes", 0, 8 * time.Second},
	} {
		t.Run(row.name, func(t *testing.T) {
			inVirtualCluster(t, 3, func(t *testing.T, c *virtualCluster) {
				leader, others := c.roles()
				term := leader.Term()
				for _, n := range c.nodes {
					n.disk.set(row.sync)
					n.applying.set(row.apply)
				}

				for begin := time.Now(); time.Since(begin) < time.Minute; {
					c.must(others[0].write())
				}
				if got := leader.LeadingTerm(); got != term {
					t.Errorf("the leader leads in the term %d, want %d", got, term)
				}
			})
		})
	}
}

func TestWriteOutlastsAFreezeOfMostDisks(t *testing.T) {
	t.Parallel()
	for _, row := range []struct{ nodes, followers int }{{1, 0}, {2, 0}, {3, 1}, {3, 2}} {
		t.Run(fmt.Sprintf("%d of %d", row.followers+1, row.nodes), func(t *testing.T) {
			inVirtualCluster(t, row.nodes, func(_ *testing.T, c *virtualCluster) {
				leader, others := c.roles()
				for _, n := range append(others[:row.followers], leader) {
					n.disk.set(forever)
					time.AfterFunc(20*time.Second, func() { n.disk.set(0) })
				}
				c.must(leader.write())
			})
		})
	}
}

func TestSlowDisksElectALeader(t *testing.T) {
	t.Parallel()
	inVirtualCluster(t, 3, func(_ *testing.T, c *virtualCluster) {
		leader, others := c.roles()
		for _, n := range c.nodes {
			n.disk.set(1500 * time.Millisecond)
		}
		for range 4 {
			c.must(leader.write())
		}

		c.silence(leader)
		c.within(time.Minute, "a write after the election", others[0].writes)
	})
}

func TestFollowerWithHangingDiskReleasesItsReaders(t *testing.T) {
	t.Parallel()
	inVirtualCluster(t, 3, func(t *testing.T, c *virtualCluster) {
		leader, others := c.roles()
		hanging := others[0]
		hanging.disk.set(forever)
		c.must(leader.write())

		c.within(6*time.Second, "a read fails", func() bool { return hanging.Confirm(t.Context()) != nil })
		if err := hanging.Ready(); !fault.Is(err, fault.ApplyStalled) {
			t.Errorf("the readiness is %v, want apply-stalled", err)
		}
	})
}

func TestCallsLeaveAPausedLeader(t *testing.T) {
	t.Parallel()
	for range size.Of(5, 50) { // Raft's timeouts are random
		inVirtualCluster(t, 3, func(_ *testing.T, c *virtualCluster) {
			leader, others := c.roles()

			// Only one follower has the newest entry, and can win.
			c.net.Path(leader.name, others[0].name).HoldRequests()
			c.must(leader.write())

			c.silence(leader)
			c.within(4*time.Second, "a write on a follower", others[0].writes)
		})
	}
}

func TestVoterThatHasAppliedMostIsElected(t *testing.T) {
	t.Parallel()
	for name, fail := range map[string]func(*virtualCluster, *virtualNode){
		"paused": (*virtualCluster).silence,
		"killed": func(c *virtualCluster, n *virtualNode) { c.must(n.Close()) },
	} {
		for behind := range 2 {
			t.Run(fmt.Sprint(name, behind), func(t *testing.T) {
				inVirtualCluster(t, 3, func(_ *testing.T, c *virtualCluster) {
					leader, others := c.roles()
					others[behind].applying.set(20 * time.Second)
					c.must(leader.write())
					c.pass(time.Second)

					fail(c, leader)
					c.within(4*time.Second, "a write", others[1-behind].writes)
				})
			})
		}
	}
}

// Slow disks extend the election timeout, and with it the time for which Raft waits for a successor.
func TestSlowLeaderOutlastsAFailedTransfer(t *testing.T) {
	t.Parallel()
	inVirtualCluster(t, 3, func(t *testing.T, c *virtualCluster) {
		leader, others := c.roles()
		for _, n := range c.nodes {
			n.disk.set(1500 * time.Millisecond)
		}
		for range 4 {
			c.must(leader.write())
		}
		c.pass(3 * time.Second)

		// The successor accepts the transfer, but cannot store its next term.
		successor := others[0]
		successor.disk.set(forever)
		transferred := make(chan error, 1)
		go func() { transferred <- leader.members.Transfer(t.Context(), successor.name) }()
		c.pass(100 * time.Millisecond)

		c.within(20*time.Second, "a write after the transfer", leader.writes)
		if err := <-transferred; !fault.Is(err, fault.NoLeader) {
			t.Errorf("the transfer returned %v, want no-leader", err)
		}
	})
}
