package apply_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

func TestWatchdogEndsOnlyAMachineWithoutProgress(t *testing.T) {
	t.Parallel()
	const limit = 30 * time.Second
	for _, c := range []struct {
		name string
		// rowEvery is the time between two rows of an entry that takes ten minutes.
		rowEvery time.Duration
		ends     bool
	}{
		{"slow", limit - time.Second, false},
		{"stuck", limit + 5*time.Second, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, m := newFSM(t)
				m.Pause = func() {
					for range 10 * time.Minute / c.rowEvery {
						time.Sleep(c.rowEvery)
						m.Rows.Add(1)
					}
				}
				ctx, stop := context.WithCancel(t.Context())
				ended := make(chan error, 1)
				go func() {
					defer close(ended)
					f.Watchdog.Run(ctx, limit, func(err error) { ended <- err })
				}()
				time.Sleep(time.Hour) // an idle machine is not stuck
				f.Apply(&raft.Log{Index: 7, Term: 1, Data: []byte("[]")})
				time.Sleep(time.Hour)
				stop()
				if err := <-ended; (err != nil) != c.ends || c.ends && !strings.Contains(err.Error(), "entries 7 to 7: the storage engine") {
					t.Errorf("the node ends with: %v", err)
				}
			})
		})
	}
}
