package scheduling

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
)

var _ = schedules.OnErase(func(s *Row) { s.Job.Sealed, s.Job.UniqueKey, s.Job.ConcurrencyKey = "", "", "" },
	func(s *Row) { s.Job.Queue, s.Job.Name = personal.Name, personal.Name },
	func(tx *op.Tx, s *Row) { s.setStatus(tx, "archive", Archived, nil) },
)
