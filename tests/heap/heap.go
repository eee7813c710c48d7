// Package heap makes allocations cheaper in test programs that create many small stores and keep few at a time.
package heap

import (
	"flag"
	"runtime/debug"

	"github.com/weir-store/weir/cmd/weir/hugepages"
)

// maxMemory applies unless GOMEMLIMIT is lower. Tests in full size would otherwise take 9 GiB.
const maxMemory = 4 << 30

// Tune makes garbage collections and page faults rare. By default, they take a fifth of the time of such a program. TestMain
// calls it before the tests. It has no effect on benchmarks, which must measure the defaults.
func Tune() {
	flag.Parse()
	if flag.Lookup("test.bench").Value.String() != "" {
		return
	}
	debug.SetGCPercent(500)
	debug.SetMemoryLimit(min(debug.SetMemoryLimit(-1), maxMemory))
	if !hasRaceDetector { // it would take seconds to prepare its shadow memory
		_ = hugepages.Enable(false) // the tests also pass with small pages
	}
}
