package inbox

import (
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
)

// Archive ends a source.
var Archive = op.NewCommand(Ops, op.Spec[Input, op.Nothing]{
	Name:    "archive",
	Since:   feature.Events,
	Summary: "Archive a source, so that it accepts no more requests.",
	Doc:     "Its events remain.",
	Route:   "DELETE /v1/inbox-sources/{id}",
	Access:  sources.Managed("revoke"),
	Example: Input{ID: example.ID},
	Undo:    op.Reversible("a rollback"),
	Relief:  true,
	Frozen:  op.EndsEffect,
}, func(tx *op.Tx, in Input) (op.Nothing, error) {
	s, err := sources.FindManaged(tx.View(), "revoke", in.ID)
	if err == nil {
		sources.SetStatus(tx, "archive", s, Archived)
		if _, ok := failures.Find(tx, s.ID); ok {
			failures.Delete(tx.Tx, failures.Key(s.ID))
		}
	}
	return op.Nothing{}, err
})
