package verbs

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/wire"
)

const (
	// pollInterval is the pause between two requests. It grows after errors, and with the duration of
	// the requests, so that a watch of a long list does not keep the store busy.
	pollInterval = 2 * time.Second
	maxPause     = time.Minute
	// minPause is the shortest pause, which an event can cause.
	minPause = 500 * time.Millisecond
	// idleShare is the least ratio of pauses to requests.
	idleShare = 10
)

// poll prints the result of a query and then its changes, until the context ends.
func (v *verb) poll(c *cobra.Command, runner, feeds op.Runner, e remote.Endpoint, call *op.Call) error {
	changes := output.NewChanges(c.OutOrStdout(), v.target.Output, v.layout)
	ctx, cancel := context.WithCancel(c.Context())
	defer cancel()
	changed := make(chan struct{}, 1)
	if v.op.Kind == op.KindQuery && call.At == "" {
		go signalEvents(ctx, feeds, streamFor(call), changed)
	}

	warn := warnOnce(c)
	pause := pollInterval
	for {
		started := time.Now()
		var err error
		if e, err = v.target.Renew(e); err == nil { // a watch can outlast an access token
			call.Token = e.Token
			err = v.pollOnce(c.Context(), runner, call, changes, warn)
		}
		if c.Context().Err() != nil {
			return nil // interrupted by the user
		}
		switch f, _ := fault.Of(err); {
		case err == nil:
			pause = min(max(pollInterval, idleShare*time.Since(started)), maxPause)
		case !retryable(f, err):
			return err
		default:
			pause = min(2*pause, maxPause)
			if f != nil {
				if seconds, ok := wire.RetryAfter(f); ok {
					pause = max(pause, time.Duration(seconds)*time.Second)
				}
			}
			c.PrintErrf("%v; next attempt in %v\n", err, pause.Round(time.Second))
		}
		least := pause
		if err == nil {
			least = min(max(minPause, idleShare*time.Since(started)), pause)
		}
		if !wait(ctx, least, nil) || !wait(ctx, pause-least, changed) {
			return nil
		}
	}
}

// wait returns true after some time or a signal, and false when the context ends.
func wait(ctx context.Context, d time.Duration, signal <-chan struct{}) bool {
	select {
	case <-ctx.Done():
	case <-signal:
	case <-time.After(d):
	}
	return ctx.Err() == nil
}

// streamFor returns the stream with the events that can change the result of a call.
func streamFor(call *op.Call) events.StreamInput {
	input, _ := op.ParseInput(call.Input) // the call reports an invalid one
	if call.Op == objects.List.Name {
		return events.StreamInput{Lists: "[" + string(input.Append(nil)) + "]"}
	}

	through, _ := input.Get("through")
	if through.Text == "" {
		return events.StreamInput{}
	}

	return events.StreamInput{Filter: events.Filter{Through: through.Text}, AccessChanges: true, OutsideScope: true}
}

// signalEvents signals each event. It gives up if the server or the key does not allow the stream:
// the watch polls in any case, because some changes have no event.
func signalEvents(ctx context.Context, runner op.Runner, in events.StreamInput, changed chan<- struct{}) {
	for _, err := range client.Follow(ctx, runner, events.Stream, in) {
		if err != nil {
			return
		}
		select {
		case changed <- struct{}{}:
		default:
		}
	}
}

// warnOnce returns a function that prints the findings and the warning of a page, unless it has printed them before.
func warnOnce(c *cobra.Command) func(p *page) {
	printed := map[string]bool{}

	return func(p *page) {
		for _, f := range p.Findings {
			if !printed[f.Warning()] {
				printed[f.Warning()] = true
				WarnOf(c, &[]op.GuardFinding{f})
			}
		}

		if own := OwnWarning(p.Warning, p.Findings); !printed[own] {
			printed[own] = true
			printWarning(c, own)
		}
	}
}

// pollOnce fetches the result once and prints its changes.
func (v *verb) pollOnce(
	ctx context.Context, runner op.Runner, call *op.Call, changes *output.Changes, warn func(p *page),
) error {
	ctx, cancel := v.target.Context(ctx)
	defer cancel()
	next := *call
	next.RequestID = Random()

	if v.all {
		whole, err := allPages(ctx, runner, &next)
		if err != nil {
			return err
		}

		warn(whole)

		return changes.Show(whole.Items)
	}

	reply, err := runner.Run(ctx, &next)
	if err != nil {
		return err
	}
	if reply.Raw != nil {
		return errors.New("this result cannot be watched")
	}

	var p page
	isQuery := call.Op == objects.List.Name || call.Op == objects.Count.Name
	if !isQuery || json.Unmarshal(reply.Output, &p) != nil {
		return changes.ShowObject(reply.Output)
	}

	warn(&p)

	return changes.ShowObject(WithoutFindings(reply.Output))
}

// retryable reports whether a later request can succeed.
func retryable(f *fault.Fault, err error) bool {
	if f == nil {
		return errors.Is(err, context.DeadlineExceeded)
	}
	info, _ := fault.Lookup(f.Code)
	return info.Retryable
}
