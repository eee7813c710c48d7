package keyring_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/weir-store/weir/server/keyring"
)

// Errors reveal nothing of a keyring. A keyring with a changed byte is rejected, or derives
// the same keys.
func FuzzParse(f *testing.F) {
	drawn := keyring.Generate().Encode()
	ring, err := keyring.Parse(drawn)
	if err != nil {
		f.Fatal(err)
	}
	want, err := ring.Derive("test")
	if err != nil {
		f.Fatal(err)
	}
	f.Add(drawn, 0, byte(0))
	f.Add([]byte("{}"), 30, byte(1))
	f.Add([]byte(`{"format":2}`), len(drawn)-5, byte(1))
	f.Fuzz(func(t *testing.T, encoded []byte, at int, flip byte) {
		if _, err := keyring.Parse(encoded); err != nil && len(encoded) > 60 && strings.Contains(err.Error(), string(encoded)) {
			t.Errorf("the error contains the keyring: %v", err)
		}
		changed := bytes.Clone(drawn)
		changed[int(uint(at)%uint(len(changed)))] ^= flip
		ring, err := keyring.Parse(changed)
		if err != nil {
			return
		}
		if got, err := ring.Derive("test"); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%q and %q derive different keys: %v", drawn, changed, err)
		}
	})
}
