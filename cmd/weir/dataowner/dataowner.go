// Package dataowner keeps a data directory usable for its node when a command runs as another user, usually root.
package dataowner

import (
	"cmp"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/weir-store/weir/cluster/datadir"
	"github.com/weir-store/weir/internal/fileowner"
)

// nodeFiles match the entries that a node and the offline commands create in a data directory. Others, such as
// lost+found or a key of the operator, keep their owner and need not be readable.
var nodeFiles = []string{
	"server.json", "keyring", "raft.*", "state", "audit-index", "files", "mail", "reserve", "root.key", "host.key",
	"last-backup.json", "grant.json", "scrub.json", "seeds.json", "cluster-key.strict",
	"damaged.json", "damaged-*", "recovering", "restoring", "verifying",
}

func nodeFilesIn(dir fs.FS) (names []string) {
	for _, pattern := range nodeFiles {
		matches, _ := fs.Glob(dir, pattern) // the patterns are valid
		names = append(names, matches...)
	}
	return names
}

// Change runs a command that changes the directory of a stopped node. Root runs it as the user of the node.
func Change(data string, warnings io.Writer, command func() error) error {
	d := fileowner.Open(data, datadir.ServerFile)
	if d == nil {
		defer warnOtherUser(data, warnings)
		return Guard(data, command)
	}
	defer d.Close()

	chown(d, io.Discard) // files of an earlier command; the second call reports a failure
	defer chown(d, warnings)
	return d.User.Run(command)
}

// Share runs a command that needs the rights of its caller outside of the directory, such as a node with its ports
// and backup folder. When it ends, root gives the files to the user of the directory.
func Share(data string, warnings io.Writer, command func() error) error {
	if d := fileowner.Open(data, datadir.ServerFile); d != nil {
		defer d.Close()
		defer chown(d, warnings)
	}
	return command()
}

// Create is Share for a command that fills a new directory. A missing one gets the owner of its parent.
func Create(data string, warnings io.Writer, command func() error) error {
	data = filepath.Clean(data)
	parent := filepath.Dir(data)
	if info, err := os.Stat(parent); err == nil && os.Geteuid() == 0 && fileowner.Of(info).UID != 0 {
		// The directory may exist, and the command reports other errors.
		_ = fileowner.Create(parent, filepath.Base(data), func() error { return os.Mkdir(data, 0o700) })
	}
	return Share(data, warnings, command)
}

func chown(d *fileowner.Dir, warnings io.Writer) {
	var err error
	for _, name := range nodeFilesIn(d.FS()) {
		err = cmp.Or(err, d.ChownAll(name))
	}

	if err != nil {
		warn(warnings, "failed to give the files to user %s: %v; %s", d.User, err, chownFix(d.User, d.Name()))
	}
}

// warnOtherUser warns a caller that is neither root nor the user of the node, if it has left files.
func warnOtherUser(data string, warnings io.Writer) {
	if p := Foreign(data); p != nil && os.Geteuid() != 0 && p.Owner.UID == os.Geteuid() {
		warn(warnings, "%v", p)
	}
}

func warn(w io.Writer, format string, args ...any) {
	_, _ = fmt.Fprintf(w, "warning: "+format+"\n", args...) // the result of the command does not depend on it
}
