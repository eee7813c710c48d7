package inbox

import (
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// Archive ends a source.
var Archive = op.NewCommand(Ops, op.Spec[Input, op.Nothing]{
	Name:    "archive",
	Since:   events.Since,
	Summary: "Archive a source, so that it accepts no more requests.",
	Doc:     "For administrators of its scope and owners of its organization. Its events remain.",
	Route:   "DELETE /v1/inbox-sources/{id}",
	Access:  op.Anyone("revoke"),
	Faults:  []fault.Code{fault.NotFound},
	Example: Input{ID: example.ID},
	Undo:    op.Reversible("a rollback"),
	Relief:  true,
}, func(tx *op.Tx, in Input) (op.Nothing, error) {
	s, err := findManaged(tx.View(), "revoke", in.ID)
	if err == nil && s.Status != Archived {
		before := *s
		s.Status = Archived
		save(tx, "archive", before, s)
	}
	return op.Nothing{}, err
})
