package op

import (
	"bytes"
	"errors"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/canon"
)

// hasContent reports whether values of the shape can have members with the option content.
func (s *Shape) hasContent() bool {
	return s != nil && (s.Form == FormArray && s.Elem.hasContent() || slices.ContainsFunc(s.Fields, func(f *Field) bool { return f.Content || f.hasContent() }))
}

// Conceal returns an input for the log of a cluster that seals content. It appends the members with the option content to texts,
// and leaves their positions there: "3" for a string, and {"n":3} for a document. Empty strings remain.
func Conceal(s *Shape, v canon.Value, texts *[][]byte) canon.Value {
	if v.Kind == canon.Array && s.Form == FormArray {
		v.Elems = slices.Clone(v.Elems)
		for i := range v.Elems {
			v.Elems[i] = Conceal(s.Elem, v.Elems[i], texts)
		}
	}
	if v.Kind != canon.Object || s.Form != FormObject {
		return v
	}
	v.Members = slices.Clone(v.Members)
	for i := range v.Members {
		f, known := s.Field(v.Members[i].Name)
		member, n := &v.Members[i].Value, strconv.Itoa(len(*texts))
		switch {
		case !known:
		case !f.Content:
			*member = Conceal(f.Shape, *member, texts)
		case member.Kind == canon.Object:
			*texts = append(*texts, member.Append(nil))
			*member = canon.Value{Kind: canon.Object, Members: []canon.Member{{Name: "n", Value: canon.Value{Kind: canon.Number, Text: n}}}}
		case member.Kind == canon.String && member.Text != "":
			*texts = append(*texts, []byte(member.Text))
			member.Text = n
		}
	}
	return v
}

// Text is content as a command has it. If it is hidden, only a rehearsal can read it, in the function of Tx.Ask. The zero Text is empty.
type Text struct {
	plain []byte
	name  Subject
	open  func(r *Rehearsal) ([]byte, error)
}

// PlainText returns a text that all replicas can read.
func PlainText(b []byte) Text { return Text{plain: b} }

// HiddenText returns a text that open reads. name identifies it in questions, and must not allow guesses about it to be tested.
func HiddenText(name [32]byte, open func(r *Rehearsal) ([]byte, error)) Text {
	return Text{name: name, open: open}
}

// TextOf returns the value of a member of the input that has the option content.
func (tx *Tx) TextOf(member []byte) Text {
	if !tx.Concealed || len(member) == 0 {
		return PlainText(member)
	}
	return HiddenText(SubjectOf(member).Question("input"), func(r *Rehearsal) ([]byte, error) {
		n, err := strconv.Atoi(string(bytes.Trim(member, `{"n:}`)))
		if err != nil || n < 0 || n >= len(r.Texts) {
			return nil, errors.New("op: a field of the input was not concealed")
		}
		return r.Texts[n], nil
	})
}

// Plain returns the text, or false if it is hidden.
func (t Text) Plain() ([]byte, bool) { return t.plain, t.open == nil }

// Subject returns the name of the text in questions.
func (t Text) Subject() Subject {
	if t.open == nil {
		return SubjectOf(t.plain)
	}
	return t.name
}

// Open returns the text to a rehearsal.
func (t Text) Open(r *Rehearsal) (text []byte, err error) {
	text = t.plain
	if t.open != nil {
		text, err = t.open(r)
	}

	MayParse(r.View, text)

	return text, err
}
