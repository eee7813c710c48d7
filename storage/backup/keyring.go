package backup

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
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

var keyringName = regexp.MustCompile(`^keyring-([0-9a-f]+)-(\d+)-([0-9a-f]+)-r(\d+)$`)

func parseKeyringName(name string) (n KeyringName, ok bool) {
	m := keyringName.FindStringSubmatch(name)
	if m == nil {
		return n, false
	}
	n.ClusterID, n.Branch = m[1], m[3]
	n.Incarnation, _ = strconv.ParseUint(m[2], 10, 64) // the comparison finds an overflow
	n.Revision, _ = strconv.ParseUint(m[4], 10, 64)
	return n, n.String() == name
}

// Replaces reports whether the other keyring is an earlier one of the same running cluster.
func (n KeyringName) Replaces(other KeyringName) bool {
	return other.Revision < n.Revision && other == KeyringName{n.ClusterID, n.Incarnation, n.Branch, other.Revision}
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

// Store adds the keyring to a depot.
func (k *Keyring) Store(ctx context.Context, d Depot) error {
	if _, ok := parseKeyringName(k.String()); !ok {
		return ErrFormat
	}
	if _, err := d.Size(ctx, k.String()); !errors.Is(err, fs.ErrNotExist) {
		return err // of a concurrent backup
	}
	return d.Put(ctx, k.String(), k.File)
}

// Keyrings returns the keyrings of a cluster in a depot, newest first.
func Keyrings(ctx context.Context, d Depot, clusterID string) (all []KeyringName, err error) {
	names, err := d.List(ctx)
	for _, name := range names {
		if n, ok := parseKeyringName(name); ok && n.ClusterID == clusterID {
			all = append(all, n)
		}
	}
	slices.SortFunc(all, func(a, b KeyringName) int {
		return cmp.Or(cmp.Compare(b.Incarnation, a.Incarnation), cmp.Compare(b.Revision, a.Revision))
	})
	return all, err
}

// maxKeyring limits the size of a keyring file.
const maxKeyring = 1 << 20

// ReadKeyring returns the content of a file.
func ReadKeyring(ctx context.Context, d Depot, n KeyringName) ([]byte, error) {
	return get(ctx, d, n.String(), maxKeyring)
}

// RemoveKeyrings deletes the keyrings of a cluster that are outdated.
func RemoveKeyrings(ctx context.Context, d Depot, clusterID string, outdated func(KeyringName) bool) error {
	all, err := Keyrings(ctx, d, clusterID)
	for i := 0; i < len(all) && err == nil; i++ {
		if outdated(all[i]) {
			err = d.Delete(ctx, all[i].String())
		}
	}
	return err
}

// On request, a node begins its reply with keyringMagic and a line with a Keyring in JSON.
const keyringMagic = "weir-keyring\n"

// WriteKeyring writes the keyring that precedes the list of parts and the stream.
func WriteKeyring(w io.Writer, k *Keyring) error {
	if _, err := io.WriteString(w, keyringMagic); err != nil {
		return err
	}
	return json.NewEncoder(w).Encode(k)
}

// readKeyring reads the keyring if the stream begins with one. The size of the reader's buffer limits it.
func readKeyring(in *bufio.Reader) (*Keyring, error) {
	if begin, _ := in.Peek(len(keyringMagic)); string(begin) != keyringMagic { // the next read reports errors
		return nil, nil
	}
	_, _ = in.Discard(len(keyringMagic)) // they are buffered
	k := &Keyring{}
	if line, err := in.ReadSlice('\n'); err != nil || json.Unmarshal(line, k) != nil {
		return nil, ErrFormat
	}
	return k, nil
}
