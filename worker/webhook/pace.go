package webhook

import "github.com/weir-store/weir/core/state"

const (
	// The pause after an answer 429 doubles from firstPause to longestPause, until a request succeeds.
	firstPause   = state.Second
	longestPause = 10 * state.Second
	// firstGap is the first time between requests, for a receiver that accepts no bursts.
	firstGap = state.Second / 10
	// pacedFor is how long requests are sent one at a time after a pause.
	pacedFor = state.Minute
)

// pace slows an endpoint down to the rate that its receiver accepts.
type pace struct {
	// next is the earliest start of a request, and pausedUntil the end of the last pause.
	next, pausedUntil state.Time
	// pause is the last pause; 0 after a success.
	pause state.Time
	gap   state.Time
	// accepted counts the successes since the last pause.
	accepted int
}

// concurrency returns the number of requests that can run at the same time.
func (p *pace) concurrency(now state.Time) int {
	if p.pausedUntil != 0 && now < p.pausedUntil+pacedFor {
		return 1
	}
	return maxPerEndpoint
}

// accept counts a success. The gap shrinks, so that the pace rises again.
func (p *pace) accept(now state.Time) {
	p.accepted++
	p.pause, p.gap = 0, p.gap*97/100
	if p.gap < state.Millisecond {
		p.gap = 0
	}
	if p.gap > 0 {
		p.next = max(p.next, now+p.gap)
	}
}

// throttle counts an answer 429, with the pause that it asks for.
func (p *pace) throttle(now, asked state.Time) {
	if now >= p.pausedUntil { // otherwise the request was already running when the pause began
		if p.accepted > 0 && (p.gap > 0 || p.accepted == 1 && p.concurrency(now) == 1) {
			p.gap = min(max(p.gap*3/2, firstGap), firstPause)
		}
		p.pause, p.accepted = min(max(2*p.pause, firstPause), longestPause), 0
	}
	p.wait(now + max(p.pause, asked))
}

// wait starts no request before a time.
func (p *pace) wait(until state.Time) {
	p.pausedUntil, p.next = max(p.pausedUntil, until), max(p.next, until)
}
