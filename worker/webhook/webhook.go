// Package webhook delivers events to the endpoints of core/events/webhook, which include the after-hooks of plugins.
package webhook

import (
	"cmp"
	"context"
	"crypto/tls"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/worker/outbound"
	"github.com/weir-store/weir/worker/runner"
)

const (
	// maxRequests is the number of running requests that all owners share.
	maxRequests    = 64
	maxPerEndpoint = 4
	// ownerShare limits the requests of an owner to a multiple of the free ones, so that slow receivers leave room for others.
	ownerShare = 3
	// Beyond its share, an owner can run the requests of one endpoint, unless its organization has orgReserve or the node maxOpen.
	orgReserve = 16
	maxOpen    = 1024

	// answerTimeout replaces the default of outbound calls, as Standard Webhooks advises at least 15 s.
	answerTimeout = 15 * time.Second

	reportEvery = 250 * time.Millisecond
)

// Store is the interface of the node for the task.
type Store interface {
	runner.Store
	// ReadRecorder returns the function that records reads by the caller of v, as the read policy requires.
	ReadRecorder(v *op.View, o *op.Operation, records []op.Record) func(context.Context) error
}

// Config is the configuration of the task.
type Config struct {
	Store    Store
	Outbound outbound.Config
	// Plugins is required if a plugin has after-hooks.
	Plugins Plugins
	// TLS replaces the default TLS configuration.
	TLS *tls.Config
	// ReportEvery is the shortest time between two reports; 0 is 250 ms. The other intervals are multiples of it.
	ReportEvery time.Duration
	Log         *slog.Logger
}

// Task returns the leader task that delivers events.
func Task(c Config) runner.Task {
	c.ReportEvery = cmp.Or(c.ReportEvery, reportEvery)
	if c.Outbound.Timeout == 0 || c.Outbound.Timeout == outbound.DefaultTimeout {
		c.Outbound.Timeout = answerTimeout
	}
	client := outbound.New(c.Outbound, outbound.Destination{User: true, TLS: c.TLS, IdlePerHost: maxRequests})
	sender := &sender{store: c.Store, client: client, plugins: c.Plugins}
	var lag atomic.Uint64
	return runner.Task{
		Name: "webhooks", Outward: true,
		Position: func(v state.View) uint64 { return audit.Size(v) - min(lag.Load(), audit.Size(v)) },
		// Without endpoints, the trail is not read.
		Run: runner.OnChange(c.Store, c.ReportEvery/5, func(ctx context.Context) (time.Time, error) {
			exist, err := runner.Read(c.Store, func(v state.View) bool { return len(webhook.All(v)) > 0 })
			if exist {
				err = newScheduler(c, sender, &lag).run(ctx)
			}
			return time.Time{}, err
		}),
	}
}

func timeOf(t time.Time) state.Time { return state.Time(t.UnixMicro()) }
