package objects

import (
	"github.com/weir-store/weir/core/objects/edit"
	"github.com/weir-store/weir/core/op"
)

// forEdit is the additional data of a sealed edit.Record.
var forEdit = []byte("edit")

func (s *sealed) setEdit(k *ContentKey, nonce, record []byte) {
	if len(record) > 0 {
		s.Edit = k.aead.Seal(append([]byte{}, nonce...), nonce, record, forEdit)
	}
}

// unmaskedEdit returns the record of the version, which is empty if it has none.
func (x *Version) unmaskedEdit(v *op.View) (edit.Record, error) {
	if len(x.Edit) == 0 || !x.Sealed() {
		return edit.Decode(x.Edit)
	}

	k, err := openKey(v, string(x.ObjectID))
	if err != nil {
		return edit.Record{}, err
	}

	plain, ok := k.open(x.Edit, forEdit)
	if !ok {
		return edit.Record{}, errDamaged
	}

	return edit.Decode(plain)
}

// unmaskedEditText is UnmaskedText for the encoded record of the version.
func (x *Version) unmaskedEditText() op.Text {
	if len(x.Edit) == 0 || !x.Sealed() {
		return op.PlainText(x.Edit)
	}

	name := op.Subject(x.Commitment).Question("edit")

	return op.HiddenText(name, func(r *op.Rehearsal) ([]byte, error) {
		if record, ok := rehearsedIn(r).edits[x.Commitment]; ok {
			return record, nil
		}

		record, err := x.unmaskedEdit(r.View)

		return record.Encode(), refusal(err)
	})
}

// editOf returns the encoded record of a call of object.modify, given the data before and after it.
func editOf(before, after, condition op.Text, parts []op.Text) (op.Text, error) {
	return Derive([]string{"modify record"}, func(texts [][]byte) ([]byte, error) {
		e, f := parseParts(texts[3:])
		if f != nil {
			return nil, f
		}

		return edit.Record{Steps: e.Steps(texts[0], texts[1]), If: string(texts[2])}.Encode(), nil
	}, append([]op.Text{before, after, condition}, parts...)...)
}
