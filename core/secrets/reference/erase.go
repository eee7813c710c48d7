package reference

import (
	"github.com/weir-store/weir/core/personal"
)

var _ = personal.Declare(rows, personal.Rows[Row]{
	Of:    func(s *personal.Subject, r *Row) bool { return s.Erased(r.SecretID) },
	Clear: func(r *Row) { r.Offer.Name = "" },
	Late:  true,
})

var _ = personal.Declare(holdings, personal.Rows[holding]{
	Of:   func(s *personal.Subject, r *holding) bool { return s.Erased(r.SecretID) },
	Late: true,
})
