package keyring_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/weir-store/weir/server/keyring"
)

func keyFile(tb testing.TB, content []byte) string {
	tb.Helper()
	path := filepath.Join(tb.TempDir(), "wrap.key")
	if err := os.WriteFile(path, content, 0o600); err != nil {
		tb.Fatal(err)
	}
	return path
}

func parseFile(tb testing.TB, encoded []byte) *keyring.File {
	tb.Helper()
	f, err := keyring.ParseFile(encoded)
	if err != nil {
		tb.Fatal(err)
	}
	return f
}

func encode(tb testing.TB, f *keyring.File) []byte {
	tb.Helper()
	encoded, err := json.Marshal(f)
	if err != nil {
		tb.Fatal(err)
	}
	return encoded
}

// protected returns the file of a new keyring with an epoch.
func protected(tb testing.TB, p keyring.Protection) []byte {
	tb.Helper()
	ring, err := withEpoch(1)(keyring.Generate())
	if err != nil {
		tb.Fatal(err)
	}
	u := &keyring.Unlocked{Keyring: ring}
	if err := u.Protect(tb.Context(), cluster, p); err != nil {
		tb.Fatal(err)
	}
	encoded, err := u.Encode()
	if err != nil {
		tb.Fatal(err)
	}
	return encoded
}

// Backups of earlier releases contain this ID for this file.
func TestIDOfFormat1(t *testing.T) {
	zero := strings.Repeat("A", 43) + "="
	u, err := parseFile(t, []byte("\uFEFF"+`{"format":1,"secret":"`+zero+`","log_seed":"`+zero+`"}`+"\r\n")).Unlock(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	if got := u.Keyring.ID(); got != "a7baabcf1ee15aceda57e43cf1ede2e6" || u.Keyring.Fingerprint() != got {
		t.Errorf("ID %s, fingerprint %s", got, u.Keyring.Fingerprint())
	}
}

func TestChangedFileDoesNotOpen(t *testing.T) {
	wrappers := []keyring.Wrapper{keyring.NewKeyFile(keyFile(t, keyring.NewKey()))}
	encoded := protected(t, keyring.Protection{Wrappers: wrappers})
	for name, change := range map[string]func(*keyring.File){
		"cluster":     func(f *keyring.File) { f.ClusterID += "0" },
		"fingerprint": func(f *keyring.File) { f.Fingerprint += "0" },
		"payload":     func(f *keyring.File) { f.Payload[20] ^= 1 },
		"wrapped key": func(f *keyring.File) { f.Wrappers[0].Wrapped[20] ^= 1 },
	} {
		f := parseFile(t, encoded)
		change(f)
		if _, err := f.Unlock(t.Context(), wrappers); err == nil {
			t.Errorf("a file with another %s opens", name)
		}
	}
}

func TestKeyFile(t *testing.T) {
	const key = "6f1c0b7e9d2a4c58b3e7f0a1d4c9e2b7"
	f := parseFile(t, protected(t, keyring.Protection{Wrappers: []keyring.Wrapper{keyring.NewKeyFile(keyFile(t, []byte(key)))}}))
	for path, want := range map[string]string{
		keyFile(t, []byte(key+"\n")):            "",
		keyFile(t, []byte("\uFEFF"+key+"\r\n")): "",
		keyFile(t, []byte(key+"0")):             "contains another key",
		keyFile(t, []byte(key[1:]+"\n")):        "fewer than 32 bytes",
		keyFile(t, make([]byte, 1<<17)):         "larger than",
		keyFile(t, encode(t, f)):                "is a wrapped keyring",
		filepath.Join(t.TempDir(), "missing"):   "no such file",
	} {
		_, err := f.Unlock(t.Context(), []keyring.Wrapper{keyring.NewKeyFile(path)})
		if want == "" && err != nil || want != "" && (!keyring.IsRefused(err) || !strings.Contains(err.Error(), want)) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestRecover(t *testing.T) {
	var identities [2]*age.X25519Identity
	for i := range identities {
		var err error
		if identities[i], err = age.GenerateX25519Identity(); err != nil {
			t.Fatal(err)
		}
	}
	p := keyring.Protection{Wrappers: []keyring.Wrapper{newRemote(t, "transit:a")}}
	if _, err := parseFile(t, protected(t, p)).Recover(identities[0].String()); err == nil {
		t.Error("a file without a recipient was recovered")
	}
	p.Recipient = identities[0].Recipient().String()
	f := parseFile(t, protected(t, p))
	if u, err := f.Recover("# created by age-keygen\n" + identities[0].String() + "\n"); err != nil || u.Keyring.Fingerprint() != f.Fingerprint {
		t.Errorf("recovery failed: %v", err)
	}
	for _, wrong := range []string{identities[1].String(), identities[0].String() + "X", p.Recipient, ""} {
		if _, err := f.Recover(wrong); !keyring.IsRefused(err) || strings.Contains(err.Error(), "KEY-1") {
			t.Errorf("a wrong identity: %v", err)
		}
	}
	if err := keyring.CheckRecipient(identities[0].String()); err == nil || strings.Contains(err.Error(), "KEY-1") {
		t.Errorf("a private key as the recipient: %v", err)
	}
}
