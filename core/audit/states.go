package audit

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// stateVerifier compares the state digests in entries with the stored states at the
// revisions of the entries, one command at a time. A command can have several entries about
// one target. Only the state before the first and the state after the last one can be
// compared, since the states in between were never stored.
type stateVerifier struct {
	check Check
	v     state.View
	// revision is the revision of the command, and claims are the digests in its entries.
	revision uint64
	claims   []stateClaim
	seen     map[target]bool
	// matched is the number of states that match their digests. erased is the number of
	// entries whose opening was deleted.
	matched, erased uint64
}

type target struct {
	entity *op.Entity
	id     urn.ID
}

// stateClaim is the part of an entry that commits to the states of its target.
type stateClaim struct {
	target
	sequence      uint64
	before, after string
	opening       []byte
}

// add adds an entry of the command. It skips entries whose states cannot be compared: those
// without digests, those about a list or a target without a history, and those in which the
// target id is replaced by a digest.
func (s *stateVerifier) add(r *row) {
	t := stateClaim{sequence: r.Sequence, opening: r.Opening, before: chain.Text(r.Entry, "before_digest"), after: chain.Text(r.Entry, "after_digest")}
	if t.before == "" && t.after == "" {
		return
	}
	if len(t.opening) == 0 {
		s.erased++
	}
	t.id = cmp.Or(r.TargetID, urn.ID(chain.Text(r.Entry, "target_id")))
	if e, ok := s.check.Catalog.Entity(chain.Text(r.Entry, "entity")); ok && t.id != "" && !strings.HasPrefix(string(t.id), DigestPrefix) {
		t.entity, t.opening = e, bytes.Clone(t.opening) // the row is reused
		s.claims = append(s.claims, t)
	}
}

// verify returns a break for the first entry of the command with a state that does not
// match. At the edges of the range a command can be incomplete; the missing side is not
// compared.
func (s *stateVerifier) verify() *chain.Break {
	var broken *chain.Break
	compare := func(past state.View, name, reason string, t *stateClaim, digest string) {
		clean := digest == "" || len(t.opening) == 0 || s.seen[t.target] || s.matches(past, name, t, digest)
		s.seen[t.target] = true
		if !clean && (broken == nil || t.sequence < broken.Sequence) {
			broken = &chain.Break{Sequence: t.sequence, Reason: reason}
		}
	}
	if len(s.claims) > 0 && s.revision > 1 && s.revision != s.revisionAt(s.check.From-1) {
		s.check.Look(s.revision-1, func(past state.View) {
			for i := range s.claims {
				compare(past, "before", chain.Before, &s.claims[i], s.claims[i].before)
			}
		})
	}
	clear(s.seen)
	if len(s.claims) > 0 && s.revision != s.revisionAt(s.check.To+1) {
		s.check.Look(s.revision, func(past state.View) {
			for i := range slices.Backward(s.claims) {
				compare(past, "after", chain.After, &s.claims[i], s.claims[i].after)
			}
		})
	}
	clear(s.seen)
	s.claims = s.claims[:0]
	return broken
}

// matches reports whether the state of a target has a digest.
func (s *stateVerifier) matches(past state.View, name string, t *stateClaim, digest string) bool {
	if k, ok := t.entity.Load(past, t.id); ok && s.intact(t, k.Version) {
		if t.hasDigest(k.AuditValue(), name, digest) || (name == "before" && s.followsWithdrawal(past, t)) {
			s.matched++
			return true
		}
	}
	_, erased := state.ErasedWith(s.v, t.id) // its opening is held, or is about to be deleted
	return erased
}

func (t *stateClaim) hasDigest(audited any, name, digest string) bool {
	b, err := op.MarshalCanonical(audited)
	return err == nil && chain.Digest(t.opening, name, b) == digest
}

// followsWithdrawal reports whether an entry begins with the state in which an erasure has left an import without
// recording that. Only the lifecycle differs from the stored state.
func (s *stateVerifier) followsWithdrawal(past state.View, t *stateClaim) bool {
	if t.entity.Name != op.EntityObject {
		return false
	}
	withdrawn, ok := objects.WithdrawnByErase(past, s.v, t.id)
	return ok && t.hasDigest(withdrawn, "before", t.before)
}

// intact reports false if a version of an object is sealed, and differs from its commitment.
func (s *stateVerifier) intact(t *stateClaim, version uint64) bool {
	if s.check.Keys == nil || t.entity.Name != op.EntityObject {
		return true
	}
	x, ok := objects.FindVersion(s.v, t.id, version)
	return !ok || !x.Sealed() || x.Intact(s.check.Keys)
}

// revisionAt returns the revision of an entry next to the range, or 0 if there is none.
func (s *stateVerifier) revisionAt(sequence uint64) uint64 {
	if b := base(s.v); sequence <= b.Size {
		return b.Revision
	}
	if r, ok := entries.Find(s.v, sequence); ok {
		return r.Revision
	}
	return 0
}
