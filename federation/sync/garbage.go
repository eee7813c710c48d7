package sync

import (
	"os"
	"runtime"
	"runtime/metrics"
)

// maxTransferGarbage is the growth of the heap after which a transfer of a file waits for a collection.
const maxTransferGarbage = 40 << 20

// limitGarbage follows each chunk, whose encoding leaves several MiB of garbage. A node would otherwise let that grow
// to 128 MiB, since its memtables count as live data. Like the node's tuning of the collector, it yields to GOGC.
func limitGarbage() {
	heap := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}, {Name: "/gc/heap/live:bytes"}}
	metrics.Read(heap)

	if heap[0].Value.Uint64() > heap[1].Value.Uint64()+maxTransferGarbage && os.Getenv("GOGC") == "" {
		runtime.GC()
	}
}
