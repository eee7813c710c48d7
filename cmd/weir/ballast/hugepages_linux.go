package ballast

import (
	"runtime"
	"syscall"
)

// useHugePages leaves a free part of the heap that Linux may back with huge pages. That saves the initialization about 2,500
// page faults, which are expensive in a virtual machine.
func useHugePages(size int) {
	if syscall.Madvise(make([]byte, size), syscall.MADV_HUGEPAGE) == nil { // it fails if the kernel has no huge pages
		runtime.GC()
	}
}
