package sandbox

import (
	"context"
	"sync/atomic"
)

// counted returns m with a count of its loads, which is the number of its processes so far.
func counted(m Module) (Module, *atomic.Int32) {
	loads, load := new(atomic.Int32), m.Load
	m.Load = func(ctx context.Context) ([]byte, error) { loads.Add(1); return load(ctx) }
	return m, loads
}
