package secrets_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/core/secrets/reference"
)

func TestParseToken(t *testing.T) {
	t.Parallel()
	const id = "sref_01890a5d0c1e7000a0000000000000ff"
	random := strings.Repeat("x", reference.TokenLength)

	for text, want := range map[string]bool{
		id + "_" + random:             true,
		random:                        false,
		id + "-" + random:             false,
		"pat" + id[4:] + "_" + random: false,
		id + "_ " + random[1:]:        false,
	} {
		if _, got := reference.ParseToken(text); got != want {
			t.Errorf("ParseToken(%q) reports %t, want %t", text, got, want)
		}
	}
}
