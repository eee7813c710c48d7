package backup

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"path"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/archive"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/server/backupsource"
)

const (
	// fileEntries limits an export, which is compressed in memory.
	fileEntries = 50_000
	// exportName has the first and the last entry, so that names sort in the order of the trail.
	exportName = "%016d-%016d.ndjson.gz"
)

// archiveAudit moves the audit entries that are older than AuditKeep, and than the retention policy, to the place.
func (s *Scheduler) archiveAudit(ctx context.Context) error {
	if s.AuditKeep == 0 {
		return nil
	}
	var total audit.PruneResult
	last, folder := uint64(0), ""
	err := s.Store.Look(func(v state.View) error {
		n := backupsource.NameOf(v)
		folder = fmt.Sprintf("audit-%s-%d-%s", n.ClusterID, n.Incarnation, n.Branch)
		total.Base, last = audit.Pruned(v), audit.Expired(v, state.Time(s.Store.Now().UnixMicro()), s.AuditKeep)
		return nil
	})
	if err != nil || last <= total.Base {
		return err
	}
	var files [][2]uint64
	err = s.Place.Walk(ctx, folder, func(name string) {
		var from, to uint64
		if _, err := fmt.Sscanf(path.Base(name), "%d-%d", &from, &to); err == nil && name == path.Join(folder, fmt.Sprintf(exportName, from, to)) {
			files = append(files, [2]uint64{from, to})
		}
	})
	for next := total.Base + 1; next <= last && err == nil; {
		from, to, exists := next, min(last, next+fileEntries-1), false
		for _, f := range files { // left by an interruption, or with entries that had to stay
			if f[0] <= next && next <= f[1] {
				from, to, exists = f[0], f[1], true
			}
		}
		name := path.Join(folder, fmt.Sprintf(exportName, from, to))
		if !exists {
			err = s.export(ctx, name, from, to)
		}
		next = to + 1
		if err == nil && to <= last {
			err = s.prune(ctx, name, from, to, &total)
		}
	}
	if total.Removed > 0 {
		s.Log.Info("moved audit entries to the place of backups", "entries", total.Removed, "folder", folder)
	}
	if total.Stopped == "hold" || total.Stopped == "consumer" {
		return nil
	}
	return err
}

func (s *Scheduler) export(ctx context.Context, name string, from, to uint64) error {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	if err := errors.Join(archive.Export(ctx, s.Self, from, to, w, nil), w.Close()); err != nil {
		return err
	}
	return s.Place.Put(ctx, name, b.Bytes())
}

// prune reads an export back from the place, and removes its entries from the store if it verifies.
func (s *Scheduler) prune(ctx context.Context, name string, from, to uint64, total *audit.PruneResult) error {
	file, err := s.Place.Get(ctx, name)
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }() // it was only read
	var report chain.Report
	text, err := gzip.NewReader(file)
	if err == nil {
		report, err = chain.Export{To: to}.Verify(text)
	}
	if err != nil || !report.Valid || report.Picked > 0 || report.First != from || report.Last != to {
		return errors.Join(fmt.Errorf("%s does not verify, so its audit entries stay in the store; move it away if it is damaged", name), err)
	}
	return archive.Prune(ctx, s.Self, audit.PruneInput{To: to, Head: report.Head}, total, func() {})
}
