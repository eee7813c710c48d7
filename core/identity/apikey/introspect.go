package apikey

import (
	"crypto/subtle"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// IntrospectInput contains the token to look up.
type IntrospectInput struct {
	Token string `json:"token" op:"required,secret" doc:"the token"`
}

// Introspected describes a token.
type Introspected struct {
	Active bool    `json:"active" doc:"whether the token is currently valid"`
	Key    *Issued `json:"api_key" doc:"the key of the token, valid or not; null if it is not your key"`
}

// Introspect returns the key of a token to the owner of the key.
var Introspect = op.NewQuery(Ops, op.Spec[IntrospectInput, Introspected]{
	Name:    "introspect",
	Summary: "Look up which of your API keys a token belongs to, and whether it is valid.",
	Doc: "Only the owner of the key and cluster administrators get details. For all other tokens the response is the same as for an " +
		"invalid token.",
	Route:   "POST /v1/auth/api-keys/introspect",
	Access:  op.Anyone("read"),
	Example: IntrospectInput{Token: exampleToken},
	Result:  Introspected{true, &exampleIssued},
}, func(v *op.View, in IntrospectInput) (Introspected, error) {
	token, f := urn.ParseToken(in.Token)
	if f != nil {
		return Introspected{}, nil
	}
	c, ok := FindAny(v, token.KeyID)
	digest := token.Digest()
	if !ok || c.PrincipalID != v.Caller.ID && !v.Caller.Holds(op.Administer) ||
		subtle.ConstantTimeCompare(digest[:], c.Digest[:])|subtle.ConstantTimeCompare(digest[:], c.Former) != 1 {
		return Introspected{}, nil
	}
	claim, f := VerifyToken(v, token, v.Time)
	if f == nil {
		_, f = Authenticate(v, claim, v.Time)
	}
	out := c.issued(v, v.Time)
	return Introspected{f == nil, &out}, nil
})
