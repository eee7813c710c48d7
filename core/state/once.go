package state

import (
	"slices"

	"github.com/weir-store/weir/storage/key"
)

// OncePerCommand returns answer(v). A command computes it once for each question, and again after it has written a row that answer
// has read, so the charges of answer count that often. The result must depend only on the question and the rows. It is shared and
// must not be modified. Calls can be nested.
//
// Results never outlive their command. Still, adding or removing a call changes the work of commands, and so does a change of the
// keys that answer reads. Both need a new feature level.
func OncePerCommand[Q comparable, A any](v View, question Q, answer func(v View) A) A {
	tx := v.command()
	if tx == nil {
		return answer(v)
	}
	c, asked := &tx.batch.cache, any(questionAt[Q]{question, v.Revision()})
	r := c.results[asked]
	if r == nil || r.outdated {
		outer := c.computing
		r = c.begin(asked)
		r.value = answer(v)
		c.computing = outer
	}
	r.users = withResult(r.users, c.computing)
	return r.value.(A) // each question type has one answer type
}

// MarkBulk declares that the rest of the command makes similar access decisions for many records, so that caching their
// parts pays. That changes its work, so a released command must not call it.
func (tx *Tx) MarkBulk() { tx.batch.cache.isBulk = true }

// IsBulk reports whether the command that reads the view has called MarkBulk.
func IsBulk(v View) bool {
	tx := v.command()
	return tx != nil && tx.batch.cache.isBulk
}

// InCommand reports whether a command reads the view.
func InCommand(v View) bool { return v.command() != nil }

// questionAt is a question about the transaction or an earlier revision.
type questionAt[Q comparable] struct {
	question Q
	revision uint64
}

// commandCache has the results of OncePerCommand for the current command.
type commandCache struct {
	results map[any]*cachedResult
	// spaces are the key spaces that results have read. Most commands write none of them, so reads wait in unindexed, with their
	// prefixes in a row, until one does.
	spaces    []uint16
	unindexed []cachedRead
	prefixes  []byte
	// readers has, for a prefix, the results that have read keys with it. lengths has the lengths of these prefixes by key space.
	readers map[string][]*cachedResult
	lengths map[uint16][]int
	// computing is the innermost result whose function is running.
	computing *cachedResult
	isBulk    bool
}

type cachedResult struct {
	value    any
	outdated bool
	// users are the results that were computed from this one.
	users []*cachedResult
}

// cachedRead is a read of a result, with the length of its prefix.
type cachedRead struct {
	result *cachedResult
	space  uint16
	length int
}

func (c *commandCache) reset() {
	c.spaces, c.unindexed, c.prefixes = c.spaces[:0], c.unindexed[:0], c.prefixes[:0]
	clear(c.results)
	clear(c.readers)
	clear(c.lengths)
	c.computing = nil
	c.isBulk = false
}

// begin returns the empty result for a question, to which the following reads are attributed.
func (c *commandCache) begin(question any) *cachedResult {
	if c.results == nil {
		c.results = map[any]*cachedResult{}
	}
	c.computing = &cachedResult{}
	c.results[question] = c.computing
	return c.computing
}

// withResult appends a result, unless it is nil or already the last one.
func withResult(results []*cachedResult, r *cachedResult) []*cachedResult {
	if r == nil || len(results) > 0 && results[len(results)-1] == r {
		return results
	}
	return append(results, r)
}

// maxUnindexed bounds the memory for repeated reads, which the index stores once.
const maxUnindexed = 1024

// trackRead records that the result that is being computed depends on all keys that share their first n bytes with k.
func (c *commandCache) trackRead(k []byte, n int) {
	if c.computing == nil {
		return
	}
	space := key.SpaceID(k)
	if !slices.Contains(c.spaces, space) {
		c.spaces = append(c.spaces, space)
	}
	c.unindexed, c.prefixes = append(c.unindexed, cachedRead{c.computing, space, n}), append(c.prefixes, k[:n]...)
	if len(c.unindexed) == maxUnindexed {
		c.index()
	}
}

// index moves the unindexed reads to readers.
func (c *commandCache) index() {
	if c.readers == nil {
		c.readers, c.lengths = map[string][]*cachedResult{}, map[uint16][]int{}
	}
	rest := c.prefixes
	for _, read := range c.unindexed {
		if !slices.Contains(c.lengths[read.space], read.length) {
			c.lengths[read.space] = append(c.lengths[read.space], read.length)
		}
		prefix := string(rest[:read.length])
		c.readers[prefix], rest = withResult(c.readers[prefix], read.result), rest[read.length:]
	}
	c.unindexed, c.prefixes = c.unindexed[:0], c.prefixes[:0]
}

// trackScan is trackRead for a range.
func (c *commandCache) trackScan(start, end []byte) {
	n := 0
	for n < min(len(start), len(end)) && start[n] == end[n] {
		n++
	}
	c.trackRead(start, n)
}

// invalidate marks the results that depend on a key as outdated.
func (c *commandCache) invalidate(k string) {
	space := key.SpaceID(k)
	if !slices.Contains(c.spaces, space) {
		return
	}
	c.index()
	for _, n := range c.lengths[space] {
		if n <= len(k) {
			markOutdated(c.readers[k[:n]])
			delete(c.readers, k[:n])
		}
	}
}

func markOutdated(results []*cachedResult) {
	for _, r := range results {
		if !r.outdated {
			r.outdated = true
			markOutdated(r.users)
		}
	}
}
