package reference

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
)

// DeclareErasure declares the erasure of references in a set, and returns the set.
func DeclareErasure(set *op.Set) *op.Set {
	personal.Declare(set, rows, personal.Rows[Row]{
		Of:    func(s *personal.Subject, r *Row) bool { return s.Erased(r.SecretID) },
		Clear: func(r *Row) { r.Offer.Name = "" },
		Late:  true,
	})
	personal.Declare(set, holdings, personal.Rows[holding]{
		Of:   func(s *personal.Subject, r *holding) bool { return s.Erased(r.SecretID) },
		Late: true,
	})
	return set
}
