package partner

import (
	"context"
	"crypto/hmac"
	"crypto/tls"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/weir-store/weir/tests/loopback"
)

// invitation is the file that the inviter passes to the acceptor.
type invitation struct {
	Agreement string    `json:"agreement"`
	Check     string    `json:"check,omitempty"`
	ExpiresAt time.Time `json:"expires_at"`
	Format    string    `json:"format"`
	Identity  Statement `json:"identity"`
	Link      string    `json:"link"`
	Protocols []int     `json:"protocols"`
	Secret    string    `json:"secret"`
}

type pairRequest struct {
	Header
	Identity  Statement `json:"identity"`
	Agreement string    `json:"agreement"`
	Proof     string    `json:"proof"`
	Time      time.Time `json:"time,omitzero"`
}

type pairAnswer struct {
	AgreementDigest string   `json:"agreement_digest"`
	Reached         []string `json:"reached"`
}

// introduce appends an identity statement, which the other side stores as the first checkpoint.
func (p *Partner) introduce() Statement {
	r := p.c.log.append("connector_identity", "", p.identity())
	p.c.shown, p.c.confirmed = r.Sequence, r.Sequence
	return p.c.log.statement(r)
}

// Invite returns an invitation file that is valid for an hour.
func (p *Partner) Invite(terms Terms) []byte {
	defer p.lock()()
	link := hex.EncodeToString(random(16))
	p.invitation = &invitation{
		Agreement: Canonical(Agreement{Format: "weir-agreement/1", Inviter: Party{p.c.log.key, p.name}, Link: link, Terms: terms, Version: 1}),
		ExpiresAt: time.Now().Add(time.Hour).UTC().Truncate(time.Second), Format: "weir-invitation/1", Identity: p.introduce(), Link: link,
		Protocols: []int{1}, Secret: base64.RawURLEncoding.EncodeToString(random(32)),
	}
	p.invitation.Check = Digest(Canonical(p.invitation))
	return []byte(Canonical(p.invitation))
}

func parseInvitation(file []byte) (inv invitation, draft Agreement, inviter Remote, err error) {
	var members map[string]json.RawMessage
	if err := errors.Join(json.Unmarshal(file, &members), json.Unmarshal(file, &inv)); err != nil {
		return inv, draft, inviter, err
	}
	delete(members, "check")
	if inviter, err = firstContact(inv.Identity); err != nil {
		return inv, draft, inviter, err
	}
	draft, ok := parseAgreement(inv.Agreement)
	if !ok || inv.Check != Digest(Canonical(members)) || inv.Format != "weir-invitation/1" || !slices.Contains(inv.Protocols, 1) ||
		draft.Link != inv.Link || draft.Version != 1 || draft.Inviter.LogKey != inviter.LogKey || draft.Acceptor != (Party{}) {
		err = errors.New("the invitation is damaged")
	}
	return inv, draft, inviter, err
}

// proof binds the secret of an invitation to a connection and an agreement.
func (inv *invitation) proof(conn *tls.ConnectionState, agreement, inviterPin, acceptorPin string) (string, error) {
	secret, secretErr := base64.RawURLEncoding.DecodeString(inv.Secret)
	exported, exportErr := conn.ExportKeyingMaterial("EXPORTER-weir-pair-1", nil, 32)
	text := fmt.Sprintf("weir-pair/1\n%s\n%x\n%s\n%s\n%s\n", inv.Link, exported, Digest(agreement), inviterPin, acceptorPin)
	return mac(secret, text), errors.Join(secretErr, exportErr)
}

// Accept pairs with the author of an invitation file. The function edit, if not nil, changes the agreement before it is sent.
func (p *Partner) Accept(ctx context.Context, file []byte, edit func(*Agreement)) error {
	inv, agreement, inviter, err := parseInvitation(file)
	if err != nil {
		return err
	}
	p.mu.Lock()
	key, identity := p.presented, p.introduce()
	agreement.Acceptor = Party{p.c.log.key, p.name}
	agreement.Terms = agreement.Terms.only(p.c.extensions).only(inviter.Extensions)
	p.mu.Unlock()
	if edit != nil {
		edit(&agreement)
	}

	// The proof is valid for one connection, so the handshake precedes the request.
	conn, endpoint, err := dial(ctx, key, inviter.Identity)
	if err != nil {
		return err
	}
	state, text := conn.ConnectionState(), Canonical(agreement)
	proof, err := inv.proof(&state, text, pinOf(state.PeerCertificates[0]), pinOf(key.Leaf))
	if err != nil {
		return errors.Join(err, conn.Close())
	}
	p.mu.Lock() // the inviter may call before its answer has arrived
	p.c.link, p.c.remote, p.c.versions = inv.Link, inviter, versions{{Agreement: agreement, digest: Digest(text)}}
	p.mu.Unlock()

	once := loopback.Transport(nil)
	once.DisableKeepAlives, once.DialTLSContext = true, func(context.Context, string, string) (net.Conn, error) { return conn, nil }
	var answer pairAnswer
	request := pairRequest{Header{1, inv.Link}, identity, text, proof, time.Now().UTC().Truncate(time.Second)}
	err = p.exchange(ctx, clientWith(once, endpoint), "pair", request, &answer)
	if err == nil && answer.AgreementDigest != Digest(text) {
		err = errors.New("the inviter answered with the digest of another agreement")
	}
	if err != nil {
		defer p.lock()()
		p.c.link, p.c.remote = "", Remote{}
	}
	return err
}

func (p *Partner) servePair(ctx context.Context, conn *tls.ConnectionState, r pairRequest) (pairAnswer, error) {
	p.mu.Lock()
	inv, key := p.invitation, p.presented
	p.mu.Unlock()
	if inv == nil || r.Link != inv.Link {
		return pairAnswer{}, unknownLink()
	}
	pin := pinOf(conn.PeerCertificates[0])
	if proof, err := inv.proof(conn, r.Agreement, pinOf(key.Leaf), pin); err != nil || !hmac.Equal([]byte(proof), []byte(r.Proof)) {
		return pairAnswer{}, conflict("proof-invalid", "the proof does not match the secret and the connection")
	}
	acceptor, err := firstContact(r.Identity)
	if err != nil {
		return pairAnswer{}, err
	}
	draft, _ := parseAgreement(inv.Agreement)
	agreement, ok := parseAgreement(r.Agreement)
	switch {
	case time.Now().After(inv.ExpiresAt):
		return pairAnswer{}, conflict("invitation-expired", "ask for a new invitation")
	case !slices.Contains(acceptor.TLSKeys, pin):
		return pairAnswer{}, conflict("proof-invalid", "the client key is not in the identity")
	case !ok || agreement.Link != draft.Link || agreement.Version != 1 || agreement.Inviter != draft.Inviter ||
		agreement.Acceptor.LogKey != acceptor.LogKey || !agreement.Terms.within(draft.Terms):
		return pairAnswer{}, conflict("terms-refused", "the agreement is not within the invitation")
	case !agreement.Terms.within(agreement.Terms.only(acceptor.Extensions)):
		return pairAnswer{}, conflict("terms-refused", "the agreement uses an extension that the identity lacks")
	}
	back, endpoint, err := dial(ctx, key, acceptor.Identity)
	if err != nil {
		return pairAnswer{}, conflict("unreachable", err.Error())
	}
	_ = back.Close() // the acceptor may have closed first, since it does not know this key yet

	defer p.lock()()
	digest := Digest(r.Agreement)
	if p.c.link == "" {
		p.c.link, p.c.inviter, p.c.remote, p.c.versions = inv.Link, true, acceptor, versions{{Agreement: agreement, digest: digest}}
	}
	if p.c.versions[0].digest != digest {
		return pairAnswer{}, conflict("invitation-used", "ask for a new invitation")
	}
	return pairAnswer{digest, []string{endpoint}}, nil
}
