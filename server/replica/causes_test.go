package replica_test

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/server/replica"
	"github.com/weir-store/weir/storage/memdb"
)

func TestOnlyTheLeaderKnowsTheCauseOfAStep(t *testing.T) {
	var stamped []cluster.Stamped
	for i, cause := range []urn.ID{"ann", "", "bob"} {
		command, err := entry.EncodeCommand(&entry.Command{Actor: op.System, CausedBy: cause, Items: []entry.Item{{Op: audit.Commit.Name, Schema: 1, Input: []byte("{}")}}})
		if err != nil {
			t.Fatal(err)
		}
		stamped = append(stamped, cluster.Stamped{Command: command, Time: time.Unix(1, 0), Entropy: [32]byte{byte(i)}})
	}
	leader, follower := open(t, memdb.New()), open(t, memdb.New())
	data, err := leader.Pack(stamped)
	if err != nil || bytes.Contains(data, []byte("ann")) {
		t.Fatalf("the entry is %q: %v", data, err)
	}
	for r, want := range map[*replica.Replica][]urn.ID{leader: {"ann", "", "bob"}, follower: {"", "", ""}} {
		var got []urn.ID
		r.Ran = func(c *entry.Command, _ time.Duration) { got = append(got, c.CausedBy) }
		if _, err := r.Apply([]cluster.Entry{{Index: 1, Term: 1, Data: data}}); err != nil || !slices.Equal(got, want) {
			t.Errorf("the causes are %q, want %q: %v", got, want, err)
		}
	}
}
