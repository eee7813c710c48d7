// Package datadir is the data directory of a node: which server and cluster it belongs to,
// and whether a restore or a recovery in it was interrupted.
package datadir

import (
	"bytes"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/raftgroup"
	"github.com/weir-store/weir/cluster/raftlog"
	"github.com/weir-store/weir/cluster/trust"
	"github.com/weir-store/weir/internal/atomicfile"
	"github.com/weir-store/weir/internal/failpoint"
	"github.com/weir-store/weir/storage"
)

// The files of a data directory, besides the log.
const (
	ServerFile  = "server.json"
	SeedsFile   = "seeds.json" // gossip addresses of the other nodes
	EngineDir   = "state"
	keyringFile = "keyring"
	// RootKeyFile and HostKeyFile have the tokens of the first administrator and the first host.
	RootKeyFile = "root.key"
	HostKeyFile = "host.key"
)

// The steps at which a directory becomes a member's data directory.
var (
	pointFile           = failpoint.New("dir.rename")
	pointServer         = failpoint.New("dir.server")
	pointServerWritten  = failpoint.New("dir.server-written")
	pointKeyring        = failpoint.New("dir.keyring")
	pointKeyringWritten = failpoint.New("dir.keyring-written")
)

// Engine returns the directory of the engine in a data directory.
func Engine(data string) string { return filepath.Join(data, EngineDir) }

// Owner is the server and the cluster that a data directory belongs to. The server id
// is generated with the directory and dies with it: a wiped disk has forgotten its votes
// and must not come back under its old id.
type Owner struct {
	Server  raft.ServerID `json:"server_id"`
	Cluster string        `json:"cluster_id,omitempty"`
	// Forming is set when the cluster id was generated here and the first
	// configuration may not be written yet.
	Forming bool `json:"forming,omitempty"`
	// Sum is the CRC-32C of the other fields, in hexadecimal: with a damaged id the
	// votes of this server would count for another one. Earlier versions wrote none.
	Sum string `json:"sum,omitempty"`
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func (o Owner) sum() string {
	text := fmt.Sprintf("%s %s %t", o.Server, o.Cluster, o.Forming)
	return fmt.Sprintf("%08x", crc32.Checksum([]byte(text), castagnoli))
}

// Dir is the data directory of a node. Its methods are called from one goroutine, except
// for CheckUnchanged.
type Dir struct {
	path string
	Owner

	mu      sync.Mutex // held while the file is written or compared
	written []byte     // the content of the file
}

// Open opens the data directory of a node and creates it if it does not exist.
func Open(path, node string) (*Dir, error) {
	if err := trust.CheckNode(node); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(path, 0o700); err != nil {
		return nil, fmt.Errorf("cluster: create the data directory: %w", err)
	}
	if err := checkRestored(path); err != nil {
		return nil, err
	}
	d := &Dir{path: path}
	err := d.read()
	switch {
	case errors.Is(err, os.ErrNotExist):
		if err := syncPath(path); err != nil {
			return nil, err
		}
		d.Server = newServerID(node)
		if err := d.save(); err != nil {
			return nil, err
		}
		return d, nil
	case err != nil:
		return nil, err
	}
	if owner := raftgroup.NodeOf(d.Server); owner != node {
		return nil, fmt.Errorf("cluster: the data directory belongs to node %q, not to %q; use its former node-id or another directory", owner, node)
	}
	return d, nil
}

// read reads the owner of the directory.
func (d *Dir) read() error {
	b, err := os.ReadFile(d.File(ServerFile))
	if err != nil {
		return fmt.Errorf("cluster: read the data directory: %w", err)
	}
	if err := json.Unmarshal(b, &d.Owner); err != nil || d.Server == "" || d.Sum != "" && d.Sum != d.sum() {
		return &storage.Corruption{Where: ServerFile, What: "does not match its checksum"}
	}
	d.written = b
	return nil
}

// CheckUnchanged returns an error if the server file is no longer what was written.
func (d *Dir) CheckUnchanged() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	b, err := os.ReadFile(d.File(ServerFile))
	if err != nil {
		return fmt.Errorf("cluster: read the data directory: %w", err)
	}
	if !bytes.Equal(b, d.written) {
		return &storage.Corruption{Where: ServerFile, What: "is not what was written"}
	}
	return nil
}

// CheckLog returns an error if the log of a member is missing or empty, so that its votes are lost.
func (d *Dir) CheckLog() error {
	if d.ClusterID() == "" {
		return nil
	}
	kind, err := raftlog.In(d.path)
	if err == nil && kind == "" {
		return &storage.Corruption{Where: raftlog.FileName, What: "is missing"}
	}

	name, err := raftlog.Unwritten(d.path)
	if name != "" {
		return &storage.Corruption{Where: name, What: "was truncated"}
	}
	return err
}

// CheckServer verifies the files that contain the identity and the promises of a server:
// its id, its log and its votes.
func CheckServer(path string) error {
	d := &Dir{path: path}
	if err := d.read(); err != nil {
		return err
	}
	if err := d.CheckLog(); err != nil {
		return err
	}
	kind, err := raftlog.In(path)
	if err != nil {
		return err
	}
	return kind.Verify(path)
}

// ServerFiles returns the names of the files that CheckServer verifies.
func ServerFiles() []string { return append(raftlog.Names(), ServerFile) }

// File returns the path of a file in the directory.
func (d *Dir) File(name string) string { return filepath.Join(d.path, name) }

// ClusterID returns the id of the cluster that the directory belongs to; empty if there
// is none yet.
func (d *Dir) ClusterID() string {
	if d.Forming {
		return ""
	}
	return d.Cluster
}

// Join records the cluster that this directory belongs to from now on.
func (d *Dir) Join(id string) error {
	if d.Cluster == id && !d.Forming {
		return nil
	}
	if d.Cluster != "" && !d.Forming {
		return fmt.Errorf("cluster: the data directory belongs to cluster %s and was contacted by %s", d.Cluster, id)
	}
	d.Cluster, d.Forming = id, false
	return d.save()
}

// BeginForming generates the id of a new cluster and records it. It is called before the
// first configuration is written, and EndForming after it.
func (d *Dir) BeginForming() error {
	var id [16]byte
	_, _ = rand.Read(id[:]) // never fails: see crypto/rand
	d.Cluster, d.Forming = hex.EncodeToString(id[:]), true
	return d.save()
}

// EndForming records that the first configuration is written.
func (d *Dir) EndForming() error {
	d.Forming = false
	return d.save()
}

func (d *Dir) save() error {
	d.Sum = d.sum()
	b, err := json.Marshal(d.Owner)
	if err != nil {
		return fmt.Errorf("cluster: encode %s: %w", ServerFile, err)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.written = b
	return errors.Join(pointServer.Hit(), Replace(d.File(ServerFile), b), pointServerWritten.Hit())
}

// ReadKeyring returns the keyring file of a data directory; nil if there is none.
func ReadKeyring(path string) ([]byte, error) {
	b, err := os.ReadFile(filepath.Join(path, keyringFile))
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("cluster: read the keyring: %w", err)
	}
	return b, nil
}

// IsKeyring reports whether SaveKeyring replaces a file, under whatever name.
func IsKeyring(path, file string) bool {
	own, ownErr := os.Lstat(filepath.Join(path, keyringFile))
	other, otherErr := os.Stat(file)
	return ownErr == nil && otherErr == nil && os.SameFile(own, other)
}

// SaveKeyring replaces the keyring file of a data directory. It first removes the temporary
// files that a crash left, because they may contain keys that the new file drops.
func SaveKeyring(path string, b []byte) error {
	file := filepath.Join(path, keyringFile)
	if err := atomicfile.RemoveLeftovers(file); err != nil {
		return fmt.Errorf("cluster: write %s: %w", keyringFile, err)
	}
	if err := pointKeyring.Hit(); err != nil {
		return err
	}
	return errors.Join(Replace(file, b), pointKeyringWritten.Hit())
}

// ClusterIn returns the cluster that a data directory belongs to or is forming; empty if there is none.
func ClusterIn(path string) (string, error) {
	d := &Dir{path: path}
	err := d.read()
	return d.Cluster, err
}

// Replace replaces a file of a data directory. Only the owner can read it.
func Replace(path string, b []byte) error {
	if err := atomicfile.Write(path, b, 0o600, pointFile); err != nil {
		return fmt.Errorf("cluster: write %s: %w", filepath.Base(path), err)
	}
	return nil
}

// NodeIn returns the node-id that a data directory belongs to.
func NodeIn(path string) (string, error) {
	b, err := os.ReadFile(filepath.Join(path, ServerFile))
	if err != nil {
		return "", fmt.Errorf("cluster: %s is not the data directory of a node: %w", path, err)
	}
	var o Owner
	if err := json.Unmarshal(b, &o); err != nil || o.Server == "" {
		return "", fmt.Errorf("cluster: %s in %s cannot be read", ServerFile, path)
	}
	return raftgroup.NodeOf(o.Server), nil
}

func newServerID(node string) raft.ServerID {
	var id [4]byte
	_, _ = rand.Read(id[:]) // never fails: see crypto/rand
	return raft.ServerID(node + "." + hex.EncodeToString(id[:]))
}

// RemoveTransfers deletes the files in which earlier releases kept states on their way between nodes.
func (d *Dir) RemoveTransfers() error {
	return errors.Join(os.RemoveAll(d.File("copy")), os.RemoveAll(d.File("spool")))
}
