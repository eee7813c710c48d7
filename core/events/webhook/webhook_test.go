package webhook_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/outbound"
)

const url = "https://app.example/hooks"

func TestRejectedInput(t *testing.T) {
	s := testkit.New(t)
	s.Configure(func(c *gateway.Config) { op.Provide[outbox.Destinations](c.Services, outbound.Config{}) })
	header := func(name, value string) webhook.CreateInput {
		return webhook.CreateInput{URL: url, HeadersInput: webhook.HeadersInput{Headers: map[string]string{name: value, "a": "b"}}}
	}
	for pointer, inputs := range map[string][]webhook.CreateInput{
		"/url":           {{URL: "http://app.example/"}, {URL: "https://user:pw@app.example/"}, {URL: "https://app.example:0/"}, {URL: "https://127.0.0.1/"}, {URL: " "}},
		"/event_types/1": {{URL: url, EventTypes: []string{"object.*", "object.update"}}},
		"/headers": {
			header("Webhook-Id", "1"), header("host", "a"), header("Content-Type", "a"), header("A", "twice"), header("x y", "a"),
			header("x", "a\r\nb: c"), header("x", strings.Repeat("a", 1025)),
		},
	} {
		for _, in := range inputs {
			_, err := webhook.Create.Call(t.Context(), s.Admin(), in)
			if f, ok := fault.Of(err); !ok || f.Status() != 422 || f.Items[0].Pointer != pointer {
				t.Errorf("%+v: %v, want 422 at %s", in, err, pointer)
			}
		}
	}
}

func TestLimitPerOwner(t *testing.T) {
	s := testkit.New(t)
	scope, err := tenancy.Create.Call(t.Context(), s.Admin(), tenancy.CreateInput{Name: "old"})
	first, created := webhook.Create.Call(t.Context(), s.Admin(), webhook.CreateInput{URL: url, ScopeID: scope.ID})
	_, archived := s.Admin().Run(t.Context(), &op.Call{Op: "scope.archive", Input: fmt.Appendf(nil, `{"id":%q}`, scope.ID)})
	if err := cmp.Or(err, created, archived); err != nil {
		t.Fatal(err)
	}
	for n := 2; n <= 101; n++ {
		if _, err := webhook.Create.Call(t.Context(), s.Admin(), webhook.CreateInput{URL: url}); fault.Is(err, fault.LimitExceeded) != (n > 100) {
			t.Fatalf("webhook %d: %v", n, err)
		}
	}
	_, archived = webhook.Archive.Call(t.Context(), s.Admin(), webhook.GetInput{ID: first.ID})
	_, created = webhook.Create.Call(t.Context(), s.Admin(), webhook.CreateInput{URL: url})
	if err := cmp.Or(archived, created); err != nil {
		t.Errorf("in place of the webhook of an archived scope: %v", err)
	}
}

func TestUpdateKeepsAbsentMembers(t *testing.T) {
	s := testkit.New(t)
	headers := webhook.HeadersInput{Headers: map[string]string{"a": "b"}}
	h, err := webhook.Create.Call(t.Context(), s.Admin(), webhook.CreateInput{URL: url + "\r\n", EventTypes: []string{"object.*"}, HeadersInput: headers})
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range [][2]string{{`"name":""`, "1 [object.*] 1"}, {`"event_types":null`, "2 [] 1"}, {`"headers":{}`, "3 [] 0"}} {
		_, failed := s.Admin().Run(t.Context(), &op.Call{Op: webhook.Update.Name, Input: fmt.Appendf(nil, `{"id":%q,%s}`, h.ID, step[0])})
		w, err := webhook.Get.Call(t.Context(), s.Admin(), webhook.GetInput{ID: h.ID})
		if got := fmt.Sprint(w.Version, w.EventTypes, len(w.Headers)); cmp.Or(failed, err) != nil || got != step[1] || w.URL != url {
			t.Errorf("%s: %s %q, want %s (%v)", step[0], got, w.URL, step[1], cmp.Or(failed, err))
		}
	}
}

func TestReports(t *testing.T) {
	s := testkit.New(t)
	h, err := webhook.Create.Call(t.Context(), s.Admin(), webhook.CreateInput{URL: url})
	if err != nil {
		t.Fatal(err)
	}
	var p *webhook.Progress
	var rows []int // their attempts
	report := func(part webhook.Part) {
		part.ID, rows = h.ID, nil
		s.System(webhook.Report.Operation, webhook.ReportInput{Parts: []webhook.Part{part}})
		_ = s.Look(func(v state.View) error {
			p, _ = webhook.ProgressOf(v, h.ID)
			outbox.Each(v, outbox.Webhook, string(h.ID), outbox.Waiting, func(r *outbox.Row) bool {
				rows = append(rows, r.Attempt)
				return true
			})
			return nil
		})
	}
	event := func(n int) urn.ID { return urn.ID(fmt.Sprintf("evt_01890a5d0c1e7000a%015x", n)) }
	report(webhook.Part{})
	failure := webhook.Part{Reported: p.Reported, Outcomes: []webhook.Outcome{{EventID: event(0), Result: webhook.Failed, Attempt: &webhook.Attempt{StartedAt: 1}}}}
	report(failure)
	report(failure) // as from a deposed leader
	for i := range 3 {
		part := webhook.Part{Reported: p.Reported}
		for n := range 2000 {
			part.Outcomes = append(part.Outcomes, webhook.Outcome{EventID: event(1 + 2000*i + n), Result: webhook.Suppressed})
		}
		report(part)
	}
	if !slices.Equal(rows, []int{1}) || p.Undelivered != 4500 {
		t.Errorf("rows with the attempts %v and %d undelivered events, want [1] and 4500", rows, p.Undelivered)
	}
}

func TestManyRetriesCanEnd(t *testing.T) {
	for _, verb := range []string{`webhook.archive {"id":%q}`, `webhook.resume {"id":%q,"from":"now"}`} {
		name, input, _ := strings.Cut(verb, " ")
		t.Run(name, func(t *testing.T) { endManyRetries(t, name, input) })
	}
}

func endManyRetries(t *testing.T, name, input string) {
	t.Helper()
	s := testkit.New(t)
	h, err := webhook.Create.Call(t.Context(), s.Admin(), webhook.CreateInput{URL: url})
	if err != nil {
		t.Fatal(err)
	}
	count := func() (reported uint64, waiting int) {
		_ = s.Look(func(v state.View) error {
			if p, ok := webhook.ProgressOf(v, h.ID); ok {
				reported = p.Reported
			}
			waiting = outbox.QueueOf(v, outbox.Webhook, string(h.ID)).Waiting
			return nil
		})
		return reported, waiting
	}
	for i := range 6 {
		part := webhook.Part{ID: h.ID}
		part.Reported, _ = count()
		for n := range 250 {
			event := urn.ID(fmt.Sprintf("evt_01890a5d0c1e7000a%015x", 250*i+n))
			part.Outcomes = append(part.Outcomes, webhook.Outcome{EventID: event, Result: webhook.Failed, Attempt: &webhook.Attempt{StartedAt: 1}})
		}
		s.System(webhook.Report.Operation, webhook.ReportInput{Parts: []webhook.Part{part}})
	}
	_, before := count()
	if _, err := s.Admin().Run(t.Context(), &op.Call{Op: name, Input: fmt.Appendf(nil, input, h.ID)}); err != nil {
		t.Fatal(err)
	}
	for range 8 {
		s.RunDeadlines("")
	}
	if _, after := count(); before != 1500 || after != 0 {
		t.Errorf("%d retries before and %d after, want 1500 and 0", before, after)
	}
}

func TestNextProbe(t *testing.T) {
	h, now := webhook.Health{UnreachableSince: 7}, state.Time(7)
	for _, seconds := range []state.Time{10, 20, 40, 80, 160, 300, 300} {
		next := h.NextProbe(now)
		if next-now != seconds*1e6 || h.NextProbe(next-1) != next {
			t.Errorf("the pause is %d µs, want %d s", next-now, seconds)
		}
		now = next
	}
}
