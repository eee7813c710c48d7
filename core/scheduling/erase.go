package scheduling

import (
	"github.com/weir-store/weir/core/op"
)

var _ = schedules.OnErase(func(s *Row) { s.Job.Sealed, s.Job.UniqueKey, s.Job.ConcurrencyKey = "", "", "" },
	func(tx *op.Tx, s *Row) { s.setStatus(tx, "archive", Archived, nil) },
)
