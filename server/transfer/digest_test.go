package transfer

import (
	"crypto/sha256"
	"encoding/base64"
	"testing"
)

// A header that the parser accepts is verified: it cannot pass for two bodies.
func FuzzDigests(f *testing.F) {
	passes := func(header, body string) bool {
		declared, err := parseDigests(header)
		for _, d := range declared {
			d.hash.Write([]byte(body))
		}
		return err == nil && checkDigests(declared) == nil
	}
	sum := sha256.Sum256([]byte("hello"))
	right := base64.StdEncoding.EncodeToString(sum[:])
	for header, want := range map[string]bool{
		"sha-256=:" + right + ":": true, "md5=:AA==:, SHA-256=" + right + ";a=b": true,
		"sha-256=::": false, "sha-256=:" + right + ":,sha-512=:" + right + ":": false, ",": false, "sha-256": false,
	} {
		f.Add(header)
		if passes(header, "hello") != want {
			f.Errorf("%q: want %v", header, want)
		}
	}
	f.Fuzz(func(t *testing.T, header string) {
		if header != "" && passes(header, "hello") && passes(header, "other") {
			t.Errorf("%q passes for any body", header)
		}
	})
}
