package webhook_test

import (
	"testing"

	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

func TestFormerAndNewOwners(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/owners.txt", func(t *testing.T, s *testkit.Solo) *story.Store { return story.New(t, s) })
}

// withWebhook returns a store in which ada, an admin of the organization of una, owns the webhook $hook.
func withWebhook(t *testing.T) *story.Store {
	t.Helper()
	s := story.New(t, testkit.New(t))
	s.Play(`ada webhook.create {"url":"https://app.example/ada","scope_id":"$org"} hook=id created=@`)

	return s
}

func TestPastStatesShowNoURLOfAnotherOwner(t *testing.T) {
	t.Parallel()
	s := withWebhook(t)
	s.Play(`una webhook.transfer {"id":"$hook"}
una webhook.update {"id":"$hook","url":"https://app.example/una"} updated=@`)

	for _, c := range []struct{ caller, at, want string }{
		{"una", "created", "https://app.example"},
		{"una", "updated", "https://app.example/una"},
		{"ada", "created", "https://app.example"},
		{"ada", "updated", "https://app.example"},
	} {
		as := s.Callers[c.caller]

		get := op.Call{Op: "webhook.get", At: s.Names[c.at]}
		if got := testkit.Call(t, as, get, `{"id":%q}`, s.Names["hook"])["url"]; got != c.want {
			t.Errorf("%s gets the webhook as %s: the URL is %v, want %s", c.caller, c.at, got, c.want)
		}

		reconstruct := op.Call{Op: "temporal.reconstruct", At: s.Names[c.at]}
		past := testkit.Call(t, as, reconstruct, `{"entity":"webhook","id":%q}`, s.Names["hook"])
		if got := past["state"].(map[string]any)["url"]; got != c.want {
			t.Errorf("%s reconstructs the webhook as %s: the URL is %v, want %s", c.caller, c.at, got, c.want)
		}
	}
}

// reportFailure reports an attempt for the event with a name in the story. The receiver has answered with "echo".
func reportFailure(t *testing.T, s *story.Store, event string) {
	t.Helper()
	attempt := &webhook.Attempt{Attempt: 1, Status: 500, Error: "status"}
	part := webhook.Part{
		ID:       urn.ID(s.Names["hook"]),
		Outcomes: []webhook.Outcome{{EventID: urn.ID(s.Names[event]), Result: webhook.Failed, Attempt: attempt}},
	}

	err := s.Solo.Confirmed(t.Context(), func(v *op.View) error {
		progress, _ := webhook.ProgressOf(v, part.ID)
		part.Reported = progress.Reported

		answer, err := v.Sealer.Seal("echo")
		attempt.Answer = string(answer)
		attempt.StartedAt = v.Time

		return err
	})
	if err != nil {
		t.Fatalf("sealing the answer: %v", err)
	}

	s.Solo.System(webhook.Report.Operation, webhook.ReportInput{Parts: []webhook.Part{part}})
}

func TestOnlyTheReceiverSeesAnswers(t *testing.T) {
	t.Parallel()
	s := withWebhook(t)
	s.Play(`ada webhook.test {"id":"$hook"} event=event_id`)
	reportFailure(t, s, "event")

	s.Play(`ada webhook.deliveries {"id":"$hook"} -> items.0.attempts.0.answer=echo
una webhook.deliveries {"id":"$hook"} -> items.0.attempts.0.status=500 !~echo
ada key.create {"id":"$ada","name":"narrow","scopes":["webhook.deliveries"]} narrow=token
login narrow
narrow webhook.deliveries {"id":"$hook"} -> items.0.attempts.0.status=500 !~echo`)
}

func TestDeliveriesStayWithTheirOwner(t *testing.T) {
	t.Parallel()
	s := withWebhook(t)
	s.Play(`ada webhook.test {"id":"$hook"} earlier=event_id`)
	reportFailure(t, s, "earlier")

	s.Play(`una webhook.deliveries {"id":"$hook"} -> items.#=1
una webhook.transfer {"id":"$hook"}
una webhook.deliveries {"id":"$hook"} -> items.#=0
una webhook.test {"id":"$hook"} later=event_id`)
	reportFailure(t, s, "later")

	s.Play(`una webhook.deliveries {"id":"$hook"} -> items.*.event_id=$later items.0.attempts.0.answer=echo
ada webhook.deliveries {"id":"$hook"} -> items.*.event_id=$later !~echo`)
}

// A request that was under way during the transfer is reported after it.
func TestLateReportShowsNoEventOfTheFormerOwner(t *testing.T) {
	t.Parallel()
	s := withWebhook(t)
	s.Play(`ada object.create {"type":"note","data":{}} note=id
ada event.list {"target_id":"$note"} event=items.0.id
wait 1s
una webhook.transfer {"id":"$hook"}`)
	reportFailure(t, s, "event")

	s.Play(`una webhook.deliveries {"id":"$hook"} -> items.#=0
una webhook.redeliver {"id":"$hook","event_id":"$event"} -> not-found
ada webhook.deliveries {"id":"$hook"} -> items.*.event_id=$event !~echo`)
}
