package host

import (
	"runtime/debug"

	"github.com/tetratelabs/wazero/experimental"

	"github.com/weir-store/weir/worker/plugin/frame"
)

// keptMemory is the largest linear memory whose pages stay resident between runs.
const keptMemory = 16 << 20

// memory is the linear memory of one instance after the other. Reuse saves the page faults and copies of a growing slice.
type memory struct {
	buffer  []byte // its capacity is the limit; the operating system provides a page when it is first used
	refused bool   // the instance asked for more than the limit
}

func (m *memory) Allocate(_, _ uint64) experimental.LinearMemory {
	if m.buffer == nil {
		m.buffer = make([]byte, 0, frame.MaxMemory)
	}
	return m
}

func (m *memory) Reallocate(size uint64) []byte {
	if size > frame.MaxMemory {
		m.refused = true
		return nil
	}
	m.buffer = m.buffer[:size]
	return m.buffer[:size:size]
}

// Free does nothing, so that the result of a run does not wait for reset.
func (*memory) Free() {}

// reset removes all that an instance has left.
func (m *memory) reset() {
	if len(m.buffer) > keptMemory {
		m.buffer = nil
		debug.FreeOSMemory()
	}
	clear(m.buffer)
	m.buffer, m.refused = m.buffer[:0], false
}
