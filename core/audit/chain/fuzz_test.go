package chain_test

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"

	"golang.org/x/mod/sumdb/note"

	"github.com/weir-store/weir/core/audit/chain"
)

// FuzzCheckpoint signs checkpoints and changes one byte. Open accepts only the signed text,
// and only if package note accepts it too.
func FuzzCheckpoint(f *testing.F) {
	key, err := chain.NewKey("weir.example/log", [32]byte{1})
	if err != nil {
		f.Fatal(err)
	}
	verifier, err := note.NewVerifier(key.VerifierKey())
	if err != nil {
		f.Fatal(err)
	}
	f.Add(uint64(0), []byte{}, 0, byte(0))
	f.Add(uint64(1)<<53-1, []byte("root"), 20, byte(1))
	f.Add(uint64(17), []byte{255}, 90, byte(32))
	f.Fuzz(func(t *testing.T, size uint64, root []byte, at int, flip byte) {
		want := chain.Checkpoint{Origin: "weir.example/log", Size: size % (1 << 53)}
		copy(want.Root[:], root)
		signed, err := key.Sign(&want)
		if err != nil {
			t.Fatal(err)
		}
		changed := bytes.Clone(signed)
		changed[int(uint(at)%uint(len(changed)))] ^= flip
		got, err := chain.Open(changed, key.VerifierKey())
		if err != nil {
			if bytes.Equal(changed, signed) {
				t.Errorf("%q is refused: %v", signed, err)
			}
			return
		}
		if _, err := note.Open(changed, note.VerifierList(verifier)); err != nil || *got != want {
			t.Errorf("%q is accepted as %+v, and by package note: %v", changed, got, err)
		}
	})
}

// FuzzParseWitness parses verifier keys of witnesses. The name and hash must be those in
// the key.
func FuzzParseWitness(f *testing.F) {
	b, err := os.ReadFile("testdata/mldsa44.txt")
	if err != nil {
		f.Fatal(err)
	}
	postQuantum, _, _ := strings.Cut(string(b), "\n\n")
	f.Add("witness.example/w1+7d9e2a1c+BAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8g")
	f.Add(postQuantum)
	f.Add("a+b+c")
	f.Add("")
	f.Fuzz(func(t *testing.T, text string) {
		w, err := chain.ParseWitness(text)
		if err != nil {
			return
		}
		if begin := fmt.Sprintf("%s+%08x+", w.Name(), w.KeyHash()); !strings.HasPrefix(strings.ToLower(text), strings.ToLower(begin)) {
			t.Errorf("%q is read as %q", text, begin)
		}
	})
}
