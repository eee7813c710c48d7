package temporal

import (
	"errors"
	"slices"

	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/objects/unique"
)

// maxExchanges limits the attempts of exchange, each of which costs as much as its steps.
const maxExchanges = 8

// errExchange undoes an attempt of exchange.
var errExchange = errors.New("temporal: some values are still taken")

// exchange applies or denies the steps whose unique values or keys were taken. Objects that have swapped values block each other in
// any order, so all release their values first. If some still fail, the attempt is undone and repeated without them.
func (r *rollback) exchange(steps []*step) error {
	possible := steps
	for n := 0; n < maxExchanges && len(possible) > 0; n++ {
		before := *r
		if r.tx.Attempt(func() (err error) { possible, err = r.applyReleased(possible); return err }) == nil {
			break
		}
		*r = before
	}
	for _, s := range steps {
		if !slices.Contains(r.done, s) {
			if err := r.deny(s.taken, s.entries...); err != nil {
				return err
			}
		}
	}
	return nil
}

// applyReleased frees the values of all steps and applies them. It returns those that succeed, with errExchange if others fail.
func (r *rollback) applyReleased(steps []*step) (succeeded []*step, err error) {
	for _, s := range steps {
		unique.Release(r.tx, s.id)
		blob.Release(r.tx, s.id)
	}
	for _, s := range steps {
		if r.apply(s) == nil {
			succeeded = append(succeeded, s)
		} else {
			err = errExchange
		}
	}
	return succeeded, err
}
