package webhook

import (
	"net/http"
	"testing"
	"time"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/state"
)

func TestPaceFollowsReceiver(t *testing.T) {
	t.Parallel()
	const latency = state.Second / 100
	// Each receiver takes three requests a second. It decides by the times of the requests that it has accepted.
	for name, c := range map[string]struct {
		accepts func(before []state.Time, now state.Time) bool
		seconds state.Time
	}{
		"fixed window": {func(b []state.Time, now state.Time) bool {
			return len(b) < 3 || b[len(b)-3]/state.Second < now/state.Second
		}, 22},
		"sliding window": {func(b []state.Time, now state.Time) bool { return len(b) < 3 || now-b[len(b)-3] >= state.Second }, 22},
		"no burst":       {func(b []state.Time, now state.Time) bool { return len(b) < 1 || now-b[len(b)-1] >= state.Second/3 }, 35},
	} {
		var p pace
		var accepted []state.Time
		now, refused := state.Day, 0
		for len(accepted) < 60 {
			if now = max(now, p.next) + latency; c.accepts(accepted, now) {
				accepted = append(accepted, now)
				p.accept(now)
			} else {
				refused++
				p.throttle(now, 0)
			}
		}
		if now-state.Day > c.seconds*state.Second || refused > 20 {
			t.Errorf("%s: 60 events took %d s and %d refusals", name, (now-state.Day)/state.Second, refused)
		}
	}
}

func TestThrottledEventSpendsNoAttempt(t *testing.T) {
	t.Parallel()
	q := &queue{active: true, stored: &webhook.Progress{}, endpoint: &endpoint{Endpoint: &webhook.Endpoint{}}}
	for range 3 {
		q.live.deliveries = append(q.live.deliveries, &delivery{event: &events.Event{}})
	}
	now := state.Day
	for i, step := range []struct {
		pause            state.Time
		delivery, status int
	}{{0, 0, 204}, {0, 1, 429}, {1, 1, 429}, {2, 1, 429}, {4, 2, 204}} { // the third refusal counts, and makes way
		now += step.pause * state.Second
		if step.pause > 0 && q.next(now-1) != nil {
			t.Fatalf("request %d started during the pause", i)
		}
		a := q.next(now)
		if a == nil || a.delivery != q.live.deliveries[step.delivery] {
			t.Fatalf("request %d is not for event %d", i, step.delivery)
		}
		a.outcome = webhook.Outcome{Result: webhook.Failed, Attempt: &webhook.Attempt{Status: step.status}}
		if step.status == 204 {
			a.outcome.Result = webhook.Delivered
		}
		q.finish(a, now)
	}
}

func TestRetryAfterHoldsEndpoint(t *testing.T) {
	w := newWorld(t)
	h := w.hook(w.alice, webhook.CreateInput{})
	h.retryAfter.Store("600")
	w.create(w.alice)
	h.await(h.next().answer(http.StatusTooManyRequests), webhook.Waiting, 1)
	w.equal([]any{h.get().Status, h.get().Reason}, "[active throttled]")
	w.start()
	w.create(w.alice)
	w.Clock.Advance(599 * time.Second)
	h.silent()
	w.Clock.Advance(time.Hour)
	h.next().answer(204)
	h.next().answer(204)
	w.equal(h.get().Reason, "")
}

func TestRetryWaitsForLongerOfBackoffAndHeader(t *testing.T) {
	w := newWorld(t)
	for _, status := range []int{http.StatusTooManyRequests, http.StatusServiceUnavailable} {
		for header, want := range map[string]state.Time{"1": 10, "120": 120, w.Now().Add(time.Minute).UTC().Format(http.TimeFormat): 60} {
			h := w.hook(w.alice, webhook.CreateInput{})
			h.retryAfter.Store(header)
			w.create(w.alice)
			d := h.await(h.next().answer(status), webhook.Waiting, 1)
			if got := d.NextAttemptAt - timeOf(w.Now()); got < (want-1)*state.Second || got > (want+1)*state.Second {
				t.Errorf("%d with %q: the pause is %d µs, want %d s", status, header, got, want)
			}
			must(w, w.alice, webhook.Archive.Call, h.id())
		}
	}
}

func FuzzRetryAfter(f *testing.F) {
	for _, value := range []string{"1", "0.5", "-1", "NaN", "1e999", "Fri, 31 Dec 9999 23:59:59 GMT"} {
		f.Add(value)
	}
	f.Fuzz(func(t *testing.T, value string) {
		if seconds := retryAfter(value, time.Unix(0, 0)); seconds < 0 || seconds > maxRetryAfter {
			t.Errorf("%q gives %d s", value, seconds)
		}
	})
}
