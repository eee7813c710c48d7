package cluster

import (
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/membership"
	"github.com/weir-store/weir/cluster/trust"
	"github.com/weir-store/weir/core/fault"
)

// The log of a node that was down when it was removed still names it as a member.
func TestRemovedWhileDown(t *testing.T) {
	t.Parallel()
	for _, byToken := range []bool{false, true} {
		t.Run(map[bool]string{false: "cluster key", true: "join token"}[byToken], func(t *testing.T) {
			t.Parallel()
			w := newTestCluster(t)
			tokens := w.takeTokens()
			w.form("a", "b", "c")
			if byToken {
				token, err := w.leader().JoinToken("token", "secret")
				if err != nil {
					t.Fatal(err)
				}
				if w.identity["d"], err = trust.FromGrant("d", t.TempDir()); err != nil {
					t.Fatal(err)
				}
				if err := membership.Enroll(t.Context(), w.identity["d"], token, w.net.Dialer("d")); err != nil {
					t.Fatal(err)
				}
			}
			d := w.start("d", 0)
			d.awaitReady()
			w.stop(d)
			if err := w.leader().remove(t.Context(), "d"); err != nil {
				t.Fatal(err)
			}
			tokens.revoke()
			d = w.restart(d)
			eventually(t, "the node reports that it was removed", func() bool {
				err := d.Ready()
				return fault.Is(err, fault.Draining) && strings.Contains(err.Error(), "wipe its data directory")
			})
			if slices.ContainsFunc(d.Status().Members, func(m Member) bool { return m.Node == "d" }) {
				t.Error("the removed node shows itself as a member")
			}
			if _, err := d.Propose(t.Context(), []byte("x=1")); !fault.Is(err, fault.Draining) {
				t.Errorf("a write ended with %v", err)
			}
		})
	}
}

// Only the answers of members about a removal count.
func TestClaimsOfRemoval(t *testing.T) {
	t.Parallel()
	w := newTestCluster(t)
	w.form("a", "b", "c")
	w.start("d", 0).awaitReady()
	a, d := w.nodes["a"], w.nodes["d"]
	w.stop(d)
	if err := w.leader().remove(t.Context(), "d"); err != nil {
		t.Fatal(err)
	}
	d = w.restart(d)
	for _, row := range []struct {
		by, of  *testNode
		claimed bool
	}{{a, d, true}, {a, w.nodes["b"], false}, {d, a, false}} {
		eventually(t, row.by.name+" answers about "+row.of.name, func() bool {
			return row.by.removal.Without(row.of.Node.dir.Server) > 0 == row.claimed
		})
	}
	// A member with a configuration from before a node has joined does not contain it either.
	b := w.nodes["b"]
	b.removal.Learn(1)
	if b.removal.Removed() {
		t.Error("an old configuration has removed a member")
	}
	// Gossip and configuration may lead to another node, whose answers do not count.
	for _, id := range []raft.ServerID{w.nodes["b"].Node.dir.Server, "a.01234567"} {
		conn, err := a.mux.Dial(t.Context(), forwardProtocol, "d", string(id), a.peers.Expect(id, "d", membership.Any))
		if err == nil {
			t.Errorf("d answers for %s: %v", id, conn.Close())
		}
	}
}
