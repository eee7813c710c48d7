package gateway_test

import (
	"fmt"
	"testing"

	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// BenchmarkReadBatch measures a full batch of reads on one node, from the call of the gateway to the commit.
func BenchmarkReadBatch(b *testing.B) {
	solo := testkit.New(b)
	group := reads.Reads{Minute: 60_000_000, ActorID: "alice", Action: "read", Operation: "object.get", Entity: "object", TargetType: "note"}
	for i := range reads.Max {
		group.Targets = append(group.Targets, reads.Target{ID: urn.ID(fmt.Sprintf("obj_01890a5d0c1e7000a%015x", i)), Count: 1})
	}
	b.ReportAllocs()
	for n, after := 0, uint64(0); b.Loop(); n++ {
		out, err := reads.Commit.Call(b.Context(), solo.Gateway.System(), reads.CommitInput{Batch: urn.ID(fmt.Sprint(n)), After: after, Reads: []reads.Reads{group}})
		if err != nil {
			b.Fatal(err)
		}
		after = out.Sequence
	}
}
