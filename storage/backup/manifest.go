package backup

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"
)

// ManifestName is the file of a backup that is written last. If it is missing, the backup is
// unfinished.
const ManifestName = "manifest.json"

// manifestFormat is the version of the manifest and of the files it lists.
const manifestFormat = 1

// Manifest describes the content of a backup, with digests of all files.
type Manifest struct {
	FormatVersion int `json:"format"`
	// ID is the id of the backup and the name of its folder.
	ID        string `json:"id"`
	CreatedAt string `json:"created_at"`
	Header
	// Base is the backup to which an incremental backup applies.
	Base *Base `json:"base,omitempty"`
	// State describes the whole state at Revision, also in incremental backups.
	State State `json:"state"`
	// Files are the parts of the stream, each compressed separately.
	Files []File `json:"files"`
	// Chunks is nil if the state has no files.
	Chunks *Chunks `json:"chunks,omitempty"`
	// Digest is the SHA-256 of this document with an empty digest, in hex.
	Digest string `json:"digest"`
}

// Base identifies a backup by its id and the digest of its manifest.
type Base struct {
	ID     string `json:"id"`
	Digest string `json:"digest"`
}

// File is a part of the stream, compressed with Zstandard.
type File struct {
	Name string `json:"name"`
	// Bytes and SHA256 describe the compressed file; Raw is the number of uncompressed bytes.
	Bytes  int64  `json:"bytes"`
	SHA256 string `json:"sha256"`
	Raw    int64  `json:"raw_bytes"`
}

// Size returns the total size of the files in bytes.
func (m *Manifest) Size() (n int64) {
	for _, f := range m.Files {
		n += f.Bytes
	}
	return n
}

// Raw returns the length of the uncompressed stream in bytes.
func (m *Manifest) Raw() (n int64) {
	for _, f := range m.Files {
		n += f.Raw
	}
	return n
}

// fileAt returns the file that contains a byte of the stream.
func (m *Manifest) fileAt(at int64) string {
	for _, f := range m.Files {
		at -= f.Raw
		if at < 0 {
			return path.Join(m.ID, f.Name)
		}
	}
	return path.Join(m.ID, ManifestName) // the manifest is wrong: it lists fewer bytes
}

// Incremental reports whether the backup contains only changes.
func (m *Manifest) Incremental() bool { return m.Base != nil }

// Rows returns the number of rows of a key space in the state.
func (m *Manifest) Rows(space string) uint64 {
	for _, t := range m.State.Tables {
		if t.Space == space {
			return t.Rows
		}
	}
	return 0
}

// Sealed reports whether the store encrypts the content of objects.
func (m *Manifest) Sealed() bool { return m.Rows("sealing") > 0 }

// WithoutFiles reports whether the chunks of files were left out on purpose.
func (m *Manifest) WithoutFiles() bool { return m.Chunks != nil && m.Chunks.Omitted }

// seal sets the digest and returns the encoded manifest.
func (m *Manifest) seal() ([]byte, error) {
	m.Digest = ""
	text, err := m.text()
	if err != nil {
		return nil, err
	}
	sum := sha256.Sum256(text)
	m.Digest = hex.EncodeToString(sum[:])
	return m.text()
}

func (m *Manifest) text() ([]byte, error) {
	text, err := json.MarshalIndent(m, "", "  ")
	if err != nil {
		return nil, fmt.Errorf("backup: manifest: %w", err)
	}
	return append(text, '\n'), nil
}

// parseManifest parses a manifest and verifies its digest.
func parseManifest(text []byte) (*Manifest, string) {
	var m Manifest
	if json.Unmarshal(text, &m) != nil {
		return nil, "is not a backup manifest"
	}
	if m.FormatVersion != manifestFormat {
		return nil, fmt.Sprintf("has format %d, but this program reads format %d", m.FormatVersion, manifestFormat)
	}
	digest := m.Digest
	again, err := m.seal()
	if err != nil || m.Digest != digest || !bytes.Equal(again, text) {
		return nil, "is damaged: its digest does not match"
	}
	return &m, ""
}

// Damage reports a file of a backup that differs from what was written.
type Damage struct { //nolint:errname // describes damage that callers inspect
	// File is its name in the depot.
	File, What string
}

func (d *Damage) Error() string { return d.File + " " + d.What }

// Depot stores backups, in a folder or a bucket.
type Depot interface {
	// Put writes a file atomically. It fails if the file exists; files are never overwritten.
	Put(ctx context.Context, name string, content []byte) error
	// Get reads a file. It returns fs.ErrNotExist if there is none.
	Get(ctx context.Context, name string) (io.ReadCloser, error)
	// Size returns the length of a file without reading it, or fs.ErrNotExist if there is none.
	Size(ctx context.Context, name string) (int64, error)
	// List returns the first path elements of all names, sorted.
	List(ctx context.Context) ([]string, error)
	// Walk calls fn with the name of each file in and below a folder, which need not exist.
	Walk(ctx context.Context, folder string, fn func(name string)) error
	// Delete removes a file, which need not exist.
	Delete(ctx context.Context, name string) error
	// String returns the location for messages.
	String() string
}

// maxManifest limits the size of a manifest. With files of 32 MiB it is enough for several
// terabytes.
const maxManifest = 64 << 20

// Load reads the manifest of a backup. It returns fs.ErrNotExist if there is none, also for
// unfinished backups, and a *Damage if it is damaged.
func Load(ctx context.Context, d Depot, id string) (*Manifest, error) {
	name := path.Join(id, ManifestName)
	text, err := get(ctx, d, name, maxManifest)
	if err != nil {
		return nil, err
	}
	m, what := parseManifest(text)
	if what != "" {
		return nil, &Damage{name, what}
	}
	if m.ID != id {
		return nil, &Damage{name, "belongs to another backup, " + m.ID}
	}
	return m, nil
}

func get(ctx context.Context, d Depot, name string, limit int64) (content []byte, err error) {
	in, err := d.Get(ctx, name)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, in.Close()) }()
	content, err = io.ReadAll(io.LimitReader(in, limit+1))
	if err != nil {
		return nil, fmt.Errorf("backup: read %s: %w", name, err)
	}
	if int64(len(content)) > limit {
		return nil, &Damage{name, fmt.Sprintf("is larger than %d bytes", limit)}
	}
	return content, nil
}

// Listed is an entry in the list of a depot.
type Listed struct {
	ID string
	// Manifest is nil if the backup is unfinished or damaged. Err is the reason.
	Manifest *Manifest
	Err      error
}

// List returns all backups of a depot, oldest first. Names that are not backup ids are
// skipped.
func List(ctx context.Context, d Depot) ([]Listed, error) {
	names, err := d.List(ctx)
	if err != nil {
		return nil, err
	}

	return LoadAll(ctx, d, names)
}

// LoadAll is List for some of the names in a depot.
func LoadAll(ctx context.Context, d Depot, names []string) ([]Listed, error) {
	var all []Listed
	for _, id := range names {
		if !isID(id) {
			continue
		}
		m, err := Load(ctx, d, id)
		var damage *Damage
		if err != nil && !errors.As(err, &damage) && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		if errors.Is(err, fs.ErrNotExist) {
			err = nil
		}
		all = append(all, Listed{id, m, err})
	}
	return all, nil
}

// idTime is the time format in ids, which sort by time.
const idTime = "20060102T150405Z"

func newID(at time.Time, revision uint64, random [3]byte) string {
	return fmt.Sprintf("%s-r%d-%s", at.UTC().Format(idTime), revision, hex.EncodeToString(random[:]))
}

func isID(name string) bool {
	parts := strings.Split(name, "-")
	if len(parts) != 3 {
		return false
	}
	_, err := time.Parse(idTime, parts[0])
	return err == nil && strings.HasPrefix(parts[1], "r") && len(parts[2]) == 6
}

// Chain is a backup with all backups that it depends on, starting with the full one.
type Chain struct {
	Depot     Depot
	Manifests []*Manifest
	// Memory limits the buffers of Open in bytes; 0 means the default.
	Memory int64
	// NewestIn is set if the last backup was selected as the newest within a limit. A fork then fails its restore.
	NewestIn *Limit
}

// Last returns the newest backup of the chain.
func (c *Chain) Last() *Manifest { return c.Manifests[len(c.Manifests)-1] }

// Find loads a backup and those that it depends on, and verifies that they belong together.
func Find(ctx context.Context, d Depot, id string) (*Chain, error) {
	m, err := Load(ctx, d, id)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, &Damage{path.Join(id, ManifestName), "is missing: the backup is unfinished or was moved"}
	}
	if err != nil {
		return nil, err
	}
	c := &Chain{Depot: d, Manifests: []*Manifest{m}}
	for m.Base != nil {
		name := path.Join(m.Base.ID, ManifestName)
		base, err := Load(ctx, d, m.Base.ID)
		if errors.Is(err, fs.ErrNotExist) {
			return nil, m.missingBase()
		}
		if err != nil {
			return nil, err
		}
		if why := m.baseMismatch(base); why != "" {
			return nil, &Damage{name, why}
		}
		if slices.ContainsFunc(c.Manifests, func(x *Manifest) bool { return x.ID == base.ID }) {
			return nil, &Damage{name, "depends on itself"}
		}
		c.Manifests = append(c.Manifests, base)
		m = base
	}
	slices.Reverse(c.Manifests)
	return c, nil
}

func (m *Manifest) missingBase() *Damage {
	return &Damage{path.Join(m.Base.ID, ManifestName), "is missing, but " + m.ID + " depends on it"}
}

// baseMismatch returns the reason why another backup is not the base of this one, or "".
func (m *Manifest) baseMismatch(base *Manifest) string {
	switch {
	case base.Digest != m.Base.Digest:
		return "is not the manifest that " + m.ID + " was based on"
	case base.ClusterID != m.ClusterID || base.Incarnation != m.Incarnation:
		return "belongs to another cluster or incarnation than " + m.ID
	case base.Revision != m.Since:
		return fmt.Sprintf("is at revision %d, but the changes in %s begin after revision %d", base.Revision, m.ID, m.Since)
	case base.Head != m.SinceHead:
		return fmt.Sprintf("has another state at revision %d than the base of %s", base.Revision, m.ID)
	}
	return ""
}
