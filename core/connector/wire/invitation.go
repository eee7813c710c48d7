package wire

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/state"
)

// InvitationFormat names the format of invitation files.
const InvitationFormat = "weir-invitation/1"

// Invitation is the file that the inviter passes to the acceptor. It contains a secret.
type Invitation struct {
	Agreement string     `json:"agreement"`
	Check     string     `json:"check,omitempty"`
	ExpiresAt state.Time `json:"expires_at"`
	Format    string     `json:"format"`
	Identity  Statement  `json:"identity"`
	Link      string     `json:"link"`
	Protocols []uint64   `json:"protocols"`
	Secret    string     `json:"secret"`
}

// NewInvitation returns the text of an invitation file.
func NewInvitation(draft *Agreement, identity Statement, secret [32]byte, expires state.Time) string {
	i := Invitation{
		Agreement: Encode(draft), ExpiresAt: expires, Format: InvitationFormat, Identity: identity, Link: draft.Link,
		Protocols: []uint64{Protocol}, Secret: base64.RawURLEncoding.EncodeToString(secret[:]),
	}
	i.Check = Digest(Encode(i))
	return Encode(i)
}

// Offer is a verified invitation.
type Offer struct {
	Draft     *Agreement
	Identity  *Identity
	Statement Statement
	Secret    [32]byte
	ExpiresAt state.Time
}

// OpenInvitation verifies an invitation file, except for its expiry. Errors do not quote it.
func OpenInvitation(file []byte) (*Offer, *fault.Fault) {
	damaged := func(problem string) (*Offer, *fault.Fault) {
		return nil, fault.New(fault.InvitationDamaged, "the invitation %s; ask the partner to send the file again, as an attachment", problem)
	}
	var i Invitation
	file = bytes.TrimPrefix(file, []byte("\uFEFF"))
	whole, f := canon.Parse(file)
	if f != nil || !Decode(string(file), &i) || !strings.HasPrefix(i.Format, "weir-invitation/") {
		return damaged("is incomplete, or is not an invitation file")
	}
	whole.Members = slices.DeleteFunc(slices.Clone(whole.Members), func(m canon.Member) bool { return m.Name == "check" })
	if i.Format == InvitationFormat && i.Check != Digest(string(whole.Append(nil))) {
		return damaged("does not match its checksum")
	}
	if i.Format != InvitationFormat || !slices.Contains(i.Protocols, Protocol) {
		return nil, fault.New(fault.UnsupportedProtocol, "the partner does not support version %d of the protocol; the side with the older release must upgrade", Protocol)
	}
	secret, err := base64.RawURLEncoding.DecodeString(strings.TrimRight(i.Secret, "="))
	if err != nil || len(secret) != 32 {
		return damaged("has no valid secret")
	}
	identity, _, f := i.Identity.OpenIdentity()
	if f != nil {
		return damaged("has an identity that its own log key does not prove")
	}
	draft, f := ParseAgreement(i.Agreement)
	if f != nil {
		return nil, f
	}
	if draft.Link != i.Link || draft.Version != 1 || draft.Inviter.LogKey != identity.LogKey {
		return damaged("has an agreement of another connector or cluster")
	}
	return &Offer{Draft: draft, Identity: identity, Statement: i.Identity, Secret: [32]byte(secret), ExpiresAt: i.ExpiresAt}, nil
}

// ExporterLabel is the label of the TLS exporter in a pairing proof.
const ExporterLabel = "EXPORTER-weir-pair-1"

// PairingProof binds the secret of an invitation to one TLS connection, its two keys and the agreement.
func PairingProof(secret [32]byte, link string, exporter []byte, agreement, inviterPin, acceptorPin string) string {
	lines := []string{"weir-pair/1", link, hex.EncodeToString(exporter), Digest(agreement), inviterPin, acceptorPin, ""}
	sum := canon.HMAC(secret[:], []byte(strings.Join(lines, "\n")))
	return hex.EncodeToString(sum[:])
}

// PairRequest is the call of the acceptor.
type PairRequest struct {
	Identity  Statement  `json:"identity"`
	Agreement string     `json:"agreement"`
	Proof     string     `json:"proof"`
	Time      state.Time `json:"time,omitzero"`
}

// PairAnswer is the answer of the inviter.
type PairAnswer struct {
	AgreementDigest string   `json:"agreement_digest"`
	Reached         []string `json:"reached"`
}
