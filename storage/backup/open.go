package backup

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"path"

	"github.com/klauspost/compress/zstd"
)

// Check reads every file of a chain and returns the damaged ones. progress, if not nil, is
// called with the number of bytes read. The error is one of the depot.
func (c *Chain) Check(ctx context.Context, progress func(bytes int64)) (found []*Damage, err error) {
	read := int64(0)
	for _, m := range c.Manifests {
		for i := range m.Files {
			err := checkFile(ctx, c.Depot, m, &m.Files[i])
			var damage *Damage
			switch {
			case errors.As(err, &damage):
				found = append(found, damage)
			case err != nil:
				return found, err
			}
			read += m.Files[i].Bytes
			if progress != nil {
				progress(read)
			}
		}
	}
	return found, nil
}

// fetch reads one file. The error is a *Damage if its content is wrong.
func fetch(ctx context.Context, d Depot, m *Manifest, f *File) ([]byte, error) {
	name := path.Join(m.ID, f.Name)
	content, err := get(ctx, d, name, max(f.Bytes, 0))
	size := int64(len(content))
	if _, larger := errors.AsType[*Damage](err); larger {
		size, err = f.Bytes+1, nil
	}
	if err := f.checkSize(name, size, err); err != nil {
		return nil, err
	}

	sum := sha256.Sum256(content)
	if err := f.checkSum(name, sum[:]); err != nil {
		return nil, err
	}
	return content, nil
}

// checkFile is fetch without keeping the content.
func checkFile(ctx context.Context, d Depot, m *Manifest, f *File) error {
	name := path.Join(m.ID, f.Name)
	hash := sha256.New()
	size, err := copyFile(ctx, hash, d, name, max(f.Bytes, 0)+1)
	if err := f.checkSize(name, size, err); err != nil {
		return err
	}
	return f.checkSum(name, hash.Sum(nil))
}

// copyFile copies up to limit bytes of a file.
func copyFile(ctx context.Context, to io.Writer, d Depot, name string, limit int64) (size int64, err error) {
	in, err := d.Get(ctx, name)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, in.Close()) }()

	size, err = io.Copy(to, io.LimitReader(in, limit))
	if err != nil {
		return 0, fmt.Errorf("backup: read %s: %w", name, err)
	}
	return size, nil
}

// checkSum returns a *Damage unless the file has this SHA-256.
func (f *File) checkSum(name string, sum []byte) error {
	if got := hex.EncodeToString(sum); got != f.SHA256 {
		return &Damage{name, "is damaged: its SHA-256 is " + got + " instead of " + f.SHA256}
	}
	return nil
}

// parts reads the stream of one backup, file by file. It keeps only a window of a file in
// memory, and reads and verifies the file again for the next one.
type parts struct {
	ctx      context.Context
	chain    *Chain
	manifest *Manifest
	window   int64
	next     int   // the file that current belongs to
	from     int64 // the offset of the next window
	current  bytes.Reader
	progress func(bytes int64)
}

// Read implements io.Reader.
func (p *parts) Read(b []byte) (int, error) {
	for p.current.Len() == 0 {
		if p.next == len(p.manifest.Files) {
			return 0, io.EOF
		}
		if err := p.open(&p.manifest.Files[p.next]); err != nil {
			return 0, err
		}
	}
	return p.current.Read(b)
}

// open loads the next window of a file.
func (p *parts) open(f *File) error {
	content, err := fetch(p.ctx, p.chain.Depot, p.manifest, f)
	if err != nil {
		return err
	}
	raw, err := unpack(content, f.Raw)
	if err != nil || int64(len(raw)) != f.Raw {
		return &Damage{path.Join(p.manifest.ID, f.Name), "cannot be decompressed"}
	}
	if p.from == 0 && p.progress != nil {
		p.progress(f.Bytes)
	}
	to := min(p.from+p.window, f.Raw)
	if to-p.from < f.Raw {
		p.current.Reset(bytes.Clone(raw[p.from:to])) // releases the rest
	} else {
		p.current.Reset(raw)
	}
	p.from = to
	if to == f.Raw {
		p.next, p.from = p.next+1, 0
	}
	return nil
}

// leastWindow is more than the window of any file.
const leastWindow = 8 << 20

// unpack returns the uncompressed content of a file, which must not be much larger than the
// manifest states.
func unpack(content []byte, size int64) ([]byte, error) {
	d, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(uint64(max(size, leastWindow))))
	if err != nil {
		return nil, fmt.Errorf("backup: unpack: %w", err)
	}
	defer d.Close()
	return d.DecodeAll(content, nil)
}

// Restored reads the state that a chain of backups leads to.
type Restored struct {
	Chain *Chain
	*SummingSource
	last *Reader
}

const (
	// memory is the default limit for buffers of a chain.
	memory = 256 << 20
	// leastHeld is the minimum buffer per backup, regardless of the chain's length.
	leastHeld = 64 << 10
)

// Open starts to read the state that the chain leads to. progress, if not nil, is called with
// the number of bytes read since the last call.
//
// The backups of a chain are read concurrently. The more there are, the smaller their buffers,
// and no file stays open.
func (c *Chain) Open(ctx context.Context, progress func(bytes int64)) (*Restored, error) {
	out := &Restored{Chain: c}
	window := max(cmp.Or(c.Memory, memory)/int64(len(c.Manifests)), leastHeld)
	var whole Source
	for _, m := range c.Manifests {
		r, err := NewReader(&parts{ctx: ctx, chain: c, manifest: m, window: window, progress: progress})
		if errors.Is(err, ErrFormat) || err == nil && r.Header != m.Header {
			return nil, &Damage{path.Join(m.ID, ManifestName), "does not list its files"}
		}
		if err != nil {
			return nil, err
		}
		r.manifest, out.last = m, r
		if whole == nil {
			whole = r
			continue
		}
		whole = Merge(whole, r)
	}
	out.SummingSource = NewSummingSource(whole)
	return out, nil
}

// Finish returns an error if the state, after it was read completely, differs from the one in
// the last manifest.
func (r *Restored) Finish() error {
	m := r.Chain.Last()
	if r.State().Digest != m.State.Digest || r.last.State.Digest != m.State.Digest {
		return &Damage{path.Join(m.ID, ManifestName), "does not match the content of its files"}
	}
	return nil
}
