package backup_test

import (
	"bytes"
	"compress/gzip"
	"flag"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/archive"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/backups"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/storage"
	depot "github.com/weir-store/weir/storage/backup"
)

var (
	auditDays = flag.Int("days", 13, "the simulated days of TestTheTrailStaysBounded; from 99 on, it keeps entries for 30 days instead of 5")
	auditJobs = flag.Int("jobs", 20, "its jobs in a day; one a second is 86400")
)

func (n *node) runJobs(count int, within time.Duration) {
	ctx := n.t.Context()
	for range count {
		must(job.Enqueue.Call(ctx, n.Admin(), job.EnqueueInput{Template: job.Template{Definition: job.Definition{Name: "tick", Queue: "q"}}}))
		l := must(job.Reserve.Call(ctx, n.Admin(), job.ReserveInput{Queue: "q"})).Jobs[0]
		must(job.Ack.Call(ctx, n.Admin(), job.AckInput{LeaseInput: job.LeaseInput{ID: l.ID, LeaseToken: l.LeaseToken}}))
		n.Clock.Advance(within / time.Duration(count))
	}
	for len(n.Due()) > 0 {
		n.RunDeadlines("")
	}
}

func (n *node) stateBytes() (size int) {
	n.ok(n.Engine.Dump(n.t.Context(), n.Published(), nil, func(v storage.Version) error {
		size += len(v.Key) + len(v.Value)
		return nil
	}))
	return size
}

func (n *node) exports() []string { return must(filepath.Glob(n.path("audit-*", "*"))) }

// verifyTrail verifies the exports and the rest in the store as one trail.
func (n *node) verifyTrail() {
	n.t.Helper()
	var all bytes.Buffer
	next := uint64(1)
	for _, name := range n.exports() {
		text := must(io.ReadAll(must(gzip.NewReader(bytes.NewReader(must(os.ReadFile(name)))))))
		all.Write(text)
		next = must(chain.Export{}.Verify(bytes.NewReader(text))).Last + 1
	}
	size := read(n, audit.Size)
	n.ok(archive.Export(n.t.Context(), n.Admin(), next, size, &all, nil))
	if r := must(chain.Export{}.Verify(&all)); !r.Valid || r.First != 1 || r.Checked != size {
		n.t.Errorf("the trail of %d entries: %+v", size, r)
	}
}

func TestTheTrailStaysBounded(t *testing.T) {
	t.Parallel()
	n := newNode(t, "")
	n.scheduler.AuditKeep = 30 * day
	// Only the hashes of the tree, the checkpoints and the ranges of exports accumulate. Jobs are kept for 90 days.
	steady, growing := 98, []string{"audit_tile", "audit_checkpoint", "audit_export"}
	if *auditDays <= steady {
		steady, growing, n.scheduler.AuditKeep = 8, append(growing, "job", "job_index"), 5*day
	}
	var settled, last *depot.Manifest
	var bytesAtSteady int
	for d := 1; d <= *auditDays; d++ {
		n.runJobs(*auditJobs, day)
		last = must(depot.Load(t.Context(), n.scheduler.Place, n.pass(time.Minute)))
		if d == steady {
			settled, bytesAtSteady = last, n.stateBytes()
		}
	}
	if h := n.health(backups.KeyringNotStored); h.LastError != "" {
		t.Error(h.LastError)
	}
	grown := map[string]int64{}
	for _, table := range last.State.Tables {
		if more := int64(table.Rows) - int64(settled.Rows(table.Space)); more > int64(settled.Rows(table.Space))/20 {
			grown[table.Space] = more
		}
	}
	t.Logf("from day %d on, %d entries were written; the trail has %d, then %d; the state has %d bytes, then %d; tables grew by %v",
		steady, last.Sequence-settled.Sequence, settled.Rows("audit"), last.Rows("audit"), bytesAtSteady, n.stateBytes(), grown)
	for name := range grown {
		if !slices.Contains(growing, name) {
			t.Errorf("%s grew by %d rows", name, grown[name])
		}
	}
	n.verifyTrail()
}

func TestEntriesThatMustStay(t *testing.T) {
	t.Parallel()
	n := newNode(t, "")
	n.scheduler.AuditKeep = time.Hour
	stays := func(why string, days time.Duration) {
		t.Helper()
		n.pass(days * day)
		if read(n, audit.Pruned) != 0 {
			t.Fatalf("entries were pruned despite %s", why)
		}
	}
	n.runJobs(100, time.Hour)
	n.Call(n.Admin(), "audit.set_retention", in{"prune_after_days": 0})
	stays("a policy that keeps all", 1)
	n.Call(n.Admin(), "audit.set_retention", in{"prune_after_days": 2})
	stays("a longer policy", 0)
	n.Call(n.Admin(), "hold.place", in{"name": "all"})
	stays("a hold", 2)
	if len(n.exports()) != 1 || n.health(backups.KeyringNotStored).LastError != "" {
		t.Fatalf("a hold leaves the exports %v", n.exports())
	}
	n.Call(n.Admin(), "hold.release", in{"name": "all"})
	export := must(filepath.Rel(n.path(), n.exports()[0]))
	n.damage(export)
	stays("a damaged export", 1)
	if n.health(backups.KeyringNotStored).LastError == "" {
		t.Error("the health does not name the damaged export")
	}
	n.ok(os.Remove(n.path(export)))
	n.pass(day)
	if read(n, audit.Pruned) == 0 {
		t.Error("no entry was pruned")
	}
	n.verifyTrail()
}
