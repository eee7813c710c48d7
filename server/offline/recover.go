package offline

import (
	"cmp"
	"context"
	"log/slog"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/cluster/datadir"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/fsm"
	"github.com/weir-store/weir/server/replica"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/badgerdb"
)

// Recover makes a stopped node the only member of its cluster; see cluster.Recover. With
// dry it changes nothing.
func Recover(data string, dry bool) (datadir.Recovery, error) {
	name, err := datadir.NodeIn(data)
	if err != nil {
		return datadir.Recovery{}, err
	}
	log := slog.New(slog.DiscardHandler)
	catalog := core.NewCatalog()
	var failed error
	r, err := cluster.Recover(cluster.Config{
		Dir: data, Node: name, Log: log,
		Engine: func(dir string) (storage.Engine, error) {
			return badgerdb.Open(dir, badgerdb.Options{AllowsCompact: state.AllowsCompactFrames, Logger: log})
		},
		Machine: func(e storage.Engine) (cluster.Machine, error) {
			machine, err := fsm.New(e, catalog)
			if err != nil {
				return nil, err
			}
			return replica.New(machine, e), nil
		},
		Lead:  func(context.Context) {},
		Fatal: func(err error) { failed = err },
	}, dry)
	return r, cmp.Or(err, failed)
}
