package webhook

import (
	"cmp"
	"net/http"

	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/state"
)

const (
	// unreachableAfter is a number of failures without a success in between.
	unreachableAfter = 5
	disableAfter     = 5 * state.Day
)

// health decides whether an endpoint is unreachable, or must be disabled.
type health struct {
	webhook.Health
	// probeAt is 0 on a new leader, which therefore probes immediately.
	probeAt state.Time
	// rejectedProbes counts the failed probes that had an HTTP answer.
	rejectedProbes int
	// refusedEvents counts the events in a row for which the receiver refused the URL. A new leader starts at 0.
	refusedEvents int
	// disable is the reason to disable the endpoint, until that is reported.
	disable string
	pace    pace
}

func (h *health) unreachable() bool { return h.UnreachableSince != 0 }

// record counts a request. Answers with 4xx, except 408 and 410, show that the receiver is reachable.
func (h *health) record(a *attempt, now state.Time) {
	asked := state.Time(a.outcome.RetryAfter) * state.Second
	switch status := a.outcome.Attempt.Status; {
	case a.outcome.Result == webhook.Delivered:
		h.LastSuccessAt = now
		h.pace.accept(now)
		h.reach()
	case a.delivery.requested:
		return
	case a.outcome.Attempt.RefusedURL():
		h.refuse(a, now)
	case a.outcome.Attempt.Rejected():
		h.reach()
	case status == http.StatusTooManyRequests:
		h.pace.throttle(now, asked)
		h.reach()
	case status == http.StatusGone:
		h.disable = webhook.Gone
	case !h.unreachable():
		h.FailingSince = cmp.Or(h.FailingSince, now)
		h.Failures++
		if h.Failures >= unreachableAfter {
			h.UnreachableSince = now
		}
	case now-h.UnreachableSince >= disableAfter:
		h.disable = webhook.Failing
	case a.probe && status != 0:
		h.rejectedProbes++
	}
	if h.unreachable() {
		h.probeAt = max(h.NextProbe(now), now+asked)
	}
}

// refuse counts a refusal of the URL. It delays no other event, but disables an endpoint that has accepted nothing for days.
// Failures never stop a plugin.
func (h *health) refuse(a *attempt, now state.Time) {
	since, events := cmp.Or(h.FailingSince, now), h.refusedEvents
	if a.number == 1 {
		events++
	}
	h.reach()
	h.FailingSince, h.refusedEvents = since, events
	if events >= unreachableAfter && now-since >= disableAfter && !a.outcome.Attempt.Run {
		h.disable = webhook.Failing
	}
}

// reach clears the failures.
func (h *health) reach() {
	h.Health, h.probeAt, h.rejectedProbes, h.refusedEvents = webhook.Health{LastSuccessAt: h.LastSuccessAt}, 0, 0, 0
}

// wasTooEarly reports whether a recorded request failed only because of the pace, so that it is repeated after the pause
// without counting as an attempt. That requires a short pause and a recent success; otherwise one event could block the others.
func (h *health) wasTooEarly(a *attempt, now state.Time) bool {
	return a.outcome.Attempt.Status == http.StatusTooManyRequests && h.pace.pause <= 2*firstPause &&
		h.pace.pausedUntil-now < longestPause && now-h.LastSuccessAt < longestPause
}
