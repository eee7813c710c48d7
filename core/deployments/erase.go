package deployments

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
)

var _ = targets.OnErase(func(t *TargetRow) { t.Config = op.JSON("{}") }, func(t *TargetRow) {
	t.Type = personal.Name
	for i := range t.Gates {
		t.Gates[i].Name, t.Gates[i].Stage = personal.Name, ""
	}
}, nil)

var _ = personal.Declare(Ops, summaries, personal.Rows[Summary]{
	Of:    func(s *personal.Subject, r *Summary) bool { return r.OrgID == s.ID || s.HasScope(r.ScopeID) },
	Clear: func(r *Summary) { r.Reason = "" },
})

var _ = personal.Declare(Ops, contents, personal.Rows[content]{
	Of: func(s *personal.Subject, r *content) bool { return s.Erased(r.ID) },
	Clear: func(r *content) {
		r.Config = op.JSON("{}")
		for i := range r.Approvals {
			r.Approvals[i].Comment = ""
		}
	},
	ClearRest: func(r *content) {
		for i := range r.Approvals {
			r.Approvals[i].Gate = personal.Name
		}
		for i := range r.Verdicts {
			r.Verdicts[i].Name = personal.Name
		}
	},
	Late: true,
})
