package webhook

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
)

// events returns the events of a type about the endpoint.
func (h *hook) events(name string) []events.Event {
	return must(h.w, h.owner, events.List.Call, events.ListInput{Filter: events.Filter{Type: name, TargetID: h.ID}}).Items
}

// exhaust rejects a delivery every eight hours until it is dead, which is after three days.
func (h *hook) exhaust() *message {
	for n := 1; n < 10; n++ {
		h.await(h.next().answer(400), webhook.Waiting, n)
		h.w.Clock.Advance(8 * time.Hour)
	}
	m := h.next().answer(400)
	h.await(m, webhook.Dead, 10)
	return m
}

func TestRejectedEventsLeaveEndpointActive(t *testing.T) {
	w := newWorld(t)
	h := w.hook(w.alice, webhook.CreateInput{})
	for _, status := range []int{400, 401, 403, 404, 413, 422} {
		w.create(w.alice)
		h.await(h.next().answer(status), webhook.Waiting, 1)
	}
	w.equal([]any{h.get().Status, h.get().FailingSince == 0}, "[active true]")
	h.drained()
}

func TestRejectedProbeEndsOutage(t *testing.T) {
	w := newWorld(t)
	h := w.hook(w.alice, webhook.CreateInput{})
	h.unreachable()
	h.await(h.probe().answer(400), webhook.Waiting, 2)
	w.equal(h.get().Status, webhook.Active)
}

func TestRefusedURLIsDisabledAfterFiveDays(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		statuses []int
		want     string
	}{
		"only refusals":   {[]int{404, 404, 401, 403, 405, 404}, webhook.Failing},
		"too few events":  {[]int{404, 404, 404, 404}, ""},
		"with a success":  {[]int{404, 204, 404, 404, 404, 404, 404}, ""},
		"rejected events": {[]int{400, 400, 400, 400, 400, 400}, ""},
	} {
		var h health
		for i, status := range c.statuses {
			a := &attempt{delivery: &delivery{}, number: 1, outcome: webhook.Outcome{Attempt: &webhook.Attempt{Status: status}}}
			if status == 204 {
				a.outcome.Result = webhook.Delivered
			}
			h.record(a, state.Day+disableAfter*state.Time(i)/state.Time(len(c.statuses)-1))
			if h.unreachable() {
				t.Errorf("%s: unreachable after request %d", name, i)
			}
		}
		if h.disable != c.want {
			t.Errorf("%s: disabled as %q, want %q", name, h.disable, c.want)
		}
	}
}

func TestManyRejectedEventsMakeRoom(t *testing.T) {
	t.Parallel()
	const room = webhook.MaxRetries - webhook.CrowdedRetries
	for name, c := range map[string]struct {
		status, attempts int
		succeeded        bool
		dead             int
	}{
		"first attempts":               {400, 1, false, 0},
		"second attempts":              {400, 2, false, room},
		"beside a success":             {400, 1, true, room},
		"refused URL":                  {404, 2, false, 0},
		"refused URL beside successes": {404, 1, true, room},
		"failures":                     {500, 2, true, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := worldOver(t, testkit.Bare(t, memdb.New()))
			h := &hook{w: w, owner: w.alice, WithSecret: must(w, w.alice, webhook.Create.Call, webhook.CreateInput{URL: "https://app.example"})}
			report := func(outcomes []webhook.Outcome) {
				p, _ := h.progress()
				if c.succeeded {
					p.Health.LastSuccessAt = timeOf(w.Now())
				}
				part := webhook.Part{ID: h.ID, Reported: p.Reported, Reset: p.Reset, Health: p.Health, Outcomes: outcomes}
				w.System(webhook.Report.Operation, webhook.ReportInput{Parts: []webhook.Part{part}})
			}
			report(nil)
			var all []webhook.Outcome
			for n := range webhook.MaxRetries {
				id := urn.ID(fmt.Sprintf("evt_01890a5d0c1e7000a%015d", n))
				all = append(all, webhook.Outcome{EventID: id, Result: webhook.Failed, Attempt: &webhook.Attempt{StartedAt: 1, Status: c.status}})
			}
			for some := range slices.Chunk(slices.Concat(all, all[:(c.attempts-1)*2*room]), 2*room) {
				report(some)
			}
			w.equal([]int{h.get().DeadDeliveries, h.rows()}, []int{c.dead, webhook.MaxRetries - c.dead})
		})
	}
}

func TestEventAboutDeadDeliveryCausesNoOther(t *testing.T) {
	w := newWorld(t)
	h := w.hook(w.alice, webhook.CreateInput{EventTypes: []string{"object.created", webhook.DeadType}})
	must(w, w.alice, webhook.Update.Call, webhook.UpdateInput{ID: h.ID, TargetTypes: op.Put([]string{})})
	w.create(w.alice)
	w.equal([]string{h.exhaust().Type, h.exhaust().Type}, []string{"object.created", webhook.DeadType})
	w.equal([]int{len(h.events(webhook.DeadType)), h.get().DeadDeliveries}, "[1 2]")
}

func TestReportOfManyDeadDeliveriesFits(t *testing.T) {
	t.Parallel()
	w := worldOver(t, testkit.Bare(t, memdb.New()))
	var queues []*queue
	for n := range 300 {
		h := must(w, w.User(urn.ID("user"+strconv.Itoa(n))), webhook.Create.Call, webhook.CreateInput{URL: "https://app.example"})
		queues = append(queues, &queue{id: h.ID})
	}
	for range 8 {
		w.equal(w.Look(func(v state.View) error {
			for _, q := range queues {
				*q = queue{id: q.id, live: cursor{deliveries: []*delivery{{event: &events.Example}}}}
				q.stored, _ = webhook.ProgressOf(v, q.id)
				q.conclude(q.live.deliveries[0], webhook.Outcome{Result: webhook.Failed, Attempt: &webhook.Attempt{StartedAt: 1}})
			}
			return nil
		}), nil)
		r := newReport(queues)
		queues = r.queues
		w.System(webhook.Report.Operation, r.in)
		w.Clock.Advance(12 * time.Hour)
	}
	all := must(w, w.Admin(), webhook.List.Call, webhook.ListInput{All: true})
	w.equal(all.Items[0].DeadDeliveries, 1)
}

// A report that is too large would fail again after each restart of the task, and so stop the webhooks of all tenants.
func TestReportsOfABurstOfFailuresFit(t *testing.T) {
	t.Parallel()
	w := worldOver(t, testkit.Bare(t, memdb.New()))
	h := &hook{w: w, owner: w.alice, WithSecret: must(w, w.alice, webhook.Create.Call, webhook.CreateInput{URL: "https://app.example"})}
	burst := func(first int, result string) {
		q := &queue{id: h.ID}
		for n := range webhook.MaxRetries {
			e := events.Example
			e.ID = urn.ID(fmt.Sprintf("evt_01890a5d0c1e7000a%015d", first+n))
			d := &delivery{event: &e, phase: finished, outcome: webhook.Outcome{EventID: e.ID, Result: result, Attempt: &webhook.Attempt{StartedAt: 1, Status: 400}}}
			if result == webhook.Delivered {
				d.row = &outbox.Row{}
			}
			q.retries = append(q.retries, d)
		}
		for q.news = true; q.news; q.reporting = false {
			q.stored, _ = h.progress()
			q.health.LastSuccessAt = timeOf(w.Now())
			w.System(webhook.Report.Operation, newReport([]*queue{q}).in)
		}
	}
	burst(0, webhook.Failed)
	w.equal(h.rows(), webhook.CrowdedRetries)
	for i := range 5 { // until the oldest dead deliveries are removed in the same reports
		burst((i+1)*webhook.MaxRetries, webhook.Failed)
	}
	burst(0, webhook.Delivered)
	w.equal(h.rows(), 0)
}

func TestDeadNotificationCausesEvent(t *testing.T) {
	w := newWorld(t)
	w.startNotifier()
	h, _, _, emit := w.notifying()
	emit()
	m := h.next().answer(400)
	h.await(m, webhook.Waiting, 1)
	w.Clock.Advance(72*time.Hour - time.Second)
	h.await(h.next().answer(400), webhook.Dead, 2)
	w.equal([]any{m.header.Get(events.HeaderHops), len(h.events(webhook.DeadType)), h.get().LastDeadAt != 0}, "[1 1 true]")
}

func TestFailuresBeyondBudgetWait(t *testing.T) {
	w := newWorld(t)
	limit := func(n int64) {
		must(w, w.Admin(), system.Configure.Call, system.ConfigureInput{TenantLimits: system.TenantLimits{FailedDeliveries: n}})
	}
	limit(6) // two at once
	h, healthy := w.hook(w.alice, webhook.CreateInput{}), w.hook(w.alice, webhook.CreateInput{})
	healthy.always.Store(204)
	for range 2 {
		w.create(w.alice)
		h.await(h.next().answer(400), webhook.Waiting, 1)
	}
	w.equal([]any{h.get().Reason, h.get().NextAttemptAt != 0}, []any{webhook.TooManyFailures, true})
	h.always.Store(400)
	for range 21 {
		w.create(w.alice)
	}
	for range 23 {
		healthy.next()
	}
	w.stop()
	w.equal([]any{h.rows(), len(h.messages) <= maxPerEndpoint}, "[2 true]")
	for len(h.messages) > 0 {
		h.next()
	}

	w.start()
	h.next()
	limit(1000)
	w.Clock.Advance(time.Second)
	w.await(func() bool { return h.rows() == 23 })
}

func TestSkipBacklogOfActiveWebhook(t *testing.T) {
	w := newWorld(t)
	h := w.hook(w.alice, webhook.CreateInput{Ordering: webhook.PerTarget})
	w.create(w.alice)
	h.await(h.next().answer(500), webhook.Waiting, 1)
	w.stop()
	w.create(w.alice)
	must(w, w.alice, webhook.Replay.Call, webhook.ReplayInput{ID: h.ID, From: h.CreatedAt})
	w.equal(must(w, w.alice, webhook.Resume.Call, webhook.ResumeInput{ID: h.ID, From: "now"}).Replay == nil, true)
	w.start()
	w.Clock.Advance(time.Hour)
	h.drained()
}

func TestSkipEndsRunningAttempt(t *testing.T) {
	w := newWorld(t)
	h := w.hook(w.alice, webhook.CreateInput{})
	w.create(w.alice)
	running := h.next()
	must(w, w.alice, webhook.Resume.Call, webhook.ResumeInput{ID: h.ID, From: "now"})
	running.answer(http.StatusInternalServerError)
	h.drained()
	w.equal(h.rows(), 0)
}

func TestCancelReplay(t *testing.T) {
	w := newWorld(t)
	note, from := w.create(w.alice), timeOf(w.Now())
	w.update(note)
	w.update(note)
	w.Clock.Advance(time.Second)
	other := w.create(w.alice)
	h := w.hook(w.alice, webhook.CreateInput{Ordering: webhook.PerTarget})
	must(w, w.alice, webhook.Replay.Call, webhook.ReplayInput{ID: h.ID, From: from - state.Second, To: from + state.Second/2})
	running := h.next()
	w.equal(must(w, w.alice, webhook.CancelReplay.Call, h.id()).Replay == nil, true)
	must(w, w.alice, webhook.Replay.Call, webhook.ReplayInput{ID: h.ID, From: from + state.Second/2})
	w.equal(h.next().answer(204).TargetID, other)
	h.await(running.answer(204), webhook.Delivered, 1)
	h.drained()
}
