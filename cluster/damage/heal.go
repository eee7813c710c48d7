package damage

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/weir-store/weir/internal/atomicfile"
)

// ErrWhole reports that there is nothing to heal.
var ErrWhole = errors.New("damage: none was noted")

// Layout lists the files in a data directory.
type Layout struct {
	// State are the directory of the engine and the files that are derived from it.
	State []string
	// Server are the files with the identity and the promises of the server.
	Server []string
	// CheckServer returns an error if the server's files are damaged.
	CheckServer func(data string) error
}

// Healed describes what was done.
type Healed struct {
	// Aside is the directory to which the damaged parts were moved.
	Aside string
	Moved []string
	// Again reports whether the node keeps its server id. Otherwise its votes are lost, and it
	// joins as a new server.
	Again bool
	// Node is the name of the node, if it is known.
	Node string
}

const asidePrefix = "damaged-"

// SetAside returns the names of the directories in data to which Heal has moved files.
func SetAside(data string) []string {
	names, _ := fs.Glob(os.DirFS(data), asidePrefix+"*") // the pattern is valid
	return names
}

// Heal sets the damaged files of a stopped node aside. Without a note it needs force. A crash
// in the middle leaves the note in place, so that the node does not start, and Heal can
// continue.
//
// The server keeps its id if its log and votes are undamaged, because they are all that it has
// promised other servers; any of them can supply the state. Without them it must not come back
// under that id: it could vote a second time, or elect a leader that lacks entries that it
// acknowledged.
func Heal(data string, layout Layout, force bool) (*Healed, error) {
	note, err := Read(data)
	if err != nil {
		return nil, err
	}
	if note == nil && !force {
		return nil, ErrWhole
	}
	h := &Healed{Aside: filepath.Join(data, asidePrefix+time.Now().UTC().Format("20060102T150405Z"))}
	serverErr := layout.CheckServer(data)
	if errors.Is(serverErr, os.ErrPermission) {
		return nil, serverErr
	}
	h.Again = serverErr == nil
	parts := layout.State
	if serverErr != nil {
		moved := note != nil && errors.Is(serverErr, os.ErrNotExist) // by an earlier attempt
		if Of(serverErr, 0) == nil && !moved {
			return nil, serverErr // the files could not be checked; they may be in use
		}
		parts = append(parts, layout.Server...)
	}
	if err := os.Mkdir(h.Aside, 0o700); err != nil && !errors.Is(err, os.ErrExist) {
		return nil, fmt.Errorf("damage: %w", err)
	}
	for _, name := range append(parts, FileName) { // the note last
		err := os.Rename(filepath.Join(data, name), filepath.Join(h.Aside, name))
		if errors.Is(err, os.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("damage: set %s aside: %w", name, err)
		}
		h.Moved = append(h.Moved, name)
		if err := errors.Join(atomicfile.SyncDir(h.Aside), atomicfile.SyncDir(data)); err != nil {
			return nil, err
		}
	}
	return h, nil
}
