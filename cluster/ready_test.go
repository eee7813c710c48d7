package cluster

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
)

func TestRestartedNodeCatchesUpBeforeItIsReady(t *testing.T) {
	t.Parallel()
	inVirtualCluster(t, 3, func(t *testing.T, c *virtualCluster) {
		leader, others := c.roles()
		restarted := others[0]
		c.must(restarted.Close())
		c.must(leader.write())
		c.pass(22 * time.Second) // Raft's own pause between retries would have reached its maximum

		restarted.applying.set(forever)
		c.start(restarted)
		c.within(time.Second, "the log arrives", func() bool { return restarted.Status().Committed >= leader.Status().Index })

		c.pass(5 * time.Second)
		if err := restarted.CaughtUp(); !fault.Is(err, fault.IndexNotReached) {
			t.Errorf("before the replay, CaughtUp returned %v, want index-not-reached", err)
		}

		restarted.applying.set(0)
		c.within(time.Second, "the node catches up", func() bool { return restarted.CaughtUp() == nil })
	})
}

func TestNewNodeCopiesALongLogAndIsReadyWithItsVote(t *testing.T) {
	t.Parallel()
	w := newTestCluster(t)
	tuning := quick
	tuning.Settled = forever
	leader := w.startIn("a", t.TempDir(), newTestEngine(), 1, tuning)
	leader.awaitReady()
	for i := range 100 {
		leader.write(t, "k", fmt.Sprint(i))
	}

	added := w.start("b", 0)
	added.awaitReady()
	if got := added.read(t, "k"); got != "99" {
		t.Errorf("the new node reads %q, want 99", got)
	}
	if s := added.Status(); s.Copied != 1 || s.Installed != 0 {
		t.Errorf("the new node copied %d states and got %d from Raft, want 1 and 0", s.Copied, s.Installed)
	}
	if err := added.CaughtUp(); err == nil || !strings.Contains(err.Error(), "no vote") {
		t.Errorf("before the promotion, CaughtUp returned %v, want an error that names the vote", err)
	}

	if err := leader.group.Raft.AddVoter(added.group.Self, added.address, 0, 0).Error(); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the voter has caught up", func() bool { return added.CaughtUp() == nil })
}
