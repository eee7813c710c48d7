package transfer

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"hash"
	"io"
	"net/http"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/memory"
	"github.com/weir-store/weir/server/stream"
	"github.com/weir-store/weir/storage/blobfs"
)

// receiver encrypts and stores the body of one call.
type receiver struct {
	service   *Service
	admission op.Admission
	// unrecorded are the parts that no command has added to the state yet. proposed reports that one may have tried.
	unrecorded []op.BodyPart
	proposed   bool

	lease    *memory.Lease
	body     io.Reader
	received int64
	// sum is the digest of the whole upload. declared are the digests that the caller has stated for this body.
	sum      hash.Hash
	declared []declaredDigest
	// first are the first bytes of this body, and sniffed is the media type of the upload.
	first   []byte
	sniffed string
}

// sniffBytes is the number of bytes that http.DetectContentType looks at.
const sniffBytes = 512

// Read implements io.Reader. It fails at the first byte above the limit.
func (r *receiver) Read(p []byte) (int, error) {
	r.lease.AwaitClient(r.interrupt)
	n, err := r.body.Read(p)
	r.lease.ClientDone()

	r.received += int64(n)
	if r.received > r.admission.Limit {
		return 0, tooLarge(&r.admission)
	}
	r.first = append(r.first, p[:min(n, sniffBytes-len(r.first))]...)
	r.sum.Write(p[:n])
	for _, d := range r.declared {
		d.hash.Write(p[:n])
	}
	return n, err
}

// interrupt ends a read of the body that blocks.
func (r *receiver) interrupt() {
	if body, ok := r.body.(interface{ Interrupt() }); ok {
		body.Interrupt()
	}
}

func tooLarge(a *op.Admission) *fault.Fault {
	if a.Buffer {
		return fault.New(fault.PayloadTooLarge, "the body can have at most %d bytes; make it smaller", a.Limit).With("limit", a.Limit)
	}
	return blob.TooLarge(a.Limit)
}

// receive stores a body, and returns the parts that the command has to add. A resumable upload records each full part at once,
// and keeps what it has received if the caller disconnects.
func (r *receiver) receive(ctx context.Context, call *op.Call, st *stream.Stream) (*op.Stored, error) {
	s, a := r.service, &r.admission
	stored, resumable := a.Resume, a.UploadID != ""
	if err := r.begin(call, &stored); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(st.Ended(), func() {
		r.interrupt()
		cancel()
	})()
	if a.Buffer {
		data, stopped := io.ReadAll(r)
		if err := cmp.Or(context.Cause(st.Ended()), r.checkEnd(stopped, false)); err != nil {
			return nil, err
		}
		return &op.Stored{SHA256: hex.EncodeToString(r.sum.Sum(nil)), Buffered: op.Buffered{Bytes: data}}, nil
	}
	for {
		part, stopped, err := blobfs.WritePart(ctx, s.config.Chunks, (*blobfs.Key)(&stored.Key), blobfs.PartID(s.config.Random(16)), r)
		if part.Size > 0 {
			r.unrecorded = append(r.unrecorded, op.BodyPart{ID: op.PartID(part.ID), Size: part.Size})
		}
		if err := cmp.Or(context.Cause(st.Ended()), chunkFault(err), r.checkEnd(stopped, resumable)); err != nil {
			return nil, err
		}
		r.describe(&stored, !resumable || r.received == a.Limit)
		if stopped != nil {
			r.proposed = true
			return &stored, nil
		}
		if resumable && r.received < a.Limit && len(r.declared) == 0 {
			if err := r.record(ctx, &stored); err != nil {
				return nil, err
			}
		}
	}
}

// begin prepares the digests, and the key of a new upload.
func (r *receiver) begin(call *op.Call, stored *op.Stored) (err error) {
	s, a := r.service, &r.admission
	r.body, r.sum = call.Body, sha256.New()
	if r.body == nil {
		r.body = bytes.NewReader(nil)
	}
	stored.Backend, stored.Began = s.config.Chunks.Name(), s.now()
	if r.declared, err = parseDigests(a.Digest); err != nil {
		return err
	}
	switch {
	case a.UploadID == "":
		stored.Key = [32]byte(s.config.Random(32))
	case len(r.declared) > 0 && (call.BodySize < 0 || call.BodySize > blobfs.MaxPartSize):
		return fault.Invalid("/digest", "requires a Content-Length of at most 64 MiB in a resumable upload")
	case stored.Hash != "":
		return r.openHash(stored)
	}
	return nil
}

// checkEnd returns the fault for the way in which a body has stopped; nil if it has not.
func (r *receiver) checkEnd(stopped error, resumable bool) error {
	_, refused := fault.Of(stopped)
	switch {
	case stopped == nil || refused:
		return stopped
	case errors.Is(stopped, io.EOF):
		return checkDigests(r.declared)
	case resumable && len(r.declared) == 0:
		return nil
	}
	return fault.New(fault.MalformedRequest, "the body is incomplete").Wrap(stopped)
}

// describe sets the parts and the digest of the bytes received so far.
func (r *receiver) describe(stored *op.Stored, complete bool) {
	stored.Parts, stored.SHA256, stored.Hash = slices.Clone(r.unrecorded), "", ""
	if stored.Offset == 0 && len(r.first) > 0 {
		r.sniffed = http.DetectContentType(r.first)
	}
	if complete {
		stored.Sniffed, stored.SHA256 = r.sniffed, hex.EncodeToString(r.sum.Sum(nil))
	} else if len(stored.Parts) > 0 {
		stored.Hash = r.sealHash(stored)
	}
}

// record adds the unrecorded parts to a resumable upload.
func (r *receiver) record(ctx context.Context, stored *op.Stored) error {
	ctx, cancel := context.WithTimeout(ctx, StepTimeout)
	defer cancel()
	input, err := op.Marshal(blob.RecordInput{ID: r.admission.UploadID, Body: *stored})
	if err != nil {
		return err
	}
	r.proposed = true
	if _, err := r.service.config.System.Run(ctx, &op.Call{Op: blob.Record.Name, Input: input}); err != nil {
		return err
	}
	stored.Offset, r.unrecorded, r.proposed = stored.End(), nil, false
	return nil
}

// hashChunk returns the name under which the state of the digest after a part is sealed. No chunk has this number.
func hashChunk(part [16]byte) blobfs.ChunkID {
	return blobfs.ChunkID{Part: part, Number: blobfs.MaxPartSize / blobfs.ChunkSize}
}

// sealHash encrypts the media type and the state of the digest, which contains the last bytes that it was given.
func (r *receiver) sealHash(stored *op.Stored) string {
	plain, _ := r.sum.(encoding.BinaryAppender).AppendBinary([]byte(r.sniffed + "\n")) // never fails for crypto/sha256
	part := stored.Parts[len(stored.Parts)-1].ID
	return base64.RawURLEncoding.EncodeToString(append(part[:], (*blobfs.Key)(&stored.Key).Seal(hashChunk(part), plain)...))
}

// openHash reverses sealHash.
func (r *receiver) openHash(stored *op.Stored) error {
	sealed, err := base64.RawURLEncoding.DecodeString(stored.Hash)
	if err != nil || len(sealed) < 16 {
		return chunkFault(blobfs.ErrDamaged)
	}
	plain, err := (*blobfs.Key)(&stored.Key).Open(nil, hashChunk([16]byte(sealed)), sealed[16:])
	if err != nil {
		return chunkFault(err)
	}
	sniffed, plain, _ := bytes.Cut(plain, []byte("\n"))
	r.sniffed = string(sniffed)
	return r.sum.(encoding.BinaryUnmarshaler).UnmarshalBinary(plain)
}
