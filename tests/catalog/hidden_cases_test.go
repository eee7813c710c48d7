package catalog_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/worker/mail"
	"github.com/weir-store/weir/worker/notify"
	"github.com/weir-store/weir/worker/outbound"
	"github.com/weir-store/weir/worker/secretscan"
	"github.com/weir-store/weir/worker/webhook"
)

// mailbox receives the e-mails about objects.
type mailbox chan string

// Send implements mail.Transport.
func (m mailbox) Send(_ context.Context, _ urn.ID, _ string, message []byte) error {
	if strings.Contains(string(message), "Subject: object.") {
		m <- strings.Join(slices.Sorted(strings.Lines(unstable.ReplaceAllString(string(message), "#"))), "") // headers have no order
	}
	return nil
}

// next returns the next delivery. The limit only ends a test that would hang.
func next(t *testing.T, deliveries <-chan string) string {
	t.Helper()
	select {
	case text := <-deliveries:
		return text
	case <-time.After(2 * time.Minute):
		t.Fatal("a delivery is missing")
		return ""
	}
}

// unstable matches what depends on the order in which tasks run: IDs, tokens, times and positions.
var unstable = regexp.MustCompile(`[\w.-]{32,}|Date: .*|20\d\d-[\w:.-]+|"(sequence|revision|unread)":"?\d+`)

// Webhooks, e-mails, notifications and the search for secrets run as tasks of the leader, with the rights of their receiver.
func TestHiddenValuesInDeliveries(t *testing.T) {
	size.Long(t)
	t.Parallel()
	const writes = 6
	both := twins(t, "scope", "editor")
	for _, w := range both {
		requests, mails := make(chan string, 100), make(mailbox, 100)
		receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			requests <- string(body)
		}))
		t.Cleanup(receiver.Close)
		w.names["hook"] = receiver.URL
		stream, err := w.runner("reader").Run(t.Context(), &op.Call{Op: "notification.stream", Input: op.JSON(`{}`)})
		if err != nil {
			t.Fatal(err)
		}
		for _, x := range w.section("deliveries") {
			w.must(x)
		}
		log := w.Config.Logger
		w.Lead(
			webhook.Task(webhook.Config{Store: w.Gateway, Log: log, Outbound: outbound.Config{Allow: []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")}}}),
			notify.Task(w.Gateway, new(notify.Totals), log), secretscan.Task(w.Gateway),
			mail.Task(w.Gateway, mails, mail.Template{From: "weir@example.com", PublicURL: "https://app.example/"}, log),
		)
		var sent, written []string
		for range writes {
			sent, written = append(sent, unstable.ReplaceAllString(next(t, requests), "#")), append(written, next(t, mails))
		}
		w.record("webhook", "", strings.Join(slices.Sorted(slices.Values(sent)), "\n"), false)
		w.record("e-mail", "", strings.Join(slices.Sorted(slices.Values(written)), "\n"), false)
		if text := w.answers[0].text; !strings.Contains(text, `"card":"********1111"`) {
			t.Errorf("the requests lack the content: %s", text)
		}
		w.record("notification.stream", "", unstable.ReplaceAllString(w.drain(stream.Feed, w.names["file"]), "#"), false)
		// Only the search in recent writes finds the visible secret, in a version that also has the guessed one.
		for seen := w.Published(); valueAt(t, w.must(parse(`reader secret.findings {"id":"$visible"}`)), "items") == "0"; seen++ {
			if err := w.WaitRevision(t.Context(), seen+1); err != nil {
				t.Fatal(err)
			}
		}
		w.names["ntf"] = member(t, w.must(parse(`reader notification.list {"topic":"general"}`)), "items.0.id")
		for _, line := range []string{`secret.findings {"id":"$guess"}`, `notification.list {"topic":"general"}`, `notification.get {"id":"$ntf"}`} {
			w.record(line, "", unstable.ReplaceAllString(string(w.must(parse("reader "+line))), "#"), false)
		}
	}
	wantEqual(t, both)
}

// A repeated call builds its reply again, when the rule of the scope does not apply to the caller any more.
func TestHiddenValuesInRepeatedCalls(t *testing.T) {
	t.Parallel()
	for _, loss := range []string{
		`una scope.remove_member {"id":"$scp","principal_id":"$ed"}`, `una scope.unproject {"id":"$scp","object_id":"$obj"}`,
		`una object.delete {"id":"$obj"}`, `reader scope.leave {"id":"$scp"}`,
	} {
		both := twins(t, "scope", "editor")
		for _, w := range both {
			for range 2 {
				for i, line := range []string{`reader object.patch {"id":"$obj","patch":{"n":5}}`, `reader file.update {"id":"$obj","path":"a.txt","metadata":{"lang":"de"}}`} {
					w.ask(parse(line), op.Call{IdempotencyKey: fmt.Sprintf("01890a5d-0c1e-4000-a000-%012d", i)})
				}
				_, _ = w.run(parse(loss), "") // the second one may be refused
			}
			if slices.ContainsFunc(w.answers, func(a answer) bool { return a.refused }) {
				t.Errorf("after %s, a call is not repeated: %v", loss, w.answers)
			}
		}
		wantEqual(t, both)
	}
}

// The size of hidden values must not affect the end of a page, or of a rollback step.
func TestHiddenValuesHaveNoSize(t *testing.T) {
	t.Parallel()
	both := twins(t, "scope", "scope admin")
	for _, w := range both {
		large := w.choose("<<" + strings.Repeat("x ", 120<<10) + "|x>>")
		for range 10 {
			w.must(parse(`una object.create {"type":"customer","data":{}} new=id`))
			w.must(parse(`una scope.project {"id":"$scp","object_id":"$new","level":"admin"}`))
			w.must(step{as: "una", op: "object.update", input: `{"id":"$new","data":{"ssn":"` + large + `"}}`})
		}
		for range 5 {
			w.must(parse(`una object.patch {"id":"$new","patch":{"m":1}}`))
		}
		for _, line := range []string{
			`object.list {}`, `object.list {"order":"data.n"}`, `object.export {}`, `object.versions {"id":"$new"}`, `contract.check {"type":"customer"}`,
			`temporal.history {"entity":"object","id":"$new"}`, `rollback.create {"actor_id":"$una","since":"2026-01-01T00:00:00Z","dry_run":true}`,
		} {
			w.ask(parse("reader "+line), op.Call{})
		}
	}
	wantEqual(t, both)
}
