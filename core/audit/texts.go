package audit

import (
	"cmp"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/audit/pseudonym"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// DigestPrefix marks a text that was replaced by its digest, or by its pseudonym.
const DigestPrefix = "hmac-sha256:"

// FactRequest is the fact in the entries of a rollback that names the request which it has undone.
const FactRequest = "rolled_back_request_id"

var (
	// searchedTexts are the members that filters and rollbacks compare, so they need the same digest in each entry.
	searchedTexts = []string{fieldRequest, fieldTarget, FactRequest}
	// uncheckedTexts are the members in which a completed change also has whatever its caller has sent.
	uncheckedTexts = []string{fieldRequest, FactRequest, "client", "reason", "environment_id", "trace_scope_id", fieldType}
)

// textOrDigest returns ids and names that a program chose unchanged. Other text can be
// content that must be erased later, which is not possible in a hash chain, so the entry
// contains its digest. The same applies to a possible e-mail address, and to a text that looks
// like a token: callers choose their request ids and the ids that they ask for, and must not
// be able to prevent the entry of a denial that way.
func (w *writer) textOrDigest(name, text string) string {
	if chain.IsWord(text) && !containsToken(text) {
		if !w.isAddress(name, text) {
			return text
		}
		if slices.Contains(searchedTexts, name) {
			return pseudonym.Of(w.tx, text)
		}
	}
	return DigestPrefix + w.digest(name, []byte(text))
}

// textOrPseudonym is textOrDigest for a member that may have any other text.
func (w *writer) textOrPseudonym(name, text string) string {
	if !w.isAddress(name, text) {
		return text
	}
	return pseudonym.Of(w.tx, text)
}

// isAddress reports whether the text of a member must be treated as an e-mail address.
func (w *writer) isAddress(name, text string) bool {
	if w.isChange() && !slices.Contains(uncheckedTexts, name) {
		return pseudonym.Needed(w.tx, text)
	}
	return pseudonym.NeededUnchecked(w.tx, w.actor.Caller.Actor(), text)
}

// isChange reports whether the record is about a completed change, so that its target is a stored record.
func (w *writer) isChange() bool {
	return !w.record.Denied && w.record.By == nil && w.record.Action != op.ActionAccessCheck
}

// keepNames stores the ID and the type of a changed record beside its entry, if that has their pseudonyms. The record has
// these names anyway, and rollbacks and events need them.
func (w *writer) keepNames(r *row, e *chain.Entry) {
	if !w.isChange() {
		return
	}
	if e.TargetID != w.record.TargetID && strings.HasPrefix(string(e.TargetID), pseudonym.Prefix) {
		r.TargetID = w.record.TargetID
	}
	if e.TargetType != w.record.TargetType {
		r.TargetType = w.record.TargetType
	}
}

// parseNamed is parse with the names that keepNames has stored. The result does not match the hash of the entry then.
func parseNamed(r *row) *chain.Entry {
	e := parse(r)
	e.TargetID, e.TargetType = cmp.Or(r.TargetID, e.TargetID), cmp.Or(r.TargetType, e.TargetType)
	return e
}

// WithNames returns an entry that was parsed from its bytes as EntryAt returns it. The view must be of the newest state.
func WithNames(v state.View, e *chain.Entry) *chain.Entry {
	if !strings.HasPrefix(string(e.TargetID), pseudonym.Prefix) && !strings.HasPrefix(e.TargetType, pseudonym.Prefix) {
		return e
	}
	return parseNamed(load(v, e.Sequence))
}

// containsToken is urn.ContainsToken for a text. It allocates no memory for ids and names.
func containsToken(text string) bool {
	return urn.ContainsToken(append(make([]byte, 0, 128), text...))
}
