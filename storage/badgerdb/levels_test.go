package badgerdb

import (
	"bytes"
	"encoding/binary"
	"expvar"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/dgraph-io/badger/v4"

	"github.com/weir-store/weir/storage"
)

func TestBaseLevelFitsIntoTheHeadroom(t *testing.T) {
	t.Parallel()
	for headroom, want := range map[int64]int64{1: 10 << 20, 2 << 30: 256 << 20, 4 << 30: 512 << 20, 1 << 40: 512 << 20} {
		d := openDB(t, t.TempDir(), Options{MemTableSize: 1 << 20, Headroom: headroom})
		if got := d.current.db.Opts().BaseLevelSize; got != want {
			t.Errorf("the base level has %d bytes with a headroom of %d, want %d", got, headroom, want)
		}
		closeDB(t, d)
	}
}

// The test is not parallel, because it looks for its compaction among all goroutines.
func TestEngineServesWhileFlushWaitsForACompaction(t *testing.T) {
	d := openDB(t, t.TempDir(), Options{MemTableSize: 1 << 20, Serving: true})
	defer closeDB(t, d)
	g, p := d.current, d.current.pacer
	p.turn.Lock() // holds every compaction after its first table
	for g.db.Levels()[0].NumTables < relaxedTables {
		fill(t, d, d.Published()+perBatch)
	}
	must(t, poll(t.Context(), func() bool {
		stacks := make([]byte, 1<<20)
		return bytes.Contains(stacks[:runtime.Stack(stacks, true)], []byte("(*levelsController).subcompact("))
	}))
	flushed := make(chan error)
	go func() { flushed <- d.Flush() }()
	<-p.stopped
	fill(t, d, d.Published()+perBatch)
	must(t, checkContent(t, d))
	p.turn.Unlock()
	must(t, <-flushed)
	if d.Durable() != d.Published() {
		t.Errorf("revision %d is durable, and %d published", d.Durable(), d.Published())
	}
}

var levelCommands = flag.Int("commands", 3_000_000, "number of commands that BenchmarkBaseLevel stands for")

// scale is the factor by which BenchmarkBaseLevel reduces all sizes and the number of commands.
const scale = 8

// BenchmarkBaseLevel compares sizes of the base level. It reports the CPU time of a command, the bytes that compactions write for
// each byte that is stored, and the most disk space that they have needed beside the tables.
func BenchmarkBaseLevel(b *testing.B) {
	for _, workload := range []string{"creates", "updates"} {
		for _, mib := range []int64{10, 128, 256, 512, 1024} {
			b.Run(fmt.Sprintf("%s/MiB=%d", workload, mib), func(b *testing.B) {
				for range b.N {
					d := openScaled(b, mib<<20)
					commands, cpu, written, extra := *levelCommands/scale, cpuSeconds(), compactedBytes(), int64(0)
					random := rand.New(rand.NewPCG(1, 2))
					for d.Published() < uint64(commands) {
						if err := d.Apply(objectBatch(d.Published(), random, workload == "updates")); err != nil {
							b.Fatal(err)
						}
						extra = max(extra, awaitCompactions(b, d))
					}
					b.ReportMetric((cpuSeconds()-cpu)*1e6/float64(commands), "cpu-µs/command")
					b.ReportMetric(float64(compactedBytes()-written)/float64(d.Size().Bytes), "rewrites")
					b.ReportMetric(float64(extra*scale>>20), "extra-MiB")
					closeDB(b, d)
				}
			})
		}
	}
}

func openScaled(b *testing.B, baseLevel int64) *DB {
	b.Helper()
	d := openDB(b, b.TempDir(), Options{MemTableSize: DefaultMemTableSize / scale})
	g := d.current
	if err := g.closeHandle(); err != nil {
		b.Fatal(err)
	}
	if err := g.openWith(g.settings().WithBaseTableSize(tableSize / scale).WithBaseLevelSize(baseLevel / scale).WithMetricsEnabled(true)); err != nil {
		b.Fatal(err)
	}
	return d
}

// objectBatch returns 64 commands with the rows of an object, at their sizes in compact frames. If updates is true, nine of ten
// commands change a random earlier object.
func objectBatch(revision uint64, random *rand.Rand, updates bool) *storage.Batch {
	row := func(space byte, number uint64, size int) storage.Write {
		return storage.Write{Key: binary.BigEndian.AppendUint64(append(make([]byte, 0, 25), space), number)[:25], Value: make([]byte, size)}
	}
	var batch storage.Batch
	for range 64 {
		revision++
		object := revision
		if updates && revision%10 != 0 {
			object = random.Uint64N(revision) / 10 * 10
		}
		batch.Commits = append(batch.Commits, storage.Commit{Revision: revision, Writes: []storage.Write{
			row(0x30, object, 60), row(0x31, object, 17), row(0x32, object, 370), // the object, its index, its version
			row(0x60, revision, 290), row(0xE0, random.Uint64(), 100), // the audit entry, the idempotency key
		}})
	}
	return &batch
}

// awaitCompactions waits as a node with spare time would. It returns the most disk space that the compactions have needed.
func awaitCompactions(b *testing.B, d *DB) (extra int64) {
	b.Helper()
	due := func(l badger.LevelInfo) bool { return l.Score >= 1 }
	for tick := time.Tick(5 * time.Millisecond); slices.ContainsFunc(d.current.db.Levels(), due); <-tick {
		files, err := os.ReadDir(d.current.dir)
		if err != nil {
			b.Fatal(err)
		}
		var size int64
		for _, f := range files {
			if info, err := f.Info(); err == nil && filepath.Ext(f.Name()) == ".sst" { // a compaction may have removed it
				size += info.Size()
			}
		}
		extra = max(extra, size-d.Size().Bytes)
	}
	return extra
}

// compactedBytes returns the bytes that the compactions of all handles with metrics have written.
func compactedBytes() (sum int64) {
	expvar.Get("badger_write_bytes_compaction").(*expvar.Map).Do(func(level expvar.KeyValue) { sum += level.Value.(*expvar.Int).Value() })
	return sum
}
