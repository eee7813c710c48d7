package main

import (
	"slices"
	"strconv"
	"testing"
)

func TestLayerOf(t *testing.T) {
	t.Parallel()

	for place, want := range map[string]string{
		"core/secrets":                    "core/secrets",
		"core/secrets/leak":               "core/secrets",
		"core/secrets/leak/find.go:12:5":  "core/secrets",
		"core/secrets/secret.go":          "core/secrets",
		"server/gateway":                  "server/gateway",
		"server/gateway/authorize.go:100": "server/gateway",
	} {
		if got := layerOf(place); got != want {
			t.Errorf("layerOf(%q) = %q, want %q", place, got, want)
		}
	}
}

func TestSampleDependsOnlyOnTheSeed(t *testing.T) {
	t.Parallel()

	var all []condition
	for i := range 1000 {
		all = append(all, condition{id: strconv.Itoa(i)})
	}

	first := sample(all, 1, 60)
	if distinct := len(slices.Compact(slices.Clone(first))); distinct != 60 {
		t.Errorf("a sample of 60 has %d distinct conditions", distinct)
	}

	if !slices.Equal(first, sample(all, 1, 60)) {
		t.Error("two samples with the seed 1 differ")
	}

	if slices.Equal(first, sample(all, 2, 60)) {
		t.Error("the samples with the seeds 1 and 2 are equal")
	}
}

func TestAnAddedConditionInvalidatesTheEntryOfAnEqualOne(t *testing.T) {
	t.Parallel()

	guard := condition{file: "core/a/a.go", name: "Create: f != nil"}
	for _, row := range []struct {
		entry      string
		conditions int
		wantError  bool
	}{
		{"Create: f != nil", 1, false},
		{"Create: f != nil", 2, true},
		{"Create: f != nil #2/2", 2, false},
		{"Create: f != nil #2/2", 3, true},
	} {
		found := numbered(slices.Repeat([]condition{guard}, row.conditions))

		err := markEquivalents(found, "core/a", guard.file+" "+row.entry)
		if (err != nil) != row.wantError {
			t.Errorf("%q among %d conditions: got %v, want an error: %t", row.entry, row.conditions, err, row.wantError)
		}
	}
}
