package backup

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"path"
	"time"

	"github.com/klauspost/compress/zstd"
	"golang.org/x/sync/errgroup"

	"github.com/weir-store/weir/internal/failpoint"
)

// FileSize is the default number of bytes of the stream per file.
const FileSize = 32 << 20

// inFlight is the number of files that are compressed and uploaded concurrently.
const inFlight = 2

// Creation stores a stream as a backup.
type Creation struct {
	Depot Depot
	// Base is the backup to which an incremental stream applies; nil for a full backup.
	Base *Manifest
	// FileSize is the number of bytes of the stream per file; 0 means the default.
	FileSize int
	// Now returns the current time.
	Now func() time.Time
	// Progress is called with the number of bytes read so far. Optional.
	Progress func(raw int64)
	// Chunks provides the chunks of files; nil leaves them out.
	Chunks ChunkSource
	// Holders names the files that need chunks which the node cannot read. Optional.
	Holders ChunkSource
	// Scheduled backups always get an index, so that they expire even if they are unfinished. Their files are
	// deleted if the state cannot be stored.
	Scheduled bool
	// Keyring is set by Run if the stream has one, and the backup is scheduled or sealed. It is in the depot then, beside the earlier ones.
	Keyring *Keyring
	read    int64
}

func (c *Creation) progress(n int) {
	c.read += int64(n)
	if c.Progress != nil {
		c.Progress(c.read)
	}
}

var (
	pointFile     = failpoint.New("backup.file")
	pointManifest = failpoint.New("backup.manifest")
	pointDone     = failpoint.New("backup.done")
)

// Run reads a stream to its end and stores it. The manifest is written last, so an unfinished
// backup has none and does not affect others. If only chunks are missing, Run finishes the backup and returns it with ErrChunks.
func (c *Creation) Run(ctx context.Context, stream io.Reader) (_ *Manifest, err error) {
	in := bufio.NewReaderSize(stream, buffer)
	if c.Keyring, err = readKeyring(in); err != nil {
		return nil, err
	}
	chunks, err := readParts(in)
	if err != nil {
		return nil, err
	}
	m, err := c.storeState(ctx, in, chunks)
	if err != nil {
		return nil, err
	}
	var incomplete error
	if len(chunks) > 0 {
		m.Chunks, incomplete = c.copyChunks(ctx, chunks)
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
	}
	if !c.Scheduled && !m.Sealed() { // such backups have never had a keyring beside them
		c.Keyring = nil
	}
	if c.Keyring != nil {
		if err := c.Keyring.Store(ctx, c.Depot); err != nil {
			return nil, err
		}
	}
	text, err := m.seal()
	if err != nil {
		return nil, err
	}
	if err := pointManifest.Hit(); err != nil {
		return nil, err
	}
	if err := c.Depot.Put(ctx, path.Join(m.ID, ManifestName), text); err != nil {
		return nil, err
	}
	return m, cmp.Or(pointDone.Hit(), incomplete)
}

// storeState stores the files of a stream, and returns their manifest.
func (c *Creation) storeState(ctx context.Context, stream io.Reader, chunks ChunkSet) (_ *Manifest, err error) {
	c.FileSize = cmp.Or(c.FileSize, FileSize)
	group, until := errgroup.WithContext(ctx) // canceled after the last file, before the manifest
	group.SetLimit(inFlight)
	w := &fileWriter{creation: c, ctx: until, group: group}
	defer func() {
		_ = group.Wait() // finish or uploadError returns its error
		if err != nil && c.Scheduled && w.id != "" {
			_ = deleteState(ctx, c.Depot, w.id) // otherwise they expire
		}
	}()
	r, err := NewReader(io.TeeReader(stream, w))
	if err != nil {
		return nil, w.uploadError(err)
	}
	if err := c.checkBase(&r.Header); err != nil {
		return nil, err
	}
	var random [3]byte
	_, _ = rand.Read(random[:]) // never fails: see crypto/rand
	now := c.Now().UTC()
	m := &Manifest{
		FormatVersion: manifestFormat, ID: newID(now, r.Header.Revision, random),
		CreatedAt: now.Format(time.RFC3339), Header: r.Header, Files: []File{},
	}
	if c.Base != nil {
		m.Base = &Base{c.Base.ID, c.Base.Digest}
	}
	if c.Scheduled || len(chunks) > 0 || c.Keyring != nil {
		if err := putIndex(ctx, c.Depot, m, chunks, c.Keyring != nil); err != nil {
			return nil, err
		}
	}
	w.id = m.ID
	if err := r.Drain(); err != nil {
		return nil, w.uploadError(err)
	}
	if m.Files, err = w.finish(); err != nil {
		return nil, err
	}
	m.State = r.State
	return m, nil
}

// ErrBase is the error for changes that do not apply to the base. A full backup does not have that problem.
var ErrBase = errors.New("make a full backup")

// checkBase returns ErrBase if the changes do not apply to the base.
func (c *Creation) checkBase(h *Header) error {
	switch b := c.Base; {
	case b == nil && h.Since != 0:
		return fmt.Errorf("backup: the stream is incremental but no base is given; %w", ErrBase)
	case b == nil:
		return nil
	case b.ClusterID != h.ClusterID || b.Incarnation != h.Incarnation:
		return fmt.Errorf("backup: %s belongs to cluster %s, incarnation %d, but this is cluster %s, incarnation %d; %w",
			b.ID, b.ClusterID, b.Incarnation, h.ClusterID, h.Incarnation, ErrBase)
	case b.Revision != h.Since:
		return fmt.Errorf("backup: %s is at revision %d, but the changes begin after revision %d; %w", b.ID, b.Revision, h.Since, ErrBase)
	case b.Head != h.SinceHead:
		return fmt.Errorf("backup: the state in %s at revision %d differs from the cluster's, which was recovered without its newest changes; %w",
			b.ID, b.Revision, ErrBase)
	}
	return nil
}

// fileWriter splits a stream into files and stores them while it reads on.
type fileWriter struct {
	creation *Creation
	ctx      context.Context
	group    *errgroup.Group
	id       string
	part     bytes.Buffer
	files    []*File
}

// Write implements io.Writer. It buffers the stream until the id is known.
func (w *fileWriter) Write(b []byte) (int, error) {
	w.part.Write(b)
	for w.id != "" && w.part.Len() >= w.creation.FileSize {
		w.cut()
	}
	w.creation.progress(len(b))
	return len(b), w.ctx.Err()
}

// cut stores the next part as a file.
func (w *fileWriter) cut() {
	content := bytes.Clone(w.part.Next(w.creation.FileSize))
	f := &File{Name: fmt.Sprintf("%06d.zst", len(w.files)+1), Raw: int64(len(content))}
	w.files = append(w.files, f)
	w.group.Go(func() error {
		packed, err := pack(content)
		if err != nil {
			return err
		}
		sum := sha256.Sum256(packed)
		f.Bytes, f.SHA256 = int64(len(packed)), hex.EncodeToString(sum[:])
		if err := pointFile.Hit(); err != nil {
			return err
		}
		return w.creation.Depot.Put(w.ctx, path.Join(w.id, f.Name), packed)
	})
}

func pack(content []byte) ([]byte, error) {
	e, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1))
	if err != nil {
		return nil, fmt.Errorf("backup: compress: %w", err)
	}
	return e.EncodeAll(content, make([]byte, 0, len(content)/2)), e.Close()
}

// finish stores the rest and waits for all files.
func (w *fileWriter) finish() ([]File, error) {
	for w.part.Len() > 0 {
		w.cut()
	}
	if err := w.group.Wait(); err != nil {
		return nil, err
	}
	files := make([]File, len(w.files))
	for i, f := range w.files {
		files[i] = *f
	}
	return files, nil
}

// uploadError returns the error of a failed upload if there is one, otherwise err.
func (w *fileWriter) uploadError(err error) error {
	if failed := w.group.Wait(); failed != nil {
		return failed
	}
	return err
}
