package objects

import (
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// created is the reason of a first version for which the caller has given none.
const created = "created"

// reasonOf returns the member reason of an input, or a constant if it is absent.
func reasonOf(tx *op.Tx, member, absent string) op.Text {
	if member == "" {
		return op.PlainText([]byte(absent))
	}
	return tx.TextOf([]byte(member))
}

// plainReason returns a reason unless it is hidden.
func plainReason(reason op.Text) string {
	plain, _ := reason.Plain()
	return string(plain)
}

// newVersion returns the content and the reason of the next version of the object. It seals the texts that are hidden.
func (h *Header) newVersion(tx *op.Tx, data, reason op.Text) (*Version, error) {
	return h.newEditedVersion(tx, data, reason, op.Text{})
}

// newEditedVersion is newVersion with an encoded edit.Record, which must not be hidden unless the data are.
func (h *Header) newEditedVersion(tx *op.Tx, data, reason, record op.Text) (*Version, error) {
	s, err := h.sealEdited(tx, data, reason, record)
	if err != nil {
		return nil, err
	}
	x := &Version{Reason: plainReason(reason), SealedReason: s.Reason}
	if plain, ok := data.Plain(); ok {
		x.Size, x.Body = uint64(len(plain)), Body{Alg: algPlain, Salt: tx.Random(), Bytes: plain}
		x.Commitment = canon.Commit(x.Body.Salt, plain)
		x.Edit, _ = record.Plain()
	} else {
		x.Size, x.Commitment, x.Body = s.Size, [32]byte(s.Commitment), s.body()
		x.Edit = s.Edit
	}
	return x, nil
}

// copyVersion is newVersion for the data of an earlier one. Sealed data are copied as they are, so both have the same commitment.
func (h *Header) copyVersion(tx *op.Tx, from *Version, reason op.Text) (*Version, error) {
	switch {
	case from.ObjectID != h.ID && !from.Sealed() && SealingOf(tx).On: // content.rewrite does not reach new objects
		return h.newVersion(tx, op.HiddenText(from.Commitment, func(*op.Rehearsal) ([]byte, error) { return from.Body.Bytes, nil }), reason)
	case from.ObjectID != h.ID, !from.Sealed(): // a new draft has its own key, and content.rewrite reaches a copy after its source
		return h.newVersion(tx, from.UnmaskedText(tx), reason)
	}
	if _, ok := WrappedKey(tx, string(h.ID)); !ok {
		return nil, fault.New(fault.Erased, "%s", erased)
	}
	s, err := h.seal(tx, op.Text{}, reason)
	if err != nil {
		return nil, err
	}
	x := &Version{Reason: plainReason(reason), SealedReason: s.Reason, Size: from.Size, Commitment: from.Commitment, Body: Body{Alg: algSealed, Digest: from.Body.Digest, File: from.Body.File}}
	if x.Body.Bytes, err = from.ciphertext(tx); err != nil {
		return nil, err
	}
	return x, nil
}

// sealed contains the encrypted parts of one row. It is stored in log entries.
type sealed struct {
	// Key and DataKey are the keys.Envelope of the content key, if the object has none yet.
	Key     keys.Wrapped  `cbor:"1,keyasint,omitempty"`
	DataKey *keys.DataKey `cbor:"2,keyasint,omitempty"`
	Reason  []byte        `cbor:"3,keyasint,omitempty"`
	// The rest describes the data.
	Commitment []byte     `cbor:"4,keyasint,omitempty"`
	Size       uint64     `cbor:"5,keyasint,omitempty"`
	Digest     []byte     `cbor:"6,keyasint,omitempty"`
	Bytes      []byte     `cbor:"7,keyasint,omitempty"`
	File       *FileFacts `cbor:"8,keyasint,omitempty"`
	Edit       []byte     `cbor:"9,keyasint,omitempty"`
}

func (s *sealed) body() Body {
	return Body{Alg: algSealed, Bytes: s.Bytes, Digest: s.Digest, File: s.File}
}

func (s *sealed) setData(k *ContentKey, nonce []byte, salt [32]byte, data []byte) {
	sum := canon.Commit(salt, data)
	s.Commitment, s.Size, s.Digest, s.Bytes = sum[:], uint64(len(data)), k.Digest(data), k.Seal([nonceSize]byte(nonce), salt, data)
}

func (s *sealed) setReason(k *ContentKey, nonce, reason []byte) {
	s.Reason = k.aead.Seal(slices.Clone(nonce), nonce, reason, forReason)
}

// storeKey stores the new key of an object, if s has one.
func (s *sealed) storeKey(tx *op.Tx, h *Header) error {
	if s.Key == "" {
		return nil
	}
	wrapped, err := keys.Envelope{Wrapped: s.Key, New: s.DataKey}.AcceptAny(tx)
	if err == nil {
		contentKeys.Insert(tx.Tx, &storedKey{Ref: string(h.ID), Wrapped: wrapped, OriginalID: h.OriginalID})
	}
	return err
}

// seal returns the texts that are hidden, encrypted under the key of the object. The first of them stores that key.
func (h *Header) seal(tx *op.Tx, data, reason op.Text) (sealed, error) {
	return h.sealEdited(tx, data, reason, op.Text{})
}

// sealEdited is seal with an encoded edit.Record, which it encrypts if the data are hidden.
func (h *Header) sealEdited(tx *op.Tx, data, reason, record op.Text) (s sealed, err error) {
	_, plainData := data.Plain()
	if _, plain := reason.Plain(); plain && plainData {
		return s, nil
	}
	var wrapped keys.Wrapped
	if h.Version > 0 {
		if wrapped, _ = WrappedKey(tx, string(h.ID)); wrapped == "" && current(tx, h).Sealed() {
			return s, fault.New(fault.Erased, "%s", erased)
		}
	}

	answer, err := h.askSealed(tx, wrapped, data, reason, record)
	if f, ok := fault.Of(err); ok && f.Code == fault.PermissionDenied {
		return s, new(*f) // no longer the refusal of the rehearsal, so that it enters the log and the audit trail
	}
	if err != nil {
		return s, err
	}

	if err := s.decode(answer); err != nil {
		return s, err
	}
	if s.storeKey(tx, h) != nil {
		tx.Outdated = true
		return s, op.OutdatedBasis()
	}
	return s, nil
}

// askSealed returns an encoded sealed from the basis. wrapped is the key of the object; empty if it has none.
func (h *Header) askSealed(tx *op.Tx, wrapped keys.Wrapped, data, reason, record op.Text) ([]byte, error) {
	why := reason.Subject()
	about := append(make([]string, 0, 4), "seal", string(wrapped), string(why[:]))
	text, isPlain := record.Plain()
	hasRecord := !isPlain || len(text) > 0
	if hasRecord {
		name := record.Subject()
		about = append(about, string(name[:]))
	}

	return tx.AskContent(data.Subject().Question(about...), func(r *op.Rehearsal) ([]byte, error) {
		var s sealed
		k, err := rehearsedKey(r, wrapped)
		if wrapped == "" {
			owner := keys.Owner{PrincipalID: h.OwnerID, OrgID: h.OrgID}
			if tx.CreatedID(owner.OrgID) { // it gets another ID when the command is applied
				owner.OrgID = ""
			}
			if k, err = s.drawKey(r.View, owner); err == nil {
				rehearsedIn(r).keys[s.Key] = k.secret
			}
		}
		if err != nil {
			return nil, err
		}
		random := r.View.Sealer.(keys.Wrapping).Random(2*nonceSize + saltSize) // the sealer has opened or wrapped the key, so it is a Wrapping
		if _, plain := data.Plain(); !plain {
			text, err := data.Open(r)
			if err != nil {
				return nil, err
			}
			s.setData(k, random[:nonceSize], [saltSize]byte(random[2*nonceSize:]), text)
			rehearsedIn(r).written[[32]byte(s.Commitment)] = text
			if s.File, err = h.fileFacts(r.View, k, text); err != nil {
				return nil, err
			}
		}
		if hasRecord && s.Commitment != nil {
			text, err := record.Open(r)
			if err != nil {
				return nil, err
			}
			s.setEdit(k, r.View.Sealer.(keys.Wrapping).Random(nonceSize), text)
			rehearsedIn(r).edits[[32]byte(s.Commitment)] = text
		}
		if _, plain := reason.Plain(); !plain {
			text, err := reason.Open(r)
			if err != nil {
				return nil, err
			}
			s.setReason(k, random[nonceSize:2*nonceSize], text)
		}
		return s.encode()
	})
}

// drawKey returns a new content key, and adds it to s.
func (s *sealed) drawKey(v *op.View, owner keys.Owner) (*ContentKey, error) {
	keyring, ok := v.Sealer.(keys.Wrapping)
	if !ok {
		return nil, errNoKeyring
	}
	secret := keyring.Random(keySize)
	e, err := keyring.WrapIn(v, owner, KeyBinding, secret)
	if err != nil {
		return nil, err
	}
	s.Key, s.DataKey = e.Wrapped, e.New
	return newContentKey(secret)
}

// rehearsedKey opens a key, which the rehearsal may have drawn itself. It returns nil for an empty one.
func rehearsedKey(r *op.Rehearsal, wrapped keys.Wrapped) (k *ContentKey, err error) {
	if secret, ok := rehearsedIn(r).keys[wrapped]; ok {
		return newContentKey(secret)
	}
	if wrapped != "" {
		k, err = unwrapKey(r.View, wrapped)
	}
	return k, err
}

// rehearsed has the content keys that a rehearsal has drawn, and the data that it has sealed, by their commitment.
type rehearsed struct {
	keys    map[keys.Wrapped][]byte
	written map[[32]byte][]byte
	// edits has the encoded records of these versions.
	edits map[[32]byte][]byte
	// updated are the stored objects to which it has tried to write content.
	updated []urn.ID
}

func rehearsedIn(r *op.Rehearsal) *rehearsed {
	s := op.Kept[rehearsed](r)
	if s.keys == nil {
		s.keys, s.written = map[keys.Wrapped][]byte{}, map[[32]byte][]byte{}
		s.edits = map[[32]byte][]byte{}
	}
	return s
}

// SealedIn returns the data that a rehearsal has sealed, by their commitment.
func SealedIn(r *op.Rehearsal) map[[32]byte][]byte { return op.Kept[rehearsed](r).written }

// UpdatedIn returns the stored objects to which a rehearsal has tried to write content.
func UpdatedIn(r *op.Rehearsal) []urn.ID { return op.Kept[rehearsed](r).updated }

// UnmaskedText returns the whole data of the version to a command.
func (x *Version) UnmaskedText(tx *op.Tx) op.Text {
	if !x.Sealed() {
		return op.PlainText(x.Body.Bytes)
	}
	return op.HiddenText(x.Commitment, func(r *op.Rehearsal) (data []byte, err error) {
		if data, ok := SealedIn(r)[x.Commitment]; ok {
			return data, nil
		}
		data, _, err = x.OpenUnmasked(r.View) // all other data were sealed before the command
		if fault.Is(err, fault.Erased) {
			return nil, refusal(err)
		}
		return data, err
	})
}

// refusal makes a fault the answer to a question.
func refusal(err error) error {
	if f, ok := fault.Of(err); ok {
		return op.Refusal{Fault: f}
	}
	return err
}

// Derive returns the text that fn makes of others. If one of them is hidden, so is the result: fn then runs in the rehearsal, and its
// fault refuses the command there. about must name the caller, and all else that fn depends on.
func Derive(about []string, fn func(texts [][]byte) ([]byte, error), from ...op.Text) (op.Text, error) {
	texts, hidden := make([][]byte, len(from)), false
	for i, t := range from {
		var plain bool
		texts[i], plain = t.Plain()
		hidden = hidden || !plain
	}
	if !hidden {
		made, err := fn(texts)
		return op.PlainText(made), err
	}
	for _, t := range from {
		name := t.Subject()
		about = append(slices.Clip(about), string(name[:]))
	}
	var made []byte
	return op.HiddenText(op.Subject{}.Question(about...), func(r *op.Rehearsal) (_ []byte, err error) {
		if made != nil {
			return made, nil
		}
		for i, t := range from {
			if texts[i], err = t.Open(r); err != nil {
				return nil, err
			}
		}
		made, err = fn(texts)
		return made, refusal(err)
	}), nil
}

// Holds is Derive for a condition whose result the command reads. The result enters the log. It is false with an error.
func Holds(tx *op.Tx, about []string, condition func(texts [][]byte) bool, from ...op.Text) (bool, error) {
	answer, err := deriveValue(tx, about, func(texts [][]byte) []byte { return strconv.AppendBool(nil, condition(texts)) }, from...)
	return err == nil && string(answer) == "true", err
}

// deriveValue is Derive for a result that the command reads. If a text is hidden, the result enters the log.
func deriveValue(tx *op.Tx, about []string, fn func(texts [][]byte) []byte, from ...op.Text) ([]byte, error) {
	t, err := Derive(about, func(texts [][]byte) ([]byte, error) { return fn(texts), nil }, from...)
	if value, plain := t.Plain(); plain {
		return value, err
	}
	return tx.Ask(t.Subject().Question("value"), t.Open)
}
