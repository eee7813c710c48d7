package transfer

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/storage/blobfs"
)

// Write implements blob.Bodies.
func (s *Service) Write(ctx context.Context, data []byte) (op.Stored, error) {
	return s.write(ctx, blobfs.Key(s.config.Random(32)), data)
}

var errNoChunks = errors.New("this node has no storage for files")

func (s *Service) write(ctx context.Context, key blobfs.Key, data []byte) (op.Stored, error) {
	if s.config.Chunks == nil {
		return op.Stored{}, chunkFault(errNoChunks)
	}
	if err := s.config.Chunks.Room(int64(len(data))); err != nil {
		return op.Stored{}, chunkFault(err)
	}
	began := s.now()
	part, _, err := blobfs.WritePart(ctx, s.config.Chunks, &key, blobfs.PartID(s.config.Random(16)), bytes.NewReader(data))
	return op.Stored{Backend: s.config.Chunks.Name(), Began: began, Key: key, Parts: []op.BodyPart{{ID: op.PartID(part.ID), Size: part.Size}}}, chunkFault(err)
}

// Read implements blob.Bodies.
func (s *Service) Read(ctx context.Context, c *op.Content) ([]byte, error) {
	if s.config.Chunks == nil {
		return nil, chunkFault(errNoChunks)
	}
	data := make([]byte, sizeOf(c.Parts))
	_, err := io.ReadFull(readerOf(ctx, s.config.Chunks, c), data)
	return data, chunkFault(err)
}

func sizeOf(parts []op.BodyPart) int64 { return (&op.Stored{Parts: parts}).End() }

func readerOf(ctx context.Context, chunks blobfs.Store, c *op.Content) *blobfs.Reader {
	parts := slicesx.Map(c.Parts, func(p op.BodyPart) blobfs.Part { return blobfs.Part{ID: blobfs.PartID(p.ID), Size: p.Size} })
	return blobfs.NewReader(ctx, chunks, (*blobfs.Key)(&c.Key), parts)
}

// tailed is the stored bytes of a download with op.Content.Tail. It implements io.ReaderAt for one reader at a time.
type tailed struct {
	stored *blobfs.Reader
	size   int64
	tail   []byte
}

func (t *tailed) ReadAt(p []byte, offset int64) (n int, err error) {
	if offset < t.size {
		if _, err = t.stored.Seek(offset, io.SeekStart); err == nil {
			n, err = io.ReadFull(t.stored, p[:min(int64(len(p)), t.size-offset)])
		}
		if err != nil || n == len(p) {
			return n, err
		}
	}
	more, err := bytes.NewReader(t.tail).ReadAt(p[n:], max(offset-t.size, 0))
	return n + more, err
}

// withTail returns the bytes of a content that has a tail, and sets its digest.
func withTail(stored *blobfs.Reader, c *op.Content) (io.ReadSeeker, error) {
	t, sum := &tailed{stored, sizeOf(c.Parts), c.Tail}, sha256.New()
	_, err := io.Copy(sum, io.NewSectionReader(t, 0, c.Size))
	c.SHA256 = hex.EncodeToString(sum.Sum(nil))
	return io.NewSectionReader(t, 0, c.Size), chunkFault(err)
}

// Open implements blob.Bodies.
func (s *Service) Open(ctx context.Context, c *op.Content) (io.ReadSeeker, error) {
	if s.config.Chunks == nil {
		return nil, chunkFault(errNoChunks)
	}

	return readerOf(ctx, s.config.Chunks, c), nil
}

// Append implements blob.Bodies.
func (s *Service) Append(ctx context.Context, upload op.Stored, data []byte) (op.Stored, error) {
	r, err := resumeDigest(&upload)
	if err != nil {
		return op.Stored{}, err
	}

	next, err := s.write(ctx, upload.Key, data)
	if err != nil {
		return op.Stored{}, err
	}

	r.sum.Write(data)
	next.Offset = upload.Offset
	next.Hash = r.sealHash(&next)

	return next, nil
}

// Sum implements blob.Bodies.
func (s *Service) Sum(upload op.Stored) (string, error) {
	r, err := resumeDigest(&upload)

	return hex.EncodeToString(r.sum.Sum(nil)), err
}

// resumeDigest returns a receiver that has only the running digest of an upload.
func resumeDigest(upload *op.Stored) (*receiver, error) {
	r := &receiver{sum: sha256.New()}
	if upload.Hash == "" {
		return r, nil
	}

	err := r.openHash(upload)

	return r, err
}
