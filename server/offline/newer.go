package offline

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/backup"
	"github.com/weir-store/weir/storage/key"
)

// ErrKeysFrom is the error for a backup in Restoration.KeysFrom that cannot provide the keys.
var ErrKeysFrom = errors.New("is not an intact backup that continues the restored one")

// Precedes reports whether a backup is in the history of a state. Revisions and incarnations cannot show that, because a
// restored cluster forks from its original.
func Precedes(m *backup.Manifest, v state.View) bool {
	if m.Sequence > audit.Size(v) {
		return false
	}
	root := audit.Root(v, m.Sequence)
	return chain.HexBytes(root[:]) == m.Root
}

// survey finds the later backups in the place. The new incarnation follows theirs, so that its own backups are the newest.
func (r *Restoration) survey(ctx context.Context, out *Restored) error {
	m := r.Chain.Last()
	all, err := backup.List(ctx, r.Chain.Depot)
	order := func(a, b *backup.Manifest) int {
		return cmp.Or(cmp.Compare(b.Incarnation, a.Incarnation), cmp.Compare(b.Revision, a.Revision))
	}

	r.later, r.incarnation = nil, m.Incarnation+1
	r.listed = all
	for _, l := range all {
		switch x := l.Manifest; {
		case l.Err != nil && l.ID > m.ID && m.Sealed():
			out.skip(l.ID, l.Err.Error())
		case x != nil && x.ClusterID == m.ClusterID && feature.ScheduledBackups.EnabledAt(x.Level) && order(x, m) < 0:
			if x.Keyring == m.Keyring { // otherwise it has given up all keys
				r.later = append(r.later, x)
			}
			if !r.AsCopy && feature.ScheduledBackups.EnabledAt(m.Level) {
				r.incarnation = max(r.incarnation, x.Incarnation+1)
			}
		}
	}

	slices.SortFunc(r.later, order)
	if r.KeysFrom != "" {
		out.Warnings = nil
		r.later = slices.DeleteFunc(r.later, func(x *backup.Manifest) bool { return x.ID != r.KeysFrom })
	}

	return err
}

func (out *Restored) skip(id, reason string) {
	out.Warnings = append(out.Warnings, fmt.Sprintf("purges and erasures that only %s contains are not repeated: %s", id, reason))
}

// newerState is the backup from which an older one takes its keys and erasures. Its methods do nothing if it is nil.
type newerState struct {
	*Unpacked
	dir string
	// opens is set if the keyring opens this state, but not the restored one. Its data keys then replace the older ones.
	opens bool
}

func (n *newerState) discard() error {
	if n == nil {
		return nil
	}
	return errors.Join(n.Close(), os.RemoveAll(n.dir))
}

// openNewer unpacks the newest intact backup that continues the restored one. A store that was never sealed has no
// erasures, so it needs one only if the keyring does not open its own keys.
func (r *Restoration) openNewer(ctx context.Context, u *Unpacked, dir string, ring *keyring.Unlocked, out *Restored) (*newerState, error) {
	rings := append([]*keyring.Unlocked{ring}, r.Keyrings...)
	_, closed := u.CompleteKeyring(rings)
	if r.KeysFrom == "" && (closed == nil || len(r.Keyrings) == 0) && !slices.ContainsFunc(r.later, (*backup.Manifest).Sealed) {
		return nil, nil
	}
	damaged, forked := map[string]bool{}, map[string]bool{}
	for _, m := range r.later {
		if forked[m.ID] {
			continue
		}
		n, err := unpackNewer(ctx, r.Chain.Depot, m.ID, dir, damaged)
		if d, ok := errors.AsType[*backup.Damage](err); ok {
			damaged[path.Dir(d.File)] = true
			out.skip(m.ID, d.Error())
			continue
		}
		if err != nil {
			return nil, err
		}

		continues, err := n.continues(ctx, u)
		if err == nil && continues {
			err = r.checkKeySource(ctx, n, out)
		}
		if err == nil && continues {
			_, err = n.CompleteKeyring(rings)
			n.opens, out.KeysFrom = err == nil && closed != nil, m.ID
			return n, nil
		}

		if err == nil && m.Incarnation != u.Manifest.Incarnation {
			err = n.markHistory(ctx, r.later, forked)
		}
		if err := errors.Join(err, n.discard()); err != nil {
			return nil, err
		}
		out.skip(m.ID, "it does not continue the restored backup")
	}
	if r.KeysFrom != "" && r.KeysFrom != u.Manifest.ID {
		return nil, ErrKeysFrom
	}
	return nil, nil
}

// viewBoth calls fn with the restored state and the newer one.
func (n *newerState) viewBoth(ctx context.Context, u *Unpacked, fn func(restored, newer state.View) error) error {
	return n.view(ctx, func(newer state.View) error {
		return u.view(ctx, func(restored state.View) error { return fn(restored, newer) })
	})
}

// continues reports whether the restored state is in the history of the newer one, and no restore has given up its data keys since.
func (n *newerState) continues(ctx context.Context, u *Unpacked) (ok bool, err error) {
	err = n.viewBoth(ctx, u, func(restored, newer state.View) error {
		was, had := keys.InSlot(restored, keys.SharedSlot())
		is, has := keys.InSlot(newer, keys.SharedSlot())
		ok = Precedes(u.Manifest, newer) && (!had || has && is.ID == was.ID)
		return nil
	})
	return ok, err
}

// unpackNewer does not read a chain again that has a backup which is known to be damaged.
func unpackNewer(ctx context.Context, d backup.Depot, id, dir string, damaged map[string]bool) (*newerState, error) {
	c, err := backup.Find(ctx, d, id)
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(c.Manifests, func(m *backup.Manifest) bool { return damaged[m.ID] }); i >= 0 {
		return nil, &backup.Damage{File: path.Join(c.Manifests[i].ID, backup.ManifestName), What: "describes a damaged backup"}
	}
	u, err := Unpack(ctx, c, dir, readOnly, nil)
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	return &newerState{Unpacked: u, dir: dir}, nil
}

var (
	// keySpaces describe the epochs and the data keys. They are replaced as a whole.
	keySpaces = []key.Space{key.KeyEpochs, key.KeyRotation, key.DataKey, key.DataKeySlot, key.DataKeyEpoch}
	// heldSpaces have the keys that data keys wrap. A row of the restored state gets its newer form.
	heldSpaces = []key.Space{key.ContentKey, key.SecretKey}
)

// copyBatch keeps a batch below the limits of the engine, also with the options readOnly: a row with a key has less than 1 KiB.
const copyBatch = 1024

// copyKeys replaces the keys of the restored state. All are volatile rows, so it writes them at revisions that the restore skips.
// Keys that the newer state lacks are left to repeatErasures.
func (n *newerState) copyKeys(ctx context.Context, u *Unpacked) error {
	if n == nil || !n.opens {
		return nil
	}
	newer, err := n.engine.Snapshot(n.engine.Published())
	if err != nil {
		return err
	}
	defer newer.Close()
	var writes []storage.Write
	flush := func() error {
		batch := &storage.Batch{Commits: []storage.Commit{{Revision: u.engine.Published() + 1, Writes: writes}}}
		writes = nil
		return cmp.Or(ctx.Err(), u.engine.Apply(batch))
	}
	write := func(k, value []byte) error {
		writes = append(writes, storage.Write{Key: bytes.Clone(k), Value: bytes.Clone(value), Delete: value == nil, Volatile: true})
		if len(writes) < copyBatch {
			return nil
		}
		return flush()
	}
	for _, space := range slices.Concat(keySpaces, heldSpaces) {
		whole := slices.Contains(keySpaces, space)
		err := scan(u.engine, space, func(k, old []byte) error {
			switch value, err := newer.Get(k); {
			case errors.Is(err, storage.ErrNotFound) && whole:
				return write(k, nil)
			case errors.Is(err, storage.ErrNotFound), err == nil && (whole || bytes.Equal(value, old)):
				return nil
			case err != nil:
				return err
			default:
				return write(k, value)
			}
		})
		if err == nil && whole {
			err = scan(n.engine, space, func(k, value []byte) error { return write(k, append([]byte{}, value...)) })
		}
		if err != nil {
			return fmt.Errorf("copy the keys of %s: %w", n.Manifest.ID, err)
		}
	}
	return flush()
}

// scan calls fn with the rows that a key space has when it begins.
func scan(engine storage.Engine, space key.Space, fn func(k, value []byte) error) error {
	snapshot, err := engine.Snapshot(engine.Published())
	if err != nil {
		return err
	}
	defer snapshot.Close()
	start, end := key.Prefix(key.New(space))
	rows := snapshot.Scan(start, end, false)
	defer rows.Close()
	for rows.Next() {
		if err := fn(rows.Key(), rows.Value()); err != nil {
			return err
		}
	}
	return rows.Err()
}
