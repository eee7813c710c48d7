package objects

import (
	"iter"

	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// importKeys returns the keys of connectors after a row.
func importKeys(v state.View, after key.Key) iter.Seq[*storedKey] {
	return contentKeys.Scan(v, state.Range{Prefix: append(contentKeys.Key(), urn.PrefixConnector+"_"...), After: after})
}

// PutImportKey is PutContentKey for a command that is rehearsed. A cluster that seals content draws another key instead, under a data
// key of the organization: no rotation replaces the data key of sealed texts, so the log and backups would keep the prepared one.
func PutImportKey(tx *op.Tx, ref string, org urn.ID, prepared op.Sealed) {
	if !SealingOf(tx).On {
		PutContentKey(tx, ref, prepared)
		return
	}
	var s sealed
	answer, err := tx.AskContent(op.Subject{}.Question("import-key", string(org), string(prepared)), func(r *op.Rehearsal) ([]byte, error) {
		if _, err := s.drawKey(r.View, keys.Owner{OrgID: org}); err != nil {
			return nil, err
		}
		return state.Marshal(&s)
	})
	if err != nil || state.Unmarshal(answer, &s) != nil || s.storeImportKey(tx, ref) != nil {
		tx.Outdated = true
	}
}

// moveKey adds the key of imports to s, under a data key of their organization. It adds nothing if the key is lost.
func (s *sealed) moveKey(v *op.View, stored *storedKey) error {
	k, err := openKey(v, stored.Ref)
	if err != nil {
		if keys.IsLost(err) {
			return nil
		}
		return err
	}
	e, err := v.Sealer.(keys.Wrapping).WrapIn(v, keys.Owner{OrgID: state.Wired[Wiring](v).OrgOfKey(v, stored.Ref)}, KeyBinding, k.secret)
	s.Key, s.DataKey = e.Wrapped, e.New
	return err
}

// storeImportKey is storeKey for a row that may exist.
func (s *sealed) storeImportKey(tx *op.Tx, ref string) error {
	if s.Key == "" {
		return nil
	}
	wrapped, err := keys.Envelope{Wrapped: s.Key, New: s.DataKey}.AcceptAny(tx)
	if err == nil {
		PutWrappedKey(tx, ref, wrapped)
	}
	return err
}
