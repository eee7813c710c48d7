//go:build !linux

package host

import (
	"os"
	"runtime"
	"time"
)

func input() *os.File { return os.Stdin }

// confine only makes the process end with its node, since a module in an endless loop never notices that its pipes are closed.
// WebAssembly alone isolates the module on this system.
func confine() error {
	runtime.GOMAXPROCS(2) // the module can hold one processor for ever
	node := os.Getppid()
	go func() {
		for os.Getppid() == node {
			time.Sleep(time.Second)
		}
		os.Exit(1)
	}()
	return nil
}
