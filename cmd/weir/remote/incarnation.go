package remote

import (
	"crypto/sha256"
	"encoding/hex"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/internal/atomicfile"
)

// IncarnationDir returns the folder for Pool.Incarnations, next to the contexts; empty if these cannot be saved.
func (c Contexts) IncarnationDir() string {
	if c.Path == "" {
		return ""
	}

	return filepath.Join(filepath.Dir(c.Path), "incarnations")
}

// keepIncarnation returns the option by which one run of the program passes the incarnation of a cluster to the next,
// which may be given a version that the first has printed. Each server has a file, since --server can name any of them.
func keepIncarnation(dir string, servers []string) client.Option {
	var files []string
	var oldest uint64
	for _, server := range servers {
		name := sha256.Sum256([]byte(strings.TrimSuffix(server, "/")))
		file := filepath.Join(dir, hex.EncodeToString(name[:16]))
		files = append(files, file)

		if known := readIncarnation(file); known != 0 && (oldest == 0 || known < oldest) {
			oldest = known
		}
	}

	// The program must work with a home that is read-only, so errors are ignored.
	return client.KeepIncarnation(oldest, func(current uint64) {
		_ = os.MkdirAll(dir, 0o700)
		for _, file := range files {
			_ = atomicfile.Write(file, strconv.AppendUint(nil, current, 10), 0o600)
		}
	})
}

// readIncarnation returns the number in a file; 0 if that is missing or damaged. A file in a folder that cannot be
// written does not count either: after a restore, it would make each change with a version fail.
func readIncarnation(file string) uint64 {
	text, err := os.ReadFile(file)
	if err != nil || unix.Access(filepath.Dir(file), unix.W_OK) != nil {
		return 0
	}

	known, err := strconv.ParseUint(string(text), 10, 64)
	if err != nil {
		return 0
	}

	return known
}
