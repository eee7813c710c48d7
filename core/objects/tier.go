package objects

import (
	"context"
	"strconv"

	"github.com/weir-store/weir/core/op"
)

// The tiers of a version.
const (
	TierHot  = "hot"
	TierCold = "cold"
)

// Cold is the place of the ciphertext of a version in the file store.
type Cold struct {
	Part     op.PartID `cbor:"1,keyasint"`
	PartSize int64     `cbor:"2,keyasint"`
	Offset   int64     `cbor:"3,keyasint"`
	Length   int64     `cbor:"4,keyasint"`
}

// ColdStore is the service of a node that keeps cold versions. Its errors are faults.
type ColdStore interface {
	// Store writes one part. The collectors delete it after a day unless the state refers to it.
	Store(ctx context.Context, data []byte) (op.Stored, error)
	Fetch(ctx context.Context, at *Cold) ([]byte, error)
}

// Tier returns the tier of the version.
func (x *Version) Tier() string {
	if x.Body.Cold != nil {
		return TierCold
	}
	return TierHot
}

// StoredSize returns the length of the ciphertext, in any tier.
func (x *Version) StoredSize() int64 {
	if x.Body.Cold != nil {
		return x.Body.Cold.Length
	}
	return int64(len(x.Body.Bytes))
}

// fetch returns the stored bytes to a query or a rehearsal. For a cold version, it waits for the file store.
func (x *Version) fetch(v *op.View) ([]byte, error) {
	if x.Body.Cold == nil {
		return x.Body.Bytes, nil
	}
	if v.Services == nil {
		return nil, errNoKeyring
	}
	return op.UseIn[ColdStore](v).Fetch(v.Context, x.Body.Cold)
}

// ciphertext is fetch for a command.
func (x *Version) ciphertext(tx *op.Tx) ([]byte, error) {
	if x.Body.Cold == nil {
		return x.Body.Bytes, nil
	}
	q := op.Subject(x.Commitment).Question("tier", string(x.ObjectID), strconv.FormatUint(x.Number, 10))
	return tx.AskContent(q, func(r *op.Rehearsal) ([]byte, error) { return x.fetch(r.View) })
}

// Warm stores the ciphertext of a cold version in its row again. The caller releases the part.
func (x *Version) Warm(tx *op.Tx) (err error) {
	if x.Body.Bytes, err = x.ciphertext(tx); err == nil {
		x.Body.Cold = nil
		ReplaceVersion(tx, x)
	}
	return err
}
