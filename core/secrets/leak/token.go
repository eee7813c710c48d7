package leak

import (
	"crypto/subtle"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/reference"
	"github.com/weir-store/weir/core/urn"
)

// The lengths of the parts of a token: the digits of the ID, and the shortest secret.
const (
	idDigits  = 32
	minSecret = 43
)

// Tokens returns the parts of a text that have the form of an API key or a reference token. Each ends before the first character
// that a token cannot contain.
func Tokens(text string) (found []string) {
	for _, prefix := range [...]string{"weir_", secrets.PrefixRef + "_"} {
		for rest := text; len(rest) > len(prefix)+idDigits+minSecret; rest = rest[len(prefix):] {
			at := strings.Index(rest, prefix)
			if at < 0 {
				break
			}
			rest = rest[at:]
			if token := tokenAt(rest, len(prefix)); token != "" {
				found = append(found, token)
			}
		}
	}
	return found
}

// maxToken bounds the length of the keys that operators choose.
const maxToken = 512

// tokenAt returns the token at the start of a text, whose digits begin at a position; "" if there is none.
func tokenAt(text string, digits int) string {
	end := digits + idDigits
	if len(text) <= end+minSecret || text[end] != '_' || strings.Trim(text[digits:end], "0123456789abcdef") != "" {
		return ""
	}
	text = text[:min(len(text), maxToken)]
	n := len(text) - len(strings.TrimLeft(text, "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_-"))
	if n <= end+minSecret {
		return ""
	}
	return text[:n]
}

// MatchToken returns the match of a result of Tokens. It returns nil if this cluster did not issue the token, or if allowed reports
// true for it. A token has ended if it can never be used again.
func MatchToken(v *op.View, text string, allowed func(token string, ended bool) bool) *Match {
	// Other characters can follow a token directly.
	issued := text[:strings.IndexByte(text, '_')+1+idDigits+1+minSecret]
	if token, ok := reference.ParseToken(issued); ok {
		ref, ok := reference.FindByToken(v, token.KeyID, token.Digest())
		if !ok {
			return nil
		}
		s, _ := secrets.Find(v, ref.SecretID)
		if allowed(issued, ref.RevokedSince(v, s.Cutoff) != 0 || ref.ExpiresAt != 0 && v.Time >= ref.ExpiresAt) {
			return nil
		}
		return &Match{Record: s.Record(Action, kindFact("reference_token"), fault.Member{Name: "ref_id", Value: string(ref.ID)}), kind: "a reference token"}
	}
	for _, candidate := range [...]string{issued, text} {
		token, f := urn.ParseToken(candidate)
		if f != nil {
			continue
		}
		if found, ended := findKey(v, token); found && !allowed(candidate, ended) {
			r := op.Record{
				Action: Action, Entity: op.EntityCredential, TargetType: op.EntityCredential, TargetID: token.KeyID, Denied: true,
				Metadata: []fault.Member{kindFact("api_key")},
			}
			return &Match{Record: r, kind: "an API key"}
		}
	}
	return nil
}

// findKey reports whether a token is the current or the previous secret of an API key. A suspension does not end a key.
func findKey(v *op.View, token urn.Token) (found, ended bool) {
	c, ok := apikey.FindAny(v, token.KeyID)
	if !ok {
		return false, false
	}
	digest := token.Digest()
	current, former := subtle.ConstantTimeCompare(digest[:], c.Digest[:]) == 1, subtle.ConstantTimeCompare(digest[:], c.Former) == 1
	return current || former, c.RevokedAt != 0 || c.ExpiresAt != 0 && v.Time >= c.ExpiresAt || !current && v.Time >= c.FormerUntil
}

// Readable returns the content of an object if the caller could get it; otherwise nil. The read is not recorded, since the caller
// does not receive the content.
func Readable(v *op.View, object urn.ID) op.JSON {
	in := objects.GetInput{ID: object}
	if !op.Authorize(objects.Get.Operation, *v, in).Allowed {
		return nil
	}
	out, err := objects.Get.Answer(op.NewView(*v, nil), in)
	if o, ok := out.(objects.Object); ok && err == nil {
		return o.Data
	}
	return nil
}
