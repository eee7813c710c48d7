// Package pseudonym keeps e-mail addresses out of the audit trail, which no erasure can change. A pseudonym is a keyed digest
// of a text. It is the same in all entries, so filters find it.
package pseudonym

import (
	"strings"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Prefix begins each pseudonym.
const Prefix = "hmac-sha256:id:"

// secret is the key of all pseudonyms. No call returns it, so testing a guess needs a call to the cluster.
type secret struct {
	Key [32]byte `cbor:"1,keyasint"`
}

var secrets = state.NewTable(state.Spec[secret]{
	Space: key.AuditPseudonym,
	Key:   func(*secret) key.Key { return state.Key(key.AuditPseudonym) },
	Trail: true,
})

func (s *secret) digest(text string) string {
	return Prefix + chain.Digest(s.Key[:], "pseudonym", []byte(text))
}

// mayBeAddress reports whether a text contains an @, also a percent-encoded one.
func mayBeAddress(text string) bool {
	return strings.Contains(text, "@") || strings.Contains(text, "%40")
}

// Needed reports whether the trail must not store a text: it may be an e-mail address, and is not the ID of a principal.
func Needed(v state.View, text string) bool {
	if !mayBeAddress(text) || !feature.AddressPseudonyms.Enabled(v) {
		return false
	}
	_, isPrincipal := identity.Find(v, urn.ID(text))
	return !isPrincipal
}

// NeededUnchecked is Needed for a text that an actor has sent, and that no operation has resolved. It also replaces the ID of another
// principal that belongs to an organization, or outsiders could learn from their own entries that it exists.
func NeededUnchecked(v state.View, actor urn.ID, text string) bool {
	if !mayBeAddress(text) || !feature.AddressPseudonyms.Enabled(v) {
		return false
	}
	p, isPrincipal := identity.Find(v, urn.ID(text))
	return !isPrincipal || p.OrgID != "" && p.ID != actor
}

// Of returns the pseudonym of a text. The first call draws the key.
func Of(tx *state.Tx, text string) string {
	s, ok := secrets.Get(tx, state.Key(key.AuditPseudonym))
	if !ok {
		s = &secret{Key: tx.Random()}
		secrets.Insert(tx, s)
	}
	return s.digest(text)
}

// Replace returns the pseudonym of a text if that is needed, and otherwise the text.
func Replace(tx *state.Tx, text string) string {
	if !Needed(tx, text) {
		return text
	}
	return Of(tx, text)
}

// Find returns the pseudonym of a text, or false if no entry can have one. The view must be of the newest state.
func Find(v state.View, text string) (string, bool) {
	if !mayBeAddress(text) {
		return "", false
	}
	s, ok := secrets.Get(v, state.Key(key.AuditPseudonym))
	if !ok {
		return "", false
	}
	return s.digest(text), true
}

// Matches reports whether a member of an entry is a text or its pseudonym. The view must be of the newest state.
func Matches(v state.View, stored, text string) bool {
	if stored == text {
		return true
	}
	digest, ok := Find(v, text)
	return ok && stored == digest
}
