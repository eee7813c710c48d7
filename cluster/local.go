package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/weir-store/weir/cluster/apply"
	"github.com/weir-store/weir/cluster/catchup"
	"github.com/weir-store/weir/cluster/clock"
	"github.com/weir-store/weir/cluster/datadir"
	"github.com/weir-store/weir/cluster/disk"
	"github.com/weir-store/weir/cluster/hclogger"
	"github.com/weir-store/weir/cluster/health"
	"github.com/weir-store/weir/cluster/integrity"
	"github.com/weir-store/weir/cluster/raftlog"
	"github.com/weir-store/weir/cluster/snapshot"
	"github.com/weir-store/weir/storage"
)

// local contains the data of a node on its machine.
type local struct {
	dir       *datadir.Dir
	disk      *disk.Guard
	engine    storage.Engine
	machine   Machine
	watermark apply.Watermark
	raftLog   *raftlog.Log
	logFiles  *raftlog.Files // below raftLog; nil with Config.Store
	pins      raftlog.Pins
	holds     *catchup.Holds
	clock     *clock.Clock
	health    health.Board
	// syncs measures the log, and watchdog the progress of the machine.
	syncs    health.Latency
	watchdog apply.Watchdog
	// repeats counts the states that Raft installs in a row.
	repeats snapshot.Repeats
}

// smallLog is the fraction of a disk that the log may fill before the engine is flushed, if
// that is less than LogBytes.
const smallLog = 16

// open opens the directory, the engine, the machine and the log, and makes the log fit
// the state.
func (l *local) open(ctx context.Context, config Config, tuning *Tuning, fail func(error)) (err error) {
	l.holds = catchup.NewHolds(&l.pins)
	l.repeats = snapshot.Repeats{Limit: 3, Window: time.Minute}
	if err := integrity.CheckNote(config.Dir); err != nil {
		return err
	}
	if l.dir, err = datadir.Open(config.Dir, config.Node); err != nil {
		return err
	}
	if err := l.dir.RemoveTransfers(); err != nil {
		return err
	}
	if err := l.openDisk(config, tuning); err != nil {
		return err
	}
	engine, err := config.Engine(l.dir.File(datadir.EngineDir))
	if err != nil {
		return fmt.Errorf("cluster: open the engine: %w", err)
	}
	l.engine = engine
	if l.machine, err = config.Machine(l.engine); err != nil {
		return fmt.Errorf("cluster: open the machine: %w", err)
	}
	position := l.machine.Position()
	l.watermark.Set(position)
	wall := config.Wall
	if wall == nil {
		wall = clock.Wall
	}
	l.clock = clock.New(position.Time, wall, tuning.ClockBound)
	if err := l.openLog(ctx, config, tuning, fail); err != nil {
		return err
	}
	err = l.raftLog.Reconcile(position.Index, position.Term)
	if errors.Is(err, raftlog.ErrGap) && position.Index == 0 {
		config.Log.Warn("the state is missing; the log and the votes are present, so the state of another node will be copied", "problem", err)
		return nil
	}
	return err
}

// openDisk checks the disk before anything is opened on it: the engine crashes on a full
// one.
func (l *local) openDisk(config Config, tuning *Tuning) error {
	l.syncs.Limit = tuning.SlowSync
	if took := config.Took; took != nil {
		l.syncs.Observe = func(d time.Duration) { took(LogSync, d) }
	}
	l.disk = disk.Watch(config.Dir, tuning.DiskLimits())
	if err := l.disk.Keep(); err != nil {
		return err
	}
	if err := l.disk.CheckWrite(); err != nil {
		return fmt.Errorf("cluster: the disk under %s is full; free some space and start again: %w", config.Dir, err)
	}
	if total := l.disk.Space().Total; total > 0 {
		tuning.LogBytes = min(tuning.LogBytes, total/smallLog)
	}
	return nil
}

func (l *local) openLog(ctx context.Context, config Config, tuning *Tuning, fail func(error)) error {
	openStore := config.Store
	if openStore == nil {
		if err := l.dir.PrepareLog(); err != nil {
			return err
		}
		openStore = func(dir string) (_ raftlog.Store, err error) {
			l.logFiles, err = raftlog.OpenFiles(dir, tuning.LogStore, hclogger.New(config.Log, "raft-log"))
			return l.logFiles, err
		}
	}
	store, err := openStore(config.Dir)
	if err != nil {
		return err
	}
	// flushed is the index of the newest entry that the engine keeps without the log.
	flushed := func() (uint64, error) {
		p, err := l.machine.PositionAt(l.engine.Durable())
		return p.Index, err
	}
	l.raftLog, err = raftlog.New(store, raftlog.Options{
		Flushed: flushed, Pins: &l.pins, Corrupt: fail, Room: l.disk.CheckWrite, Timed: l.syncs.Start, Done: ctx.Done(),
	})
	if err != nil {
		return errors.Join(err, store.Close())
	}
	return nil
}
