package model

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/similar"
	"github.com/weir-store/weir/internal/document"
)

// Problem is a mistake in a model, or a warning about it.
type Problem struct {
	File   string `json:"file,omitempty"`
	Line   int    `json:"line,omitempty"`
	Code   string `json:"code"`
	Detail string `json:"detail"`
	Fix    string `json:"fix,omitempty"`
}

// codeInvalid is the code of the mistakes in the structure of a file.
const codeInvalid = string(fault.ValidationFailed)

// codeTypeUnknown is the code of the finding for a misspelt type.
const codeTypeUnknown = "type-unknown"

func (p Problem) String() string {
	text := p.Detail
	if p.Line > 0 {
		text = fmt.Sprintf("line %d: %s", p.Line, text)
	}

	if p.File != "" {
		text = p.File + ": " + text
	}

	if p.Fix != "" {
		text += "; " + p.Fix
	}

	return text
}

// Problems is the error for a model that is invalid, or that a cluster cannot take.
type Problems []Problem //nolint:errname // it is also the list of warnings

func (all Problems) Error() string {
	var lines []string
	for _, p := range all {
		lines = append(lines, p.String())
	}

	return strings.Join(lines, "\n")
}

// sorted returns the problems in the order of their lines, without those that report the same mistake again.
func (all Problems) sorted() Problems {
	slices.SortStableFunc(all, func(a, b Problem) int {
		return cmp.Or(strings.Compare(a.File, b.File), a.Line-b.Line)
	})

	return slices.CompactFunc(all, func(a, b Problem) bool {
		return a == b || (a.File == b.File && a.Line == b.Line && a.Code == codeTypeUnknown && b.Code == a.Code)
	})
}

// place is a value in a file.
type place struct {
	file    string
	doc     *document.Document
	pointer string
}

// below returns the place of a JSON Pointer within the value.
func (p place) below(pointer string) place {
	p.pointer += pointer

	return p
}

// text returns the text at the place, or at the closest place around it that has a value.
func (p place) text() string {
	v := p.doc.Value
	for _, token := range strings.Split(p.pointer, "/")[1:] {
		if i, err := strconv.Atoi(token); err == nil && i >= 0 && i < len(v.Elems) {
			v = v.Elems[i]
		} else if member, ok := v.Get(canon.PointerName(token)); ok {
			v = member
		}
	}

	return v.Text
}

func (p place) problem(code, detail, fix string) Problem {
	return Problem{File: p.file, Line: p.doc.Line(p.pointer), Code: code, Detail: detail, Fix: fix}
}

// suggestion returns the fix for a word that is not among the known ones.
func suggestion(word string, known []string) string {
	if meant, ok := similar.Closest(word, known); ok {
		return "write " + meant
	}

	return "use one of " + strings.Join(known, ", ")
}
