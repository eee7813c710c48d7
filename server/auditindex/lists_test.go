package auditindex_test

import (
	"fmt"
	"log/slog"
	"testing"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/auditindex"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
)

func TestSegmentWithMoreObjectsThanABatchHolds(t *testing.T) {
	t.Parallel()
	engine := memdb.New()
	s := testkit.Bare(t, engine)

	const perList = 128
	for entry := range auditindex.Segment {
		list := reads.List{}
		for i := range perList {
			list.IDs = append(list.IDs, urn.ID(fmt.Sprintf("obj_01890a5d0c1e7000a%015x", entry*perList+i)))
		}

		read := audit.Trace{ActorID: "root", Action: "read", Operation: "object.list", Entity: op.EntityObject, Count: 1}
		s.System(audit.Commit.Operation, audit.TraceInput{Traces: []audit.Trace{read}, Lists: []reads.List{list}})
	}

	index := auditindex.New(engine, memdb.New(), slog.New(slog.DiscardHandler))
	if err := index.CatchUp(t.Context()); err != nil {
		t.Errorf("CatchUp with more than %d objects in a segment: got %v, want nil", storage.MaxWrites, err)
	}
}
