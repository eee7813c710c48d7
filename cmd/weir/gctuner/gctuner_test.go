package gctuner

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"testing"
)

func TestPercent(t *testing.T) {
	for _, c := range []struct {
		live uint64
		want int
	}{
		{0, 100},
		{4 << 20, 100},
		{MaxGarbage, 100},
		{2 * MaxGarbage, 50},
		{1 << 40, 1},
	} {
		if got := percent(c.live); got != c.want {
			t.Errorf("percent(%d) = %d, want %d", c.live, got, c.want)
		}
	}
}

// A large live heap has little garbage, and a small one again as much as Go allows.
func TestHeapGoal(t *testing.T) {
	t.Setenv("GOGC", "")
	t.Cleanup(func() { debug.SetGCPercent(defaultPercent) })
	Start()
	buffer := make([]byte, 4*MaxGarbage)
	until(t, "growth is limited", func(live, goal uint64) bool {
		return live > uint64(len(buffer)) && goal-live < MaxGarbage*3/2
	})
	runtime.KeepAlive(buffer)
	until(t, "a small heap can double", func(live, goal uint64) bool {
		return live < MaxGarbage && goal >= live*19/10
	})
}

// until collects garbage until the condition holds for the live bytes and the size at which the next collection starts.
func until(t *testing.T, name string, holds func(live, goal uint64) bool) {
	t.Helper()
	s := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/heap/goal:bytes"}}
	for range 1000 {
		runtime.GC()
		runtime.Gosched()
		metrics.Read(s)
		if holds(s[0].Value.Uint64(), s[1].Value.Uint64()) {
			return
		}
	}
	t.Errorf("%s: %d live bytes, next collection at %d", name, s[0].Value.Uint64(), s[1].Value.Uint64())
}
