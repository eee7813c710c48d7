package leak_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/secrets/leak"
)

func TestTokens(t *testing.T) {
	t.Parallel()
	const digits = "01890a5d0c1e7000a0000000000000ff"
	random := strings.Repeat("x", 43)
	key := "weir_" + digits + "_" + random
	ref := "sref_" + digits + "_" + random

	for text, want := range map[string][]string{
		"Bearer " + key + ", " + ref + ".":    {key, ref},
		"weir_ " + key:                        {key},
		"weir_" + digits + "-" + random:       nil,
		"weir_z" + digits[1:] + "_" + random:  nil,
		key[:len(key)-1] + " and other words": nil,
		random + random + " weir_0189":        nil,
	} {
		if got := leak.Tokens(text); !slices.Equal(got, want) {
			t.Errorf("Tokens(%q) = %q, want %q", text, got, want)
		}
	}
}
