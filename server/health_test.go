package server

import (
	"testing"
	"time"

	"github.com/weir-store/weir/cluster/apply"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/tests/testkit"
)

func TestCatchingUpGatesOnlyTheFirstReadiness(t *testing.T) {
	t.Parallel()
	b := &backend{gateway: testkit.New(t).Gateway}
	loaded := &preloader{}
	loaded.done.Store(true)

	behind := func() error { return fault.New(fault.IndexNotReached, "behind") }
	h := &healthChecks{backend: b, caughtUp: behind, keys: &epochKeys{backend: b}, preloader: loaded}
	if err := h.checkStartup(); !fault.Is(err, fault.IndexNotReached) || h.started.Load() {
		t.Errorf("during the replay, the check returned %v, want index-not-reached", err)
	}

	h.caughtUp = func() error { return nil }
	if err := h.checkStartup(); err != nil {
		t.Errorf("after the replay, the check returned %v, want nil", err)
	}

	h.caughtUp = behind
	if err := h.checkStartup(); err != nil {
		t.Errorf("after the first readiness, the check returned %v, want nil", err)
	}
}

func TestSlowDiskFailsReadinessButNotLiveness(t *testing.T) {
	t.Parallel()
	stall := apply.Stall{Duration: time.Minute}
	h := &healthChecks{stall: func() apply.Stall { return stall }}

	if err := h.live(); err != nil {
		t.Errorf("with a slow disk, liveness returned %v, want nil", err)
	}
	if err := h.applying(); !fault.Is(err, fault.ApplyStalled) {
		t.Errorf("with a slow disk, readiness returned %v, want apply-stalled", err)
	}

	stall.Stuck = time.Minute
	if err := h.live(); !fault.Is(err, fault.ApplyStalled) {
		t.Errorf("with a stuck command, liveness returned %v, want apply-stalled", err)
	}
}
