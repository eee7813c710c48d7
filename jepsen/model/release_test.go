package model_test

import (
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
)

func TestDraft(t *testing.T) {
	type call = history.Operation[model.OnceInput, model.ReleaseOutput]
	ok := func(step model.OnceStep, number uint64) call {
		return call{Input: model.OnceInput{Step: step}, Outcome: history.OK, Output: model.ReleaseOutput{Number: number}}
	}
	refused := func(step model.OnceStep, code fault.Code) call {
		return call{Input: model.OnceInput{Step: step}, Outcome: history.Refused, Code: code}
	}
	started := func(number uint64) call {
		c := ok(model.Deploy, number)
		c.Output.Started = true
		return c
	}
	promote, discard, approve := ok(model.Promote, 0), ok(model.Discard, 0), ok(model.Approve, 1)
	unknown := call{Input: model.OnceInput{Step: model.Approve}, Outcome: history.Unknown}
	for name, row := range map[string]struct {
		valid bool
		calls []call
	}{
		"a release":                           {true, []call{promote, discard, ok(model.Deploy, 1), approve, started(2), ok(model.Deploy, 3)}},
		"an approval of the edited version":   {true, []call{promote, approve, ok(model.Edit, 2), ok(model.Approve, 2), started(1)}},
		"an unknown approval that happened":   {true, []call{promote, unknown, started(1)}},
		"an unknown approval that did not":    {true, []call{promote, unknown, ok(model.Deploy, 1)}},
		"hidden by a discard":                 {true, []call{discard, refused(model.Look, fault.NotFound), refused(model.Promote, fault.InvalidTransition)}},
		"a read after the discard":            {false, []call{discard, ok(model.Look, 1)}},
		"a promotion after the discard":       {false, []call{discard, promote}},
		"a discard hides a promoted object":   {false, []call{promote, discard, refused(model.Look, fault.NotFound)}},
		"two winners of a move":               {false, []call{promote, approve, ok(model.Approve, 2)}},
		"a start after an edit":               {false, []call{promote, approve, ok(model.Edit, 2), started(1)}},
		"two deployments run":                 {false, []call{promote, approve, started(1), started(2)}},
		"an approved version that is blocked": {false, []call{promote, approve, ok(model.Deploy, 1)}},
		"a gap in the numbers":                {false, []call{promote, ok(model.Deploy, 2)}},
	} {
		for i := range row.calls {
			c := &row.calls[i]
			c.Client, c.Call, c.Return = i, int64(2*i), int64(2*i+1)
			if c.Outcome == history.Unknown {
				c.Return = history.Never
			}
		}
		if got := model.Check(model.Draft(), row.calls, time.Minute); got.Holds() != row.valid {
			t.Errorf("%s: the verdict is %s", name, got.Result)
		}
	}
}
