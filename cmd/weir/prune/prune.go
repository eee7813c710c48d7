package prune

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/trail"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/archive"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/internal/atomicfile"
)

// result is the sum of all calls, and the file that contains the removed entries.
type result struct {
	audit.PruneResult
	Export string `json:"export,omitempty"`
}

// pruner exports, verifies and removes the entries after result.Base and up to last.
type pruner struct {
	runner op.Runner
	file   string
	last   uint64
	// head is the hash of entry last in the file. The store compares it with its own, and it covers all entries before.
	head   string
	result result

	log    io.Writer
	logged time.Time
}

// progressInterval is the time between two lines of progress.
const progressInterval = 2 * time.Second

func (p *pruner) printf(format string, args ...any) {
	p.logged = time.Now()
	_, _ = fmt.Fprintf(p.log, format+"\n", args...) // progress is optional
}

func (p *pruner) progress(verb string, sequence uint64) {
	if time.Since(p.logged) >= progressInterval {
		p.printf("%s up to entry %d of %d", verb, sequence, p.last)
	}
}

// plan selects the entries. An age counts from the cluster's clock, which also dates the entries.
func (p *pruner) plan(ctx context.Context, text string) error {
	policy, err := audit.GetRetention.Call(ctx, p.runner, audit.GetRetentionInput{})
	if err != nil {
		return &failure.CallError{Err: err}
	}
	oldest, _, err := p.entry(ctx, "sequence", time.Time{})
	if err != nil {
		return err
	}
	_, now, err := p.entry(ctx, "-sequence", time.Time{}) // the previous request left an entry
	if err != nil {
		return err
	}
	before, err := parseBefore(text, now)
	if err != nil {
		return err
	}
	last, at, err := p.entry(ctx, "-sequence", before)
	if err != nil {
		return err
	}
	p.result.Base, p.last = max(oldest, 1)-1, last
	const setPolicy = "weir audit set-retention --prune-after-days DAYS"
	switch days := int(policy.PruneAfterDays); {
	case last == 0:
		p.printf("no entry is older than %s; nothing was exported or removed", before.Format(time.RFC3339))
		if days == 0 {
			p.printf("warning: pruning will need a retention policy: %s", setPolicy)
		}
	case days == 0:
		return fault.New(fault.PreconditionFailed, "no retention policy allows removing entries; set one: %s", setPolicy)
	case at.After(now.AddDate(0, 0, -days)):
		return fault.New(fault.PreconditionFailed, "the retention policy keeps newer entries; use --before %dd, or change it: %s", days, setPolicy)
	}
	return nil
}

// entry returns the first entry in an order, of those before a time unless that is zero. The sequence is 0 if there is none.
func (p *pruner) entry(ctx context.Context, order string, before time.Time) (sequence uint64, at time.Time, err error) {
	in := audit.EntriesInput{Order: order, Paging: op.Paging{Limit: 1}}
	if !before.IsZero() {
		in.Until = state.Time(max(before.UnixMicro()-1, 1))
	}
	page, err := audit.Entries.Call(ctx, p.runner, in)
	if err != nil {
		return 0, at, &failure.CallError{Err: err}
	}
	if len(page.Items) == 0 {
		return 0, at, nil
	}
	at, err = time.Parse(time.RFC3339Nano, page.Items[0].Timestamp)
	return page.Items[0].Sequence, at, err
}

// archive exports the entries unless the file exists, and verifies it in both cases.
func (p *pruner) archive(ctx context.Context) error {
	switch info, err := os.Stat(p.file); {
	case errors.Is(err, fs.ErrNotExist):
		p.printf("exporting the entries %d to %d to %s", p.result.Base+1, p.last, p.file)
		err := trail.WriteNew("--export", p.file, func(w io.Writer) error {
			return archive.Export(ctx, p.runner, p.result.Base+1, p.last, w, func(n uint64) { p.progress("exported", n) })
		})
		if err != nil {
			return err
		}
	case err != nil || !info.Mode().IsRegular():
		return p.unusable("is not a regular file")
	default:
		p.printf("%s exists; continuing with the entries in it", p.file)
	}
	p.result.Export = p.file
	return p.verify()
}

func (p *pruner) unusable(format string, args ...any) error {
	return &failure.UsageError{Key: "--export", Problem: p.file + " " + fmt.Sprintf(format, args...), Fix: "nothing was removed; name a new file"}
}

// verify syncs and reads the file, and limits the entries to remove to those in it.
func (p *pruner) verify() (err error) {
	f, err := os.Open(p.file)
	if err != nil {
		return p.unusable("can't be read: %v", err)
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	if err := errors.Join(f.Sync(), atomicfile.SyncDir(filepath.Dir(p.file))); err != nil { // an interrupted run may not have
		return err
	}
	var sequence uint64
	report, err := trail.Verify("--export", f, chain.Export{
		OnSegment: func(g *chain.Segment) { sequence = g.From - 1 },
		OnEntry: func(entry []byte) {
			sequence++
			if sequence == p.last {
				p.head = chain.Hex(chain.Hash(entry))
			}
		},
		Progress: func(n uint64) { p.progress("verified", n) },
	})
	switch next := p.result.Base + 1; {
	case report.Reason == chain.Format:
		return p.unusable("is not an export of the audit trail")
	case err != nil:
		return err
	case report.Verdict == chain.Broken:
		return p.unusable("is incomplete or damaged at entry %d", report.BrokenAt)
	case !report.Valid || report.Picked > 0:
		return p.unusable("is empty, or was exported with a filter")
	case report.First > next || report.Last < next:
		return p.unusable("contains the entries %d to %d, but the trail now begins with %d", report.First, report.Last, next)
	case report.Last < p.last:
		p.printf("warning: the entries %d to %d are not in the file and stay; prune them with a new file", report.Last+1, p.last)
		p.last, p.head = report.Last, report.Head
	}
	p.printf("verified the entries %d to %d in %s", report.First, report.Last, p.file)
	return nil
}

// remove prunes the verified entries.
func (p *pruner) remove(ctx context.Context) error {
	r := &p.result
	err := archive.Prune(ctx, p.runner, audit.PruneInput{To: p.last, Head: p.head}, &r.PruneResult, func() { p.progress("pruned", r.Base) })
	if fault.Is(err, fault.TraceIntegrity) {
		return p.unusable("contains the entries of another trail")
	}
	if err != nil {
		return &failure.CallError{Err: err, Hint: "repeat the command with the same --export to continue"}
	}
	p.printf("pruned %d entries; the trail now begins with entry %d", r.Removed, r.Base+1)
	if r.Base < p.last {
		p.printf("the entries %d to %d stay until a later run, because newer entries depend on them", r.Base+1, p.last)
	}
	return nil
}
