package backup

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"path"
)

// indexName is the first file of a backup that has chunks or a keyring, or was scheduled. Expire needs it, a restore does not, and
// the manifest does not list it, so that earlier releases can read the manifest.
const indexName = "index.zst"

// maxIndex is enough for about five million parts.
const maxIndex = 256 << 20

// index names the cluster of a backup, even an unfinished one, and the chunks that it needs.
type index struct {
	ClusterID string `json:"cluster_id"`
	Chunks    string `json:"chunks,omitempty"`
	// Keyring is set if the node has sent its encrypted keyring.
	Keyring bool `json:"keyring,omitempty"`

	chunks ChunkSet
}

func putIndex(ctx context.Context, d Depot, m *Manifest, chunks ChunkSet, keyring bool) error {
	text, err := json.Marshal(index{ClusterID: m.ClusterID, Chunks: chunks.String(), Keyring: keyring})
	if err == nil {
		text, err = pack(text) // adds a checksum
	}
	if err != nil {
		return err
	}
	return d.Put(ctx, path.Join(m.ID, indexName), text)
}

// loadIndex returns nil if the index is missing or damaged.
func loadIndex(ctx context.Context, d Depot, id string) (*index, error) {
	content, err := get(ctx, d, path.Join(id, indexName), maxIndex)
	if _, damaged := errors.AsType[*Damage](err); damaged || errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return parseIndex(content), err
}

func parseIndex(content []byte) *index {
	x := &index{}
	text, err := unpack(content, maxIndex)
	if err != nil || json.Unmarshal(text, x) != nil {
		return nil
	}
	var ok bool
	if x.chunks, ok = ParseChunkSet(x.Chunks); !ok && x.Chunks != "" {
		return nil
	}
	return x
}

// HadKeyring reports whether the last backup is sealed, and a keyring was stored with it. It is false if that is unknown, as for earlier releases.
func (c *Chain) HadKeyring(ctx context.Context) (bool, error) {
	x, err := loadIndex(ctx, c.Depot, c.Last().ID)
	return x != nil && x.Keyring && c.Last().Sealed(), err
}

// DamagedIndexes returns the names of the indexes of a chain that exist, but cannot be read.
func (c *Chain) DamagedIndexes(ctx context.Context) (names []string, _ error) {
	for _, m := range c.Manifests {
		x, err := loadIndex(ctx, c.Depot, m.ID)
		if err != nil {
			return nil, err
		}
		if x != nil {
			continue
		}
		name := path.Join(m.ID, indexName)
		if _, err := c.Depot.Size(ctx, name); err == nil {
			names = append(names, name)
		} else if !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	return names, nil
}
