package outbox_test

import (
	"testing"
	"time"

	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
)

// A final outcome deletes the body. Earlier releases then advance the queue of the row, and all replicas must store the same.
func TestFinalOutcomeAdvancesTheQueueOfSecurityMail(t *testing.T) {
	simulate(t, func(t *testing.T, s *store) {
		for range 2 {
			s.add(addInput{Kind: outbox.Mail, Destination: outbox.Mail, Body: "address"})
			pass(time.Second)
		}
		var rows []*outbox.Row
		s.look(func(v state.View) {
			outbox.Each(v, outbox.Mail, outbox.Mail, outbox.Waiting, func(r *outbox.Row) bool { rows = append(rows, r); return true })
		})
		s.System(outbox.Report.Operation, outbox.ReportInput{Outcomes: []outbox.Outcome{outbox.Outcome{Result: outbox.AccessRevoked}.Of(rows[0])}})
		s.look(func(v state.View) {
			if got := outbox.QueueOf(v, outbox.Mail, outbox.Mail).DueFrom; got != rows[1].DueAt {
				t.Errorf("the queue is due from %s, want %s", got, rows[1].DueAt)
			}
		})
	})
}
