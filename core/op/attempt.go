package op

import (
	"errors"

	"github.com/weir-store/weir/core/feature"
)

// Attempt calls part. If part returns an error, its writes and records are undone and the error is
// returned. A change of a frozen organization is such an error, so the items of a command fail separately.
func (tx *Tx) Attempt(part func() error) error {
	n, later, identified := len(tx.records), len(tx.afterHandler), tx.identified
	err := tx.Tx.Attempt(func() error { return tx.runUnlessFrozen(part) })
	if err == nil {
		return nil
	}
	tx.records, tx.afterHandler, tx.identified = tx.records[:n], tx.afterHandler[:later], min(tx.identified, n)
	if feature.DistinctAuditIDs.Enabled(tx) { // the IDs that part gave to earlier records will be issued again
		for ; tx.identified > identified; tx.identified-- {
			tx.records[tx.identified-1].ID = ""
		}
	}
	return err
}

var errDryRun = errors.New("op: dry run")

// AttemptOrPreview is Attempt. In a dry run, it also undoes a part that succeeds.
func (tx *Tx) AttemptOrPreview(dryRun bool, part func() error) error {
	err := tx.Attempt(func() error {
		if err := tx.runUnlessFrozen(part); err != nil || !dryRun {
			return err
		}
		return errDryRun
	})
	if errors.Is(err, errDryRun) {
		return nil
	}
	return err
}
