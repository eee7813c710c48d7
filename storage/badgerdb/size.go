package badgerdb

import (
	"math"

	"golang.org/x/sys/unix"
)

// Size is the disk usage of the engine.
type Size struct {
	Tables int
	// Bytes is the size of all tables, Stale the part that compaction may drop.
	Bytes, Stale int64
}

// Size returns the disk usage; 0 after Close.
func (d *DB) Size() (s Size) {
	g, err := d.acquire()
	if err != nil {
		return Size{}
	}
	defer d.release(g)
	g.mu.RLock()
	defer g.mu.RUnlock()
	if g.db == nil {
		return Size{}
	}
	for _, t := range g.db.Tables() {
		s.Tables++
		s.Bytes += int64(t.OnDiskSize)
		s.Stale += int64(t.StaleDataSize)
	}
	return s
}

// Footprint returns about the most disk space that a copy of the content needs in another engine: the size of the tables and of
// the memtables. With compact frames that is less than the size of a dump. It returns math.MaxInt64 if the size is unknown.
func (d *DB) Footprint() int64 {
	g, err := d.acquire()
	if err != nil {
		return math.MaxInt64
	}
	defer d.release(g)
	logs, err := glob(g.dir, "*.mem")
	if err != nil {
		return math.MaxInt64
	}
	var bytes int64
	for _, path := range logs { // a log has the rows of a memtable, followed by a hole
		var s unix.Stat_t
		if unix.Stat(path, &s) == nil { // otherwise it has just become a table
			bytes += s.Blocks * 512
		}
	}
	return bytes + d.Size().Bytes
}
