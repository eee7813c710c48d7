package launch

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/weir-store/weir/cmd/weir/dataowner"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/gctuner"
	"github.com/weir-store/weir/cmd/weir/keyrings"
	"github.com/weir-store/weir/cmd/weir/setting"
	"github.com/weir-store/weir/internal/buildinfo"
	"github.com/weir-store/weir/server"
)

// readyEvery is the time between two checks of whether a starting node is ready.
const readyEvery = 20 * time.Millisecond

// serve runs a node until the context ends or the node fails, and calls ready once the node is
// ready. It returns after the time limit for stopping even if a step hangs: the storage engine, for
// example, retries forever to write to a directory that was removed. Acknowledged changes are in
// the Raft log by then.
func serve(ctx context.Context, config server.Config, s *setting.Server, ready func(*server.Node) error) error {
	logOwner(config.Log, config.Data)
	return dataowner.Share(config.Data, os.Stderr, func() error {
		return dataowner.Guard(config.Data, func() error { return supervise(ctx, config, s, ready) })
	})
}

// supervise calls run, and limits the time for stopping.
func supervise(ctx context.Context, config server.Config, s *setting.Server, ready func(*server.Node) error) error {
	running, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	ended := make(chan error, 1)
	go func() { ended <- run(running, fail, config, s, ready) }()
	select {
	case err := <-ended:
		return err
	case <-running.Done():
	}
	select {
	case err := <-ended:
		return err
	case <-time.After(s.Delay + s.Grace):
		config.Log.Error("failed to stop in time, exiting", "shutdown_grace", s.Grace.String())
		err := fmt.Errorf("the node did not stop within --shutdown-grace (%s) and was terminated; check its log for the cause and start it again", s.Grace)
		if cause := context.Cause(running); cause != context.Cause(ctx) { //nolint:errorlint // it is the same or another
			err = errors.Join(cause, err)
		}
		return err
	}
}

// open starts a node. A missing service is an error of its configuration.
func open(config server.Config) (*server.Node, error) {
	n, err := server.Open(config)
	if errors.Is(err, server.ErrIncomplete) {
		err = &failure.UsageError{Problem: err.Error()}
	}
	return n, keyrings.Explain(err)
}

// run starts a node and closes it when the context ends or the node fails. It calls fail
// with the error of the node.
func run(ctx context.Context, fail context.CancelCauseFunc, config server.Config, s *setting.Server, ready func(*server.Node) error) error {
	if err := checkAddresses(&config); err != nil {
		return err
	}
	useTimerSlack(config.Log, s.TimerSlack)
	if err := disableCoreDumps(); err != nil {
		config.Log.Warn("failed to disable core dumps, which would contain keys and secrets", "error", err)
	}
	useHugePages(config.Log, s.HugePages)
	gctuner.Start()
	n, err := open(config)
	if err != nil {
		return err
	}
	go gctuner.ReleaseWhenIdle(ctx, n.Activity)
	config.Log.Info("serving", "url", n.URL(), "version", buildinfo.Version())
	tick := time.NewTicker(readyEvery)
	for err == nil && ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case err = <-n.Failed():
			err = keyrings.Explain(err)
		case <-tick.C:
			if n.Ready() == nil {
				tick.Stop()
				err = ready(n)
			}
		}
	}
	config.Log.Info("stopping")
	if err != nil {
		fail(err)
	} else {
		err = n.Drain(s.Delay)
	}
	// The rest of the time is for closing what the calls have used.
	closing, cancel := context.WithTimeout(context.WithoutCancel(ctx), s.Grace-s.Grace/4)
	defer cancel()
	return errors.Join(err, n.Close(closing))
}
