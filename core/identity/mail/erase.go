package mail

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
)

var _ = personal.Declare(Ops, suppressions, personal.Rows[Suppression]{
	Of:  func(s *personal.Subject, r *Suppression) bool { return s.Had(r.Login) },
	End: func(tx *op.Tx, r *Suppression) { r.delete(tx) },
})

var _ = personal.Declare(Ops, messages, personal.Rows[Message]{Of: func(s *personal.Subject, m *Message) bool { return s.IsAddress(m.To) }})
