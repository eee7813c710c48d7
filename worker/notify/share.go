package notify

import (
	"maps"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/notifications"
	"github.com/weir-store/weir/core/notifications/backlog"
	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/tenancy/growth"
)

// share is the number of candidates that the rules of one owner get until the reader has reached the end of the trail. Their
// further work goes into a backlog, so that it does not delay the events behind it.
const share = 250

// accountKey orders the accounts within an event, and is the Source of a position between them.
func accountKey(a growth.Account) string { return string(a.Owner) + " " + string(a.Org) }

// isAccountKey tells an account from a rule or a built-in notification, whose names have no space.
func isAccountKey(source string) bool { return strings.Contains(source, " ") }

// byAccount selects or defers the recipients of an event for each account from the position on. It returns false if the command is full.
func (s *selection) byAccount(sources []source, e *events.Event) bool {
	accounts := map[string][]source{}
	for _, src := range sources {
		if k := accountKey(src.account); k >= s.position.Source {
			accounts[k] = append(accounts[k], src)
		}
	}
	for _, k := range slices.Sorted(maps.Keys(accounts)) {
		s.position.Source = k
		// The other half is for the last account, so that a small event is not deferred because of the events before it.
		if s.candidates >= maxCandidates/2 || s.recipients >= notifications.MaxCreate/2 || s.writes >= maxWrites/2 || s.slowerThan(s.limit/2) {
			return false
		}
		if s.concerns(accounts[k], e) {
			s.selectOrDefer(accounts[k], e)
		}
	}
	return true
}

// concerns reports whether an event can have recipients among the sources of one account. A rule without a scope matches the events
// of all tenants, which must use neither its share nor its backlog.
func (s *selection) concerns(sources []source, e *events.Event) bool {
	if slices.ContainsFunc(sources, func(src source) bool { return src.rule == nil || src.scope != "" || !src.rule.OnlyForOwner() }) {
		return true
	}
	s.candidates++
	r := *sources[0].rule
	r.ExcludeActor = false // the other rules can differ in it
	owner, active := rule.ViewOf(s.view, r.OwnerID)
	return active && notifications.Reaches(owner, &r, e)
}

// selectOrDefer selects the recipients for the sources of one account within its share and its limit, and defers the others.
func (s *selection) selectOrDefer(sources []source, e *events.Event) {
	a := sources[0].account
	d := notifications.Deferred{Queue: backlog.QueueID{Owner: a.Owner, Org: a.Org, Actor: e.ActorID}, EventID: e.ID, Sequence: e.Sequence}
	queued, known := s.queued[d.Queue]
	if !known {
		_, queued = backlog.FindQueue(s.view, d.Queue)
	}
	if !known || queued {
		s.writes += accountWrites
	}
	if !queued {
		before := s.candidates
		queued = !s.continueAt(&d.Done, sources, e, before+share-s.used[a.Owner])
		s.used[a.Owner] += s.candidates - before
	}
	s.queued[d.Queue] = queued
	if queued {
		s.deferred = append(s.deferred, d)
	}
}
