// Package fingerprint stores the fingerprints by which nodes recognize the values of secrets in other data. Package secrets
// maintains them, and package leak acts on the matches.
package fingerprint

import (
	"iter"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Row is the fingerprint of one version of a secret.
type Row struct {
	SecretID urn.ID `cbor:"1,keyasint"`
	Version  uint64 `cbor:"2,keyasint"`
	// Number counts the fingerprints of the cluster, so that a reader can ask for those that it has not seen. It is 0 for an
	// old version that nodes do not look for any more.
	Number  uint64     `cbor:"3,keyasint"`
	Sealed  op.Sealed  `cbor:"4,keyasint"`
	AddedAt state.Time `cbor:"5,keyasint"`
}

// Totals summarizes the table.
type Totals struct {
	// Last is the highest number that was ever assigned, and Watched is the number of rows that have one.
	Last    uint64 `cbor:"1,keyasint"`
	Watched uint64 `cbor:"2,keyasint"`
}

var byNumber = state.IndexOn(key.SecretFingerprintNumber, func(r *Row) []any { return state.If(r.Number != 0, r.Number) })

var rows = state.NewTable(state.Spec[Row]{
	Space:   key.SecretFingerprint,
	Key:     func(r *Row) key.Key { return primary(r.SecretID, r.Version) },
	Indexes: []*state.Index[Row]{byNumber},
})

func primary(secret urn.ID, version uint64) key.Key {
	return state.Key(key.SecretFingerprint, secret, version)
}

var totals = state.SingleRow[Totals](key.SecretFingerprintTotals)

// TotalsOf returns the totals. Like all reads of this package, it needs the newest state.
func TotalsOf(v state.View) Totals {
	return *state.OrZero(totals.Find(v))
}

// Find returns the fingerprint of a version, also if nodes do not look for it any more.
func Find(v state.View, secret urn.ID, version uint64) (*Row, bool) {
	return rows.Get(v, primary(secret, version))
}

// Numbered returns the fingerprint with a number.
func Numbered(v state.View, number uint64) (*Row, bool) {
	return byNumber.Find(v, number)
}

// After returns the fingerprints with higher numbers, oldest first.
func After(v state.View, number uint64) iter.Seq[*Row] {
	return byNumber.Scan(v, state.Range{Prefix: state.Key(key.SecretFingerprintNumber), After: state.Key(key.SecretFingerprintNumber, number)})
}

// Watched returns the fingerprints of a secret that nodes look for, newest first.
func Watched(v state.View, secret urn.ID) (all []*Row) {
	for r := range rows.Before(v, "", secret) {
		if r.Number == 0 {
			break
		}
		all = append(all, r)
	}
	return all
}

// maxWatched is the number of versions of one secret that nodes look for, so that their memory does not grow with each rotation.
const maxWatched = 4

// Put stores the result of Seal for the newest version of a secret, unless it is empty.
func Put(tx *op.Tx, secret urn.ID, version uint64, sealed op.Sealed) {
	if sealed == "" {
		return
	}
	t := TotalsOf(tx)
	t.Last++
	if watched := Watched(tx, secret); len(watched) < maxWatched {
		t.Watched++
	} else {
		oldest := watched[len(watched)-1]
		oldest.Number = 0
		rows.Put(tx.Tx, oldest)
	}
	totals.Put(tx.Tx, &t)
	rows.Insert(tx.Tx, &Row{SecretID: secret, Version: version, Number: t.Last, Sealed: sealed, AddedAt: tx.Time()})
}

// Copy gives the newest version of a secret the fingerprint of an earlier one, if that has one.
func Copy(tx *op.Tx, secret urn.ID, from, to uint64) {
	if r, ok := Find(tx, secret, from); ok {
		Put(tx, secret, to, r.Sealed)
	}
}

// Delete deletes the fingerprint of a version, if it has one.
func Delete(tx *op.Tx, secret urn.ID, version uint64) {
	if r, ok := Find(tx, secret, version); ok && r.Number != 0 {
		t := TotalsOf(tx)
		t.Watched--
		totals.Put(tx.Tx, &t)
	}
	rows.Delete(tx.Tx, primary(secret, version))
}
