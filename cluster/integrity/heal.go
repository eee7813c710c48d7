// Package integrity finds damage to the data of a node, keeps the node from running on
// damaged data, and repairs a stopped node.
package integrity

import (
	"log/slog"

	"github.com/weir-store/weir/cluster/damage"
	"github.com/weir-store/weir/cluster/datadir"
)

// CheckNote returns an error if damage was found in a data directory before.
func CheckNote(dir string) error {
	note, err := damage.Read(dir)
	if err != nil || note == nil {
		return err
	}
	return note.Fault()
}

// NoteDamage returns the fault for an error that reports damage, and records the damage in
// the data directory, so that the node does not start again on that data. It returns any
// other error as it is. index identifies the newest entry in the state.
func NoteDamage(dir string, err error, index uint64, log *slog.Logger) error {
	note := damage.Of(err, index, datadir.ServerFiles()...)
	if note == nil {
		return err
	}
	encoded, noteErr := note.Encode()
	if noteErr == nil {
		noteErr = datadir.Replace(damage.Path(dir), encoded)
	}
	if noteErr != nil {
		log.Error("failed to record the damage", "error", noteErr)
	}
	return note.Fault().Wrap(err)
}

// Heal sets aside the damaged files of a stopped node and the files that are derived from
// them, so that the node copies the state of another one when it starts. Without a record
// of damage it needs force.
func Heal(dir string, derived []string, force bool) (*damage.Healed, error) {
	if err := datadir.CheckComplete(dir); err != nil {
		return nil, err
	}
	node, _ := datadir.NodeIn(dir) // empty if that file is damaged
	layout := damage.Layout{
		State:       append([]string{datadir.EngineDir, scrubFile}, derived...),
		Server:      datadir.ServerFiles(),
		CheckServer: datadir.CheckServer,
	}
	h, err := damage.Heal(dir, layout, force)
	if err == nil {
		h.Node = node
	}
	return h, err
}
