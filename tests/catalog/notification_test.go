package catalog_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/notifications"
	"github.com/weir-store/weir/core/notifications/backlog"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/notify"
)

// prepareNotification sets the request to the input with which the leader notifies a caller of the event $evt, by the rule $nrl.
// If waiting is set, it defers the event, and the request is the input for its turn.
func (p *scenarioStore) prepareNotification(recipient string, waiting bool) error {
	to := []notifications.Recipient{{ID: urn.ID(p.principal(recipient)), HasAddress: true}}
	var in notifications.CreateManyInput
	err := p.Confirmed(p.t.Context(), func(v *op.View) (err error) {
		e, _ := events.Find(v, urn.ID(p.names["evt"]))
		in.From, _ = notifications.PositionOf(v)
		in.To.Position = audit.End(v)
		in.Matches = []notifications.Match{{EventID: e.ID, Sequence: e.Sequence, RuleID: urn.ID(p.names["nrl"]), Recipients: to}}
		p.request, err = op.Marshal(in)
		return err
	})
	if err != nil || !waiting {
		return err
	}
	m, queue := in.Matches[0], backlog.QueueID{Owner: to[0].ID, Actor: to[0].ID}
	if p.request, err = op.Marshal(notifications.CreateWaitingInput{Queue: queue, EventID: m.EventID, Done: 1, Matches: in.Matches}); err != nil {
		return err
	}
	in.Matches, in.Deferred = nil, []notifications.Deferred{{Queue: queue, EventID: m.EventID, Sequence: m.Sequence}}
	_, err = notifications.CreateMany.Call(p.t.Context(), p.Gateway.System(), in)
	return err
}

// trustAll is the step after which new grants are accepted.
const trustAll = `root cluster.configure {"trust_all_users":true}`

// After each command, a rule for all events has notified its owner of the later events that it can list.
func TestNotificationsFollowEvents(t *testing.T) {
	size.Long(t)
	each(t, func(t *testing.T, o *op.Operation, seed []step, sc scenario) {
		if o.Kind != op.KindCommand || o.Noun == "notification" || o.Noun == "notification_rule" || o.Noun == "cluster" || o.Noun == "offer" {
			return
		}
		synctest.Test(t, func(t *testing.T) {
			p := play(t, testkit.Bare(t, memdb.New()), append([]step{parse(trustAll)}, seed...), scenario{})
			for _, as := range []string{"alice", "bob", "una"} {
				p.must(step{as: as, op: "notification_rule.create", input: `{"event_types":["*"],"recipients":{"principals":["` + p.principal(as) + `"]}}`})
			}
			start := p.size()
			for _, x := range append(sc.before, sc.call) {
				p.must(x)
			}
			// The grants stay accepted. A scenario may have ended the access of root; the trust then stays too.
			_, _ = p.run(parse(strings.Replace(trustAll, "true", "false", 1)), "")
			p.Lead(notify.Task(p.Gateway, &notify.Totals{}, p.Config.Logger))
			<-time.After(time.Second)
			for _, as := range []string{"alice", "bob", "una"} {
				compareNotifications(t, p.runner(as), start)
			}
		})
	})
}

func compareNotifications(t *testing.T, as op.Runner, start uint64) {
	t.Helper()
	all := op.Paging{Limit: op.MaxLimit}
	inbox, err := notifications.List.Call(context.Background(), as, notifications.ListInput{Paging: all})
	if f, _ := fault.Of(err); f != nil && f.Status() < 500 {
		return // the scenario has ended the caller's access
	}
	for _, e := range testkit.Do(t, as, events.List.Call, events.ListInput{Paging: all}).Items {
		notified := slices.ContainsFunc(inbox.Items, func(n notifications.Notification) bool { return n.EventID == e.ID && n.Title == e.Type })
		if e.Sequence > start && !notified {
			t.Errorf("no notification of %s in %+v", e.Type, inbox.Items)
		}
	}
}
