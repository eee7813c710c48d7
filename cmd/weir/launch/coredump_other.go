//go:build !linux

package launch

import "golang.org/x/sys/unix"

// disableCoreDumps keeps the memory of this process, with its keys and secrets, out of files.
func disableCoreDumps() error { return unix.Setrlimit(unix.RLIMIT_CORE, &unix.Rlimit{}) }
