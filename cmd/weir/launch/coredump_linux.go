package launch

import (
	"errors"

	"golang.org/x/sys/unix"
)

// disableCoreDumps keeps the memory of this process, with its keys and secrets, out of files. The
// limit alone is not enough, since the kernel ignores it if it pipes dumps to a program.
func disableCoreDumps() error {
	return errors.Join(unix.Setrlimit(unix.RLIMIT_CORE, &unix.Rlimit{}), unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0))
}
