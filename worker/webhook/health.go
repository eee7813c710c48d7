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
	disableAfter     = 5 * day
)

// health decides whether an endpoint is unreachable, or must be disabled.
type health struct {
	webhook.Health
	// probeAt is 0 on a new leader, which therefore probes immediately.
	probeAt state.Time
	// rejectedProbes counts the failed probes that had an HTTP answer.
	rejectedProbes int
	// disable is the reason to disable the endpoint, until that is reported.
	disable string
}

func (h *health) unreachable() bool { return h.UnreachableSince != 0 }

// record counts a request.
func (h *health) record(a *attempt, now state.Time) {
	switch status := a.outcome.Attempt.Status; {
	case a.outcome.Result == webhook.Delivered:
		*h = health{Health: webhook.Health{LastSuccessAt: now}, disable: h.disable}
		return
	case a.delivery.requested:
		return
	case status == http.StatusGone:
		h.disable = webhook.Gone
	case !h.unreachable():
		h.count(a, now)
	case now-h.UnreachableSince >= disableAfter:
		h.disable = webhook.Failing
	case a.probe && status != 0:
		h.rejectedProbes++
	}
	if h.unreachable() {
		h.probeAt = max(h.NextProbe(now), now+state.Time(a.outcome.RetryAfter)*second)
	}
}

// count counts a failure, unless the receiver only rejected the same event again.
func (h *health) count(a *attempt, now state.Time) {
	status := a.outcome.Attempt.Status
	if a.number > 1 && status/100 == 4 && status != http.StatusRequestTimeout && status != http.StatusTooManyRequests {
		return
	}
	h.FailingSince = cmp.Or(h.FailingSince, now)
	if h.Failures++; h.Failures >= unreachableAfter {
		h.UnreachableSince = now
	}
}
