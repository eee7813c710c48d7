package environments

import (
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// CreateBranch implements agent.Wiring.CreateBranch.
func CreateBranch(tx *op.Tx, name string) (urn.ID, error) {
	in := CreateInput{Name: name, Branch: true}
	state.Charge(tx, 4*state.RecordWork)
	if err := op.Require(Create.Operation, tx.View(), in); err != nil {
		return "", err
	}
	e, err := op.Execute(Create.Operation, tx, in)
	if err != nil {
		return "", err
	}
	return e.(Environment).ID, nil
}

// DiscardUnusedBranch implements agent.Wiring.DiscardUnusedBranch. A branch is unused while it has neither an object nor an open draft,
// and its record has not changed.
func DiscardUnusedBranch(tx *op.Tx, id urn.ID) {
	e, ok := Find(tx, id)
	if !ok || e.Version > 1 || state.Any(objects.OpenDrafts(tx, e.ScopeID, ""), func(*objects.Header) bool { return true }) {
		return
	}
	rows := objects.InHome(tx, e.ScopeID, op.ObjectQuery{})
	used := rows.Next()
	rows.Close()
	if !used {
		e.discard(tx, Discarded)
	}
}
