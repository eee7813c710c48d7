package leak

import (
	"iter"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/fingerprint"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// maxCompared bounds the fingerprints that Known opens for one document.
const maxCompared = 256

var (
	openByObject = state.IndexOn(key.Declare(key.Space{ID: 0xE1E0, Layer: "secrets", Name: "secret_finding_open"}), func(f *Occurrence) []any {
		return state.If(f.Indexed && f.DismissedAt == 0, f.ObjectID, f.SecretID)
	})
	byDismissal = state.IndexOn(key.Declare(key.Space{ID: 0xE1E1, Layer: "secrets", Name: "secret_finding_dismissed"}), func(f *Occurrence) []any {
		return state.If(f.Indexed && f.DismissedAt != 0, f.SecretID, f.DismissedAt.String(), f.ObjectID)
	})
)

// Known returns an open finding of an object whose value is in a document, such as any version of the object. The cluster must not
// send such a document anywhere. A value that cannot be compared, because it was destroyed for example, counts as present.
//
// Known needs fingerprint.Service, so commands cannot call it.
func Known(v *op.View, object urn.ID, document op.JSON) (*Occurrence, bool) {
	var fingerprints [][]byte
	var sources []*Occurrence
	for f := range open(v.Now, object) {
		opened, ok := f.fingerprints(v)
		if !ok || len(fingerprints) >= maxCompared {
			return f, true
		}
		fingerprints, sources = append(fingerprints, opened...), append(sources, slices.Repeat([]*Occurrence{f}, len(opened))...)
	}
	if len(sources) == 0 {
		return nil, false
	}
	search, err := op.UseIn[fingerprint.Scanner](v).Only(fingerprints)
	data, invalid := canon.ParseLarge(document)
	if err != nil || invalid != nil {
		return sources[0], true
	}
	var found *Occurrence
	Locate(data, func(text string) bool {
		if at := search(text); len(at) > 0 {
			found = sources[at[0]]
		}
		return found != nil
	})
	return found, found != nil
}

// fingerprints returns the opened fingerprints of the values that a finding stands for: its own, and the others that its search knew.
// Later values are omitted, since a writer of the object could test guesses about them.
func (f *Occurrence) fingerprints(v *op.View) (all [][]byte, ok bool) {
	own, ok := fingerprint.Find(v.Now, f.SecretID, f.Version)
	if !ok {
		return nil, false
	}
	others := slices.DeleteFunc(fingerprint.Watched(v.Now, f.SecretID), func(r *fingerprint.Row) bool {
		return r.Version == f.Version || r.AddedAt > f.FoundAt
	})
	for _, r := range append(others, own) {
		opened, ok := v.Sealer.Unseal(r.Sealed)
		if !ok {
			return nil, false
		}
		all = append(all, []byte(opened))
	}
	return all, true
}

// HasOpen reports whether an object has an open finding. Without one, Known reports false for each document.
func HasOpen(v state.View, object urn.ID) bool {
	_, ok := state.First(open(v, object))
	return ok
}

// open returns the open findings of an object, and for a draft also of its original. In a cluster without secrets, it reads one cached row.
func open(v state.View, object urn.ID) iter.Seq[*Occurrence] {
	return func(yield func(*Occurrence) bool) {
		if fingerprint.TotalsOf(v).Last == 0 || !urn.IsValid(object, urn.PrefixObject) || !feature.HeldLeaks.Enabled(v) {
			return
		}
		for f := range openByObject.Under(v, object) {
			if !yield(f) {
				return
			}
		}
		for secret := range unindexed(v) {
			if f, ok := find(v, secret, object); ok && !f.Indexed && f.DismissedAt == 0 && !yield(f) {
				return
			}
		}
		open(v, objects.OriginalOf(v, object))(yield)
	}
}

// unindexed returns the secrets with findings that are older than the indexes. New secrets add none.
func unindexed(v state.View) iter.Seq[urn.ID] {
	return func(yield func(urn.ID) bool) {
		settings, _ := system.Load(v)
		for r := (state.Range{Prefix: findings.Key()}); settings.OffersOrder != 0; {
			f, ok := state.First(findings.Scan(v, r))
			if !ok {
				return
			}
			if s, _ := secrets.Find(v, f.SecretID); s.CreatedAt > settings.OffersSince || !yield(s.ID) {
				return
			}
			r.After = append(findings.Key(f.SecretID), 0xFF) // behind its objects, whose IDs begin with a time
		}
	}
}

// Dismissed returns the findings of a secret that were dismissed at a time. The audit entry of a dismissal names no object.
func Dismissed(v state.View, secret urn.ID, at state.Time) iter.Seq[*Occurrence] {
	return byDismissal.Under(v, secret, at.String())
}
