package server

import (
	"cmp"
	"time"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/cluster/disk"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/fsm"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/server/applytime"
	"github.com/weir-store/weir/server/metrics"
	"github.com/weir-store/weir/server/replica"
	"github.com/weir-store/weir/server/search"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/badgerdb"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/rowcache"
)

const (
	// cachedRows is roughly how many bytes of rows a node keeps in memory.
	cachedRows = 64 << 20
	// searchMemory is the default of Config.SearchMemory.
	searchMemory = 256 << 20
)

// store opens the storage engine and the state machine on behalf of the cluster.
type store struct {
	catalog   *op.Catalog
	config    *Config
	metrics   *metrics.Registry
	preloader *preloader
	files     *fileStorage
	work      *applytime.Meter

	disk   *badgerdb.DB
	search *search.Cache
	engine *rowcache.Engine // over disk
}

func newStore(catalog *op.Catalog, c *Config, m *metrics.Registry, b *backend) *store {
	s := &store{catalog: catalog, config: c, metrics: m, files: newFileStorage(c, b), work: applytime.New()}
	s.preloader = &preloader{backend: b, store: s, log: c.Log}
	return s
}

func (s *store) openEngine(dir string) (engine storage.Engine, err error) {
	guard := disk.Watch(s.config.Data, s.config.Tuning.DiskLimits())
	if err := guard.Measure(); err != nil {
		return nil, err
	}
	s.disk, err = badgerdb.Open(dir, badgerdb.Options{
		Serving: true, Headroom: guard.Space().Needed, AllowsCompact: state.AllowsCompactFrames, Logger: s.config.Log,
	})
	return s.disk, err
}

func (s *store) openMachine(e storage.Engine) (cluster.Machine, error) {
	s.search, e = search.New(e, s.catalog.Wiring(), cmp.Or(s.config.SearchMemory, searchMemory))
	s.search.Loaded = s.metrics.ObserveLoad
	s.engine = rowcache.New(e, cachedRows, key.Hot)
	machine, err := fsm.New(s.engine, s.catalog)
	if err != nil {
		return nil, err
	}
	machine.Defects = func(d *fsm.Defect) {
		s.config.Log.Error("rejected a command because of a defect in this program", "operation", d.Operation, "error", d.Cause)
	}
	r := replica.New(machine, s.engine)
	r.Took = s.metrics.ObserveApply
	r.Ran = func(c *entry.Command, took time.Duration) {
		s.work.Add(applytime.Cause(c), took)
		applytime.LogIfSlow(s.config.Log, s.engine, s.catalog.Wiring(), c, took)
	}
	return r, nil
}
