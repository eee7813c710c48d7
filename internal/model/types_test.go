package model_test

import (
	"slices"
	"testing"

	"github.com/weir-store/weir/internal/model"
)

// The generated type of a list depends on whether a redaction replaces the list or its items.
func TestHiddenPathsKeepTheirLists(t *testing.T) {
	t.Parallel()

	file := write(t, t.TempDir(), "model.yaml", `app: a
types:
  note:
    schema: {properties: {pins: {items: {type: integer}}, code: {type: string}}}
    rules:
      hide: {redactions: {"data.pins[*]": {}, data.code: {strategy: omit}}}
`)
	m, err := model.Load(t.Context(), model.Source{Name: file})
	if err != nil {
		t.Fatal(err)
	}

	note := m.Types()[0]
	if want := []string{"data.code", "data.pins[*]"}; !slices.Equal(note.Hidden, want) {
		t.Errorf("Hidden = %q, want %q", note.Hidden, want)
	}
	if want := []string{"data.code"}; !slices.Equal(note.Omitted, want) {
		t.Errorf("Omitted = %q, want %q", note.Omitted, want)
	}
}
