// Package wire defines the messages between the clusters of a connector, and verifies them. It reads no state.
// docs/reference/federation.md describes the protocol.
package wire

import (
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/urn"
)

// Protocol is the version of the protocol.
const Protocol = 1

// The actions of statements.
const (
	ActionIdentity = "connector_identity"
	ActionApprove  = "connector_approve"
	ActionPropose  = "connector_propose"
	ActionRestrict = "connector_restrict"
	ActionSuspend  = "connector_suspend"
	ActionResume   = "connector_resume"
	ActionReject   = "connector_reject"
	ActionRevoke   = "connector_revoke"
	ActionPurge    = "connector_purge"
	ActionBatch    = "connector_batch"
	ActionReceipt  = "connector_receipt"
)

// The steps of a verification, as in the member step of statement-invalid.
const (
	StepSignature uint64 = iota + 1
	StepInclusion
	StepDigest
	StepForm
	StepGrowth
	StepContents
)

// Limits of a statement in bytes. Two statements fit into one row of evidence.
const (
	maxEntry = 8 << 10
	maxProof = 16 << 10
	maxBody  = 192 << 10
)

// Statement is an entry of a log with its inclusion proof and the state that it commits to.
type Statement struct {
	Entry   string `cbor:"1,keyasint" json:"entry" doc:"the audit entry, as it was hashed"`
	Proof   string `cbor:"2,keyasint" json:"proof" doc:"its inclusion proof with a signed checkpoint, in the format tlog-proof"`
	Body    string `cbor:"3,keyasint" json:"body" doc:"the JSON text that the entry commits to"`
	Opening string `cbor:"4,keyasint" json:"opening" doc:"the key of the commitment, in hex"`
}

// Verified is a statement whose signature, inclusion proof and digest are valid.
type Verified struct {
	Statement
	Action, Link string
	Sequence     uint64
	// Head is the checkpoint of the proof.
	Head        Head
	afterDigest string
}

// Verify performs the steps 1 to 3 of a verification.
func (s *Statement) Verify(logKey string) (*Verified, *fault.Fault) {
	if len(s.Entry) > maxEntry || len(s.Proof) > maxProof || len(s.Body) > maxBody {
		return nil, Invalid(StepForm, "the statement is too large")
	}
	v, f := s.VerifyEntry(logKey)
	if f != nil {
		return nil, f
	}
	opening, err := hex.DecodeString(s.Opening)
	if err != nil || len(opening) > 64 || chain.Digest(opening, "after", []byte(s.Body)) != v.afterDigest {
		return nil, Invalid(StepDigest, "the entry does not commit to the body")
	}
	return v, nil
}

// VerifyEntry performs the steps 1 and 2 of a verification. They prove the entry, but not the body.
func (s *Statement) VerifyEntry(logKey string) (*Verified, *fault.Fault) {
	index, path, note, err := chain.ParseProof(s.Proof)
	if err != nil {
		return nil, Invalid(StepSignature, "the proof does not have the format tlog-proof")
	}
	head, f := OpenHead(string(note), logKey)
	if f != nil {
		return nil, f
	}
	var entry struct {
		Action      string `json:"action"`
		AfterDigest string `json:"after_digest"`
		Link        string `json:"metadata.link"`
		Sequence    uint64 `json:"sequence"`
	}
	if chain.CheckInclusion(path, head.checkpoint(), index, []byte(s.Entry)) != nil || !Decode(s.Entry, &entry) || entry.Sequence != index+1 {
		return nil, Invalid(StepInclusion, "the entry is not at its position in the signed tree")
	}
	return &Verified{Statement: *s, Action: entry.Action, Link: entry.Link, Sequence: entry.Sequence, Head: head, afterDigest: entry.AfterDigest}, nil
}

// Hash returns the hash of the statement's entry, by which other entries refer to it.
func (s *Statement) Hash() string { return Digest(s.Entry) }

// Body is the decoded body of a statement.
type Body interface {
	// valid reports whether the values are within the limits of the protocol.
	valid() bool
}

// BodyOf returns an empty body for the statements with an action; nil if the action is unknown.
func BodyOf(action string) Body {
	switch action {
	case ActionIdentity:
		return &Identity{}
	case ActionApprove, ActionPropose:
		return &Approval{}
	case ActionRestrict:
		return &Restriction{}
	case ActionSuspend, ActionResume, ActionReject, ActionRevoke:
		return &Transition{}
	case ActionPurge:
		return &Purge{}
	case ActionBatch:
		return &Batch{}
	case ActionReceipt:
		return &Receipt{}
	}
	return nil
}

// Open performs the steps 1 to 4 of a verification, and decodes the body.
func (s *Statement) Open(logKey, action, link string, body Body) (*Verified, *fault.Fault) {
	v, f := s.Verify(logKey)
	if f != nil {
		return nil, f
	}
	f = v.Decode(action, link, body)
	return v, f
}

// Decode performs step 4 of a verification.
func (v *Verified) Decode(action, link string, body Body) *fault.Fault {
	if v.Action != action || v.Link != link {
		return Invalid(StepForm, "the statement is not a "+action+" of this connector")
	}
	if !Decode(v.Body, body) || !body.valid() {
		return Invalid(StepForm, "the body is not a valid "+action)
	}
	return nil
}

// Invalid returns the fault for a statement that fails a step of the verification.
func Invalid(step uint64, detail string) *fault.Fault {
	return fault.New(fault.StatementInvalid, "%s", detail).With("step", step)
}

// Head is a signed checkpoint of the partner's log.
type Head struct {
	Size uint64   `cbor:"1,keyasint"`
	Root [32]byte `cbor:"2,keyasint"`
	Note string   `cbor:"3,keyasint,omitempty"`
}

// OpenHead verifies a signed checkpoint.
func OpenHead(note, logKey string) (Head, *fault.Fault) {
	c, err := chain.Open([]byte(note), logKey)
	if err != nil || len(note) > maxProof {
		return Head{}, Invalid(StepSignature, "the checkpoint is not signed by the pinned log key")
	}
	// Nodes refuse commands with tokens, and one command renews the leases of all connectors.
	if urn.ContainsToken([]byte(note)) {
		return Head{}, Invalid(StepSignature, "the checkpoint contains a text that looks like a bearer token")
	}
	return Head{Size: c.Size, Root: c.Root, Note: note}, nil
}

func (h *Head) checkpoint() *chain.Checkpoint { return &chain.Checkpoint{Size: h.Size, Root: h.Root} }

// Text returns the signed part of the note.
func (h *Head) Text() string {
	text, _, _ := strings.Cut(h.Note, "\n\n")
	return text + "\n"
}

// Growth is a consistency proof from an earlier size of a log to a checkpoint.
type Growth struct {
	From   uint64   `cbor:"1,keyasint" json:"from" doc:"the earlier size"`
	Hashes []string `cbor:"2,keyasint" json:"hashes,omitzero" doc:"the consistency proof of RFC 6962, in base64"`
}

// NewGrowth encodes a consistency proof.
func NewGrowth(from uint64, hashes [][32]byte) Growth {
	return Growth{From: from, Hashes: slicesx.Map(hashes, func(h [32]byte) string { return base64.StdEncoding.EncodeToString(h[:]) })}
}

// MemberFork is the member of a fault that contains a checkpoint which contradicts the stored one.
const MemberFork = "fork"

// maxHashes is more than the longest consistency proof of a tree with 2^53 leaves.
const maxHashes = 128

// Storable reports whether a proof is within the limits of the protocol, even if it proves nothing.
func (g *Growth) Storable() bool {
	return len(g.Hashes) <= maxHashes && g.From <= canon.MaxInt && !slices.ContainsFunc(g.Hashes, func(h string) bool { return len(h) > 44 })
}

// CheckGrowth performs step 5 of a verification: the log must have grown from h to next.
func (h *Head) CheckGrowth(g Growth, next Head) *fault.Fault {
	switch {
	case !g.Storable():
		return Invalid(StepGrowth, "the proof of growth is too large")
	case next.Size == h.Size && next.Root == h.Root:
		return nil
	case next.Size == h.Size:
		return Invalid(StepGrowth, "the checkpoint has the stored size and another root").With(MemberFork, next.Note)
	case g.From != h.Size:
		return fault.New(fault.GrowthMismatch, "the proof of growth does not start at the stored size").With("seen", h.Size)
	}
	hashes := make([][32]byte, len(g.Hashes))
	for i, text := range g.Hashes {
		b, err := base64.StdEncoding.DecodeString(text)
		if err != nil || len(b) != len(hashes[i]) {
			return Invalid(StepGrowth, "the proof of growth contains a text that is not a hash")
		}
		hashes[i] = [32]byte(b)
	}
	if next.Size < h.Size || chain.CheckGrowth(hashes, h.Size, h.Root, next.checkpoint()) != nil {
		return Invalid(StepGrowth, "the checkpoint does not extend the stored one")
	}
	return nil
}

// Encode returns the canonical JSON of a body, an agreement or an invitation.
func Encode(v any) string {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err) // all types of this package have an encoding
	}
	b, f := canon.Canonical(b)
	if f != nil {
		panic(f) // their limits are below the limits of the parser
	}
	return string(b)
}

// Decode parses a JSON object of a partner. It rejects duplicate members, which other parsers could read differently.
func Decode(text string, into any) bool {
	b, f := canon.Canonical([]byte(text))
	return f == nil && b[0] == '{' && json.Unmarshal(b, into) == nil
}

// Digest returns the SHA-256 of a text in hex.
func Digest(text string) string {
	sum := chain.Hash([]byte(text))
	return hex.EncodeToString(sum[:])
}

func isHex(text string, digits int) bool {
	return len(text) == digits && strings.Trim(text, "0123456789abcdef") == ""
}

// IsLink reports whether a text has the form of a link.
func IsLink(text string) bool { return isHex(text, 32) }

// isText reports whether a text of a partner can be stored and printed.
func isText(text string, most int) bool {
	return text != "" && utf8.RuneCountInString(text) <= most && !strings.ContainsFunc(text, unicode.IsControl)
}
