package gateway

import (
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/events/inbox"
	"github.com/weir-store/weir/core/op"
)

type countedReports struct{ atomic.Int64 }

func (c *countedReports) Run(context.Context, *op.Call) (*op.Reply, error) {
	c.Add(1)
	return nil, errors.New("no log")
}

func TestQueriesWaitForTheNextEntryWithRefusals(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var reports countedReports
		l := newRefusalLog(&reports, 0, slog.New(slog.DiscardHandler))
		defer l.close()
		for i := range int64(5) {
			start := time.Now()
			l.add("source", inbox.Failure{})
			changed, err := l.beforeGet(t.Context(), inbox.Input{ID: "source"})
			if waited := time.Since(start); !changed || err != nil || reports.Load() != i+1 || waited != refusalDelay {
				t.Fatalf("query %d: got %t, %v and %d entries after %s", i, changed, err, reports.Load(), waited)
			}
		}
	})
}
