package password

import (
	"testing"
	"time"

	"github.com/weir-store/weir/server/password/attempt"
)

func TestDelayFollowsTheSlowestRecentCheck(t *testing.T) {
	const ms = time.Millisecond
	var d delay
	start := time.Unix(1e9, 0)
	for _, step := range []struct{ at, took, want time.Duration }{
		{0, 100 * ms, 100 * ms},
		{time.Minute, 300 * ms, 300 * ms},
		{time.Hour, 5 * ms, 300 * ms},
		{2 * time.Hour, 200 * ms, 200 * ms},
		{2 * time.Hour, time.Minute, maxDelay},
	} {
		d.observe(step.took, start.Add(step.at))
		if own, rest := d.after(0), d.after(step.took); own != step.want || rest != max(step.want-step.took, 0) {
			t.Errorf("after %v at %v: the node's own hashes wait %v and this one %v, want %v in total", step.took, step.at, own, rest, step.want)
		}
	}
}

func TestOnlyForeignHashesCauseADelay(t *testing.T) {
	h := New(Cost{Memory: 8, Passes: 1, Lanes: 1}, Policy{})
	own, err := h.Hash(t.Context(), "right")
	if err != nil {
		t.Fatal(err)
	}
	const foreign = "$pbkdf2$i=4096$c2FsdA$SwB5AbdlSJq+rUnZJvch0GWkKcE"
	for _, hash := range []string{"", own, foreign} {
		ok, _, err := h.Matches(t.Context(), hash, "wrong")
		if delayed := h.delay.after(0) > 0; ok || err != nil || delayed != (hash == foreign) {
			t.Errorf("%q: matches %v, delayed %v, %v", hash, ok, delayed, err)
		}
	}
}

// A lock refuses the right password too, and must take as long for it.
func TestAttemptGetsTheDelayOfItsFirstCheck(t *testing.T) {
	h := New(Cost{Memory: 8, Passes: 1, Lanes: 1}, Policy{})
	own, err := h.Hash(t.Context(), "right")
	if err != nil {
		t.Fatal(err)
	}
	h.delay.observe(maxDelay, time.Now())
	for _, checks := range [][]string{{"right"}, {"wrong"}, {"wrong", "wrong"}} {
		var a attempt.Attempt
		for _, password := range checks {
			if _, _, err := h.Matches(attempt.With(t.Context(), &a), own, password); err != nil {
				t.Fatal(err)
			}
		}
		if !a.HasBegun() || a.Result().Delay != maxDelay {
			t.Errorf("%q: begun %v, delay %v", checks, a.HasBegun(), a.Result().Delay)
		}
	}
}
