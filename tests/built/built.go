// Package built provides the weir program for tests that start it.
package built

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// Variable names the absolute path of a program that was built before, without tags. .ci/run sets it, so that all tests share one
// build. It does not begin with WEIR_, because nodes report such variables if they do not know them.
const Variable = "TEST_WEIR_BINARY"

// AnyFreeShare is the variable for nodes that use the disk of the machine. Without it, uploads fail unless a fifth of that disk is free.
const AnyFreeShare = "WEIR_MIN_FREE_SHARE=0"

// Weir puts the program into a folder and returns its path. A build uses the GOFLAGS of the caller, and thus the same build cache.
// It omits the debug information, which takes half the time of linking.
func Weir(dir string, tags ...string) (string, error) {
	binary := filepath.Join(dir, "weir")
	if shared := os.Getenv(Variable); shared != "" && len(tags) == 0 {
		return binary, os.Symlink(shared, binary)
	}
	out, err := exec.Command("go", "build", "-ldflags=-w", "-tags="+strings.Join(tags, ","), "-o", binary, "github.com/weir-store/weir/cmd/weir").CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("build weir: %w\n%s", err, out)
	}
	return binary, nil
}
