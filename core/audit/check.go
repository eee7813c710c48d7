package audit

import (
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// checkEntriesAbout returns an error unless the caller sees the entries of other principals about a record. Its own entries do not count,
// since it sees those for any ID.
func checkEntriesAbout(tx *op.Tx, id urn.ID) error {
	entity, known := tx.Catalog.EntityByPrefix(id)
	if !known {
		return op.NotFound()
	}
	record, exists := entity.Load(tx, id)
	e := &chain.Entry{Entity: entity.Name, TargetID: id, ScopeID: record.ScopeID, Outcome: chain.OK}
	if !exists || !open(tx.View()).visible(e) {
		return op.NotFound()
	}
	return nil
}
