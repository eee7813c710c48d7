// Package files uploads and downloads files of any size, and continues on any node after a failure:
//
//	file, err := files.Upload(ctx, c, blob.PutInput{ID: id, Key: "scan.pdf"}, files.Source{Bytes: f, Size: size})
//	download, err := files.Open(ctx, c, blob.GetInput{ID: id, Key: "scan.pdf"})
//
// A transfer has no time limit besides its context. The other operations on files are ordinary calls of the package blob.
package files

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io"
	"sync"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
)

// RequestSize is the number of bytes that Upload sends in one request.
const RequestSize = 64 << 20

// Source is the content of an upload, with its options.
type Source struct {
	// Bytes must not change during the upload. *os.File and *bytes.Reader implement the interface.
	Bytes io.ReaderAt
	Size  int64
	// IfMatch is the ETag that the key must have, or op.MustNotExist; 0 for no condition.
	IfMatch uint64
	// Progress is called with the position in Bytes, which goes back after a failure. It may be nil.
	Progress func(sent int64)
}

// Upload stores a file, or a new version of it. It sends more than RequestSize bytes as a resumable upload, and sets the digest of each
// request itself. If the caller cannot read the file of a resumable upload, the result has only its ID.
//
// A call that repeats an idempotency key continues the earlier upload, so it must have the same bytes.
func Upload(ctx context.Context, r op.Runner, in blob.PutInput, s Source) (file blob.File, err error) {
	if in.Digest != "" || s.Size < 0 || s.Bytes == nil {
		return file, fault.New(fault.MalformedRequest, "Upload requires Bytes and their Size, and computes the digest itself")
	}
	u := &uploader{runner: r, source: s}
	defer u.silence()
	if s.Size > RequestSize {
		return u.inSteps(ctx, in)
	}
	if in.Digest, err = u.digest(0); err == nil {
		err = u.send(ctx, blob.Put.Operation, in, 0, &file)
	}
	return file, err
}

type uploader struct {
	runner op.Runner
	source Source
	mu     sync.Mutex // guards source.Progress, which the goroutines of the transport call
}

// inSteps sends a file by the protocol tus.
func (u *uploader) inSteps(ctx context.Context, in blob.PutInput) (file blob.File, _ error) {
	var upload blob.Upload
	create := blob.CreateUploadInput{Length: &u.source.Size, ObjectID: in.ID, Key: in.Key, ContentType: in.ContentType, Metadata: in.Metadata}
	if err := u.send(ctx, blob.CreateUpload.Operation, create, 0, &upload); err != nil {
		return file, err
	}

	examined := upload.Examined
	for id := upload.ID; upload.FileID == ""; {
		offset := upload.Offset
		digest, err := u.digest(offset)
		if err == nil {
			err = u.send(ctx, blob.Append.Operation, blob.AppendInput{ID: id, Offset: &offset, Digest: digest}, offset, &upload)
		}
		if fault.Is(err, fault.OffsetMismatch) { // the response to an earlier attempt was lost
			upload, err = blob.GetUpload.Call(ctx, u.runner, blob.GetUploadInput{ID: id})
		}
		if err != nil {
			return file, err
		}
		if upload.Offset <= offset {
			return file, fault.New(fault.DependencyUnavailable, "the upload does not advance; check that each proxy passes the header Upload-Offset")
		}
	}
	page, err := blob.List.Call(ctx, u.runner, blob.ListInput{ID: in.ID, Key: in.Key})
	if err == nil && len(page.Items) == 1 && page.Items[0].ID == upload.FileID {
		file = page.Items[0]
	}

	file.ID = upload.FileID
	file.SetFindings(optional.Or(examined.Findings, nil))

	return file, nil
}

// length returns the size of the request that begins at an offset.
func (u *uploader) length(offset int64) int64 { return min(u.source.Size-offset, RequestSize) }

// digest returns the Content-Digest of the request that begins at an offset.
func (u *uploader) digest(offset int64) (string, error) {
	sum, n := sha256.New(), u.length(offset)
	if _, err := io.CopyN(sum, io.NewSectionReader(u.source.Bytes, offset, n), n); err != nil {
		return "", fmt.Errorf("read the %d bytes to upload: %w", u.source.Size, err)
	}
	return "sha-256=:" + base64.StdEncoding.EncodeToString(sum.Sum(nil)) + ":", nil
}

// send runs a command. One that receives bytes gets those from the offset on.
func (u *uploader) send(ctx context.Context, o *op.Operation, in any, offset int64, out any) error {
	input, err := op.Marshal(in)
	if err != nil {
		return err
	}
	call := &op.Call{Op: o.Name, Operation: o, Input: input, IfMatch: u.source.IfMatch}
	if n := u.length(offset); o.Intake != nil && n > 0 {
		call.Body, call.BodySize = io.NewSectionReader(u, offset, n), n
	}
	reply, err := u.runner.Run(ctx, call)
	if err != nil {
		return err
	}
	return op.Unmarshal(reply.Output, out)
}

// ReadAt implements io.ReaderAt, and reports the progress.
func (u *uploader) ReadAt(p []byte, offset int64) (int, error) {
	n, err := u.source.Bytes.ReadAt(p, offset)
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.source.Progress != nil {
		u.source.Progress(offset + int64(n))
	}
	return n, err
}

// silence ends the reports of progress.
func (u *uploader) silence() {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.source.Progress = nil
}
