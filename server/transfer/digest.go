package transfer

import (
	"bytes"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"hash"
	"strings"

	"github.com/weir-store/weir/core/fault"
)

// declaredDigest is a checksum that a caller has stated for a body, with the hash that verifies it.
type declaredDigest struct {
	hash hash.Hash
	want []byte
}

var digestAlgorithms = map[string]func() hash.Hash{"sha-256": sha256.New, "sha-512": sha512.New}

// parseDigests parses a Content-Digest (RFC 9530). It skips unknown algorithms, but refuses a header with no other: the caller
// would take the body for verified.
func parseDigests(header string) (known []declaredDigest, _ error) {
	if header == "" {
		return nil, nil
	}
	for member := range strings.SplitSeq(header, ",") {
		name, value, _ := strings.Cut(member, "=")
		newHash := digestAlgorithms[strings.ToLower(strings.TrimSpace(name))]
		if newHash == nil {
			continue
		}
		value, _, _ = strings.Cut(value, ";")
		want, err := base64.RawStdEncoding.DecodeString(strings.Trim(value, " \t:="))
		d := declaredDigest{newHash(), want}
		if err != nil || len(want) != d.hash.Size() {
			known = nil
			break
		}
		known = append(known, d)
	}
	if len(known) == 0 {
		return nil, fault.Invalid("/digest", "must be sha-256=:BASE64: or sha-512=:BASE64:, with the bytes of the digest and not its hexadecimal text")
	}
	return known, nil
}

func checkDigests(declared []declaredDigest) error {
	for _, d := range declared {
		if !bytes.Equal(d.hash.Sum(nil), d.want) {
			return fault.New(fault.DigestMismatch, "the body does not have the digest in Content-Digest; nothing was stored")
		}
	}
	return nil
}
