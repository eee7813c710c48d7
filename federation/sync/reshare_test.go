package sync

import (
	"testing"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

func TestSharingAgainDoesNotCancelAWithdrawal(t *testing.T) {
	t.Parallel()

	correct := func(s *sending, id urn.ID) {
		s.unshare(id)
		s.update(id, `{"n":"right"}`)
		s.share(id)
	}
	restart := func(reason string) func(*sending, urn.ID) {
		return func(s *sending, id urn.ID) {
			correct(s, id)
			s.step()
			s.Store.System(exchange.Restart.Operation, exchange.RestartInput{Step: exchange.StepOf(s.Flow()), Reason: reason})
		}
	}

	for name, change := range map[string]func(s *sending, id urn.ID){
		"unshare":   correct,
		"overflow":  restart(exchange.Overflow),
		"new epoch": restart(exchange.Diverged),
		"twice": func(s *sending, id urn.ID) {
			correct(s, id)
			s.step()
			s.step()
			correct(s, id)
		},
		"new leader": func(s *sending, id urn.ID) {
			correct(s, id)
			s.step()
			s.step()
			*s = *sendingOf(s.t, s.Side)
		},
		"delete": func(s *sending, id urn.ID) {
			do(s.t, s.Side, "object.delete", doc{"id": id})
			do(s.t, s.Side, "object.restore", doc{"id": id})
			s.update(id, `{"n":"right"}`)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			a, _ := testkit.Sides(t)
			a.Connect(connector.TermsInput{Send: []string{"patient"}})
			s := sendingOf(t, a)
			id := s.Share("patient", `{"n":"wrong"}`)
			s.settle()

			change(s, id)
			s.settle()
			testkit.EqualText(t, history(s.Other, s.Other.Imports()[id].ID), `- {"n":"right"}`)

			s.View(func(v *op.View) {
				if withdraw, send := exchange.Select(v, s.Row()).Reshared(); len(withdraw)+len(send) > 0 {
					t.Errorf("at rest, %v are still to be withdrawn, and %v to be sent", withdraw, send)
				}
			})
		})
	}
}
