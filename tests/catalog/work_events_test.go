package catalog_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/notifications"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/size"
)

// deliveryReport returns a report that gives the numbered events of a webhook one result.
func (w *workStore) deliveryReport(hook string, numbers []int, result string) webhook.ReportInput {
	w.t.Helper()
	part := webhook.Part{ID: urn.ID(w.names[hook])}
	w.inspect(func(v state.View) {
		p, _ := webhook.ProgressOf(v, part.ID)
		part.Reported, part.Reset = p.Reported, p.Reset
	})
	for _, n := range numbers {
		part.Outcomes = append(part.Outcomes, webhook.Outcome{EventID: urn.ID(fmt.Sprintf("evt_01890a5d0c1e7000a000%012x", n)), Result: result})
	}
	return webhook.ReportInput{Parts: []webhook.Part{part}}
}

func (w *workStore) reportDeliveries(hook string, n int, result string) {
	w.t.Helper()
	for numbers := range slices.Chunk(serials(n), 200) {
		w.System(webhook.Report.Operation, w.deliveryReport(hook, numbers, result))
	}
}

func undeliveredTo(hook string) func(w *workStore) {
	return func(w *workStore) { w.reportDeliveries(hook, webhook.KeptUndelivered, webhook.Suppressed) }
}

func trimmedDeliveries(w *workStore) {
	undeliveredTo("hook")(w)
	w.measureInput(webhook.Report.Operation, w.deliveryReport("hook", []int{webhook.KeptUndelivered + 1}, webhook.Suppressed))
}

func skippedRetries(w *workStore) {
	w.reportDeliveries("hook", size.Of(400, webhook.MaxRetries), webhook.Deferred)
	w.measure(`alice webhook.resume {"id":"$hook","from":"now"}`)
}

func expiredEvents(w *workStore) {
	w.repeat(size.Of(100, deadline.MaxRun), `alice event.emit {"type":"custom.old","scope_id":"$team"}`)
	w.Clock.Advance(100 * 24 * time.Hour)
	w.measureInput(deadline.Run.Operation, deadline.RunInput{Keys: w.Due()})
}

// teamViewers adds principals to the scope of the seed, and returns them.
func (w *workStore) teamViewers(n int) []string {
	w.t.Helper()
	w.do("%s", trustAll)
	ids := w.repeat(n, `root principal.create {"id":"viewer#","kind":"user"}`)
	w.repeat(n, `alice scope.add_member {"id":"$team","principal_id":"viewer#","role":"viewer"}`)
	return ids
}

func namedRecipients(w *workStore) {
	w.measure(`alice notification_rule.create {"event_types":["custom.*"],"scope_id":"$team","recipients":{"principals":%s}}`, listOf(w.teamViewers(100), "%q"))
}

// notificationInput returns the input that commits matches for the event of the scenario.
func (w *workStore) notificationInput(matches []notifications.Match) notifications.CreateManyInput {
	w.t.Helper()
	in := notifications.CreateManyInput{Matches: matches}
	w.inspect(func(v state.View) {
		in.From, _ = notifications.PositionOf(v)
		in.To.Position = audit.End(v)
		event := urn.ID(w.names["evt"])
		sequence, _ := events.SequenceOf(v, event)
		for i := range matches {
			matches[i].EventID, matches[i].Sequence = event, sequence
		}
	})
	return in
}

func manyRecipients(w *workStore) {
	m := notifications.Match{RuleID: urn.ID(w.names["nrl"])}
	for _, id := range w.teamViewers(size.Of(100, notifications.MaxCreate)) {
		m.Recipients = append(m.Recipients, notifications.Recipient{ID: urn.ID(id)})
	}
	w.measureInput(notifications.CreateMany.Operation, w.notificationInput([]notifications.Match{m}))
}

// notifyInTopics gives alice one unread notification in each of the topics t1, t2 and so on.
func (w *workStore) notifyInTopics(n int) {
	w.t.Helper()
	for numbers := range slices.Chunk(serials(n), notifications.MaxCreate) {
		var matches []notifications.Match
		for _, number := range numbers {
			topic := "t" + strconv.Itoa(number)
			matches = append(matches, notifications.Match{BuiltIn: topic, Topic: topic, Recipients: []notifications.Recipient{{ID: "alice"}}})
		}
		w.System(notifications.CreateMany.Operation, w.notificationInput(matches))
	}
}

func readAbsentTopic(w *workStore) {
	w.notifyInTopics(many)
	w.measure(`alice notification.read_all {"topic":"absent"}`)
}

func TestReadAllIsBounded(t *testing.T) {
	t.Parallel()
	const counted, marks = 10_000, 200
	seed, all := scenarios(t)
	w := newWorkBase(t, seed).open(t, all["notification.read_all"])
	w.notifyInTopics(counted + 100)
	// The topic is the last in the order of the counts, and still gets its mark.
	if out := w.do(`alice notification.read_all {"topic":"t9999"}`); string(out) != `{"read":0,"unread":10000}` {
		t.Errorf("read_all returned %s", out)
	}
	var page notifications.InboxPage
	if err := op.Unmarshal(w.do(`alice notification.list {"topic":"t9999"}`), &page); err != nil || len(page.Items) != 1 || page.Items[0].Status != notifications.StatusRead {
		t.Errorf("the topic has %+v, %v", page.Items, err)
	}
	if !size.Of(false, true) {
		return
	}
	var err error
	calls := 0
	for ; err == nil && calls < 2*marks; calls++ {
		_, err = w.run(parse(`alice notification.read_all {"topic":"absent"}`), "")
	}
	if !fault.Is(err, fault.RateLimited) || calls < marks || !strings.Contains(err.Error(), "earlier calls") {
		t.Errorf("after %d calls: %v", calls, err)
	}
}
