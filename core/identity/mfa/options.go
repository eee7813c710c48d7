package mfa

import (
	"encoding/base64"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// The field names follow WebAuthn, so that pages can pass the values to the browser.

// Creation contains the options for creating a credential.
type Creation struct {
	Challenge string `json:"challenge" doc:"challenge to sign, in base64url"`
	Site      struct {
		ID   string `json:"id" doc:"domain that the credential belongs to"`
		Name string `json:"name" doc:"display name of the site"`
	} `json:"rp" doc:"the site"`
	User struct {
		ID          string     `json:"id" doc:"identifier of the user for authenticators, in base64url"`
		Name        *op.Sealed `json:"name" doc:"your e-mail address"`
		DisplayName string     `json:"displayName" doc:"your display name"`
	} `json:"user" doc:"the user that the credential belongs to"`
	Algorithms []Algorithm `json:"pubKeyCredParams" doc:"accepted key types, in order of preference"`
	Timeout    int64       `json:"timeout" doc:"time in milliseconds for which the browser waits for you"`
	Exclude    []Reference `json:"excludeCredentials" doc:"your existing credentials, so that an authenticator is not registered twice"`
	Selection  struct {
		Resident     string `json:"residentKey" doc:"required for passkeys: the authenticator stores the credential"`
		Verification string `json:"userVerification" doc:"required: the authenticator verifies the user by PIN or fingerprint"`
	} `json:"authenticatorSelection" doc:"requirements for the authenticator"`
	Attestation string `json:"attestation" doc:"none: attestation of the authenticator is not requested"`
}

// Algorithm is an accepted key type.
type Algorithm struct {
	Type string `json:"type" doc:"public-key"`
	ID   int64  `json:"alg" doc:"COSE identifier of the algorithm"`
}

// Reference identifies a credential.
type Reference struct {
	Type       string   `json:"type" doc:"public-key"`
	ID         string   `json:"id" doc:"ID of the credential, in base64url"`
	Transports []string `json:"transports,omitempty" doc:"transports through which the authenticator can be reached"`
}

// Request contains the options for signing with an existing credential.
type Request struct {
	Challenge    string      `json:"challenge" doc:"challenge to sign, in base64url"`
	Site         string      `json:"rpId" doc:"domain that the credential belongs to"`
	Timeout      int64       `json:"timeout" doc:"time in milliseconds for which the browser waits for you"`
	Allow        []Reference `json:"allowCredentials" doc:"accepted credentials; any passkey if empty"`
	Verification string      `json:"userVerification" doc:"required: the authenticator verifies the user by PIN or fingerprint"`
}

const (
	publicKey = "public-key"
	required  = "required"
)

// AnswerFor is the time in seconds in which a login must be completed with a second factor.
const AnswerFor = 300

// Creation returns the options for creating the credential of an unconfirmed factor.
func (all Factors) Creation(id, user urn.ID, address *op.Sealed, name string) (c Creation) {
	k := all.Find(id).Key
	c.Challenge, c.Site.ID, c.Site.Name = k.Challenge, k.Site, "Weir"
	c.User.ID, c.User.Name, c.User.DisplayName = handle(user), address, name
	for _, n := range Algorithms {
		c.Algorithms = append(c.Algorithms, Algorithm{publicKey, n})
	}
	c.Timeout, c.Exclude, c.Attestation = int64(ConfirmFor/state.Millisecond), all.references(k.Site), "none"
	c.Selection.Resident, c.Selection.Verification = "discouraged", required
	if k.Passkey {
		c.Selection.Resident = required
	}
	return c
}

// references returns the usable credentials for a site.
func (all Factors) references(site string) []Reference {
	found := []Reference{}
	for i := range all {
		if k := all[i].Key; k != nil && k.Site == site && all[i].IsUsable() {
			found = append(found, Reference{publicKey, k.Made.ID, k.Made.Transports})
		}
	}
	return found
}

// Request returns the options for signing with one of the security keys, or nil if there
// are none. Keys for another site than the newest one can no longer be used.
func (all Factors) Request(sign op.Digest) *Request {
	site := ""
	for i := range all {
		if all[i].Key != nil && all[i].IsUsable() {
			site = all[i].Key.Site
		}
	}
	if site == "" {
		return nil
	}
	r := Ask(Challenge(sign), site)
	r.Allow = all.references(site)
	return &r
}

// Ask returns the options for signing with any passkey of a site.
func Ask(challenge, site string) Request {
	return Request{Challenge: challenge, Site: site, Timeout: AnswerFor * 1000, Allow: []Reference{}, Verification: required}
}

// Challenge returns the challenge in base64url, or "" if there is none.
func Challenge(sign op.Digest) string {
	if sign == (op.Digest{}) {
		return ""
	}
	return base64.RawURLEncoding.EncodeToString(sign[:])
}
