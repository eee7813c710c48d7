package values

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// reader records that a principal has read a version. The audit trail has this too, but apply can't
// search it.
type reader struct {
	SecretID    urn.ID `cbor:"1,keyasint"`
	Version     uint64 `cbor:"2,keyasint"`
	PrincipalID urn.ID `cbor:"3,keyasint"`
}

func (r *reader) key() key.Key {
	return state.Key(key.SecretReader, r.SecretID, r.Version, string(r.PrincipalID))
}

var readers = state.NewTable(state.Spec[reader]{Space: key.SecretReader, Key: (*reader).key})

// maxReaders is the number of principals that a reply lists at most.
const maxReaders = 1000

// Readers lists the principals that know a value.
type Readers struct {
	Readers          []urn.ID `json:"readers" doc:"the principals that have read the version, at most 1,000"`
	ReadersTruncated bool     `json:"readers_truncated,omitempty" doc:"whether there are more; secret.access lists all reads"`
}

// AddReader records that the caller has read a version.
func (s Set) AddReader(tx *op.Tx, number uint64) {
	if r := (&reader{s.secret, number, tx.Caller.ID}); !readers.Has(tx, r.key()) {
		readers.Insert(tx.Tx, r)
	}
}

// HasRead reports whether a principal has read a version of a secret.
func HasRead(v state.View, principal, secret urn.ID, number uint64) bool {
	return readers.Has(v, (&reader{secret, number, principal}).key())
}

// Readers returns the principals that have read a version.
func (s Set) Readers(v state.View, number uint64) Readers {
	out := Readers{Readers: []urn.ID{}}
	for r := range readers.Under(v, s.secret, number) {
		state.Charge(v, state.RecordWork/3) // the row has only three members
		if out.ReadersTruncated = len(out.Readers) == maxReaders; out.ReadersTruncated {
			break
		}
		out.Readers = append(out.Readers, r.PrincipalID)
	}
	return out
}
