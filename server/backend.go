package server

import (
	"context"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/cluster/lane"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/worker/runner"
)

// backend has the parts of a node that exist only once the cluster is open. The
// cluster calls other components before that; they wait, or do without the state.
type backend struct {
	opened     chan struct{} // closed by open, after the fields below are set
	cluster    *cluster.Node
	gateway    *gateway.Gateway
	tasks      *runner.Runner
	classifier *gateway.Classifier
}

func newBackend() *backend { return &backend{opened: make(chan struct{})} }

func (b *backend) open(g *gateway.Gateway, tasks *runner.Runner) {
	b.gateway, b.tasks, b.classifier = g, tasks, gateway.NewClassifier(g)
	close(b.opened)
}

func (b *backend) isOpen() bool {
	select {
	case <-b.opened:
		return true
	default:
		return false
	}
}

// wait returns when the backend is open, or with an error when ctx is done.
func (b *backend) wait(ctx context.Context) error {
	if !sleep.Until(ctx, b.opened) {
		return ctx.Err()
	}
	return nil
}

// check returns an error while the node is starting.
func (b *backend) check() error {
	if !b.isOpen() {
		return fault.New(fault.NoLeader, "this node is starting; try again shortly")
	}
	return nil
}

// checkScanned implements cluster.Proposals.Check. It accepts commands while the node is starting, which may need some.
func (b *backend) checkScanned(command []byte) error {
	if !b.isOpen() {
		return nil
	}
	return b.gateway.CheckScanned(command)
}

// classify implements cluster.Proposals.Classify. While the node is starting, all commands take the turns of the cluster.
func (b *backend) classify(command []byte) lane.Class {
	if !b.isOpen() {
		return lane.Class{}
	}
	return b.classifier.Classify(command)
}

// look calls fn with the newest state that this node has published.
func (b *backend) look(fn func(v state.View)) error {
	if err := b.check(); err != nil {
		return err
	}
	return b.gateway.Look(func(v state.View) error {
		fn(v)
		return nil
	})
}
