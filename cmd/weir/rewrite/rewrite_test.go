package rewrite_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/orgstore"
	"github.com/weir-store/weir/tests/testkit"
)

const (
	increment = ".n += 1"
	zero      = `{"n":0}`
	one       = `{"n":1}`
)

type runCall = func() (*op.Reply, error)

func TestRewriteAndUndo(t *testing.T) {
	for _, store := range []*testkit.Solo{testkit.New(t), testkit.NewSealed(t)} {
		w := worldOf(t, store)
		w.counters(w.Ann, 130)
		w.counters(w.Bob, 120)

		w.summary(w.Ann, 0, "--jq", `.`).expect(t, 0, 130, nil)
		_, messages := w.weir(w.Ann, 4, "--jq", increment, "--all-data")
		expectText(t, messages, "data.read")

		s := w.summary(w.Admin(), 0, "--jq", increment, "--all-data", "--reason", "count")
		s.expect(t, 250, 0, nil)
		w.expectTally(map[string]int{one: 250})

		w.Call(w.Admin(), "rollback.create", `{"request_id":%q,"all_data":true}`, s.RequestID)
		w.expectTally(map[string]int{zero: 250})
	}
}

func TestMissingPermissionStopsTheRewrite(t *testing.T) {
	w := newWorld(t)
	w.counters(w.Ann, 3)
	w.Call(w.Admin(), "principal.forbid", `{"id":"root","permission":"data.write"}`)

	calls := &onBatch{Runner: w.Admin()}
	if s := w.summary(calls, 4, "--jq", increment, "--all-data"); s.Complete || calls.batches != 1 {
		t.Errorf("got %+v after %d batches, want an incomplete rewrite after one", s, calls.batches)
	}
}

func TestDryRunWithoutThePermissionToWrite(t *testing.T) {
	w := newWorld(t)
	w.counters(w.Ann, 50)
	w.Call(w.Admin(), "principal.forbid", `{"id":"root","permission":"data.write"}`)

	s := w.summary(w.Admin(), 0, "--jq", increment, "--all-data", "--dry-run")
	s.expect(t, 50, 0, nil)
	expectText(t, fmt.Sprint(s.Warnings), "no guard has checked them")
}

func TestConcurrentWritesAreKept(t *testing.T) {
	w := newWorld(t)
	ids := w.counters(w.Ann, 5)
	overtaken := &onBatch{Runner: w.Ann, handle: func(n int, _ *op.Call, run runCall) (*op.Reply, error) {
		if n == 1 {
			w.Call(w.Ann, "object.patch", `{"id":%q,"patch":{"n":5,"mine":true}}`, ids[1])
			w.Call(w.Ann, "object.patch", `{"id":%q,"patch":{"n":50}}`, ids[2])
			w.Call(w.Ann, "object.delete", `{"id":%q}`, ids[3])
		}
		return run()
	}}

	s := w.summary(overtaken, 0, "--jq", increment, "--filter", "data.n = 0 OR data.n = 5")
	s.expect(t, 3, 0, nil)
	testkit.EqualText(t, fmt.Sprint(s.NoLongerSelected), "2")
	w.expect(one, `{"mine":true,"n":6}`, `{"n":50}`, one)
}

func TestConflictBesideADeniedObject(t *testing.T) {
	w := newWorld(t)
	ids := w.counters(w.Ann, 2)
	w.rule("access", `{"action":"read"}`, "object", ids[0])
	overtaken := &onBatch{Runner: w.Admin(), handle: func(n int, _ *op.Call, run runCall) (*op.Reply, error) {
		if n == 1 {
			w.Call(w.Ann, "object.patch", `{"id":%q,"patch":{"n":5}}`, ids[1])
		}
		return run()
	}}

	s := w.summary(overtaken, 1, "--jq", increment, "--all-data", "--filter", "data.n = 0 OR data.n = 5")
	s.expect(t, 1, 0, map[string]int{"read-denied": 1})
	w.expect(`{"n":6}`)
}

func TestObjectThatAlwaysConflictsIsSkipped(t *testing.T) {
	w := newWorld(t)
	ids := w.counters(w.Ann, 2)
	overtaken := &onBatch{Runner: w.Ann, handle: func(_ int, _ *op.Call, run runCall) (*op.Reply, error) {
		w.Call(w.Ann, "object.patch", `{"id":%q,"patch":{}}`, ids[0])
		return run()
	}}

	w.summary(overtaken, 1, "--jq", increment).expect(t, 1, 0, map[string]int{"version-conflict": 1})
	w.expect(zero, one)
}

// The client repeats a call whose reply is lost. Here the repeat is refused, and the first attempt arrives after it.
func TestLateAttemptIsNotRepeated(t *testing.T) {
	w := newWorld(t)
	w.counters(w.Ann, 3)
	late := &onBatch{Runner: w.Ann, handle: func(n int, _ *op.Call, run runCall) (*op.Reply, error) {
		reply, err := run()
		if n == 1 {
			return nil, fault.New(fault.LimitExceeded, "too much work").With("earlier_attempt", "unknown")
		}
		return reply, err
	}}

	w.summary(late, 0, "--jq", increment).expect(t, 3, 0, nil)
	w.expect(one, one, one)
}

func TestResume(t *testing.T) {
	w := newWorld(t)
	w.counters(w.Ann, 450)
	args := []string{"--jq", increment, "--all-data", "--parallel", "1", "-o", "json"}

	ctx, interrupt := context.WithCancel(t.Context())
	interrupted := &onBatch{Runner: w.Admin(), handle: func(_ int, _ *op.Call, run runCall) (*op.Reply, error) {
		interrupt()
		return run()
	}}
	out, messages := w.weirUntil(ctx, interrupted, 1, args...)
	first := w.parse(out)
	first.expect(t, 20, 0, nil)
	expectText(t, messages, "request "+first.RequestID, "not complete", "interrupted")

	args = append(args, "--resume", first.RequestID)
	w.weir(&onBatch{Runner: w.Admin(), handle: func(_ int, _ *op.Call, run runCall) (*op.Reply, error) {
		_, _ = run() // its reply is lost
		return nil, fault.New(fault.OutcomeUnknown, "no reply")
	}}, 6, args...)

	w.weir(w.Ann, 2, args...)

	s := w.summary(w.Admin(), 0, args...)
	if s.RequestID != first.RequestID || s.ChangedEarlier < 40 || s.Changed+s.ChangedEarlier != 450 {
		t.Errorf("the last run has %+v, want 450 objects under the request %s", s, first.RequestID)
	}
	w.expectTally(map[string]int{one: 450})
}

// A batch of the interrupted run takes effect while the resumed one is at work.
func TestResumeMeetsALateBatch(t *testing.T) {
	for _, lateBatch := range []int{0, 24} {
		w := newWorld(t)
		w.counters(w.Ann, 500)
		args := []string{"--jq", increment, "--parallel", "1"}

		var withheld []op.Call
		id := w.summary(&onBatch{Runner: w.Ann, handle: func(_ int, call *op.Call, _ runCall) (*op.Reply, error) {
			withheld = append(withheld, *call)
			return &op.Reply{}, nil
		}}, 0, args...).RequestID

		s := w.summary(&onBatch{Runner: w.Ann, handle: func(n int, _ *op.Call, run runCall) (*op.Reply, error) {
			if n == 1 {
				if _, err := w.Ann.Run(t.Context(), &withheld[lateBatch]); err != nil {
					t.Error(err)
				}
			}
			return run()
		}}, 0, append(args, "--resume", id)...)

		testkit.EqualText(t, fmt.Sprint(s.Changed, s.ChangedEarlier), "480 20")
		w.expectTally(map[string]int{one: 500})
	}
}

func TestRewriteInABranch(t *testing.T) {
	w := newWorld(t)
	w.create(w.Private, zero, `{"n":"text"}`)
	branch := w.NewID(w.Private, "environment.create", `{"name":"try","branch":true}`)
	inBranch := remote.Adjusting(w.Private, func(call *op.Call) { call.Trace.EnvironmentID = urn.ID(branch) })

	dry := w.summary(w.Private, 1, "--branch", branch, "--jq", increment, "--dry-run")
	dry.expect(t, 1, 0, map[string]int{"transform-failed": 1})

	id := w.summary(w.Private, 1, "--branch", branch, "--jq", increment).RequestID
	w.weir(w.Private, 2, "--jq", increment, "--resume", id)
	s := w.summary(w.Private, 0, "--branch", branch, "--jq", `.n = (.n | numbers // 0) + 1`, "--resume", id)

	testkit.EqualText(t, fmt.Sprint(s.Changed, s.ChangedEarlier), "1 1")
	testkit.EqualText(t, strings.Join(w.notes(inBranch, false), " "), one+" "+one)
	w.expect(zero, `{"n":"text"}`)
}

func (w *world) rule(kind, conditions, targetType string, target any) {
	w.t.Helper()
	w.Call(w.Admin(), "rule.create", `{"name":"r","rule_type":%q,"effect":"deny","conditions":%s,`+
		`"targets":[{"target_type":%q,"target_id":%q}]}`, kind, conditions, targetType, target)
}

func TestHiddenPathsAreSkipped(t *testing.T) {
	w := newWorld(t)
	w.Call(w.Ann, "object.create", `{"type":"note","data":{"n":0,"pin":"1"},"scope_id":%q,"level":"write"}`, w.Org)
	w.create(w.Bob, `{"n":0,"pin":"2"}`)
	w.rule("redaction", `{"redactions":{"data.pin":{}}}`, "object_type", "note")

	w.summary(w.Bob, 1, "--jq", ".copy = .pin").expect(t, 1, 0, map[string]int{"hidden-paths": 1})
	w.expect(`{"n":0,"pin":"1"}`, `{"copy":"2","n":0,"pin":"2"}`)

	s := w.summary(w.Bob, 0, "--jq", ".", "--filter", "data.n = 0 AND data.pin IS NOT NULL")
	s.expect(t, 0, 1, nil)
	expectText(t, fmt.Sprint(s.Warnings), "hides data.pin from you")
}

func TestRefusedObjectsDoNotStopOthers(t *testing.T) {
	w := newWorld(t)
	ids := w.counters(w.Private, 30)
	w.create(w.Private, `{"n":7}`)
	w.Call(w.Admin(), "contract.set", `{"type":"note","schema":{"properties":{"n":{"maximum":7}}}}`)
	w.rule("access", `{"action":"update"}`, "object", ids[3])
	w.rule("access", `{"action":"read"}`, "object", ids[9])
	w.rule("rate_limit", `{"action":"update","rate_limit":{"max_count":1,"window_seconds":3600}}`, "object", ids[20])
	w.Call(w.Admin(), "object.patch", `{"id":%q,"patch":{},"all_data":true}`, ids[20])

	out, _ := w.weir(w.Admin(), 1, "--jq", increment, "--all-data")
	expectText(t, out, "27 changed, 0 unchanged, 4 skipped", "permission-denied: 1\n    "+string(ids[3]), "read-denied: 1",
		"rate-limited: 1\n    "+string(ids[20]), "validation-failed: 1", "--all-data\n")
}

func TestFrozenOrganizationCostsOneCallForEachObject(t *testing.T) {
	w := newWorld(t)
	carl := w.User(urn.ID(strings.Replace(string(orgstore.BobID), "usr_0", "usr_1", 1)))
	for range 40 {
		w.counters(w.Ann, 1)
		w.counters(carl, 9)
	}
	w.Call(w.Admin(), "org.freeze", `{"id":%q}`, w.Org)

	calls := &onBatch{Runner: w.Admin()}
	s := w.summary(calls, 1, "--jq", increment, "--all-data", "--parallel", "1")
	s.expect(t, 360, 0, map[string]int{"scope-frozen": 40})
	if calls.items > 600 || calls.batches > 55 {
		t.Errorf("the rewrite has sent %d patches in %d batches, want at most 600 in 55", calls.items, calls.batches)
	}
}

func TestFindingsOfTheFilterArePrintedOnce(t *testing.T) {
	w := newWorld(t)
	w.Call(w.Admin(), "contract.set", `{"type":"note","schema":{"properties":{"n":{}}}}`)
	w.counters(w.Admin(), 1)

	_, got := w.weir(w.Admin(), 0, "--jq", ".n = 1", "--filter", "data.first IS NULL AND data.second IS NULL")
	if strings.Count(got, "warning:") != 2 || !strings.Contains(got, "data.second") {
		t.Errorf("the rewrite printed %q, want each of two findings once", got)
	}
}
