package objects

import (
	"bytes"

	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// EncodeRow implements state.RowEncoder.
func (h *Header) EncodeRow() []byte {
	w := state.NewMemberWriter(make([]byte, 0, 144))
	w.Text(1, string(h.ID))
	w.Text(2, h.Type)
	w.Text(3, string(h.OwnerID))
	w.Uint(4, h.Version)
	w.Text(5, h.Lifecycle)
	w.Time(6, h.CreatedAt)
	w.Text(7, string(h.CreatedBy))
	w.Time(8, h.UpdatedAt)
	optional(&w, 9, h.OnBehalfOf)
	optional(&w, 10, h.OrgID)
	if h.Origin != nil {
		w.Field(11)
		origin := state.NewMemberWriter(w.Encoded)
		origin.Text(1, string(h.Origin.ObjectID))
		origin.Uint(2, h.Origin.Version)
		if h.Origin.Redacted {
			origin.True(3)
		}
		if h.Origin.Since != 0 {
			origin.Uint(4, h.Origin.Since)
		}
		if h.Origin.Outdated {
			origin.True(5)
		}

		w.Encoded = origin.Encoded
	}
	optional(&w, 12, h.OfferedBy)
	optional(&w, 13, h.HomeID)
	optional(&w, 14, h.ParentID)
	if h.ErasedAt != 0 {
		w.Time(15, h.ErasedAt)
	}
	if h.Bytes != 0 {
		w.Uint(16, h.Bytes)
	}
	if h.Earlier != 0 {
		w.Uint(17, h.Earlier)
	}
	optional(&w, 18, h.PreviousOwnerID)
	if h.FilesVersion != 0 {
		w.Uint(19, h.FilesVersion)
	}
	if h.FilesChangedAt != 0 {
		w.Time(20, h.FilesChangedAt)
	}
	optional(&w, 21, h.OriginalID)
	if h.BaseVersion != 0 {
		w.Uint(22, h.BaseVersion)
	}
	if h.Deletes {
		w.True(23)
	}
	return w.Encoded
}

// DecodeRow implements state.RowDecoder.
func (h *Header) DecodeRow(b []byte) bool {
	r := state.NewMemberReader(b)
	r.Fields(func(number uint64) {
		switch number {
		case 1:
			h.ID = urn.ID(r.Text())
		case 2:
			h.Type = r.Text()
		case 3:
			h.OwnerID = urn.ID(r.Text())
		case 4:
			h.Version = r.Uint()
		case 5:
			h.Lifecycle = r.Text()
		case 6:
			h.CreatedAt = r.Time()
		case 7:
			h.CreatedBy = urn.ID(r.Text())
		case 8:
			h.UpdatedAt = r.Time()
		case 9:
			h.OnBehalfOf = urn.ID(r.Text())
		case 10:
			h.OrgID = urn.ID(r.Text())
		case 12:
			h.OfferedBy = urn.ID(r.Text())
		case 13:
			h.HomeID = urn.ID(r.Text())
		case 14:
			h.ParentID = urn.ID(r.Text())
		case 15:
			h.ErasedAt = r.Time()
		case 16:
			h.Bytes = r.Uint()
		case 17:
			h.Earlier = r.Uint()
		case 18:
			h.PreviousOwnerID = urn.ID(r.Text())
		case 19:
			h.FilesVersion = r.Uint()
		case 20:
			h.FilesChangedAt = r.Time()
		case 21:
			h.OriginalID = urn.ID(r.Text())
		case 22:
			h.BaseVersion = r.Uint()
		case 23:
			h.Deletes = r.True()
		default:
			r.Fail()
		}
	})
	return r.Done()
}

// EncodeRow implements state.RowEncoder.
func (x *Version) EncodeRow() []byte {
	w := state.NewMemberWriter(make([]byte, 0, 228+len(x.Reason)+len(x.SealedReason)+len(x.Body.Bytes)+len(x.Edit)))
	w.Text(1, string(x.ObjectID))
	w.Uint(2, x.Number)
	w.Time(3, x.CreatedAt)
	w.Text(4, string(x.CreatedBy))
	optional(&w, 5, urn.ID(x.Reason))
	w.Text(6, x.Origin)
	w.Uint(7, x.Size)
	w.Bytes(8, x.Commitment[:])

	w.Field(9)
	body := state.NewMemberWriter(w.Encoded)
	body.Text(1, x.Body.Alg)
	optional(&body, 2, urn.ID(x.Body.KeyRef))
	if len(x.Body.Nonce) > 0 {
		body.Bytes(3, x.Body.Nonce)
	}
	body.Bytes(4, x.Body.Salt[:])
	body.Bytes(5, x.Body.Bytes)
	if len(x.Body.Digest) > 0 {
		body.Bytes(6, x.Body.Digest)
	}
	if x.Body.Cold != nil {
		body.Field(7)
		place, _ := state.Marshal(x.Body.Cold) // numbers and bytes cannot fail
		body.Encoded = append(body.Encoded, place...)
	}
	if x.Body.File != nil {
		body.Field(8)
		facts, _ := state.Marshal(x.Body.File) // as above
		body.Encoded = append(body.Encoded, facts...)
	}
	w.Encoded = body.Encoded

	optional(&w, 10, x.OnBehalfOf)
	if x.OriginVersion != 0 {
		w.Uint(11, x.OriginVersion)
	}
	if len(x.SealedReason) > 0 {
		w.Bytes(12, x.SealedReason)
	}
	if x.Merged != nil {
		w.Field(13)
		w.Encoded = append(w.Encoded, state.MustMarshal(x.Merged)...)
	}
	if len(x.Edit) > 0 {
		w.Bytes(14, x.Edit)
	}
	if x.Copies != 0 {
		w.Uint(15, x.Copies)
	}
	if x.Proposed != (Proposed{}) {
		w.Field(16)
		w.Encoded = append(w.Encoded, state.MustMarshal(&x.Proposed)...)
	}
	if len(x.Reverts) > 0 {
		w.Field(17)
		w.Encoded = append(w.Encoded, state.MustMarshal(x.Reverts)...)
	}
	if x.OriginRedacted {
		w.True(18)
	}
	if x.Outdated {
		w.True(19)
	}

	return w.Encoded
}

// DecodeRow implements state.RowDecoder. It leaves merged and cold versions, sealed files and the members for branches
// to Unmarshal.
func (x *Version) DecodeRow(b []byte) bool {
	r := state.NewMemberReader(b)
	r.Fields(func(number uint64) {
		switch number {
		case 1:
			x.ObjectID = urn.ID(r.CopiedText())
		case 2:
			x.Number = r.Uint()
		case 3:
			x.CreatedAt = r.Time()
		case 4:
			x.CreatedBy = urn.ID(r.CopiedText())
		case 5:
			x.Reason = r.CopiedText()
		case 6:
			x.Origin = r.CopiedText()
		case 7:
			x.Size = r.Uint()
		case 8:
			x.Commitment = r.Hash()
		case 9:
			x.Body.decode(&r)
		case 10:
			x.OnBehalfOf = urn.ID(r.CopiedText())
		case 11:
			x.OriginVersion = r.Uint()
		case 12:
			x.SealedReason = bytes.Clone(r.Bytes())
		case 14:
			x.Edit = bytes.Clone(r.Bytes())
		case 15:
			x.Copies = r.Uint()
		case 18:
			x.OriginRedacted = r.True()
		case 19:
			x.Outdated = r.True()
		default:
			r.Fail()
		}
	})

	return r.Done()
}

func (b *Body) decode(r *state.MemberReader) {
	r.Fields(func(number uint64) {
		switch number {
		case 1:
			b.Alg = r.CopiedText()
		case 2:
			b.KeyRef = r.CopiedText()
		case 3:
			b.Nonce = bytes.Clone(r.Bytes())
		case 4:
			b.Salt = r.Hash()
		case 5:
			b.Bytes = bytes.Clone(r.Bytes())
		case 6:
			b.Digest = bytes.Clone(r.Bytes())
		default:
			r.Fail()
		}
	})
}

// hotBody is the part of a Body that is needed to open content which is in the row of its version.
type hotBody struct {
	sealed bool
	keyRef string
	bytes  []byte
}

// hotBodyIn returns the body of an encoded Version, which refers to row. It returns false for cold versions, sealed files and damaged rows.
func hotBodyIn(row []byte) (body hotBody, ok bool) {
	r := state.NewMemberReader(row)
	readBody := func(number uint64) {
		switch number {
		case 1:
			body.sealed = string(r.RawText()) != algPlain
		case 2:
			body.keyRef = string(r.RawText())
		case 5:
			body.bytes = r.Bytes()
		default:
			r.Skip()
		}
	}
	r.Fields(func(number uint64) {
		if number == 9 {
			r.Fields(readBody)
		} else {
			r.Skip()
		}
	})
	return body, r.Done()
}

// DecodeRow implements state.RowDecoder.
func (k *storedKey) DecodeRow(b []byte) bool {
	r := state.NewMemberReader(b)
	r.Fields(func(number uint64) {
		switch number {
		case 1:
			k.Ref = r.Text()
		case 2:
			k.Sealed = op.Sealed(r.Text())
		case 3:
			k.Wrapped = keys.Wrapped(r.Text())
		case 4:
			k.OriginalID = urn.ID(r.Text())
		default:
			r.Fail()
		}
	})
	return r.Done()
}

// EncodeRow implements state.RowEncoder.
func (k *storedKey) EncodeRow() []byte {
	w := state.NewMemberWriter(make([]byte, 0, 16+len(k.Ref)+len(k.Sealed)+len(k.Wrapped)))
	w.Text(1, k.Ref)
	w.Text(2, string(k.Sealed))
	optional(&w, 3, urn.ID(k.Wrapped))
	optional(&w, 4, k.OriginalID)
	return w.Encoded
}

// encode is state.Marshal, without reflection for the data of an ordinary version.
func (s *sealed) encode() ([]byte, error) {
	if s.DataKey != nil || s.File != nil || s.Reason != nil || s.Size == 0 {
		return state.Marshal(s)
	}
	w := state.NewMemberWriter(make([]byte, 0, 80+len(s.Key)+len(s.Bytes)+len(s.Edit)))
	optional(&w, 1, urn.ID(s.Key))
	w.Bytes(4, s.Commitment)
	w.Uint(5, s.Size)
	w.Bytes(6, s.Digest)
	w.Bytes(7, s.Bytes)
	if len(s.Edit) > 0 {
		w.Bytes(9, s.Edit)
	}
	return w.Encoded, nil
}

// decode reverses encode. The result refers to b.
func (s *sealed) decode(b []byte) error {
	r := state.NewMemberReader(b)
	r.Fields(func(number uint64) {
		switch number {
		case 1:
			s.Key = keys.Wrapped(r.Text())
		case 4:
			s.Commitment = r.Bytes()
		case 5:
			s.Size = r.Uint()
		case 6:
			s.Digest = r.Bytes()
		case 7:
			s.Bytes = r.Bytes()
		case 9:
			s.Edit = r.Bytes()
		default:
			r.Fail()
		}
	})
	if r.Done() {
		return nil
	}

	*s = sealed{}
	return state.Unmarshal(b, s)
}

func optional(w *state.MemberWriter, number uint64, text urn.ID) {
	if text != "" {
		w.Text(number, string(text))
	}
}
