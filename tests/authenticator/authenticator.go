// Package authenticator implements a security key in software for tests. It also signs
// requests that a real one would reject.
package authenticator

import (
	"encoding/base64"
	"encoding/json"

	"github.com/descope/virtualwebauthn"
)

// Authenticator has one credential for one website.
type Authenticator struct {
	// Site is the domain of the credential, Origin the origin of the page that uses it.
	Site, Origin string
	// Careless authenticators do not verify the user.
	Careless bool
	// Count is the signature counter; 0 for authenticators without one.
	Count      uint32
	Counts     bool
	credential virtualwebauthn.Credential
	user       []byte
}

// New returns an authenticator with a signature counter.
func New(site, origin string) *Authenticator {
	a := &Authenticator{Site: site, Origin: origin, Counts: true}
	// The library omits leading zeros of a public key, which makes the key invalid.
	for a.credential.Key == nil || len(a.credential.Key.AttestationData()) < publicKey {
		a.credential = virtualwebauthn.NewCredential(virtualwebauthn.KeyTypeEC2)
	}
	return a
}

// publicKey is the length of a P-256 key in COSE format.
const publicKey = 77

// Make returns the JSON result of navigator.credentials.create for a challenge and a user id.
func (a *Authenticator) Make(challenge, user string) json.RawMessage {
	a.user = bytes(user)
	site, owner, credential := a.sign()
	return json.RawMessage(virtualwebauthn.CreateAttestationResponse(site, owner, credential, virtualwebauthn.AttestationOptions{Challenge: bytes(challenge)}))
}

// Sign returns the JSON result of navigator.credentials.get for a challenge.
func (a *Authenticator) Sign(challenge string) json.RawMessage {
	site, owner, credential := a.sign()
	return json.RawMessage(virtualwebauthn.CreateAssertionResponse(site, owner, credential, virtualwebauthn.AssertionOptions{Challenge: bytes(challenge)}))
}

// sign increments the counter and returns the parameters for a signature.
func (a *Authenticator) sign() (virtualwebauthn.RelyingParty, virtualwebauthn.Authenticator, virtualwebauthn.Credential) {
	if a.Counts {
		a.Count++
	}
	a.credential.Counter = a.Count
	return virtualwebauthn.RelyingParty{ID: a.Site, Origin: a.Origin},
		virtualwebauthn.NewAuthenticatorWithOptions(virtualwebauthn.AuthenticatorOptions{UserHandle: a.user, UserNotVerified: a.Careless}),
		a.credential
}

// bytes decodes base64url.
func bytes(text string) []byte {
	b, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil {
		panic(err) // the test did not pass the options of the server
	}
	return b
}
