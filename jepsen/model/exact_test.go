package model_test

import (
	"testing"

	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
)

type (
	asked  = history.Operation[model.RevisionInput, model.RevisionOutput]
	listed = history.Operation[model.ListInput, model.ListOutput]
)

// The rules find the wrong histories, and nothing in the right one.
func TestRevisionRules(t *testing.T) {
	wrote := func(revision, version uint64) asked {
		return asked{Input: model.RevisionInput{Object: "o", Write: true}, Outcome: history.OK, Output: model.RevisionOutput{Version: version}, Sent: history.Sent{Request: "r", Revision: revision}}
	}
	read := func(revision, version, at, least uint64, digest string) asked {
		return asked{
			Input: model.RevisionInput{Object: "o", At: at, Least: least}, Outcome: history.OK,
			Output: model.RevisionOutput{Version: version, Digest: digest}, Sent: history.Sent{Revision: revision},
		}
	}
	lost := wrote(20, 0)
	lost.Outcome = history.Unknown
	differ := wrote(40, 0)
	differ.Output.Differ = "two versions"
	good := []asked{wrote(10, 2), lost, wrote(30, 4), read(25, 3, 25, 0, "x"), read(25, 3, 25, 20, "x"), read(9, 1, 0, 0, "")}
	for _, row := range []struct {
		name string
		rule func([]asked) []string
		bad  asked
	}{
		{"a write that is lost", model.Counted, read(35, 3, 0, 0, "")},
		{"a write that is seen early", model.Counted, read(9, 2, 0, 0, "")},
		{"a write that is doubled", model.Counted, wrote(50, 6)},
		{"a revision that was not waited for", model.Reached, read(25, 3, 0, 26, "")},
		{"another revision than the one asked for", model.Reached, read(26, 3, 25, 0, "x")},
		{"another past", model.SamePast, read(25, 3, 25, 0, "y")},
		{"replies that differ", model.Agree, differ},
	} {
		t.Run(row.name, func(t *testing.T) {
			if wrong := row.rule(good); len(wrong) != 0 {
				t.Errorf("in the right history: %v", wrong)
			}
			if wrong := row.rule(append(good[:len(good):len(good)], row.bad)); len(wrong) == 0 {
				t.Error("it is not noticed")
			}
		})
	}
}

// Without an audit trail, a write with unknown outcome may or may not have taken effect.
func TestCountedWithAnUnresolvedWrite(t *testing.T) {
	write := asked{Call: 10, Return: history.Never, Input: model.RevisionInput{Object: "o", Write: true}, Outcome: history.Unknown}
	for _, row := range []struct {
		object  string
		at      int64
		version uint64
		valid   bool
	}{{"o", 20, 1, true}, {"o", 20, 2, true}, {"o", 20, 3, false}, {"o", 5, 2, false}, {"other", 20, 2, false}} {
		read := asked{
			Call: row.at, Return: row.at + 1, Input: model.RevisionInput{Object: row.object}, Outcome: history.OK,
			Output: model.RevisionOutput{Version: row.version}, Sent: history.Sent{Revision: 7},
		}
		if wrong := model.Counted([]asked{write, read}); (len(wrong) == 0) != row.valid {
			t.Errorf("%+v: got the violations %v", row, wrong)
		}
	}
}

func TestComplete(t *testing.T) {
	call := func(step model.ListStep, value string, from, to int64, outcome history.Outcome) listed {
		return listed{Call: from, Return: to, Input: model.ListInput{List: "l", Step: step, Value: value}, Outcome: outcome}
	}
	list := func(from, to int64, values ...string) listed {
		o := call(model.List, "", from, to, history.OK)
		o.Output.Values = values
		return o
	}
	late := call(model.Create, "late", 15, history.Never, history.Unknown)
	found := call(model.Create, "found", 15, 18, history.Unknown)
	found.Sent = history.Sent{Request: "r", Revision: 7}
	good := []listed{
		call(model.Create, "a", 1, 2, history.OK), call(model.Create, "b", 3, 4, history.OK), call(model.Create, "no", 3, 4, history.Nothing), late, found,
		call(model.Delete, "b", 25, 35, history.OK),
		list(5, 6, "a", "b"), list(20, 22, "a", "b", "found"), list(24, 40, "a", "found", "late"), list(24, 40, "b", "a", "found"), list(41, 42, "a", "found", "late"),
	}
	if wrong := model.Complete(good); len(wrong) != 0 {
		t.Errorf("in the right history: %v", wrong)
	}
	for name, bad := range map[string]listed{
		"misses what was there":            list(5, 6, "a"),
		"shows twice":                      list(5, 6, "a", "b", "a"),
		"shows what was deleted":           list(41, 42, "a", "b", "found"),
		"shows what was never created":     list(5, 6, "a", "b", "x"),
		"shows what did not happen":        list(5, 6, "a", "b", "no"),
		"shows what was created later":     list(5, 6, "a", "b", "found"),
		"misses what the trail found":      list(41, 42, "a"),
		"misses what only was to be ended": list(20, 22, "a", "found"),
	} {
		if wrong := model.Complete(append(good[:len(good):len(good)], bad)); len(wrong) == 0 {
			t.Errorf("a list that %s is not noticed", name)
		}
	}
}

func TestTraces(t *testing.T) {
	type traced = history.Operation[model.TraceInput, model.TraceOutput]
	update := func(from, to int64, outcome history.Outcome) traced {
		return traced{Call: from, Return: to, Input: model.TraceInput{Object: "o", Leaves: []string{"update o"}}, Outcome: outcome, Sent: history.Sent{Ended: outcome}}
	}
	denied := func(from, to int64, outcome, ended history.Outcome) traced {
		return traced{Call: from, Return: to, Input: model.TraceInput{Object: "o", Denied: "update o"}, Outcome: outcome, Sent: history.Sent{Ended: ended}}
	}
	look := func(from, to int64, entries ...string) traced {
		return traced{Call: from, Return: to, Input: model.TraceInput{Object: "o", Look: true}, Outcome: history.OK, Output: model.TraceOutput{Entries: entries}}
	}
	raw := func(digest string) traced {
		return traced{Input: model.TraceInput{Sequence: 7}, Outcome: history.OK, Output: model.TraceOutput{Digest: digest}}
	}
	good := []traced{
		update(1, 2, history.OK), look(3, 4, "a"), denied(5, 6, history.Refused, history.Refused), update(7, 8, history.Refused), update(9, 20, history.OK),
		look(10, 12, "a", "b"), look(10, 12, "a", "b", "c"), denied(21, history.Never, history.Nothing, history.Unknown),
		look(30, 31, "a", "b", "c"), look(30, 31, "a", "b", "c", "d"), raw("x"), raw("x"),
	}
	rules := func(ops []traced) []string { return append(model.OneTrail(ops), model.Traced(ops)...) }
	if wrong := rules(good); len(wrong) != 0 {
		t.Errorf("in the right history: %v", wrong)
	}
	for name, bad := range map[string]traced{
		"misses what was acknowledged": look(3, 4),
		"has what had not begun":       look(3, 4, "a", "b"),
		"is another one":               look(30, 31, "a", "x", "c"),
		"has other bytes":              raw("y"),
	} {
		if wrong := rules(append(good[:len(good):len(good)], bad)); len(wrong) == 0 {
			t.Errorf("a trail that %s is not noticed", name)
		}
	}
}
