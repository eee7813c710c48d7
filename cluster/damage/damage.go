// Package damage records in a data directory that its data is not what was written, or not what
// the other nodes have. Such a node must not answer again before an operator has healed it,
// however often it starts.
package damage

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/storage"
)

// FileName is the name of the record in the data directory.
const FileName = "damaged.json"

// Part is the damaged part of a data directory. It decides how the directory is healed.
type Part string

const (
	// State is the data of the engine.
	State Part = "state"
	// Server is the identity of the server: its id, its entries and its votes.
	Server Part = "server"
)

// Divergence reports a state that is not damaged but differs from the state of the other nodes.
type Divergence struct { //nolint:errname // it names a finding, as storage.Corruption does
	// Where is the range and the key, What the difference.
	Where, What string
}

func (d *Divergence) Error() string {
	return "the state differs from the state of the other nodes: " + d.Where + ": " + d.What
}

// Note describes the damage.
type Note struct {
	Part Part `json:"part"`
	// Diverged reports that the bytes are what this node wrote, and that the other nodes agree
	// on different ones.
	Diverged bool   `json:"diverged,omitempty"`
	Where    string `json:"where"`
	What     string `json:"what"`
	// Index is the newest entry that the node had applied; 0 if the damage was found before the
	// state was opened.
	Index uint64    `json:"applied_index,omitempty"`
	At    time.Time `json:"found_at"`
}

// Of returns a note for an error that reports damage; nil for any other. Damage is in the
// server part if it is in one of the server's files, and in the state otherwise.
func Of(err error, index uint64, serverFiles ...string) *Note {
	n := &Note{Part: State, Index: index, At: time.Now().UTC().Truncate(time.Second)}
	var corrupt *storage.Corruption
	var diverged *Divergence
	switch {
	case errors.As(err, &diverged):
		n.Diverged, n.Where, n.What = true, diverged.Where, diverged.What
	case errors.As(err, &corrupt):
		n.Where, n.What = corrupt.Where, corrupt.What
		if slices.ContainsFunc(serverFiles, func(f string) bool { return strings.HasPrefix(n.Where, f) }) {
			n.Part = Server
		}
	default:
		return nil
	}
	return n
}

// Fault returns the fault with which the node refuses to start.
func (n *Note) Fault() *fault.Fault {
	text := "the data of this node is damaged: " + n.Where + ": " + n.What
	if n.Diverged {
		text = "the state of this node differs from the state of the other nodes: " + n.Where + ": " + n.What
	}
	return fault.New(fault.DataDamaged, "%s", text).With("part", string(n.Part)).With("found_at", n.At.Format(time.RFC3339))
}

// Path returns the path of the record in a data directory.
func Path(data string) string { return filepath.Join(data, FileName) }

// Read returns the note in a data directory; nil if there is none. If the file cannot be read,
// it returns a note about that.
func Read(data string) (*Note, error) {
	b, err := os.ReadFile(Path(data))
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("damage: read the note: %w", err)
	}
	n := &Note{}
	if err := json.Unmarshal(b, n); err != nil || n.Part != State && n.Part != Server {
		return &Note{Part: State, Where: FileName, What: "the note itself cannot be read"}, nil
	}
	return n, nil
}

// Encode returns the content of the file.
func (n *Note) Encode() ([]byte, error) {
	b, err := json.MarshalIndent(n, "", "  ")
	if err != nil {
		return nil, fmt.Errorf("damage: encode the note: %w", err)
	}
	return append(b, '\n'), nil
}
