package op

import "slices"

// Excess is a soft quota that an organization exceeds after a command.
type Excess struct {
	// Metric is the limited quantity.
	Metric string `cbor:"1,keyasint"`
	Limit  int64  `cbor:"2,keyasint"`
}

// Exceed adds a warning about an exceeded soft quota to the reply. It is not part of the state.
func (tx *Tx) Exceed(e Excess) {
	if !slices.Contains(tx.exceeded, e) {
		tx.exceeded = append(tx.exceeded, e)
	}
}

// Exceeded returns the soft quotas to warn the caller about.
func (tx *Tx) Exceeded() []Excess { return tx.exceeded }
