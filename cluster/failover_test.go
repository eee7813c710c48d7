package cluster

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/cluster/failover"
)

// formWithElection returns a cluster whose nodes were restarted with another election time, the leader last.
func formWithElection(t *testing.T, nodes int, election time.Duration) *testCluster {
	t.Helper()
	w := newTestCluster(t)
	names := []string{"n0", "n1", "n2", "n3", "n4"}[:nodes]
	w.form(names...)
	for len(names) > 0 {
		if w.nodes[names[0]] == w.leader() {
			slices.Reverse(names)
		}
		r := w.kill(w.nodes[names[0]])
		r.tuning.Election = election
		w.leader().write(t, "round", "0")
		w.restart(r).awaitReady()
		names = names[1:]
	}
	return w
}

// The election time is longer than the test waits, so only the failover can elect a leader.
func TestFailoverNeedsNoTimeout(t *testing.T) {
	t.Parallel()
	for _, nodes := range []int{3, 5} {
		t.Run(fmt.Sprint(nodes), func(t *testing.T) {
			t.Parallel()
			w := formWithElection(t, nodes, 5*time.Minute)
			for round := 1; round <= 3; round++ {
				term := w.leader().group.Term()
				dead := w.kill(w.leader())
				w.follower().write(t, "round", fmt.Sprint(round))
				if got := w.leader().group.Term(); got != term+1 {
					t.Fatalf("round %d: the term is %d, want %d after one election", round, got, term+1)
				}
				back := w.restart(dead)
				back.awaitReady()
				if got := back.read(t, "round"); got != fmt.Sprint(round) {
					t.Fatalf("round %d: the former leader reads %s", round, got)
				}
			}
		})
	}
}

// A former leader keeps idle connections to a node that has restarted since. It needs the vote of that node.
func TestVoteSkipsBrokenConnections(t *testing.T) {
	t.Parallel()
	w := formWithElection(t, 3, 5*time.Minute)
	for _, to := range []string{"n2", "n1"} { // n2 wins among equal logs
		if leader := w.leader(); leader.name != to {
			eventually(t, to+" can lead", func() bool {
				_, err := leader.MayHandOver(t.Context(), to)
				return err == nil
			})

			if err := leader.members.Transfer(t.Context(), to); err != nil {
				t.Fatal(err)
			}
		}
		eventually(t, to+" leads", func() bool { return w.nodes[to].Status().Leading })
	}

	w.restart(w.kill(w.nodes["n0"])).awaitReady()
	w.nodes["n1"].write(t, "round", "1")
	for _, r := range w.nodes {
		r.read(t, "round")
	}
	w.kill(w.nodes["n1"])
	w.leader().write(t, "round", "2")
}

// A firewall makes one follower find the leader down. It must not cause an election, which would have raised the term by the time
// that the follower has caught up.
func TestOneVoterCannotDeposeTheLeader(t *testing.T) {
	t.Parallel()
	w := formWithElection(t, 3, 5*time.Minute)
	leader, follower := w.leader(), w.follower()
	for _, r := range w.nodes {
		if r != leader && r.name > follower.name {
			follower = r // it would be the successor
		}
	}
	term := leader.group.Term()
	w.rejects.Store(&[2]string{follower.name, leader.name})
	w.net.Cut([]string{leader.name}, []string{follower.name})
	question := fmt.Appendf(nil, `{"leader":%q,"term":%d}`, leader.group.Self, term)
	if b, err := follower.handlers()[failover.Method](t.Context(), leader.name, question); err != nil || !bytes.Contains(b, []byte(`"down":true`)) {
		t.Fatalf("the follower reports %s, %v; want that the leader is down", b, err)
	}
	leader.write(t, "round", "1")
	w.rejects.Store(nil)
	w.net.Heal([]string{leader.name}, []string{follower.name})
	if got := follower.read(t, "round"); got != "1" || follower.group.Term() != term {
		t.Errorf("the follower reads %q in the term %d, want 1 in the term %d", got, follower.group.Term(), term)
	}
}

func TestRunningLeaderIsNotDown(t *testing.T) {
	t.Parallel()
	for name, harm := range map[string]func(w *testCluster, leader, follower *testNode) error{
		"its port is closed, but its connections work": func(_ *testCluster, leader, _ *testNode) error { return leader.config.Listener.Close() },
		"its connections are broken, and nothing reaches it": func(w *testCluster, leader, follower *testNode) error {
			w.net.Cut([]string{leader.name}, []string{follower.name})
			return nil
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := formWithElection(t, 3, 2*time.Second)
			leader, follower := w.leader(), w.follower()
			question := fmt.Appendf(nil, `{"leader":%q,"term":%d}`, leader.group.Self, leader.group.Term())
			if err := harm(w, leader, follower); err != nil {
				t.Fatal(err)
			}
			b, err := follower.handlers()[failover.Method](t.Context(), leader.name, question)
			var report struct{ Down *bool }
			if err != nil || json.Unmarshal(b, &report) != nil || report.Down == nil || *report.Down {
				t.Errorf("the follower reports %s, %v; want that the leader is not down", b, err)
			}
		})
	}
}
