package webhook

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/tests/testkit"
)

func TestCopySendsNothingToTheReceiverOfItsOriginal(t *testing.T) {
	for _, level := range []uint64{7, 10, 11} {
		t.Run(fmt.Sprint(level), func(t *testing.T) {
			t.Parallel()
			w := worldOver(t, testkit.At(t, level))
			w.start()
			production, before := w.hook(w.alice, webhook.CreateInput{}), fmt.Sprint(w.Published())
			note := w.create(w.alice)
			production.await(production.next().answer(http.StatusInternalServerError), webhook.Waiting, 1)
			w.stop()
			w.update(note)
			must(w, w.alice, webhook.Test.Call, production.id())

			w.Restore(true)
			w.Clock.Advance(time.Hour)
			w.start()
			staging := w.hook(w.alice, webhook.CreateInput{})
			isOff := func() {
				t.Helper()
				staging.drained()
				shown := production.get()
				w.equal([]any{shown.Status, shown.Reason, w.Inherited(), len(production.messages)}, "[disabled copied [mail webhook] 0]")
				_ = testkit.Fails(t, fault.PreconditionFailed, w.alice, webhook.Resume.Call, webhook.ResumeInput{ID: production.ID})
				_ = testkit.Fails(t, fault.PreconditionFailed, w.alice, webhook.Test.Call, production.id())
				_ = testkit.Fails(t, fault.PreconditionFailed, w.alice, webhook.Replay.Call, webhook.ReplayInput{ID: production.ID, From: 1})
			}
			isOff()
			dead := must(w, w.Admin(), outbox.List.Call, outbox.ListInput{}).Items
			w.equal(len(dead), 1)
			_ = testkit.Fails(t, fault.PreconditionFailed, w.Admin(), outbox.Retry.Call, outbox.IDInput{ID: dead[0].ID})
			must(w, w.alice, webhook.Update.Call, webhook.UpdateInput{ID: production.ID, Payload: webhook.Full})
			isOff()

			// Its first request is about the first event after the URL was set.
			must(w, w.alice, webhook.Archive.Call, staging.id())
			must(w, w.alice, webhook.Update.Call, webhook.UpdateInput{ID: production.ID, URL: production.server.URL})
			production.drained()
			w.stop()
			w.Restore(false)
			w.start()
			production.drained()

			must(w, w.alice, temporal.Create.Call, temporal.CreateInput{Target: string(production.ID), At: before})
			staging = w.hook(w.alice, webhook.CreateInput{})
			isOff()
			w.stop()
			w.Restore(true)
			w.equal(w.Inherited(), "[mail webhook webhook]")
			w.Verify()
		})
	}
}
