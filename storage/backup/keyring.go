package backup

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"slices"
	"strconv"
)

// KeyringName identifies an encrypted keyring in a depot. A file is never overwritten: a newer one is added, and then
// the older ones are removed. So a slow writer cannot replace a newer keyring, and an interruption leaves both.
type KeyringName struct {
	ClusterID   string `json:"cluster_id"`
	Incarnation uint64 `json:"incarnation"`
	// Branch distinguishes clusters that were restored to the same incarnation.
	Branch string `json:"branch"`
	// Revision is a revision at which the node had this keyring.
	Revision uint64 `json:"revision"`
}

func (n KeyringName) String() string {
	return fmt.Sprintf("keyring-%s-%d-%s-r%d", n.ClusterID, n.Incarnation, n.Branch, n.Revision)
}

// KeyringFile is one of the two files of a keyring. The name of the second has a checksum, since a changed bit can leave a
// file that still opens, but no longer with each wrapper. Earlier releases know only the first.
type KeyringFile struct {
	KeyringName
	// Checksum is empty for the first file.
	Checksum string
}

func (f KeyringFile) String() string {
	if f.Checksum == "" {
		return f.KeyringName.String()
	}
	return f.KeyringName.String() + ".copy-" + f.Checksum
}

func keyringChecksum(content []byte) string {
	sum := sha256.Sum256(content)
	return hex.EncodeToString(sum[:8])
}

var keyringFile = regexp.MustCompile(`^keyring-([0-9a-f]+)-(\d+)-([0-9a-f]+)-r(\d+)(?:\.copy-([0-9a-f]+))?$`)

func parseKeyringFile(name string) (f KeyringFile, ok bool) {
	m := keyringFile.FindStringSubmatch(name)
	if m == nil {
		return f, false
	}
	f.ClusterID, f.Branch, f.Checksum = m[1], m[3], m[5]
	f.Incarnation, _ = strconv.ParseUint(m[2], 10, 64) // the comparison finds an overflow
	f.Revision, _ = strconv.ParseUint(m[4], 10, 64)
	return f, f.String() == name
}

// Replaces reports whether the other keyring is an earlier one of the same running cluster.
func (n KeyringName) Replaces(other KeyringName) bool {
	return other.Revision < n.Revision && n.SameBranch(other)
}

// SameBranch reports whether both keyrings are of the same running cluster.
func (n KeyringName) SameBranch(other KeyringName) bool {
	other.Revision = n.Revision
	return other == n
}

// Keyring is the encrypted keyring of a node.
type Keyring struct {
	KeyringName
	File []byte `json:"file"`
	// Fingerprint identifies its keys, and Protection the keys that encrypt it.
	Fingerprint string `json:"fingerprint"`
	Protection  string `json:"protection"`
	// Oldest is the oldest epoch that the state needs, and 0 without epochs.
	Oldest uint64 `json:"oldest_epoch"`
}

// Store adds both files of the keyring to a depot, and reads them back. The error is a *Damage if one differs.
func (k *Keyring) Store(ctx context.Context, d Depot) error {
	if _, ok := parseKeyringFile(k.String()); !ok {
		return ErrFormat
	}
	for _, checksum := range []string{"", keyringChecksum(k.File)} {
		if err := k.storeAs(ctx, d, KeyringFile{k.KeyringName, checksum}); err != nil {
			return err
		}
	}
	return nil
}

func (k *Keyring) storeAs(ctx context.Context, d Depot, f KeyringFile) error {
	if _, err := d.Size(ctx, f.String()); !errors.Is(err, fs.ErrNotExist) {
		return err // of a concurrent backup
	}
	err := d.Put(ctx, f.String(), k.File)
	if errors.Is(err, fs.ErrNotExist) { // a concurrent Folder.Delete has taken the temporary file for a leftover
		err = d.Put(ctx, f.String(), k.File)
	}
	if err != nil {
		return err
	}
	stored, err := ReadKeyring(ctx, d, f)
	if err == nil && !bytes.Equal(stored, k.File) {
		return &Damage{f.String(), "differs from the keyring of the node"}
	}
	return err
}

// Keyrings returns the keyring files of a cluster in a depot, newest first. The file with a checksum precedes its twin.
func Keyrings(ctx context.Context, d Depot, clusterID string) (all []KeyringFile, err error) {
	names, err := d.List(ctx)
	for _, name := range names {
		if f, ok := parseKeyringFile(name); ok && f.ClusterID == clusterID {
			all = append(all, f)
		}
	}
	slices.SortFunc(all, func(a, b KeyringFile) int {
		return cmp.Or(cmp.Compare(b.Incarnation, a.Incarnation), cmp.Compare(b.Revision, a.Revision), cmp.Compare(b.Checksum, a.Checksum))
	})
	return all, err
}

// maxKeyring limits the size of a keyring file.
const maxKeyring = 1 << 20

// ReadKeyring returns the content of a file. The error is a *Damage if it does not match the checksum in its name.
func ReadKeyring(ctx context.Context, d Depot, f KeyringFile) ([]byte, error) {
	content, err := get(ctx, d, f.String(), maxKeyring)
	if err == nil && f.Checksum != "" && f.Checksum != keyringChecksum(content) {
		return nil, &Damage{f.String(), "is damaged: its checksum does not match"}
	}
	return content, err
}

// RemoveKeyrings deletes the keyrings of a cluster that are outdated. It fails unless the depot no longer lists them.
func RemoveKeyrings(ctx context.Context, d Depot, clusterID string, outdated func(KeyringName) bool) error {
	list := func() ([]KeyringFile, error) {
		all, err := Keyrings(ctx, d, clusterID)
		return slices.DeleteFunc(all, func(f KeyringFile) bool { return !outdated(f.KeyringName) }), err
	}
	files, err := list()
	if err != nil || len(files) == 0 {
		return err
	}
	for _, f := range files {
		if err := d.Delete(ctx, f.String()); err != nil {
			return err
		}
	}
	left, err := list()
	if err == nil && len(left) > 0 {
		return fmt.Errorf("backup: %s still lists %s after its deletion", d, left[0])
	}
	return err
}
