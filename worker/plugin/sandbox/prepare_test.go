package sandbox

import (
	"context"
	"errors"
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/tests/wasm"
)

// In virtual time, the storage of a module never answers, and a call arrives each second.
func TestFewCallsWaitForASlowLoad(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := New(Config{})
		defer p.Close()
		var reports atomic.Int32
		m, loads := counted(Module{Report: func(error) { reports.Add(1) }, Load: func(ctx context.Context) ([]byte, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		}})
		var waited time.Duration
		for start := time.Now(); time.Since(start) < 80*time.Second; time.Sleep(time.Second) {
			began := time.Now()
			if _, err := p.Run(t.Context(), Run{Module: m}); !errors.Is(err, errSlowLoad) {
				t.Fatal(err)
			}
			waited += time.Since(began)
		}
		if waited != firstLoadWait+laterLoadWait || loads.Load() != 2 || reports.Load() != 1 {
			t.Errorf("the calls have waited %v for %d loads, with %d reports", waited, loads.Load(), reports.Load())
		}
	})
}

func TestSlowLoadStillEnds(t *testing.T) {
	t.Parallel()
	p, good, answer := newPool(t), named("allow"), make(chan bool)
	p.limits.firstLoad = time.Nanosecond
	slow := good
	slow.Load = func(ctx context.Context) ([]byte, error) {
		<-answer
		return good.Load(ctx)
	}
	if _, err := p.Run(t.Context(), Run{Module: slow}); !errors.Is(err, errSlowLoad) {
		t.Fatal(err)
	}
	close(answer)
	for errors.Is(p.Warm(t.Context(), slow), errSlowLoad) {
		runtime.Gosched()
	}
	mustAllow(t, p, slow)
}

// After a compilation has reached its limit, no call waits for the next one, which here has no limit.
func TestNoCallWaitsForACompilationThatHasFailed(t *testing.T) {
	t.Parallel()
	p, m := newPool(t), module("a", "a", slowToCompile())
	p.limits.compile = time.Nanosecond
	if err := p.Warm(t.Context(), m); reason(err) != "timeout" {
		t.Fatal(err)
	}
	p.limits.compile, p.slots[0].retryAt = time.Hour, time.Time{}
	if _, err := p.Run(t.Context(), Run{Module: m}); reason(err) != "timeout" {
		t.Errorf("error %v", err)
	}
}

func TestCodeOutlastsItsProcess(t *testing.T) {
	t.Parallel()
	p, m := newPool(t), named("allow")
	mustAllow(t, p, m)
	pidOf(t, p, m, before)
	s := p.slots[0]
	code := s.code
	s.process.kill()
	mustAllow(t, p, m)
	pidOf(t, p, m, before)
	if len(code) == 0 || &s.code[0] != &code[0] {
		t.Errorf("the second process has not used the %d bytes of the first", len(code))
	}
}

func TestCodeOfACheckServesOnlyItsModuleAndTenant(t *testing.T) {
	t.Parallel()
	p := newPool(t)
	if err := p.Check(t.Context(), "a", wasm.Module("allow")); err != nil {
		t.Fatal(err)
	}
	checked := p.checked.Load().code
	for _, c := range []struct {
		tenant, module string
		reused         bool
	}{{"b", "allow", false}, {"a", "echo", false}, {"a", "allow", true}} {
		if err := p.Warm(t.Context(), module(c.tenant, c.module, wasm.Module(c.module))); err != nil {
			t.Fatal(err)
		}
		if code := p.slots[len(p.slots)-1].code; (&code[0] == &checked[0]) != c.reused {
			t.Errorf("%+v: the opposite has happened", c)
		}
	}
}
