// Package chain defines the format of the audit trail independent of its storage: the bytes
// of entries, the hash chain, the Merkle tree, signed checkpoints, and exports that can be
// verified without access to the cluster.
package chain

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/urn"
)

// Layout names the entry format and its hash function. Entries with another layout are
// rejected.
//
// An entry is a flat JSON object in the canonical form of RFC 8785. Its members are strings
// or whole numbers below 2^53. An empty member is left out, except for previous in the
// first entry. Each fact of the metadata is a member metadata.<name>. The hash of an entry
// is the SHA-256 of these bytes, shown in lower-case hex.
const Layout = "weir-entry-1/sha256"

// MaxEntry is the maximum length of an entry in bytes. Entry bundles encode the length in
// two bytes.
const MaxEntry = 65535

// The outcomes.
const (
	OK     = "ok"
	Denied = "denied"
)

// Entry is one entry of the audit trail: an action with its actor, target, time and
// outcome.
type Entry struct {
	Sequence  uint64 `json:"sequence" doc:"position in the trail, from 1 without gaps"`
	ID        urn.ID `json:"id" doc:"ID of the entry"`
	Revision  uint64 `json:"revision" doc:"revision of the state that the entry belongs to"`
	Timestamp string `json:"timestamp" doc:"time of the action; never earlier than the time of the previous entry"`
	Action    string `json:"action" doc:"the action: create, update, revoke, read, access_check, ..."`
	Operation string `json:"operation,omitempty" doc:"the operation that was called"`
	Outcome   string `json:"outcome" doc:"ok or denied"`

	ActorID        urn.ID `json:"actor_id" doc:"the principal that acted; system for the cluster itself, empty for a call without a key"`
	ImpersonatorID urn.ID `json:"impersonator_id,omitempty" doc:"the host that acted on behalf of the actor, with its own key"`
	CredentialID   urn.ID `json:"credential_id,omitempty" doc:"the API key or session that was used"`
	RequestID      string `json:"request_id,omitempty" doc:"ID of the request"`
	Client         string `json:"client,omitempty" doc:"name of the client program, as sent by the caller"`

	Entity        string `json:"entity" doc:"kind of the record, defined by Weir"`
	TargetType    string `json:"target_type,omitempty" doc:"for objects the type that the application chose, otherwise the entity"`
	TargetID      urn.ID `json:"target_id,omitempty" doc:"the target of the action"`
	ScopeID       urn.ID `json:"scope_id,omitempty" doc:"the scope that the target belongs to"`
	EnvironmentID urn.ID `json:"environment_id,omitempty" doc:"the environment, as sent by the caller"`
	TraceScopeID  urn.ID `json:"trace_scope_id,omitempty" doc:"the scope that the request relates to, as sent by the caller"`
	ParentTraceID urn.ID `json:"parent_trace_id,omitempty" doc:"the entry that caused this one"`

	// BeforeDigest and AfterDigest are computed by Digest.
	BeforeDigest string          `json:"before_digest,omitempty" doc:"digest of the state before the action"`
	AfterDigest  string          `json:"after_digest,omitempty" doc:"digest of the state after the action"`
	Metadata     json.RawMessage `json:"metadata,omitempty" doc:"details of the action"`

	// Salt prevents readers of an entry from testing guesses about the next one by its
	// hash.
	Salt     string `json:"salt" doc:"16 random bytes in hex"`
	Previous string `json:"previous" doc:"hash of the previous entry; empty in the first"`
}

// Fact is one fact of an entry's metadata: a string or a whole number.
type Fact = canon.Field

const factPrefix = "metadata."

// member is a string or number of an entry and its name in the encoded form.
type member struct {
	name   string
	text   *string
	number *uint64
}

// members returns the members of an entry except its facts, sorted by name.
func (e *Entry) members(layout *string) [24]member {
	text := func(name string, s *string) member { return member{name: name, text: s} }
	id := func(name string, s *urn.ID) member { return member{name: name, text: (*string)(s)} }
	return [...]member{
		text("action", &e.Action),
		id("actor_id", &e.ActorID),
		text("after_digest", &e.AfterDigest),
		text("before_digest", &e.BeforeDigest),
		text("client", &e.Client),
		id("credential_id", &e.CredentialID),
		text("entity", &e.Entity),
		id("environment_id", &e.EnvironmentID),
		text("hash_alg", layout),
		id("id", &e.ID),
		id("impersonator_id", &e.ImpersonatorID),
		text("operation", &e.Operation),
		text("outcome", &e.Outcome),
		id("parent_trace_id", &e.ParentTraceID),
		text("previous", &e.Previous),
		text("request_id", &e.RequestID),
		{name: "revision", number: &e.Revision},
		text("salt", &e.Salt),
		id("scope_id", &e.ScopeID),
		{name: "sequence", number: &e.Sequence},
		id("target_id", &e.TargetID),
		text("target_type", &e.TargetType),
		text("timestamp", &e.Timestamp),
		id("trace_scope_id", &e.TraceScopeID),
	}
}

// ErrTooLarge is returned for an entry that is longer than MaxEntry.
var ErrTooLarge = errors.New("chain: the entry is longer than 65535 bytes")

// Encode returns the canonical bytes of the entry, with facts as its metadata.
func (e *Entry) Encode(facts []Fact) ([]byte, error) {
	if e.Sequence > canon.MaxInt || e.Revision > canon.MaxInt {
		return nil, errors.New("chain: a sequence or revision is larger than 2^53")
	}
	layout := Layout
	fields := make([]canon.Field, 0, 40) // enough for most entries, and allocated on the stack
	for _, m := range e.members(&layout) {
		if m.name > factPrefix {
			for _, f := range facts {
				f.Name = factPrefix + f.Name
				fields = append(fields, f)
			}
			facts = nil
		}
		switch {
		case m.number != nil:
			fields = append(fields, canon.Field{Name: m.name, Number: int64(*m.number), IsNumber: true})
		case *m.text != "" || m.text == &e.Previous:
			fields = append(fields, canon.Field{Name: m.name, Text: *m.text})
		}
	}
	b, err := canon.AppendRecord(make([]byte, 0, 768), fields)
	if err != nil {
		return nil, err
	}
	if len(b) > MaxEntry {
		return nil, ErrTooLarge
	}
	return b, nil
}

// Parse parses the canonical bytes of an entry. It returns an error for every input that
// Encode does not produce.
func Parse(b []byte) (*Entry, error) {
	if e, ok := parseSimple(b); ok {
		return e, nil
	}
	return parseJSON(b)
}

// parseJSON is Parse for any input.
func parseJSON(b []byte) (*Entry, error) {
	v, f := canon.Parse(b)
	if f != nil {
		return nil, fmt.Errorf("chain: the entry is not valid JSON: %w", f)
	}
	if v.Kind != canon.Object || !bytes.Equal(v.Append(nil), b) {
		return nil, errors.New("chain: the entry is not in canonical form")
	}
	layout := ""
	if alg, _ := v.Get("hash_alg"); alg.Text != Layout {
		return nil, fmt.Errorf("chain: the layout of the entry is not %s", Layout)
	}
	e := &Entry{}
	facts := canon.Value{Kind: canon.Object}
	known := e.members(&layout)
	rest := known[:]
	for _, m := range v.Members {
		if name, ok := strings.CutPrefix(m.Name, factPrefix); ok {
			facts.Members = append(facts.Members, canon.Member{Name: name, Value: m.Value})
			continue
		}
		for len(rest) > 0 && rest[0].name < m.Name {
			rest = rest[1:]
		}
		if len(rest) == 0 || rest[0].name != m.Name {
			return nil, errors.New("chain: the entry has a field that its layout does not define")
		}
		if err := rest[0].set(m.Value); err != nil {
			return nil, err
		}
	}
	if len(facts.Members) > 0 {
		e.Metadata = facts.Append(nil)
	}
	return e, nil
}

// set sets the member to a value.
func (m member) set(v canon.Value) (err error) {
	if m.number != nil {
		if v.Kind != canon.Number {
			return fmt.Errorf("chain: the field %s of an entry is not a number", m.name)
		}
		*m.number, err = strconv.ParseUint(v.Text, 10, 53)
		return err
	}
	if v.Kind != canon.String {
		return fmt.Errorf("chain: the field %s of an entry is not a string", m.name)
	}
	*m.text = v.Text
	return nil
}

// Hash returns the hash of an entry, which the next entry contains as previous.
func Hash(entry []byte) [32]byte { return sha256.Sum256(entry) }

// Hex returns a hash in hex, or "" for the zero hash.
func Hex(h [32]byte) string {
	if h == ([32]byte{}) {
		return ""
	}
	return HexBytes(h[:])
}

// ParseHex parses the result of Hex.
func ParseHex(text string) (h [32]byte, ok bool) {
	if text == "" {
		return h, true
	}
	b, err := hex.DecodeString(text)
	if err != nil || len(b) != len(h) {
		return h, false
	}
	return [32]byte(b), true
}

// HexBytes returns bytes in lower-case hex.
func HexBytes(b []byte) string { return string(hex.AppendEncode(make([]byte, 0, 64), b)) }

// Digest commits an entry to content without revealing it. It returns, in hex, the
// HMAC-SHA256 of the content's name (before, after, or the name of a fact), a zero byte and
// its canonical bytes. The HMAC key is the opening of the entry.
func Digest(opening []byte, name string, content []byte) string {
	sum := canon.HMAC(opening, []byte(name), []byte{0}, content)
	return HexBytes(sum[:])
}
