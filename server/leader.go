package server

import (
	"context"
	"path/filepath"

	"github.com/weir-store/weir/cluster/datadir"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/worker"
	"github.com/weir-store/weir/worker/cascade"
	"github.com/weir-store/weir/worker/deadline"
	"github.com/weir-store/weir/worker/erasure"
	"github.com/weir-store/weir/worker/job"
	"github.com/weir-store/weir/worker/job/cron"
	"github.com/weir-store/weir/worker/mail"
	"github.com/weir-store/weir/worker/notify"
	"github.com/weir-store/weir/worker/outbound"
	"github.com/weir-store/weir/worker/references"
	"github.com/weir-store/weir/worker/retention"
	"github.com/weir-store/weir/worker/runner"
	"github.com/weir-store/weir/worker/sealing"
	"github.com/weir-store/weir/worker/secretscan"
	"github.com/weir-store/weir/worker/unique"
	"github.com/weir-store/weir/worker/webhook"
	"github.com/weir-store/weir/worker/witness"
)

// leaderTasks creates the background tasks that run on the leader only.
type leaderTasks struct {
	config    *Config
	backend   *backend
	files     *fileStorage
	outbound  outbound.Config
	signer    *worker.Signer
	witnesses *witness.Collector
	notified  notify.Totals
}

func newLeaderTasks(c *Config, b *backend, f *fileStorage, keys *keyring.Store, o outbound.Config) *leaderTasks {
	return &leaderTasks{
		config: c, backend: b, files: f, outbound: o,
		signer:    &worker.Signer{Seed: keys.Seed},
		witnesses: &witness.Collector{Outbound: o, Log: c.Log},
	}
}

// tasks lists the tasks. It is called once, when the gateway exists.
func (l *leaderTasks) tasks(store *gateway.Gateway, catalog *op.Catalog, plugins webhook.Plugins) []runner.Task {
	c := l.config
	l.signer.Store, l.witnesses.Store = store, store
	return []runner.Task{
		l.founder(store).Task(),
		l.signer.Task(),
		l.witnesses.Task(),
		deadline.Task(store, catalog, c.Log),
		job.Schedules(store, cron.New(), c.Log),
		webhook.Task(webhook.Config{Store: store, Outbound: l.outbound, Plugins: plugins, Log: c.Log}),
		notify.Task(store, &l.notified, c.Log),
		secretscan.Task(store),
		unique.Task(store),
		references.Task(store),
		cascade.Task(store),
		sealing.Task(store),
		sealing.ImportsTask(store),
		worker.Recount(store),
		retention.Task(store),
		retention.Sweeper(store),
		erasure.Task(store),
		worker.ForgetVisitors(store),
		removeDeadNodes(store, l.backend.cluster, l.files, c.Log),
		mail.Task(store, c.People.Mail, c.People.Template, c.Log),
	}
}

func (l *leaderTasks) founder(store runner.Store) *worker.Founder {
	c := l.config
	return &worker.Founder{
		Store: store, ClusterID: l.backend.cluster.ClusterID, Level: l.backend.cluster.CommonLevel, Seal: c.Keyring.AllowSealing(),
		Root: worker.FirstKey{Given: c.RootKey, File: filepath.Join(c.Data, datadir.RootKeyFile)},
		Host: worker.FirstKey{Given: c.HostKey, File: filepath.Join(c.Data, datadir.HostKeyFile)},

		DataAccess: c.People.RootDataAccess,
	}
}

// signBefore signs a new checkpoint before one is shown, if the caller asks for a fresh
// one.
func (l *leaderTasks) signBefore(ctx context.Context, in any) (changed bool, err error) {
	if c, ok := in.(audit.CheckpointInput); !ok || !c.Fresh {
		return false, nil
	}
	return true, l.signer.SignFresh(ctx)
}
