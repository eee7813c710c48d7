package billing

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy/stored"
)

// RecountResult is the output of Recount.
type RecountResult struct {
	Complete bool `json:"complete" doc:"whether all objects count, so that the limits of stored_objects and stored_bytes apply"`
}

// Recount adds objects from before feature.StoredBytes to the counts of their organizations.
var Recount = op.NewCommand(Usage, op.Spec[op.Nothing, RecountResult]{
	Name: "recount", Since: feature.StoredBytes,
	Summary: "Add the next 500 earlier objects to stored_objects and stored_bytes.",
	Access:  op.Internal("update"), Undo: op.Final(fault.Reason("usage-recount", "the counts follow from the objects")),
}, func(tx *op.Tx, _ op.Nothing) (RecountResult, error) {
	return RecountResult{stored.Recount(tx).Complete}, nil
})

// StartCounting completes the count of stored objects in a new cluster, which has no earlier objects.
func StartCounting(tx *op.Tx, _ apikey.FoundInput) error {
	if feature.StoredBytes.Enabled(tx) {
		stored.Recount(tx)
	}
	return nil
}
