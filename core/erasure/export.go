package erasure

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/urn"
)

// SubjectOf returns a principal as the subject of an erasure, so that a query can find the rows that one would clear.
func SubjectOf(v *op.View, id urn.ID) *personal.Subject {
	return subjectOf(v.Now, v.Time, v.Sealer, id)
}
