package gctuner

import (
	"runtime/debug"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

// MemoryLimit returns the lowest of GOMEMLIMIT, the limit of the container and the memory of the machine, in bytes.
func MemoryLimit() int64 {
	lowest := uint64(debug.SetMemoryLimit(-1))
	for _, limit := range []func() (uint64, error){memlimit.FromCgroup, memlimit.FromSystem} {
		if n, err := limit(); err == nil {
			lowest = min(lowest, n)
		}
	}
	return int64(lowest)
}
