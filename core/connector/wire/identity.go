package wire

import (
	"crypto/ed25519"
	"crypto/sha256"
	"embed"
	"encoding/binary"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
)

// Limits of an identity.
const (
	MaxEndpoints = 16
	maxTLSKeys   = 4
)

// Identity is the body of an identity statement.
type Identity struct {
	Endpoints  []string `json:"endpoints" doc:"the addresses at which partners reach the cluster"`
	LogKey     string   `json:"log_key" doc:"the key that signs the checkpoints of the audit trail"`
	Protocols  []uint64 `json:"protocols" doc:"the supported versions of the protocol"`
	TLSKeys    []string `json:"tls_keys" doc:"the pins of the TLS keys, oldest first"`
	WitnessKey string   `json:"witness_key,omitempty" doc:"the key that cosigns the checkpoints of partners"`
	Extensions Names    `json:"extensions,omitempty" doc:"the supported extensions of the protocol"`
}

func (i *Identity) valid() bool {
	if _, err := chain.ParseWitness(i.WitnessKey); i.WitnessKey != "" && (err != nil || !isText(i.WitnessKey, 2048)) {
		return false
	}
	return IsLogKey(i.LogKey) && len(i.Endpoints) <= MaxEndpoints && len(i.TLSKeys) > 0 && len(i.TLSKeys) <= maxTLSKeys &&
		!slices.ContainsFunc(i.TLSKeys, func(pin string) bool { return !isHex(pin, 64) }) &&
		!slices.ContainsFunc(i.Endpoints, func(e string) bool { return !IsEndpoint(e) })
}

// IsLogKey reports whether a text is a verifier key that can be stored and printed.
func IsLogKey(text string) bool {
	_, err := chain.NameOf(text)
	return err == nil && isText(text, 512)
}

// IsEndpoint reports whether a text is a host name or an IP address, followed by a port.
func IsEndpoint(text string) bool {
	colon := strings.LastIndexByte(text, ':')
	if colon < 1 || len(text) > 260 {
		return false
	}
	host := text[:colon]
	if port, err := strconv.ParseUint(text[colon+1:], 10, 16); err != nil || port == 0 {
		return false
	}
	if len(host) > 2 && host[0] == '[' && host[len(host)-1] == ']' {
		return strings.Trim(host[1:len(host)-1], "0123456789abcdefABCDEF:.") == ""
	}
	return strings.Trim(host, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-") == ""
}

// OpenIdentity verifies an identity statement with the log key in its own body. People confirm that key by its words.
func (s *Statement) OpenIdentity() (*Identity, *Verified, *fault.Fault) {
	var claimed, identity Identity
	if len(s.Body) > maxBody || !Decode(s.Body, &claimed) {
		return nil, nil, Invalid(StepForm, "the body is not an identity")
	}
	v, f := s.Open(claimed.LogKey, ActionIdentity, "", &identity)
	if f != nil {
		return nil, nil, f
	}
	return &identity, v, nil
}

// Origin returns the name of a log key without its incarnation, and that number; 0 if it has none.
func Origin(logKey string) (log string, incarnation uint64) {
	name, _, _ := strings.Cut(logKey, "+")
	slash := strings.LastIndexByte(name, '/')
	n, err := strconv.ParseUint(name[slash+1:], 10, 53)
	if slash < 0 || err != nil {
		return name, 0
	}
	return name[:slash], n
}

// spkiPrefix is the DER encoding of a SubjectPublicKeyInfo up to its Ed25519 key (RFC 8410).
const spkiPrefix = "\x30\x2a\x30\x05\x06\x03\x2b\x65\x70\x03\x21\x00"

// Pin returns the pin of a TLS key.
func Pin(key ed25519.PrivateKey) string { return Digest(spkiPrefix + string(key[ed25519.SeedSize:])) }

//go:embed bip39-english.txt
var files embed.FS

var words = func() []string {
	list, err := files.ReadFile("bip39-english.txt")
	if err != nil {
		panic(err) // the file is part of the program
	}
	return strings.Fields(string(list))
}()

// WordList returns the 2,048 words from which Words selects.
func WordList() []string { return slices.Clone(words) }

// Words returns the six words by which people compare a log key.
func Words(logKey string) string {
	sum := sha256.Sum256([]byte("weir/words/1\n" + logKey))
	chosen := make([]string, 6)
	for i := range chosen {
		bit := 11 * i
		chosen[i] = words[binary.BigEndian.Uint32(sum[bit/8:])>>(21-bit%8)&0x7FF]
	}
	return strings.Join(chosen, " ")
}

// MatchWords reports whether a text has the words of a log key, in any case and with any separators.
func MatchWords(logKey, text string) bool {
	given := strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return !unicode.IsLetter(r) })
	return strings.Join(given, " ") == Words(logKey)
}
