package hashes_test

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/weir-store/weir/server/password/hashes"
)

type vector struct{ Maker, Password, Hash string }

// djangoScrypt is from the tests of Django, whose version in Debian has no scrypt.
const djangoScrypt = "scrypt$16384$seasalt$8$1$Qj3+9PPyRjSJIebHnG81TMjsqtaIGxNQG/aEB/NYafTJ7tibgfYz71m0ldQESkXFRkdVCBhhY8mx7rQwite/Pw=="

// vectors returns the output of testdata/vectors.py, and published hashes in further forms.
func vectors(tb testing.TB) []vector {
	tb.Helper()
	text, err := os.ReadFile("testdata/vectors.jsonl")
	if err != nil {
		tb.Fatal(err)
	}
	all := []vector{
		{"Django scrypt", "l\u00e8tmein", djangoScrypt},
		{"RFC 6070 in the form of PHC", "password", "$pbkdf2$i=4096,l=20$c2FsdA$SwB5AbdlSJq+rUnZJvch0GWkKcE"},
		{"RFC 7914 with n", "password", "$scrypt$n=1024,r=8,p=16$TmFDbA$/bq+HJ00cgB4VucZDQHp/nxq18vII3gw53N2Y0s3MWI"},
	}
	for line := range strings.Lines(string(text)) {
		var v vector
		if err := json.Unmarshal([]byte(line), &v); err != nil {
			tb.Fatal(err)
		}
		all = append(all, v)
	}
	return all
}

func TestHashesOfOtherSystemsMatchTheirPasswords(t *testing.T) {
	for _, v := range vectors(t) {
		hash, err := hashes.Parse(v.Hash)
		if err != nil {
			t.Errorf("%s: %v", v.Maker, err)
			continue
		}
		if !hash.Matches(v.Password) || hash.Matches("y"+v.Password[1:]) {
			t.Errorf("%s: %q must match, and no other password", v.Maker, v.Password)
		}
		ignoresEnd := strings.HasPrefix(v.Maker, "bcrypt") && len(v.Password) >= 72
		if got := hash.Matches(v.Password + "!"); got != ignoresEnd {
			t.Errorf("%s: %q with another character matches: %v", v.Maker, v.Password, got)
		}
	}
}

const (
	bcryptEnd = "$abcdefghijklmnopqrstuuabcdefghijklmnopqrstuvwxyz01234"
	phcEnd    = "$c2FsdHNhbHQ$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"
)

var limits = []struct{ hash, refusal string }{
	{"$2b$15" + bcryptEnd, ""},
	{"$2b$16" + bcryptEnd, "the cost of bcrypt is 16, and the limit is 15"},
	{"bcrypt_sha256$$2b$31" + bcryptEnd, "the cost of bcrypt is 31"},
	{"$2b$03" + bcryptEnd, "not a complete bcrypt hash"},
	{"$2b$10" + bcryptEnd[:50], "not a complete bcrypt hash"},
	{"$2x$10" + bcryptEnd, "variant 2x"},
	{"pbkdf2:sha256:5000001$salt$" + strings.Repeat("0", 64), "too costly"},
	{"pbkdf2:md5:1000$salt$" + strings.Repeat("0", 40), "not a complete Werkzeug hash"},
	{"scrypt:32768:8:1$salt$" + strings.Repeat("0", 128), ""},
	{"scrypt:1048576:8:1$salt$" + strings.Repeat("0", 128), "too costly"},
	{"scrypt:0:8:1$salt$" + strings.Repeat("0", 128), "not a power of two"},
	{"argon2$argon2id$v=19$m=102400,t=2,p=8" + phcEnd, ""},
	{"$argon2id$v=19$m=262144,p=1,t=8" + phcEnd, ""},
	{"$argon2id$v=19$m=262144,t=9,p=1" + phcEnd, "passes of Argon2 with this memory is 9, and the limit is 8"},
	{"$argon2id$v=19$m=262145,t=1,p=1" + phcEnd, "memory of Argon2"},
	{"$argon2id$v=19$m=4096,t=1,p=256" + phcEnd, "lanes"},
	{"$argon2id$v=19$m=8,t=0,p=1" + phcEnd, "not a complete Argon2 hash"},
	{"$argon2id$v=19$m=8,m=8,t=1,p=1" + phcEnd, "not a complete Argon2 hash"},
	{"$argon2id$v=19$m=8,t=1,p=1$c2FsdHNhbHQ$AAAA", "16 to 128 bytes"},
	{"$argon2id$v=19$m=8,t=1,p=1$c2FsdHNhbHQ$", "16 to 128 bytes"},
	{"$argon2d$v=19$m=8,t=1,p=1" + phcEnd, "Argon2d"},
	{"argon2$argon2i$m=512,t=2,p=2" + phcEnd, "version 16"},
	{"$scrypt$ln=18,r=8,p=2" + phcEnd, ""},
	{"$scrypt$ln=18,r=8,p=3" + phcEnd, "product of N, r and p"},
	{"$scrypt$ln=19,r=8,p=1" + phcEnd, "memory of scrypt"},
	{"$scrypt$ln=64,r=8,p=1" + phcEnd, "memory of scrypt"},
	{"$scrypt$ln=1,r=4294967295,p=1" + phcEnd, "r of scrypt"},
	{"$scrypt$n=1000,r=8,p=1" + phcEnd, "power of two"},
	{djangoScrypt[:100], "64 bytes"},
	{"pbkdf2_sha256$5000000" + phcEnd, ""},
	{"pbkdf2_sha256$5000001" + phcEnd, "iterations of PBKDF2 is 5000001"},
	{"pbkdf2_sha256$-1" + phcEnd, "not a complete PBKDF2 hash"},
	{"pbkdf2_sha256$1000" + phcEnd[:40], "32 bytes"},
	{"$pbkdf2-sha1$i=2500001" + phcEnd, "the limit is 2500000"},
	{"$pbkdf2-sha256$i=1000,l=64" + phcEnd, "not a complete PBKDF2 hash"},
	{"!Zr0cVnJ3xqfW", "without a password"},
	{"md5$salt$5f4dcc3b5aa765d61d8327deb882cf99", "uses MD5"},
	{"$6$salt$hash", "SHA-512-crypt"},
	{"my$plain$password", "unknown format"},
	{"", "unknown format"},
	{strings.Repeat("$", 513), "longer than 512"},
}

func TestRefusalsNameTheCause(t *testing.T) {
	for _, c := range limits {
		_, err := hashes.Parse(c.hash)
		if (err == nil) != (c.refusal == "") || err != nil && !strings.Contains(err.Error(), c.refusal) {
			t.Errorf("%.60s: got %v, want %q", c.hash, err, c.refusal)
		}
	}
}

// An accepted hash needs bounded memory, and can be checked. A refusal does not quote the end of the text.
func FuzzParse(f *testing.F) {
	for _, v := range vectors(f) {
		f.Add(v.Hash)
	}
	for _, c := range limits {
		f.Add(c.hash)
	}
	const secret = "S3cr3t"
	f.Fuzz(func(t *testing.T, text string) {
		if _, err := hashes.Parse(text + secret); err != nil && strings.Contains(err.Error(), secret) {
			t.Errorf("the error quotes the text: %v", err)
		}
		hash, err := hashes.Parse(text)
		if err != nil {
			return
		}
		if hash.Memory > hashes.MaxMemory {
			t.Errorf("%q needs %d KiB", text, hash.Memory)
		}
		isCheap := hash.Memory < 100 && (strings.Contains(text, "argon2i") || strings.Contains(text, "scrypt$")) && !strings.Contains(text, "pbkdf2")
		if isCheap && hash.Matches("another password") {
			t.Errorf("%q matches another password", text)
		}
	})
}
