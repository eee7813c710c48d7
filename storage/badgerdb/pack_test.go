package badgerdb

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
)

// auditEntry is the most frequent of the large rows.
const auditEntry = "\xa4\x01\x19\x055\x02\x19\x05\xb5\x03Y\x02\xeb" + `{"action":"create","actor_id":"usr_01a2d6a684137000bf08ce4ae232746d",` +
	`"after_digest":"fdf125414676ca409f66cc946b2b76983d76bf7b43ce3ad2616248390346089c","credential_id":"pat_1452f5e45061416385534ac29d129873",` +
	`"entity":"object","hash_alg":"weir-entry-1/sha256","id":"aud_01a2d6a3a569701f915e06789c205312","metadata.after_version":1,` +
	`"metadata.commitment":"6f23a43769610426253415b1ecb870ae351a0030ecdc19a70b3e642a5d5c40eb","operation":"object.create","outcome":"ok",` +
	`"previous":"2d093c61f4aa475cb96d78fbaea887030124743e1758a70ea6478c3cc9a02544","request_id":"01a2d6a3-a569-748d-85d9-74265970b6c8",` +
	`"revision":1461,"salt":"a0b8590516f07b461a0fe5b927a64910","sequence":1333,"target_id":"obj_01a2d6a3a569701ebde489265d4afcb0",` +
	`"target_type":"note","timestamp":"2027-01-02T13:42:58.665059Z"}` + "\x04P\x13\xf6dH6\xefCq\xdbd\xb6\xdal\xf5\x9d\v"

// The golden file has no flag that updates it: stored frames refer to its lines.
func TestDictionaryIsFrozen(t *testing.T) {
	t.Parallel()
	var got strings.Builder
	for index, word := range dictionary {
		fmt.Fprintf(&got, "%02x %+q\n", firstWord+index, word)
	}
	want, err := os.ReadFile("testdata/dictionary.golden")
	must(t, err)
	if got.String() != string(want) {
		t.Errorf("stored data can no longer be read; the dictionary is now\n%s", &got)
	}
}

func TestEachWordIsOneToken(t *testing.T) {
	t.Parallel()
	for index, word := range dictionary {
		if got := appendPacked(nil, nil, []byte(word)); !slices.Equal(got, []byte{byte(len(word)), byte(firstWord + index)}) {
			t.Errorf("%q is packed as %x", word, got)
		}
	}
}

// objectID is the ID in auditEntry, and objectKey the key of its object.
const (
	objectID  = "obj_01a2d6a3a569701ebde489265d4afcb0"
	objectKey = "\x30\x01\xa2\xd6\xa3\xa5\x69\x70\x1e\xbd\xe4\x89\x26\x5d\x4a\xfc\xb0"
)

func TestPackedSizes(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, key, value string
		want             int
	}{
		{"nothing", "", "", 1},
		{"seven digits", "", "0123456", 9},
		{"an odd number of digits", "", "012345678", 8},
		{"digits in upper case", "", "ABCDEFABCDEF", 14},
		{"more digits than a token has", "", strings.Repeat("0f", 40), 43},
		{"the longest short literal", "", strings.Repeat("x", 29), 31},
		{"the shortest long literal", "", strings.Repeat("x", 30), 33},
		{"an ID", "", objectID, 19},
		{"the ID of its row", objectKey, objectID, 5},
		{"an ID that is a text in the key", "\xe0\x68" + objectID + "\x00\x01", objectID, 4},
		{"an index", "\x31note\x00\x01" + objectKey[1:], objectKey, 6},
		{"a part too far into the key", strings.Repeat("k", 255) + objectKey, objectID, 19},
		{"an audit entry", "", auditEntry, 301},
	} {
		packed := appendPacked(nil, []byte(c.key), []byte(c.value))
		if got, ok := appendUnpacked(nil, []byte(c.key), packed); !ok || string(got) != c.value || len(packed) != c.want {
			t.Errorf("%s: %d bytes are packed as %d, want %d; they are unpacked as %q", c.name, len(c.value), len(packed), c.want, got)
		}
	}
}

var invalidForms = map[string]string{
	"no length":                 "",
	"a length without an end":   "\x80",
	"a length beyond any value": "\xff\xff\xff\xff\x7f\x03x",
	"too few bytes":             "\x02\x03x",
	"too many bytes":            "\x01\x04xx",
	"a token after the end":     "\x01\x03x\x40",
	"a cut literal":             "\x02\x04x",
	"a cut long literal":        "\x02\x02\x02x",
	"a literal without length":  "\x00\x02",
	"a literal of 2^64-1 bytes": "\x01\x02\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01x",
	"cut digits":                "\x04\x21x",
	"a cut part of the key":     "\x01\x00\x00",
	"a part beyond the key":     "\x02\x00\x10\x02",
	"digits far beyond the key": "\x04\x01\xff\x02",
}

func TestInvalidFormsAreRefused(t *testing.T) {
	t.Parallel()
	for name, packed := range invalidForms {
		if value, ok := appendUnpacked(nil, []byte(objectKey), []byte(packed)); ok {
			t.Errorf("%s: unpacked as %q", name, value)
		}
	}
}

func FuzzPack(f *testing.F) {
	f.Add([]byte(objectKey), []byte(auditEntry))
	f.Add([]byte(objectID), []byte(objectKey+objectID))
	f.Add([]byte{}, []byte(strings.Join(dictionary[:], "")))
	f.Add(bytes.Repeat([]byte("x"), 300), []byte(strings.Repeat("x", 700)+strings.Repeat("0", 131)))
	f.Fuzz(func(t *testing.T, key, value []byte) {
		got, ok := appendUnpacked(nil, key, appendPacked(nil, key, value))
		if len(value) <= maxValue && (!ok || !bytes.Equal(got, value)) {
			t.Errorf("%q is unpacked as %q, valid %v", value, got, ok)
		}
	})
}

func FuzzUnpack(f *testing.F) {
	key := []byte(objectKey)
	f.Add(key, appendPacked(nil, key, []byte(auditEntry)))
	for _, packed := range invalidForms {
		f.Add(key, []byte(packed))
	}
	f.Fuzz(func(t *testing.T, key, packed []byte) {
		value, ok := appendUnpacked(nil, key, packed)
		if size, _, _ := cutUvarint(packed); ok && (uint64(len(value)) != size || size > maxValue) {
			t.Errorf("%x is unpacked as %d bytes", packed, len(value))
		}
	})
}

func BenchmarkPack(b *testing.B) {
	key, ciphertext := []byte(objectKey), make([]byte, 250_000)
	_, _ = rand.NewChaCha8([32]byte{}).Read(ciphertext) // never fails
	texts := slices.Collect(slices.Chunk(base64.URLEncoding.AppendEncode(nil, ciphertext), 256))
	for name, values := range map[string][][]byte{"audit entry": {[]byte(auditEntry)}, "ciphertext": {ciphertext}, "random text": texts} {
		packed, buf := appendPacked(nil, key, values[0]), []byte(nil)
		b.Run("pack "+name, func(b *testing.B) {
			for i := 0; b.Loop(); i++ {
				buf = appendPacked(buf[:0], key, values[i%len(values)])
			}
		})
		b.Run("unpack "+name, func(b *testing.B) {
			for b.Loop() {
				buf, _ = appendUnpacked(buf[:0], key, packed)
			}
		})
	}
}
