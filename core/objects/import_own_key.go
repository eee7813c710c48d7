package objects

import (
	"encoding/base64"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// ImportKey is the own key of an import, under which a node has sealed content for an internal command.
type ImportKey struct {
	Envelope keys.Envelope `json:"envelope" doc:"the key"`
	IsNew    bool          `json:"is_new,omitempty" doc:"whether the node has drawn it"`
}

// HasContentKey reports whether a key exists, even if it cannot be opened.
func HasContentKey(v state.View, ref string) bool {
	return contentKeys.Has(v, state.Key(key.ContentKey, ref))
}

// HasOwnKey reports whether an object has a key that no restore has left without its epoch.
func HasOwnKey(v state.View, id urn.ID) bool {
	wrapped, ok := WrappedKey(v, string(id))

	return ok && wrapped.IsInUse(v)
}

// KeyOfImport returns the key for the next content of an import of an organization. It draws one if the import has
// none, or if id is empty.
func KeyOfImport(v *op.View, id, org urn.ID) (*ContentKey, *ImportKey, error) {
	if wrapped, ok := WrappedKey(v.Now, string(id)); ok && wrapped.IsInUse(v.Now) {
		k, err := unwrapKey(v, wrapped)
		return k, &ImportKey{Envelope: keys.Envelope{Wrapped: wrapped}}, err
	}

	var s sealed
	k, err := s.drawKey(v, keys.Owner{OrgID: org})

	return k, &ImportKey{Envelope: keys.Envelope{Wrapped: s.Key, New: s.DataKey}, IsNew: true}, err
}

// assign makes k the key of an import, and reports whether it has replaced another one. It replaces a key that can be
// opened only if mayReplace is set. The fault is keys.Outdated.
func (k *ImportKey) assign(tx *op.Tx, id urn.ID, mayReplace bool) (replaced bool, _ *fault.Fault) {
	stored, exists := WrappedKey(tx, string(id))
	if exists && stored == k.Envelope.Wrapped {
		return false, nil
	}

	if !k.IsNew || (exists && !mayReplace && stored.IsInUse(tx)) {
		return false, keys.Outdated()
	}

	wrapped, err := k.Envelope.AcceptAny(tx)
	if err != nil {
		return false, keys.Outdated()
	}

	PutWrappedKey(tx, string(id), wrapped)

	return exists, nil
}

// SealedImport is a version of an import under its own key, in place of the key that it shared with others.
type SealedImport struct {
	ID      urn.ID     `json:"id" op:"required,id=obj" doc:"the import"`
	Version uint64     `json:"version" op:"required,min=1" doc:"the version"`
	Key     *ImportKey `json:"key" op:"required" doc:"its own key"`
	Sealed  string     `json:"sealed" op:"required" doc:"the encrypted content, in base64"`
}

// ImportSealing plans one step that moves versions of imports from a shared key to their own keys.
type ImportSealing struct {
	v      *op.View
	ref    string
	shared *ContentKey
	// Items are the versions so far, and size is the sum of their bytes.
	Items []SealedImport
	size  int
}

// NewImportSealing returns an empty step for the shared key with a name. v must have the keyring.
func NewImportSealing(v *op.View, ref string) (*ImportSealing, error) {
	shared, err := openKey(v, ref)

	return &ImportSealing{v: v, ref: ref, shared: shared}, err
}

// Add adds the versions of an import that have the shared key, newest first, and reports whether all of them fit. It
// leaves out withdrawn and damaged ones, which end with that key.
func (s *ImportSealing) Add(id urn.ID) (fits bool, err error) {
	h, _ := Find(s.v, id)
	var own *ContentKey
	var wrapped *ImportKey

	for number := h.Version; number > 0; number-- {
		x, _ := FindVersion(s.v, id, number)
		if x.isWithdrawn(s.v) {
			break
		}

		if x.Body.KeyRef != s.ref {
			continue
		}

		if len(s.Items) == rewriteRows || s.size > rewriteBytes/2 {
			return false, nil
		}

		plain, ok := s.shared.open(x.Body.Bytes, nil)
		if !ok || len(plain) < saltSize {
			continue
		}

		if own == nil {
			if own, wrapped, err = KeyOfImport(s.v, id, h.OrgID); err != nil {
				return false, err
			}
		}

		sealed := own.SealRandomly(s.v, [saltSize]byte(plain), plain[saltSize:])
		s.Items = append(s.Items, SealedImport{id, number, wrapped, base64.StdEncoding.EncodeToString(sealed)})
		s.size += len(sealed)
	}

	return true, nil
}

// replace stores the version, unless it was withdrawn or the key of the import has changed since the plan.
func (in *SealedImport) replace(tx *op.Tx) bool {
	state.Charge(tx, 2*state.RecordWork)

	x, ok := FindVersion(tx, in.ID, in.Version)
	sealed, err := base64.StdEncoding.DecodeString(in.Sealed)
	if !ok || err != nil || x.Body.KeyRef == "" || x.isWithdrawn(tx) {
		return false
	}

	if _, f := in.Key.assign(tx, in.ID, false); f != nil {
		return false
	}

	x.OriginRedacted = x.isPartial(tx)
	x.Body = Body{Alg: algSealed, Bytes: sealed}
	ReplaceVersion(tx, x)

	if h, _ := Find(tx, in.ID); x.OriginRedacted && !h.Origin.Redacted {
		c := changeOf(h, change.Connector, change.Update)
		h.Origin = new(*h.Origin)
		h.Origin.Redacted = true
		mustCommit(tx, c)
	}

	return true
}
