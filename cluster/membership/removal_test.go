package membership

import (
	"testing"

	"github.com/hashicorp/raft"
)

// Only an answer about a configuration newer than the server's counts.
func TestRemovedSince(t *testing.T) {
	t.Parallel()
	members := []raft.Server{{ID: "a"}, {ID: "b"}}
	for _, row := range []struct {
		name    string
		id      raft.ServerID
		without uint64
		want    bool
	}{
		{"still a member", "a", 0, false},
		{"removed", "a", 8, true},
		{"the other has not heard of it", "a", 6, false},
		{"about to join", "c", 8, false},
	} {
		if got := removedSince(members, 7, row.id, row.without); got != row.want {
			t.Errorf("%s: %t", row.name, got)
		}
	}
}
