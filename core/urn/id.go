// Package urn implements identifiers: typed IDs, principal IDs, tokens and URNs. Inputs are parsed
// and validated once, when they are received.
package urn

import (
	"encoding/binary"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
)

// ID identifies an entity: <prefix>_<32 lower-case hexadecimal digits of a UUID>, or a principal ID
// chosen by the caller.
type ID string

// ID prefixes.
const (
	PrefixUser        = "usr"
	PrefixService     = "svc"
	PrefixOrg         = "org"
	PrefixScope       = "scp"
	PrefixMembership  = "mem"
	PrefixObject      = "obj"
	PrefixProjection  = "prj"
	PrefixVersion     = "ver"
	PrefixRule        = "rul"
	PrefixBinding     = "bnd"
	PrefixEnvironment = "env"
	PrefixConnector   = "con"
	PrefixAudit       = "aud"
	PrefixKey         = "pat"
	PrefixRegistry    = "reg"
	PrefixTombstone   = "tmb"
	PrefixRelation    = "rel"
	PrefixTuple       = "tup"
	PrefixInvitation  = "inv"
	PrefixShare       = "shr"
	PrefixJoinToken   = "jtk"
	PrefixSession     = "ses"
	PrefixFactor      = "mfa"
	PrefixOutbox      = "out"
	PrefixJob         = "job"
	PrefixPlugin      = "plg"
	PrefixListing     = "lst"
	// PrefixImpersonation is the prefix of impersonations.
	PrefixImpersonation = "imp"
	// PrefixNotification is the prefix of outgoing messages.
	PrefixNotification = "ntf"
)

// prefixes lists the prefixes that callers cannot choose for principal IDs. No prefix is part of
// another one. Weir issues no ID with snp, chn, itg, sub, blb, tpl, cred or cha, but id.encode, tuples
// and logged commands of released programs depend on them.
var prefixes = strings.Fields(`usr svc org scp mem obj ver prj rul bnd aud env snp pip stg chn dep tgt
	sec sref itg plg con lst evt sub whk ntf sch job blb tpl ctr ses inv tup shr imp pat cred mfa cha reg rel tmb pre jtk`)

// reserved lists prefixes that were reserved later. Existing principals whose ID begins with one of
// them keep their ID. Weir issues no ID with exp, ipt, ins or ret, but a replay of the log must refuse
// the same principals.
var reserved = strings.Fields(`out inb nrl upl exp ipt ins ret ers`)

// HasReservedPrefix reports whether the ID begins with a prefix of the list reserved.
func HasReservedPrefix(id ID) bool {
	prefix, _, cut := strings.Cut(string(id), "_")
	return cut && slices.Contains(reserved, prefix)
}

const digits = 32

func registered(prefix string) bool { return slices.Contains(prefixes, prefix) }

// IsKnownPrefix reports whether a prefix belongs to Weir's own IDs.
func IsKnownPrefix(prefix string) bool { return registered(prefix) }

// Encode returns the ID for a known prefix and a UUID in text form, in upper or lower case, of
// version 1 to 8.
func Encode(prefix, uuid string) (ID, *fault.Fault) {
	if !registered(prefix) {
		return "", fault.New(fault.InvalidIDType, "unknown ID prefix")
	}
	if len(uuid) != 36 || uuid[8] != '-' || uuid[13] != '-' || uuid[18] != '-' || uuid[23] != '-' {
		return "", fault.New(fault.InvalidID, "invalid UUID")
	}
	id := ID(prefix + "_" + strings.ToLower(strings.ReplaceAll(uuid, "-", "")))
	if _, _, f := parse(id); f != nil {
		return "", fault.New(fault.InvalidID, "invalid UUID: its version must be from 1 to 8")
	}
	return id, nil
}

// Decode splits a typed ID into its prefix and UUID. The API defines the order of the checks:
// separator, prefix, digits, version.
func Decode(id ID) (prefix, uuid string, f *fault.Fault) {
	prefix, payload, f := parse(id)
	if f != nil {
		return "", "", f
	}
	return prefix, hyphenated(payload), nil
}

// parse splits a typed ID into its prefix and its 32 digits. A prefix that was reserved later is
// accepted only where it is expected, since it may begin the ID of an older principal.
func parse(id ID, expected ...string) (prefix, payload string, f *fault.Fault) {
	if prefix, payload, f = split(id); f != nil {
		return "", "", f
	}
	if !registered(prefix) && (!slices.Contains(reserved, prefix) || !slices.Contains(expected, prefix)) {
		return "", "", fault.New(fault.InvalidIDType, "unknown ID prefix")
	}
	if f := checkDigits(payload); f != nil {
		return "", "", f
	}
	return prefix, payload, nil
}

// DecodeAny is like Decode, but accepts every prefix of two to six lower-case letters. It is for
// IDs of applications in tuples.
func DecodeAny(id ID) (prefix, uuid string, f *fault.Fault) {
	prefix, payload, f := split(id)
	if f != nil {
		return "", "", f
	}
	if !shaped(prefix) {
		return "", "", fault.New(fault.InvalidIDType, "the prefix of an ID must have two to six lower-case letters")
	}
	if f := checkDigits(payload); f != nil {
		return "", "", f
	}
	return prefix, hyphenated(payload), nil
}

func split(id ID) (prefix, payload string, f *fault.Fault) {
	prefix, payload, ok := strings.Cut(string(id), "_")
	if !ok {
		return "", "", fault.New(fault.InvalidID, "an ID must have a prefix, the separator _ and 32 hexadecimal digits; the separator is missing")
	}
	return prefix, payload, nil
}

func shaped(prefix string) bool {
	if len(prefix) < 2 || len(prefix) > 6 {
		return false
	}
	for i := range len(prefix) {
		if prefix[i] < 'a' || prefix[i] > 'z' {
			return false
		}
	}
	return true
}

func checkDigits(payload string) *fault.Fault {
	if !lowerHex(payload) {
		return fault.New(fault.InvalidID, "an ID must end with exactly 32 lower-case hexadecimal digits")
	}
	if v := payload[12]; v < '1' || v > '8' {
		return fault.New(fault.InvalidID, "the digits of an ID must be a UUID of version 1 to 8")
	}
	return nil
}

// hyphenated returns 32 digits as a UUID in text form.
func hyphenated(digits string) string {
	return digits[:8] + "-" + digits[8:12] + "-" + digits[12:16] + "-" + digits[16:20] + "-" + digits[20:]
}

func lowerHex(s string) bool {
	if len(s) != digits {
		return false
	}
	for i := range len(s) {
		if (s[i] < '0' || s[i] > '9') && (s[i] < 'a' || s[i] > 'f') {
			return false
		}
	}
	return true
}

// IsValid reports whether the ID can be decoded and has one of the expected prefixes, if any are
// given.
func IsValid(id ID, expected ...string) bool {
	if prefix, _, _ := strings.Cut(string(id), "_"); len(expected) > 0 && !slices.Contains(expected, prefix) {
		return false
	}
	_, _, f := parse(id, expected...)
	return f == nil
}

// IsValidShape reports whether DecodeAny accepts the ID.
func IsValidShape(id ID) bool {
	_, _, f := DecodeAny(id)
	return f == nil
}

// TypeOf returns the prefix of an ID.
func TypeOf(id ID) (string, *fault.Fault) {
	prefix, _, f := parse(id)
	return prefix, f
}

// Normalize parses an ID with the given prefix. The 32 digits without a prefix are also accepted.
func Normalize(prefix, text string) (ID, *fault.Fault) {
	if lowerHex(text) {
		text = prefix + "_" + text
	}
	have, _, f := parse(ID(text), prefix)
	if f != nil {
		return "", f
	}
	if have != prefix {
		return "", fault.New(fault.InvalidIDType, "must be an ID of type %s", prefix)
	}
	return ID(text), nil
}

// NormalizeAny parses the ID of an application's own type. It accepts three forms: with the type as
// the prefix, the UUID in text form, and the 32 digits. It returns invalid-id-type for another
// prefix and invalid-id for any other error, including the nil and the max UUID.
func NormalizeAny(prefix, text string) (ID, *fault.Fault) {
	switch {
	case lowerHex(text):
		text = prefix + "_" + text
	case len(text) == 36 && text[8] == '-' && text[13] == '-' && text[18] == '-' && text[23] == '-':
		text = prefix + "_" + strings.ToLower(strings.ReplaceAll(text, "-", ""))
	}
	have, _, f := DecodeAny(ID(text))
	if f != nil && f.Code == fault.InvalidID {
		return "", f
	}
	if f != nil || have != prefix {
		return "", fault.New(fault.InvalidIDType, "must be an ID of type %s", prefix)
	}
	return ID(text), nil
}

// Make returns an ID with a UUIDv7 (RFC 9562, section 5.7): 48 bits of milliseconds since 1970, 12
// bits of ordinal and 62 bits of tail. Excess high bits of each are ignored; the first byte of tail
// loses its two highest bits to the UUID variant. IDs with the same prefix sort by milliseconds,
// ordinal and tail.
func Make(prefix string, millis uint64, ordinal uint16, tail [8]byte) ID {
	var b [16]byte
	binary.BigEndian.PutUint64(b[:8], millis<<16|0x7000|uint64(ordinal&0xFFF))
	copy(b[8:], tail[:])
	b[8] = b[8]&0x3F | 0x80
	return FromBytes(prefix, b)
}

// FromBytes returns the ID with the given UUID.
func FromBytes(prefix string, b [16]byte) ID {
	text := append(append(make([]byte, 0, 64), prefix...), '_')
	return ID(hex.AppendEncode(text, b[:]))
}

// Bytes returns the UUID of a typed ID, with any prefix and version. It returns false for principal
// IDs chosen by a caller, unless they look like typed IDs.
func (id ID) Bytes() (b [16]byte, ok bool) {
	_, payload, cut := strings.Cut(string(id), "_")
	if !cut || len(payload) != digits {
		return b, false
	}

	var seen byte
	for i := range b {
		high, low := digitValues[payload[2*i]], digitValues[payload[2*i+1]]
		b[i] = high<<4 | low
		seen |= high | low
	}
	if seen == notADigit {
		return [16]byte{}, false
	}
	return b, true
}

// notADigit has all bits, so the OR of several values shows whether one of them is not a digit.
const notADigit = 0xFF

// digitValues has the value of each lower-case hexadecimal digit.
var digitValues = func() (values [256]byte) {
	for i := range values {
		values[i] = notADigit
	}
	for value, digit := range "0123456789abcdef" {
		values[digit] = byte(value)
	}
	return values
}()

// WithPrefix returns the ID that has the same UUID and another prefix.
func (id ID) WithPrefix(prefix string) ID {
	_, payload, _ := strings.Cut(string(id), "_")
	return ID(prefix + "_" + payload)
}
