package model_test

import (
	"testing"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
)

func parseVersions(t *testing.T, texts []string) (versions []canon.Value) {
	t.Helper()
	for _, text := range texts {
		v, f := canon.Parse([]byte(text))
		if f != nil {
			t.Fatal(f)
		}
		versions = append(versions, v)
	}
	return versions
}

func TestInvalidVersions(t *testing.T) {
	t.Parallel()
	// The contract changes between the two writes.
	writes, changes := []uint64{5, 15}, []uint64{0, 10}
	for name, row := range map[string]struct {
		stored []string
		want   int
	}{
		"valid":                       {[]string{`{"rule":1,"a":1}`, `{"rule":2,"b":1}`}, 0},
		"valid under an old contract": {[]string{`{"rule":1}`, `{"rule":1}`}, 1},
		"both exclusive members":      {[]string{`{"rule":1}`, `{"rule":2,"a":1,"b":1}`}, 1},
		"a lost version":              {[]string{`{"rule":1}`}, 1},
	} {
		if got := model.InvalidVersions("o", parseVersions(t, row.stored), writes, changes); len(got) != row.want {
			t.Errorf("%s: got %q, want %d violations", name, got, row.want)
		}
	}
}

func TestLostPatches(t *testing.T) {
	t.Parallel()
	patches := []history.Operation[model.ContractWrite, uint64]{{Input: model.ContractWrite{Patch: `{"y":2}`}, Outcome: history.OK, Output: 2}}
	for name, row := range map[string]struct {
		stored []string
		want   int
	}{
		"merged":                     {[]string{`{"x":1}`, `{"x":1,"y":2}`}, 0},
		"not applied":                {[]string{`{"x":1}`, `{"x":1}`}, 1},
		"merged into an old version": {[]string{`{"x":1}`, `{"x":0,"y":2}`}, 1},
		"a lost version":             {[]string{`{"x":1}`}, 1},
	} {
		if got := model.LostPatches(patches, parseVersions(t, row.stored)); len(got) != row.want {
			t.Errorf("%s: got %q, want %d violations", name, got, row.want)
		}
	}
}
