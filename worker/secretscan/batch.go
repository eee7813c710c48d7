package secretscan

import (
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/fingerprint"
	"github.com/weir-store/weir/core/secrets/leak"
	"github.com/weir-store/weir/core/urn"
)

const (
	// batchWork bounds one batch. An audit entry and a match count 1, and an object 4 and one more for each KiB.
	batchWork  = 8192
	objectWork = 4
	// maxPointer bounds the size of a report. Longer pointers are replaced by the pointer of the whole content.
	maxPointer = 512
)

// batch is the part of a search that reads one state.
type batch struct {
	view    *op.View
	scanner fingerprint.Scanner
	work    int
	found   []leak.Found
	// owners has the owner of each secret that was found.
	owners map[urn.ID]urn.ID
	// progress is committed with the last findings; nil if it is not worth a log entry.
	progress *leak.ReportInput
}

func newBatch(v *op.View) *batch {
	return &batch{view: v, scanner: op.UseIn[fingerprint.Scanner](v), owners: map[urn.ID]urn.ID{}}
}

func (b *batch) full() bool { return b.work >= batchWork }

// as returns the state as a principal sees it, without its cluster permissions.
func (b *batch) as(principal urn.ID) *op.View {
	v := *b.view
	v.Caller = op.Caller{ID: principal}
	return &v
}

// search adds a finding for each wanted secret in the content of an object, unless the pair has one.
func (b *batch) search(object urn.ID, version uint64, content op.JSON, wanted func(s *secrets.Row, r *fingerprint.Row) bool) {
	b.work += objectWork + len(content)>>10
	data, f := canon.Parse(content)
	if f != nil {
		return // the content is erased
	}
	var numbers []uint64
	leak.Locate(data, func(text string) bool {
		numbers = append(numbers, b.scanner.Search(text)...)
		return false
	})
	slices.Sort(numbers)
	for _, number := range slices.Compact(numbers) {
		b.work++
		if s, r, ok := leak.Watched(b.view, number); ok && !leak.Reported(b.view, s.ID, object) && wanted(s, r) {
			b.owners[s.ID] = s.OwnerID
			b.found = append(b.found, leak.Found{SecretID: s.ID, Version: r.Version, ObjectID: object, ObjectVersion: version, Pointer: b.pointer(object, data, number)})
		}
	}
}

// pointer returns the place of a value, as far as the names on the way contain no secret and the batch has work left. Only the
// secrets that can be found in the object count; otherwise the pointer would confirm a guess about any other.
func (b *batch) pointer(object urn.ID, data canon.Value, number uint64) string {
	if b.work > 2*batchWork {
		return "/data"
	}
	pointer, _ := leak.Locate(data, func(text string) bool {
		b.work += 1 + len(text)>>10
		return slices.Contains(b.scanner.Search(text), number)
	})
	h, _ := objects.Find(b.view, object)
	if len(pointer) > maxPointer || len(leak.Tokens(pointer)) > 0 || slices.ContainsFunc(b.scanner.Search(pointer), func(n uint64) bool {
		s, r, ok := leak.Watched(b.view, n)
		return !feature.ScopedLeakScan.Enabled(b.view) || (ok && leak.MayFind(b.view, s, r.Version, h))
	}) {
		pointer = ""
	}
	return "/data" + pointer
}

// reports returns the inputs that commit the batch, in order.
func (b *batch) reports() (all []leak.ReportInput) {
	for found := range slices.Chunk(b.found, leak.MaxReported) {
		all = append(all, leak.ReportInput{Found: found})
	}
	if b.progress == nil {
		return all
	}
	last := *b.progress
	if n := len(all); n > 0 {
		all, last.Found = all[:n-1], all[n-1].Found
	}
	return append(all, last)
}

// cause returns the owner of all secrets in the findings of a report; empty if there are several.
func (b *batch) cause(in leak.ReportInput) urn.ID {
	return op.SoleCause(in.Found, func(f leak.Found) urn.ID { return b.owners[f.SecretID] })
}
