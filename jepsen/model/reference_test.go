package model_test

import (
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
)

func TestReferences(t *testing.T) {
	type call = history.Operation[model.ReferenceInput, string]
	value := func(client int, from, to int64) call {
		return call{Client: client, Call: from, Return: to, Outcome: history.OK, Output: "v"}
	}
	refused := func(client int, from, to int64, code fault.Code) call {
		return call{Client: client, Call: from, Return: to, Outcome: history.Refused, Code: code}
	}
	revoke := func(from, to int64, outcome history.Outcome) call {
		return call{Client: 9, Call: from, Return: to, Outcome: outcome, Input: model.ReferenceInput{Revoke: true}}
	}
	const denied, expired = fault.SecretAccessDenied, fault.SecretRefExpired
	lost := call{Client: 3, Call: 1, Return: history.Never, Outcome: history.Unknown}
	recorded := call{Client: 3, Call: 1, Return: 4, Outcome: history.Unknown, Sent: history.Sent{Revision: 7}}
	for _, row := range []struct {
		name   string
		ending model.Ending
		calls  []call
		valid  bool
	}{
		{"a race", model.RevokeReference, []call{value(1, 1, 9), revoke(2, 5, history.OK), refused(2, 3, 4, denied), refused(2, 6, 7, denied)}, true},
		{"a value after the revocation", model.RevokeReference, []call{revoke(1, 2, history.OK), value(1, 3, 4)}, false},
		{"a value after the refusal of another client", model.ArchiveSecret, []call{revoke(1, 9, history.OK), refused(1, 2, 3, denied), value(2, 4, 5)}, false},
		{"a refusal before the revocation", model.EndMembership, []call{refused(1, 1, 2, denied), revoke(3, 4, history.OK)}, false},
		{"a late revocation with unknown outcome", model.RevokeReference, []call{revoke(1, history.Never, history.Unknown), value(1, 2, 3), refused(1, 4, 5, denied)}, true},
		{"a revocation without effect", model.RevokeReference, []call{revoke(1, 2, history.Nothing), refused(1, 3, 4, denied)}, false},
		{"another reason", model.RestrictPolicy, []call{revoke(1, 2, history.OK), refused(1, 3, 4, denied)}, false},
		{"another value", model.RevokeReference, []call{{Call: 1, Return: 2, Outcome: history.OK, Output: "w"}}, false},
		{"all uses", model.UseUp, []call{value(1, 1, 2), value(2, 3, 9), refused(1, 4, 5, expired)}, true},
		{"a use with a lost answer", model.UseUp, []call{lost, value(1, 2, 3), refused(1, 4, 5, expired)}, true},
		{"too many uses", model.UseUp, []call{value(1, 1, 2), value(2, 1, 2), recorded}, false},
		{"too few uses", model.UseUp, []call{value(1, 1, 2), refused(1, 3, 4, expired)}, false},
	} {
		for i := range row.calls {
			row.calls[i].Input.Reference = model.Reference{ID: "r", Ending: row.ending, Value: "v", MaxUses: 2}
		}
		holds, wrong := model.Check(model.Revocable(), row.calls, time.Minute).Holds(), model.ExactReferences(row.calls)
		if (holds && len(wrong) == 0) != row.valid {
			t.Errorf("%s: linearizable %v, violations %v", row.name, holds, wrong)
		}
	}
}
