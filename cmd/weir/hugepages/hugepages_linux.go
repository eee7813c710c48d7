package hugepages

import (
	"fmt"
	"os"
	"runtime/debug"
	"strings"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/weir-store/weir/cmd/weir/gctuner"
)

const (
	pageSize = 2 << 20
	// minGain is how many times as long small pages must take for Enable to use huge ones, and minCost the time for
	// 2 MiB in small pages below which the gain would not be noticed.
	minGain = 4
	minCost = time.Millisecond
)

// Enable makes the first part of the heap use huge pages. It must be called before the heap has grown. If always is false,
// it first measures whether huge pages are faster on this machine, which takes a few milliseconds.
func Enable(always bool) error {
	modes, err := os.ReadFile("/sys/kernel/mm/transparent_hugepage/enabled")
	if err != nil || strings.Contains(string(modes), "[never]") {
		return ErrUnsupported
	}
	if !always {
		if gctuner.MemoryLimit() < MinLimit {
			return ErrLimit
		}
		small, huge, err := measure()
		if err != nil {
			return err
		}
		if small < minCost || small < minGain*huge {
			return ErrNoGain
		}
	}
	return adviseHeap()
}

// measure returns the shortest times to use 2 MiB of new memory in small pages and in a huge one. The first attempt also
// measures a hypervisor that provides the memory only now.
func measure() (small, huge time.Duration, err error) {
	small, huge = time.Hour, time.Hour
	for range 3 {
		s, h, err := measureOnce()
		if err != nil {
			return 0, 0, err
		}
		small, huge = min(small, s), min(huge, h)
	}
	return small, huge, nil
}

func measureOnce() (small, huge time.Duration, err error) {
	m, err := unix.Mmap(-1, 0, 3*pageSize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
	if err != nil {
		return 0, 0, fmt.Errorf("hugepages: map memory: %w", err)
	}
	defer func() { _ = unix.Munmap(m) }() // the memory was only measured
	both := aligned(m)
	for _, part := range []struct {
		memory []byte
		advice int
		took   *time.Duration
	}{{both[:pageSize], unix.MADV_NOHUGEPAGE, &small}, {both[pageSize:], unix.MADV_HUGEPAGE, &huge}} {
		if err := unix.Madvise(part.memory, part.advice); err != nil {
			return 0, 0, fmt.Errorf("%w: %w", ErrUnsupported, err)
		}
		begin := time.Now()
		for i := 0; i < pageSize; i += os.Getpagesize() {
			part.memory[i] = 1
		}
		*part.took = time.Since(begin)
	}
	return small, huge, nil
}

// adviseHeap allocates Size bytes, which maps new addresses at the start of the heap, and returns them to the heap. The
// advice holds for the addresses, whatever the heap uses them for later. No page is touched.
func adviseHeap() error {
	// Go would end the process if the system refused the addresses.
	probe, err := unix.Mmap(-1, 0, Size+Size/8, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrLimit, err)
	}
	if err := unix.Munmap(probe); err != nil {
		return fmt.Errorf("hugepages: unmap memory: %w", err)
	}
	if err := unix.Madvise(aligned(allocateUncleared(Size)), unix.MADV_HUGEPAGE); err != nil {
		return fmt.Errorf("%w: %w", ErrUnsupported, err)
	}
	debug.FreeOSMemory()
	return nil
}

// allocateUncleared returns heap memory without touching it. make would clear all of it if its first page was used before, which
// takes seconds on the machines that need huge pages. A strings.Builder does not clear its buffer.
func allocateUncleared(size int) []byte {
	var b strings.Builder
	b.Grow(size)
	b.WriteByte(0) // an empty string has no address
	return unsafe.Slice(unsafe.StringData(b.String()), size)
}

// aligned returns the part of b that consists of whole huge pages.
func aligned(b []byte) []byte {
	skip := -uintptr(unsafe.Pointer(unsafe.SliceData(b))) % pageSize
	return b[skip : len(b)-(len(b)-int(skip))%pageSize]
}
