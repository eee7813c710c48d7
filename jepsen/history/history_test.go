package history_test

import (
	"context"
	"errors"
	"testing"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/jepsen/history"
)

type operation = history.Operation[int, int]

// What is nowhere written down did nothing; what is took effect before the
// first answer that knows of it.
func TestSettle(t *testing.T) {
	lost := func(request string, call int64) operation {
		return operation{Call: call, Return: history.Never, Outcome: history.Unknown, Sent: history.Sent{Request: request}}
	}
	answer := func(at int64, revision uint64) operation {
		return operation{Call: at - 5, Return: at, Outcome: history.OK, Sent: history.Sent{Revision: revision}}
	}
	ops := []operation{lost("never", 10), lost("early", 20), lost("late", 30), lost("", 40), answer(100, 7), answer(90, 5), answer(120, 9)}
	found := history.Settle(ops, func(request string) (uint64, bool) {
		at := map[string]uint64{"early": 6, "late": 10}[request]
		return at, at > 0
	})
	if found != 3 {
		t.Errorf("%d were looked for, want 3", found)
	}
	if ops[0].Outcome != history.Nothing {
		t.Errorf("what is nowhere is %s", ops[0].Outcome)
	}
	if ops[1].Return != 100 || ops[1].Outcome != history.Unknown {
		t.Errorf("what the answer at 100 knows of: %+v", ops[1])
	}
	if ops[2].Return != history.Never {
		t.Errorf("what no answer knows of returned at %d", ops[2].Return)
	}
	if ops[3].Outcome != history.Unknown || ops[3].Return != history.Never {
		t.Errorf("what has no request was changed: %+v", ops[3])
	}
}

func TestRecorderNotesTheCommand(t *testing.T) {
	r := history.NewRecorder[int, int]("test")
	r.Do(t.Context(), 1, 2, func(ctx context.Context) (int, error) {
		if id := history.Command(ctx, "object.create"); id != "jepsen-test-1" {
			t.Errorf("the request is %q", id)
		}
		history.Answered(ctx, true, 7, nil)
		history.Answered(ctx, true, 5, errors.New("broken off"))
		return 3, errors.New("broken off")
	})
	if history.Command(t.Context(), "object.create") != "" {
		t.Error("a call outside of an operation has a request id")
	}
	o := r.Operations()[0]
	want := history.Sent{Request: "jepsen-test-1", Command: "object.create", Ended: history.OK, Revision: 7}
	if o.Sent != want || o.Outcome != history.Unknown || o.Return != history.Never {
		t.Errorf("recorded %+v", o)
	}
}

// Account detects duplicates for each request, which the workloads that compare only totals rely on.
func TestAccount(t *testing.T) {
	done, again, denied := chain.Entry{Outcome: chain.OK, Revision: 7}, chain.Entry{Outcome: chain.OK, Revision: 8}, chain.Entry{Outcome: chain.Denied}
	for name, row := range map[string]struct {
		ended   history.Outcome
		entries []chain.Entry
		want    int
	}{
		"acknowledged":                     {history.OK, []chain.Entry{done, done}, 0},
		"rejected":                         {history.Refused, []chain.Entry{denied}, 0},
		"without effect":                   {history.Nothing, nil, 0},
		"unknown":                          {history.Unknown, []chain.Entry{done}, 0},
		"acknowledged and applied twice":   {history.OK, []chain.Entry{done, again}, 1},
		"unknown and applied twice":        {history.Unknown, []chain.Entry{done, again}, 1},
		"acknowledged at another revision": {history.OK, []chain.Entry{again}, 1},
		"acknowledged and lost":            {history.OK, nil, 1},
		"acknowledged and denied":          {history.OK, []chain.Entry{done, denied}, 1},
		"rejected and applied":             {history.Refused, []chain.Entry{done}, 1},
		"rejected twice":                   {history.Refused, []chain.Entry{denied, denied}, 1},
		"without effect and applied":       {history.Nothing, []chain.Entry{done}, 1},
	} {
		trail := &history.Trail{ByRequest: map[string][]chain.Entry{"r": row.entries}}
		ops := []operation{{Sent: history.Sent{Request: "r", Command: "object.create", Ended: row.ended, Revision: 7}}}
		if got := history.Account(trail, ops, 10); len(got) != row.want {
			t.Errorf("%s: got %q, want %d contradictions", name, got, row.want)
		}
	}
}
