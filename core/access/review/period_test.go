package review_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

func TestPrunedPeriodIsRefused(t *testing.T) {
	t.Parallel()
	side, _ := testkit.Sides(t) // it has a log key
	s := story.New(t, side.Store)

	const note = `{"type":"note","data":{}}`
	s.Play(`zoe object.create ` + note + ` note=id
		root audit.admin_entries {"target_id":"$note"} last=items.0.sequence
		zoe object.create_many {"items":[` + strings.Repeat(note+",", 255) + note + `]}`)
	s.Solo.System(audit.CheckpointStore.Operation, audit.CheckpointStoreInput{Note: side.Head().Note})

	s.Play(`root audit.get {"sequence":$last} head=hash
		root audit.set_retention {"prune_after_days":1}
		root audit.export {}
		flush
		wait 48h
		root audit.prune {"to":$last,"head":"$head"}
		zoe access.who {"id":"$note","since":"2025-01-01T00:00:00Z"} -> state-compacted
		zoe access.history {"object_id":"$note","until":"2025-01-01T00:00:00Z"} -> state-compacted
		zoe access.who {"id":"$note","since":"2026-01-02T00:00:00Z"} -> items.#=1`)
}
