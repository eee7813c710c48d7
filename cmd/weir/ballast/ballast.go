// Package ballast makes the start of a client command cheaper. The packages of the program allocate about 12 MB that mostly stay
// in use, for which the garbage collector would run three times.
//
// The package must import nothing above os, so that Go initializes it before most others. runtime/debug is initialized too late.
package ballast

import (
	"os"
	"runtime"
	"slices"
)

// memory counts as live, and so raises the size of the heap at which the next collection starts. It is never touched, so the
// system does not provide it.
var memory = prepare()

func prepare() []byte {
	if MayServe(os.Args) {
		return nil
	}
	ballast := make([]byte, 16<<20)
	if os.Getenv("WEIR_HUGE_PAGES") != "off" {
		useHugePages(12 << 20)
	}
	return ballast
}

// Release frees the ballast at the next collection.
func Release() {
	runtime.KeepAlive(memory) // its only use
	memory = nil
}

// MayServe reports whether a command line, with the name of the program, can start a node or the host of a plugin. These manage
// their own heaps, and their settings have not been read yet.
func MayServe(args []string) bool {
	if len(args) < 2 || args[1] == "" {
		return false
	}
	switch args[1] {
	case "serve", "dev", "plugin-host":
		return true
	case "cluster":
		return slices.Contains(args, "join")
	}
	return args[1][0] == '-' // any command can follow a flag
}
