package server

import (
	"context"
	"path/filepath"
	"sync"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/worker"
	"github.com/weir-store/weir/worker/mail"
	"github.com/weir-store/weir/worker/outbound"
	"github.com/weir-store/weir/worker/runner"
	"github.com/weir-store/weir/worker/witness"
)

// How often the tasks of the leader search for work.
const (
	checkpointEvery = 10 * time.Second
	witnessEvery    = time.Second
	expireEvery     = 5 * time.Second
	deliverEvery    = time.Second
)

// leaderTasks are the background tasks that run on the leader only.
type leaderTasks struct {
	config    *Config
	backend   *backend
	signer    *worker.Signer
	witnesses *witness.Collector
}

func newLeaderTasks(c *Config, b *backend, keys *clusterKeys, o outbound.Config) *leaderTasks {
	return &leaderTasks{
		config: c, backend: b,
		signer:    &worker.Signer{Store: b, Seed: keys.logSeed, Every: checkpointEvery, Log: c.Log},
		witnesses: &witness.Collector{Store: b, Every: witnessEvery, Clock: b.cluster.Now, Outbound: o, Log: c.Log},
	}
}

// run founds the cluster if that has not been done, and then runs all tasks until the
// leadership ends.
func (l *leaderTasks) run(ctx context.Context) {
	l.found(ctx)
	c, store, clock := l.config, l.backend, l.backend.cluster.Now
	expiry := &worker.Sweeper{Store: store, Every: expireEvery, Now: clock, Log: c.Log}
	sender := &mail.Sender{Store: store, Transport: c.People.Mail, Template: c.People.Template, Every: deliverEvery, Clock: clock, Log: c.Log}
	var running sync.WaitGroup
	tasks := runner.New(store.gateway, c.Log, l.tasks()...)
	for _, task := range []func(context.Context){
		tasks.Run, l.signer.Run, l.witnesses.Run, expiry.Run, sender.Run, newDeadNodeRemover(l.backend, c.Log).run,
	} {
		running.Go(func() { task(ctx) })
	}
	running.Wait()
}

// tasks lists the tasks.
func (l *leaderTasks) tasks() []runner.Task {
	return []runner.Task{}
}

func (l *leaderTasks) found(ctx context.Context) {
	c := l.config
	founder := &worker.Founder{
		Store: l.backend, ClusterID: l.backend.cluster.ClusterID, Level: l.backend.cluster.CommonLevel,
		Root: worker.FirstKey{Given: c.RootKey, File: filepath.Join(c.Data, rootKeyFile)},
		Host: worker.FirstKey{Given: c.HostKey, File: filepath.Join(c.Data, hostKeyFile)},
	}
	for ctx.Err() == nil {
		err := founder.Found(ctx)
		if err == nil {
			return
		}
		c.Log.Warn("failed to found the cluster; trying again", "error", err)
		pause(ctx, time.Second)
	}
}

// signBefore signs a new checkpoint before one is shown, if the caller asks for a fresh
// one.
func (l *leaderTasks) signBefore(ctx context.Context, in any) (changed bool, err error) {
	if c, ok := in.(audit.CheckpointInput); !ok || !c.Fresh {
		return false, nil
	}
	return true, l.signer.Sign(ctx)
}

// pause returns after d, or when ctx is done.
func pause(ctx context.Context, d time.Duration) {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
	case <-ctx.Done():
	}
}
