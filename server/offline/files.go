package offline

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync"

	"github.com/weir-store/weir/cluster/disk"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/bytesize"
	"github.com/weir-store/weir/server/backupsource"
	"github.com/weir-store/weir/storage/backup"
	"github.com/weir-store/weir/storage/blobfs"
)

// ErrPrefixInUse is the error for a restore into a prefix that has objects.
var ErrPrefixInUse = errors.New("the prefix is not empty")

// maxNamed is the number of damaged chunks that a report names.
const maxNamed = 20

// ChunkReport is the result of reading the chunks that a restored state refers to.
type ChunkReport struct {
	Intact int64 `json:"intact"`
	// Absent counts the chunks that are missing or damaged, or were not read. Damage names the first of them.
	Absent int64    `json:"absent"`
	Damage []string `json:"-"`
	// LostFiles are the files and other records that need the absent chunks.
	LostFiles []urn.ID `json:"lost_files,omitempty"`
}

// Files returns the number of chunks that the state refers to, and their plain size.
func (u *Unpacked) Files(ctx context.Context) (chunks, size int64, err error) {
	err = u.view(ctx, func(v state.View) error {
		for p := range blob.PartsAfter(v, 0) {
			chunks, size = chunks+int64(blobfs.Part{Size: p.Size}.Chunks()), size+p.Size
		}
		return nil
	})
	return chunks, size, err
}

// ReadChunks verifies the chunks that the state refers to, and copies the intact ones to a store unless that is nil. It calls progress
// as Unpack does.
func (u *Unpacked) ReadChunks(ctx context.Context, from backup.Depot, to blobfs.Store, progress func(bytes int64)) (*ChunkReport, error) {
	report := &ChunkReport{}
	var mu sync.Mutex // guards Intact and progress
	found := func(id blobfs.ChunkID, chunk []byte) error {
		if to != nil {
			if err := to.Put(ctx, id, chunk); err != nil {
				return fmt.Errorf("write the chunks of files: %w", err)
			}
		}
		mu.Lock()
		defer mu.Unlock()
		report.Intact++
		if progress != nil {
			progress(int64(len(chunk)))
		}
		return nil
	}
	absent := backup.ChunkSet{}
	damaged := func(id blobfs.ChunkID, d *backup.Damage) {
		absent.Add(id)
		report.Absent++
		if report.Absent <= maxNamed {
			report.Damage = append(report.Damage, d.Error())
		}
	}
	return report, u.view(ctx, func(v state.View) error {
		err := backup.ReadChunks(ctx, from, backup.ChunksOf(backupsource.Parts(v)), found, damaged)
		if err == nil && len(absent) > 0 && !u.Manifest.WithoutFiles() {
			report.LostFiles = backupsource.Holders(v, absent)
		}
		return err
	})
}

// checkBucket returns an error unless the bucket for files, if there is one, is reachable and has nothing below its prefix.
func (r *Restoration) checkBucket(ctx context.Context) error {
	if r.Bucket == nil {
		return nil
	}
	empty, err := r.Bucket.Empty(ctx)
	if err == nil && !empty {
		return fmt.Errorf("%s: %w", r.Bucket, ErrPrefixInUse)
	}
	return err
}

// store returns the backend of the restored cluster.
func (r *Restoration) store(clusterID string) blobfs.Store {
	if r.Bucket == nil {
		return blobfs.NewDir(filepath.Join(r.Data, blobfs.DirName))
	}
	return r.Bucket.Chunks(func() (string, uint64, error) { return clusterID, r.incarnation, nil })
}

// newBackend returns the backend that the restored state must record; empty if it has never had a file.
func (r *Restoration) newBackend(u *Unpacked, clusterID string) (name string, err error) {
	err = u.view(context.Background(), func(v state.View) error {
		if blob.Backend(v) != "" {
			name = r.store(clusterID).Name()
		}
		return nil
	})
	return name, err
}

// restoreFiles copies the chunks to the new backend. Absent chunks do not fail it, because the other data is needed all the same.
func (r *Restoration) restoreFiles(ctx context.Context, u *Unpacked, out *Restored) error {
	chunks, size, err := u.Files(ctx)
	if err != nil || chunks == 0 {
		return err
	}
	report := &ChunkReport{Absent: chunks}
	if !r.WithoutFiles {
		if free, known := r.freeForFiles(); known && !u.Manifest.WithoutFiles() && size > free {
			return fmt.Errorf("the files need %s, but %s has room for %s; use a larger disk, --files or --without-files", bytesize.Format(size), r.Data, bytesize.Format(free))
		}
		if report, err = u.ReadChunks(ctx, r.Chain.Depot, r.store(out.ClusterID), r.Progress); err != nil {
			return err
		}
	}
	out.Files, out.Chunks = r.store(out.ClusterID).Name(), report.Intact
	out.AbsentChunks, out.LostFiles = report.Absent, report.LostFiles
	return nil
}

// freeForFiles returns the free bytes of the local backend, whose folder may be a mount point.
func (r *Restoration) freeForFiles() (free int64, known bool) {
	for _, dir := range []string{filepath.Join(r.Data, blobfs.DirName), r.Data} {
		if g := disk.Watch(dir, disk.Limits{}); r.Bucket == nil && g.Measure() == nil {
			return g.Space().Free, true
		}
	}
	return 0, false
}

// maxListed is the number of IDs in a message.
const maxListed = 100

// ListIDs returns IDs for a message.
func ListIDs(ids []urn.ID) string {
	text := strings.Join(slicesx.Map(ids[:min(len(ids), maxListed)], func(id urn.ID) string { return string(id) }), ", ")
	if len(ids) > maxListed {
		text += fmt.Sprintf(" and %d more, which --output json lists", len(ids)-maxListed)
	}
	return text
}
