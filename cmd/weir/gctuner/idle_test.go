package gctuner

import (
	"context"
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestMemoryIsKeptWhileThereAreCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var calls, releases atomic.Uint64
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go whileIdle(ctx, calls.Load, func() { releases.Add(1) })
		synctest.Wait()
		releasedWithin := func(d time.Duration) bool {
			releases.Store(0)
			<-time.After(d)
			synctest.Wait()
			return releases.Load() > 0
		}
		for range 2 {
			for range 10 {
				calls.Add(1)
				if releasedWithin(idleAfter) {
					t.Fatalf("memory was released less than %v after a call", idleAfter)
				}
			}
			if !releasedWithin(pollEvery) {
				t.Fatal("memory was not released after the last call")
			}
			if !releasedWithin(pollEvery) {
				t.Fatal("the garbage of later work in the background is not released")
			}
		}
	})
}

func TestRelease(t *testing.T) {
	buffer := make([]byte, 2*minUnused)
	for i := 0; i < len(buffer); i += 4096 {
		buffer[i] = 1
	}
	runtime.KeepAlive(buffer)
	if n := unused(); n < minUnused {
		t.Fatalf("%d bytes are unused after an allocation of %d", n, len(buffer))
	}
	release()
	if n := unused(); n >= minUnused {
		t.Errorf("%d bytes are still unused", n)
	}
}
