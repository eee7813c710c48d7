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

// No file stops the program. A file with a changed byte is rejected, or contains the same keyring.
func FuzzFile(f *testing.F) {
	wrappers := []keyring.Wrapper{keyring.NewKeyFile(keyFile(f, keyring.NewKey()))}
	files := [][]byte{protected(f, keyring.Protection{}), protected(f, keyring.Protection{Wrappers: wrappers})}
	for i, file := range files {
		f.Add(file, 30+200*i, byte(1))
	}
	f.Add([]byte(`{"format":2,"wrappers":[{"name":"file:"}],"payload":"AA=="}`), -9, byte(32))
	f.Add([]byte(`{"format":2,"key":"AA==","payload":"AA=="}`), 10, byte(3))
	f.Fuzz(func(t *testing.T, encoded []byte, at int, flip byte) {
		open := func(encoded []byte) (fingerprint string) {
			file, err := keyring.ParseFile(encoded)
			if err != nil {
				return ""
			}
			u, err := file.Unlock(t.Context(), wrappers)
			if err != nil {
				return ""
			}
			return u.Keyring.Fingerprint()
		}
		open(encoded)
		for _, file := range files {
			changed := bytes.Clone(file)
			changed[uint(at)%uint(len(changed))] ^= flip
			if got, want := open(changed), open(file); want == "" || got != "" && got != want {
				t.Errorf("%q has the fingerprint %q, want %q", changed, got, want)
			}
		}
	})
}
