package offline

import (
	"bytes"
	"context"
	"errors"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/objects/lifecycle"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/values"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/backupsource"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
)

// lostKeys returns the changes that destroy what has lost its key in the newer state. Modules that were only replaced,
// uninstalled or archived stay if they can still be opened.
func (n *newerState) lostKeys(ctx context.Context, u *Unpacked, fact fault.Member, out *Restored) (changes []func(tx *op.Tx), err error) {
	var refs []string
	err = n.eachLostKey(u, func(k, value []byte) error {
		if key.SpaceID(k) == key.ContentKey.ID {
			_, parts := key.Decode(k)
			refs = append(refs, parts.String())
			return parts.End()
		}
		lost := &values.Key{}
		changes = append(changes, func(tx *op.Tx) { destroySecret(tx, lost, fact) })
		return state.Unmarshal(bytes.Clone(value), lost)
	})
	if err != nil {
		return nil, err
	}
	err = n.viewBoth(ctx, u, func(restored, newer state.View) error {
		modules := backupsource.Modules(restored)
		for _, ref := range refs {
			module, isModule := modules[ref]
			if !isModule {
				changes = append(changes, func(tx *op.Tx) { destroyContent(tx, ref, fact) })
				continue
			}
			erased := state.IsFinal(newer, module.ID)
			if !erased && hasDataKey(restored, ref) {
				continue
			}
			changes = append(changes, func(tx *op.Tx) { destroyModule(tx, ref, module) })
			if !erased {
				out.Warnings = append(out.Warnings, lostModule(module))
			}
		}
		return nil
	})
	out.ErasedKeys = int64(len(changes))
	return changes, err
}

// hasDataKey reports whether the state has the data key that wraps a content key, in an epoch that is in use.
func hasDataKey(v state.View, ref string) bool {
	k, ok := dataKeyOf(v, ref)
	return ok && keys.Load(v).InUse(k.Epoch)
}

// dataKeyOf returns the data key that wraps a content key.
func dataKeyOf(v state.View, ref string) (*keys.DataKey, bool) {
	wrapped, _ := objects.WrappedKey(v, ref)
	id, _ := wrapped.Split()
	return keys.Find(v, id)
}

func lostModule(m backupsource.Module) string {
	const cause = " cannot be opened, because a later rotation has destroyed its key; "
	if m.Plugin {
		return m.Name + cause + "its hooks fail until you run weir plugin install DIR --replace " + string(m.ID)
	}
	return m.Name + cause + "publish the package as a new version"
}

func destroyModule(tx *op.Tx, ref string, m backupsource.Module) {
	if m.Plugin {
		integrations.LoseModule(tx, m.ID)
	} else {
		blob.Destroy(tx, ref)
	}
}

// eachLostKey calls fn with the wrapped keys of the restored state that the newer one lacks.
func (n *newerState) eachLostKey(u *Unpacked, fn func(k, value []byte) error) error {
	newer, err := n.engine.Snapshot(n.engine.Published())
	if err != nil {
		return err
	}
	defer newer.Close()
	for _, space := range heldSpaces {
		err = errors.Join(err, scan(u.engine, space, func(k, value []byte) error {
			_, err := newer.Get(k)
			if errors.Is(err, storage.ErrNotFound) {
				return fn(k, value)
			}
			return err
		}))
	}
	return err
}

// destroyContent purges the object of a content key. Other keys belong to uploads and connectors.
func destroyContent(tx *op.Tx, ref string, fact fault.Member) {
	if prefix, _, f := urn.Decode(urn.ID(ref)); f == nil && prefix == urn.PrefixObject {
		if h, ok := objects.Find(tx, urn.ID(ref)); ok {
			lifecycle.Erase(tx, h, fact)
		}
	}
	objects.DestroyContentKey(tx, ref)
}

func destroySecret(tx *op.Tx, lost *values.Key, fact fault.Member) {
	if s, ok := secrets.Find(tx, lost.SecretID); ok {
		if v, ok := s.FindVersion(tx, lost.Version); ok {
			s.DestroyVersion(tx, v)
			s.Save(tx, secrets.ActionDestroy, v.Fact(), fact)
		}
	}
}
