//go:build !linux

package host

import "os"

func input() *os.File { return os.Stdin }

// confine does nothing: only WebAssembly isolates the module on this system.
func confine() error { return nil }
