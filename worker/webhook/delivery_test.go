package webhook

import (
	"bytes"
	"cmp"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/storage/rowcache"
	"github.com/weir-store/weir/tests/testkit"
)

func TestRequest(t *testing.T) {
	w := newWorld(t)
	thin := w.hook(w.alice, webhook.CreateInput{HeadersInput: webhook.HeadersInput{Headers: map[string]string{"Authorization": "Bearer sesame"}}})
	full := w.hook(w.alice, webhook.CreateInput{Payload: webhook.Full, Name: "h2"})
	note := w.create(w.alice)
	m := thin.next().answer(204)
	w.equal([]any{m.Type, m.TargetID, m.header.Get("Webhook-Id"), m.header.Get("Authorization"), len(m.Target), w.verifies(m, thin.Secret)},
		[]any{"object.created", note, m.ID, "Bearer sesame", 0, true})
	w.equal(bytes.Contains(full.next().answer(204).Target, []byte(`"draft"`)), true)

	must(w, w.alice, objects.Update.Call, objects.UpdateInput{ID: note, Data: fmt.Appendf(nil, `{"text":"%070000d"}`, 0)})
	m = full.next()
	w.equal([]any{m.Truncated, len(m.Target)}, "[true 0]")
	w.stop()
	for _, secret := range []string{"sesame", thin.Secret} {
		w.equal(bytes.Contains(bytes.Join(w.Entries, nil), []byte(secret)), false)
	}
}

func TestReportCountsForTheOwnerOfTheWebhook(t *testing.T) {
	t.Parallel()
	w := worldOver(t, testkit.New(t))
	causes := w.WatchCauses(webhook.Report.Name)
	h := w.hook(w.alice, webhook.CreateInput{})
	w.start()
	w.create(w.alice)
	h.await(h.next().answer(204), webhook.Delivered, 1)
	w.equal(slices.Contains(causes(), alice), true)
}

func TestRetry(t *testing.T) {
	w := newWorld(t)
	h, other := w.hook(w.alice, webhook.CreateInput{}), w.hook(w.alice, webhook.CreateInput{})
	w.create(w.alice)
	first := h.next()
	other.await(other.next().answer(204), webhook.Delivered, 1) // while the first receiver hangs
	h.await(first.answer(500), webhook.Waiting, 1)
	h.drained()
	w.Clock.Advance(11 * time.Second)
	again := h.next().answer(503)
	w.equal([]any{again.ID, again.header.Get("Webhook-Attempt")}, []any{first.ID, 2})
	h.await(first, webhook.Waiting, 2)
	w.Clock.Advance(35 * time.Second)
	h.drained()
	w.Clock.Advance(10 * time.Second)
	h.await(h.next().answer(200), webhook.Delivered, 3)
	w.Clock.Advance(24 * time.Hour)
	h.drained()
	w.equal(h.rows(), 0)
}

func TestRotation(t *testing.T) {
	w := newWorld(t)
	h := w.hook(w.alice, webhook.CreateInput{})
	secrets := []string{h.Secret}
	valid := func() (all []bool) {
		w.create(w.alice)
		m := h.next().answer(204)
		for _, s := range secrets {
			all = append(all, w.verifies(m, s))
		}
		return all
	}
	for _, want := range []string{"[true true]", "[false true true]"} {
		secrets = append(secrets, must(w, w.alice, webhook.RotateSecret.Call, webhook.RotateSecretInput{ID: h.ID}).Secret)
		w.equal(valid(), want)
	}
	w.Clock.Advance(24 * time.Hour)
	w.equal(valid(), "[false false true]")
}

func TestDeadDelivery(t *testing.T) {
	w := newWorld(t)
	h, from := w.hook(w.alice, webhook.CreateInput{}), timeOf(w.Now())
	w.create(w.alice)
	m := h.exhaust()
	last := h.list(webhook.Dead)[0].Attempts[9]
	w.equal([]any{last.Attempt, last.Status, last.Error, last.Answer}, "[10 400 status Bad Request]")
	w.equal([]any{h.get().Status, h.get().DeadDeliveries, h.get().LastDeadAt != 0, len(h.events(webhook.DeadType))}, "[active 1 true 1]")
	h.drained()

	must(w, w.alice, webhook.Redeliver.Call, webhook.RedeliverInput{ID: h.ID, EventID: m.ID})
	h.await(h.next().answer(410), webhook.Dead, 11)
	must(w, w.alice, webhook.Replay.Call, webhook.ReplayInput{ID: h.ID, From: from, Only: "failed"})
	h.await(h.next().answer(204), webhook.Delivered, 12)
	h.drained()
	w.equal(h.get().DeadDeliveries, 0)
	w.Verify()
}

func TestGone(t *testing.T) {
	w := newWorld(t)
	h := w.hook(w.alice, webhook.CreateInput{Ordering: webhook.PerTarget})
	note := w.create(w.alice)
	h.await(h.next().answer(410), webhook.Waiting, 1)
	w.equal([]any{h.get().Status, h.get().Reason}, "[disabled gone]")
	w.update(note)
	w.Clock.Advance(time.Hour)
	h.silent()
	must(w, w.alice, webhook.Update.Call, webhook.UpdateInput{ID: h.ID, URL: h.URL + "/new"})
	w.equal([]any{h.next().answer(204).Version, h.next().answer(204).Version}, "[1 2]")
	w.Verify()
}

func TestOwnerOfDisabledWebhookIsNotified(t *testing.T) {
	w := newWorld(t)
	const address, password = "ann@example.com", "Correct-Horse-7"
	registered := must(w, w.alice, auth.Register.Call, auth.RegisterInput{Email: address, Password: password})
	must(w, w.alice, auth.Verify.Call, auth.VerifyInput{Token: registered.Token})
	ann := w.As(must(w, w.alice, auth.Login.Call, auth.LoginInput{Identifier: address, Password: password}).AccessToken)
	h := w.hook(ann, webhook.CreateInput{})
	w.create(ann)
	w.create(ann)
	for _, m := range []*message{h.next(), h.next()} {
		h.await(m.answer(410), webhook.Waiting, 1)
	}
	mails := slices.DeleteFunc(must(w, w.Admin(), outbox.List.Call, outbox.ListInput{}).Items, func(r outbox.Row) bool {
		return !strings.HasPrefix(r.Reference, mail.WebhookDisabled)
	})
	notices := must(w, ann, events.List.Call, events.ListInput{Filter: events.Filter{Type: "webhook.disabled"}}).Items
	w.equal([]int{len(mails), len(notices)}, "[1 1]")
}

func TestRestore(t *testing.T) {
	w := newWorld(t)
	h := w.hook(w.alice, webhook.CreateInput{})
	w.stop()
	note := w.create(w.alice)
	w.System(audit.Begin.Operation, audit.BeginInput{Incarnation: 2, Backup: "daily", Digest: strings.Repeat("0", 64), Revision: w.Published()})
	w.start()
	must(w, w.Admin(), system.Resume.Call, system.PauseInput{})
	w.equal(h.next().answer(204).TargetID, note)
	h.drained()
	w.start()
	h.drained()
}

func TestOperatorRetriesSkippedRow(t *testing.T) {
	w := newWorld(t)
	h := w.hook(w.alice, webhook.CreateInput{})
	w.create(w.alice)
	h.await(h.next().answer(500), webhook.Waiting, 1)
	var row *outbox.Row
	w.equal(w.Look(func(v state.View) error {
		outbox.Each(v, outbox.Webhook, string(h.ID), outbox.Waiting, func(r *outbox.Row) bool { row = r; return false })
		return nil
	}), nil)
	w.System(outbox.Report.Operation, outbox.ReportInput{Outcomes: []outbox.Outcome{outbox.Outcome{Result: outbox.Restored}.Of(row)}})
	must(w, w.Admin(), outbox.Retry.Call, outbox.IDInput{ID: row.ID})
	h.await(h.next().answer(204), webhook.Delivered, 2)
}

// unreachable makes an endpoint unreachable with five events, and returns the oldest.
func (h *hook) unreachable() (oldest urn.ID) {
	for range unreachableAfter {
		h.w.create(h.owner)
		oldest = cmp.Or(oldest, h.await(h.next().answer(503), webhook.Waiting, 1).EventID)
	}
	h.w.equal(h.get().Status, webhook.Unreachable)
	return oldest
}

func TestOutageOfADay(t *testing.T) {
	w := newWorld(t)
	h := w.hook(w.alice, webhook.CreateInput{})
	oldest, entries := h.unreachable(), w.Length()
	const restarts, perRestart = 20, 10
	for range restarts {
		w.start()
		w.equal(h.next().answer(503).ID, oldest)
		for range perRestart {
			w.create(w.alice)
		}
		w.stop()
		w.Clock.Advance(24 * time.Hour / restarts)
	}
	w.equal([]int{h.rows(), w.Length() - entries}, []int{unreachableAfter, restarts * perRestart})
	h.always.Store(204)
	w.start()
	for arrived := map[urn.ID]bool{}; len(arrived) < unreachableAfter+restarts*perRestart; {
		arrived[h.next().ID] = true
	}
	h.drained()
	w.await(func() bool { return h.rows() == 0 && h.get().Status == webhook.Active })
}

// probe moves the clock until the next request arrives. It slows down, so that days do not pass on a busy machine.
func (h *hook) probe() *message {
	for step := 0; len(h.messages) == 0 && sleep.For(h.w.ctx, time.Millisecond<<(step/64)); step++ {
		h.w.Clock.Advance(time.Minute)
	}
	return h.next()
}

func TestRejectedEventDoesNotBlock(t *testing.T) {
	w := newWorld(t)
	h := w.hook(w.alice, webhook.CreateInput{})
	oldest, note, entries := h.unreachable(), w.create(w.alice), w.Length()
	for range 3 {
		w.equal(h.probe().answer(500).ID, oldest)
	}
	m := h.probe()
	w.equal([]any{m.TargetID, w.Length()}, []any{note, entries})
	h.await(m.answer(204), webhook.Delivered, 1)
	w.equal(h.get().Status, webhook.Active)
}

func TestDisabledAfterFiveDays(t *testing.T) {
	w := newWorld(t)
	h := w.hook(w.alice, webhook.CreateInput{})
	h.unreachable()
	w.Clock.Advance(5 * 24 * time.Hour)
	h.next().answer(503)
	w.await(func() bool { return h.get().Reason == webhook.Failing })
	must(w, w.alice, webhook.Resume.Call, webhook.ResumeInput{ID: h.ID, From: "now"})
	h.drained()
	w.equal(len(h.list(webhook.Dead)), unreachableAfter)
}

func TestOrderAndLimitOfRows(t *testing.T) {
	w := newWorld(t)
	h := w.hook(w.alice, webhook.CreateInput{Ordering: webhook.PerTarget})
	note := w.create(w.alice)
	w.update(note)
	h.next().answer(500)
	h.drained() // other targets continue
	w.stop()
	const versions = webhook.MaxRetries + 20
	for range versions - 2 {
		w.update(note)
	}
	w.start()
	w.await(func() bool { return h.rows() >= webhook.MaxRetries })
	h.silent()
	w.equal([]any{h.rows(), h.get().Reason}, []any{webhook.MaxRetries, webhook.TooManyRetries})
	w.config.ReportEvery = 50 * time.Millisecond
	w.start()
	w.Clock.Advance(time.Minute)
	for version := 1; version <= versions; version++ {
		w.equal(h.next().answer(204).Version, version)
	}
}

func TestPause(t *testing.T) {
	w := newWorld(t)
	h := w.hook(w.alice, webhook.CreateInput{})
	for _, from := range []string{"position", "now"} {
		must(w, w.alice, webhook.Pause.Call, h.id())
		note := w.create(w.alice)
		h.silent()
		must(w, w.alice, webhook.Resume.Call, webhook.ResumeInput{ID: h.ID, From: from})
		if from == "position" {
			w.equal(h.next().answer(204).TargetID, note)
		}
		h.drained()
	}
	for _, pending := range []string{"send", "skip"} {
		must(w, w.Admin(), system.Pause.Call, system.PauseInput{})
		note := w.create(w.alice)
		must(w, w.Admin(), system.Resume.Call, system.PauseInput{Pending: pending})
		if pending == "send" {
			w.equal(h.next().answer(204).TargetID, note)
		}
		h.drained()
	}
}

func TestReplay(t *testing.T) {
	w := newWorld(t)
	w.create(w.alice)
	bob, from, own := w.User("bob"), timeOf(w.Now()), map[urn.ID]bool{}
	for range 50 {
		own[w.create(w.alice)] = true
		w.create(bob)
	}
	h := w.hook(w.alice, webhook.CreateInput{})
	h.drained()
	in := webhook.ReplayInput{ID: h.ID, From: from, To: h.CreatedAt}
	must(w, w.alice, webhook.Replay.Call, in)
	_, err := webhook.Replay.Call(w.ctx, w.alice, in)
	w.equal(fault.Is(err, fault.PreconditionFailed), true)
	for range 50 {
		delete(own, h.next().answer(204).TargetID)
	}
	w.equal(len(own), 0)
	h.drained()
}

func TestArchiveAndRollback(t *testing.T) {
	w := newWorld(t)
	h := w.hook(w.alice, webhook.CreateInput{})
	w.create(w.alice)
	h.await(h.next().answer(500), webhook.Waiting, 1)
	before := strconv.FormatUint(w.Published(), 10)
	must(w, w.alice, webhook.Update.Call, webhook.UpdateInput{ID: h.ID, EventTypes: op.Put([]string{"scope.*"})})
	must(w, w.alice, webhook.Archive.Call, h.id())
	w.equal([]int{h.rows(), len(h.list(""))}, "[0 0]")
	w.create(w.alice)
	must(w, w.alice, temporal.Create.Call, temporal.CreateInput{Target: string(h.ID), At: before})
	h.drained()
	w.Verify()
}

// BenchmarkDelivery measures one delivery over TLS, including its receiver, with 50 endpoints.
func BenchmarkDelivery(b *testing.B) {
	const endpoints = 50
	w := worldOver(b, testkit.Bare(b, rowcache.New(memdb.New(), 64<<20, key.Hot)))
	var arrived sync.WaitGroup
	receiver := httptest.NewTLSServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { arrived.Done() }))
	b.Cleanup(receiver.Close)
	for range endpoints {
		must(w, w.alice, webhook.Create.Call, webhook.CreateInput{URL: receiver.URL, EventTypes: []string{"object.*"}})
	}
	for range b.N/endpoints + 1 {
		w.create(w.alice)
		arrived.Add(endpoints)
	}
	w.config.ReportEvery = 0
	b.ResetTimer()
	w.start()
	arrived.Wait()
}

// BenchmarkInvisibleEvent measures one event for one of 200 endpoints whose owners cannot see it.
func BenchmarkInvisibleEvent(b *testing.B) {
	const endpoints = 200
	w := worldOver(b, testkit.Bare(b, rowcache.New(memdb.New(), 64<<20, key.Hot)))
	var h *hook
	for n := range endpoints {
		h = w.hook(w.User(urn.ID("user"+strconv.Itoa(n))), webhook.CreateInput{})
	}
	for range b.N/endpoints + 1 {
		w.create(w.alice)
	}
	b.ResetTimer()
	w.start()
	h.drained()
}
