package bucket

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"

	"github.com/minio/minio-go/v7"
)

// Put implements backup.Depot. An object that exists is fs.ErrExist, unless it has the same content.
func (b *Bucket) Put(ctx context.Context, name string, content []byte) error {
	if err := b.create(ctx, name, content); err != nil {
		return fmt.Errorf("backup: put %s into %s: %w", name, b, err)
	}
	return nil
}

// create looks for the object first, because some services ignore the condition of a write, and no response shows that.
func (b *Bucket) create(ctx context.Context, name string, content []byte) error {
	lookup := b.compare(ctx, name, content)
	absent := errors.Is(lookup, fs.ErrNotExist)
	// Credentials that may only write cannot look. They rely on the condition.
	status, code := responseOf(lookup)
	denied := status == http.StatusForbidden && (code == minio.AccessDenied || code == "")
	if !absent && !denied {
		return lookup
	}
	if !b.rejectsConditions.Load() {
		if err := b.uploadIfAbsent(ctx, name, content); !mayRejectCondition(err) {
			return err
		}
	}
	if denied {
		return fmt.Errorf("a service without conditional writes needs permission to read and list: %w", lookup)
	}
	if err := b.upload(ctx, name, content, uploadOptions()); err != nil {
		return err
	}
	if !b.rejectsConditions.Swap(true) {
		b.log.Info("S3 service has no conditional writes; checking for each file before its upload", "place", b.String())
	}
	return nil
}

// mayRejectCondition reports whether an upload may have failed for its condition. Services have no common code for that.
func mayRejectCondition(err error) bool {
	e, ok := errors.AsType[*requestError](err)
	return ok && !e.transient && (e.status == http.StatusNotImplemented || e.status == http.StatusBadRequest)
}

// uploadIfAbsent creates an object by a conditional write.
func (b *Bucket) uploadIfAbsent(ctx context.Context, name string, content []byte) error {
	options := uploadOptions()
	options.SetMatchETagExcept("*")
	err := b.upload(ctx, name, content, options)
	if status, _ := responseOf(err); status != http.StatusPreconditionFailed {
		return err
	}
	// The object may be from an earlier attempt whose response was lost.
	if err := b.compare(ctx, name, content); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return errors.New("another client has written and deleted the file meanwhile")
}

// uploadOptions select a single request with a checksum, which buckets with Object Lock require. The files of backups are small
// enough to be sent again, so no unfinished multipart upload can stay behind.
func uploadOptions() minio.PutObjectOptions {
	return minio.PutObjectOptions{ContentType: "application/octet-stream", DisableMultipart: true, SendContentMd5: true}
}

func (b *Bucket) upload(ctx context.Context, name string, content []byte, options minio.PutObjectOptions) error {
	return b.retrier("put "+name).do(ctx, func(ctx context.Context) error { return b.putOnce(ctx, name, content, options) })
}

func (b *Bucket) putOnce(ctx context.Context, name string, content []byte, options minio.PutObjectOptions) error {
	_, err := b.client.PutObject(ctx, b.bucket, b.key(name), bytes.NewReader(content), int64(len(content)), options)
	return err
}

// compare returns nil if an object has this content, fs.ErrExist if it has another, and fs.ErrNotExist if there is none.
func (b *Bucket) compare(ctx context.Context, name string, content []byte) error {
	in, err := b.download(ctx, name)
	if err != nil {
		return err
	}
	stored, err := io.ReadAll(io.LimitReader(in, int64(len(content))+1))
	if err := errors.Join(err, in.Close()); err != nil {
		return err
	}
	if !bytes.Equal(stored, content) {
		return fs.ErrExist
	}
	return nil
}
