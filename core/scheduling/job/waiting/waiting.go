// Package waiting counts and limits the jobs that have not ended, and the size of their payloads, by owner and organization.
package waiting

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy/growth"
)

// amount is a number of jobs with the size of their payloads.
type amount struct{ jobs, bytes int64 }

func (a amount) plus(b amount) amount { return amount{a.jobs + b.jobs, a.bytes + b.bytes} }

// margin is more than a command can enqueue. A redrive can exceed it, because it writes no payloads.
var margin = amount{jobs: 15_000, bytes: 4 << 20}

// change is the sum for one account.
type change struct {
	growth.Account
	amount
	// roomy is set if the account has room for the margin, so that the jobs within it need no further check.
	roomy bool
}

// Tally sums up the changes of a command, so that each row is written once. The zero value is ready for use.
type Tally struct {
	changes []*change
	// checked is the sum of the jobs that Check has seen.
	checked amount
}

func (t *Tally) of(a growth.Account) *change {
	i := slices.IndexFunc(t.changes, func(c *change) bool { return c.Account == a })
	if i < 0 {
		i, t.changes = len(t.changes), append(t.changes, &change{Account: a})
	}
	return t.changes[i]
}

// Add counts a job with a payload of a size if n is 1, and removes it if n is -1.
func (t *Tally) Add(a growth.Account, n, size int) {
	c := t.of(a)
	c.amount = c.plus(amount{int64(n), int64(n * size)})
}

// Check returns the fault quota-exceeded if an account has no room for a job with a payload of a size.
func (t *Tally) Check(tx *op.Tx, a growth.Account, size int) *fault.Fault {
	c, owner := t.of(a), amount{1, int64(size)}
	if t.checked = t.checked.plus(owner); t.checked.jobs <= margin.jobs && t.checked.bytes <= margin.bytes {
		if c.roomy = c.roomy || check(tx, a, margin, margin) == nil; c.roomy {
			return nil
		}
	}
	org := owner
	for _, other := range t.changes {
		if other.Owner == a.Owner {
			owner = owner.plus(other.amount)
		}
		if other.Org == a.Org {
			org = org.plus(other.amount)
		}
	}
	return check(tx, a, owner, org)
}

func check(tx *op.Tx, a growth.Account, owner, org amount) *fault.Fault {
	f, metric := growth.WaitingJobs.CheckEach(tx, tx.Time(), a, owner.jobs, org.jobs), "waiting_jobs"
	if f == nil {
		f, metric = growth.WaitingBytes.CheckEach(tx, tx.Time(), a, owner.bytes, org.bytes), "waiting_bytes"
	}
	if f == nil {
		return nil
	}
	f.Code = fault.QuotaExceeded
	return f.With("metric", metric)
}

// Size estimates the number of rows that Flush writes.
func (t *Tally) Size() int { return 4 * len(t.changes) }

// Flush writes the changes.
func (t *Tally) Flush(tx *op.Tx) {
	for _, c := range t.changes {
		growth.WaitingJobs.Add(tx, c.Account, c.jobs)
		growth.WaitingBytes.Add(tx, c.Account, c.bytes)
	}
	*t = Tally{}
}
