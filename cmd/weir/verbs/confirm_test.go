package verbs

import (
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/scheduling/job/bulk"
)

func TestOnlyBulkDeletionsOfWorkNeedConfirmation(t *testing.T) {
	t.Parallel()
	for o, want := range map[*op.Operation]bool{
		bulk.Purge.Operation: true, bulk.Discard.Operation: true, bulk.Redrive.Operation: false, outbox.Discard.Operation: false,
	} {
		if got := needsConfirmation(o); got != want {
			t.Errorf("%s: got %v, want %v", o.Name, got, want)
		}
	}
}
