package offline

import (
	"cmp"
	"context"
	"log/slog"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/cluster/damage"
	"github.com/weir-store/weir/cluster/datadir"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/fsm"
	"github.com/weir-store/weir/server/replica"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/badgerdb"
)

// recoveryFiles match the files that a recovery reads besides the state.
var recoveryFiles = []string{datadir.ServerFile, "raft.*", damage.FileName, "recovering", "restoring"}

// Recover makes a stopped node the only member of its cluster; see cluster.Recover. With
// dry it changes no file.
func Recover(data string, dry bool) (r datadir.Recovery, err error) {
	name, err := datadir.NodeIn(data)
	if err != nil {
		return r, err
	}
	if !dry {
		return recoverIn(data, name, false)
	}

	err = withOverlay(data, recoveryFiles, func(overlay string) (err error) {
		r, err = recoverIn(overlay, name, true)
		return err
	})
	return r, err
}

func recoverIn(data, name string, dry bool) (datadir.Recovery, error) {
	var tuning cluster.Tuning
	if dry { // an overlay needs no reserve
		tuning = cluster.Tuning{MinFreeBytes: -1, MinFreeShare: -1}
	}

	log := slog.New(slog.DiscardHandler)
	catalog := core.NewCatalog()
	var failed error
	r, err := cluster.Recover(cluster.Config{
		Dir: data, Node: name, Log: log, Tuning: tuning,
		Engine: func(dir string) (storage.Engine, error) {
			options := badgerdb.Options{AllowsCompact: state.AllowsCompactFrames, Logger: log, Still: dry}
			return badgerdb.Open(dir, options)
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
