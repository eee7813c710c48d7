package files

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"math"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
)

// maxFruitless is the number of connections in a row that may break before their first byte.
const maxFruitless = 3

// Reader reads one version of a file. Its bytes are complete and match their digest only if reading ends with io.EOF.
type Reader struct {
	op.Download
	// ETag identifies the version, for Source.IfMatch.
	ETag uint64

	body io.ReadCloser
	// reopen requests the bytes from an offset on. It is nil for a range.
	reopen    func(offset int64) (*op.Reply, error)
	sum       hash.Hash
	offset    int64
	fruitless int
	err       error
}

// Open starts a download, which the caller must close. After a broken connection it continues with the same version, also if the file
// has a newer one by then. A download with in.Range is neither continued nor verified.
func Open(ctx context.Context, r op.Runner, in blob.GetInput) (*Reader, error) {
	reply, err := get(ctx, r, in)
	if err != nil {
		return nil, err
	}
	d := &Reader{Download: *reply.Download, ETag: reply.Version, body: reply.Stream, sum: sha256.New()}
	if in.Range == "" {
		d.reopen = func(offset int64) (*op.Reply, error) {
			in.Version, in.Range = reply.Version&math.MaxUint32, fmt.Sprintf("bytes=%d-", offset) // the upper half is the generation of the key
			return get(ctx, r, in)
		}
	}
	return d, nil
}

func get(ctx context.Context, r op.Runner, in blob.GetInput) (*op.Reply, error) {
	input, err := op.Marshal(in)
	if err != nil {
		return nil, err
	}
	reply, err := r.Run(ctx, &op.Call{Op: blob.Get.Name, Operation: blob.Get.Operation, Input: input})
	if err == nil && reply.Download.SHA256 == "" {
		_ = reply.Stream.Close() // nothing was read
		return nil, fault.New(fault.DependencyUnavailable, "the response has no Repr-Digest; check that the URL points to a Weir server, and that each proxy passes the header")
	}
	return reply, err
}

// Read implements io.Reader.
func (d *Reader) Read(p []byte) (n int, err error) {
	if d.reopen == nil {
		return d.body.Read(p)
	}
	for n == 0 && d.err == nil && len(p) > 0 {
		n, err = d.body.Read(p)
		if n > 0 {
			d.sum.Write(p[:n])
			d.offset, d.fruitless = d.offset+int64(n), 0
		}
		switch {
		case d.offset == d.Size || d.Size < 0 && errors.Is(err, io.EOF):
			d.err = io.EOF
			if hex.EncodeToString(d.sum.Sum(nil)) != d.SHA256 {
				n, d.err = 0, fault.New(fault.DigestMismatch, "the bytes of the download differ from their digest; discard them, and download the file again")
			}
		case err != nil:
			d.err = d.resume(err)
		}
	}
	return n, d.err
}

// resume replaces the connection that has failed with an error.
func (d *Reader) resume(cause error) error {
	d.fruitless++
	if d.fruitless > maxFruitless {
		return fault.New(fault.DependencyUnavailable, "the download breaks off after %d bytes: %v", d.offset, cause)
	}
	_ = d.body.Close() // it has failed already
	reply, err := d.reopen(d.offset)
	if err != nil {
		return err
	}
	d.body = reply.Stream
	if reply.Download.SHA256 != d.SHA256 {
		return fault.New(fault.VersionConflict, "another file has taken the key during the download; download it again")
	}
	return nil
}

// Close implements io.Closer.
func (d *Reader) Close() error { return d.body.Close() }
