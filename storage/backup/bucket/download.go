package bucket

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/minio/minio-go/v7"
)

// Get implements backup.Depot. A download that breaks continues at the same byte.
func (b *Bucket) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	d, err := b.download(ctx, name)
	if err != nil {
		return nil, fmt.Errorf("backup: get %s from %s: %w", name, b, err)
	}
	return d, nil
}

// download reads one version of an object, by as many requests as that takes.
type download struct {
	ctx     context.Context
	bucket  *Bucket
	name    string
	retrier *retrier
	// object is from the first response. Its size is negative if it is unknown.
	object minio.ObjectInfo
	body   io.ReadCloser
	offset int64
	// err is the result of the last read from body. If final is set, it ends the download.
	err   error
	final bool
}

var errChanged = errors.New("the object was replaced during its download")

func (b *Bucket) download(ctx context.Context, name string) (*download, error) {
	d := &download{ctx: ctx, bucket: b, name: name, retrier: b.retrier("get " + name)}
	if err := d.retrier.do(ctx, d.request); err != nil {
		return nil, b.notFound(ctx, err)
	}
	return d, nil
}

// request asks for the bytes from the offset on.
func (d *download) request(ctx context.Context) error {
	var options minio.GetObjectOptions
	if d.offset > 0 {
		options.Set("Range", fmt.Sprintf("bytes=%d-", d.offset))
	}
	body, object, header, err := minio.Core{Client: d.bucket.client}.GetObject(ctx, d.bucket.bucket, d.bucket.key(d.name), options)
	if err != nil {
		return err
	}
	if d.offset == 0 {
		d.object = object
	} else if err := d.resume(body, object, header); err != nil {
		_ = body.Close() // the response is useless
		return err
	}
	d.body = body
	return nil
}

// resume checks that a response continues the download. It compares the ETag itself, because not every service evaluates If-Match.
func (d *download) resume(body io.Reader, object minio.ObjectInfo, header http.Header) error {
	if object.ETag != d.object.ETag || object.ETag == "" && !object.LastModified.Equal(d.object.LastModified) {
		return errChanged
	}
	span := header.Get("Content-Range")
	if span == "" { // the service has ignored the range
		_, err := io.CopyN(io.Discard, body, d.offset)
		return err
	}
	if !strings.HasPrefix(span, fmt.Sprintf("bytes %d-", d.offset)) {
		return errInvalidResponse
	}
	return nil
}

// Read implements io.Reader.
func (d *download) Read(p []byte) (n int, err error) {
	for n == 0 && len(p) > 0 {
		if d.err != nil && !d.final {
			d.err = d.reopen()
			d.final = d.err != nil
		}
		if d.final {
			return 0, d.err
		}
		n, d.err = d.body.Read(p)
		if n > 0 {
			d.offset += int64(n)
			d.retrier.progressed()
		}
	}
	return n, nil
}

// reopen replaces a body that has ended. It returns io.EOF if the object is complete.
func (d *download) reopen() error {
	if d.offset == d.object.Size || errors.Is(d.err, io.EOF) && d.offset > d.object.Size {
		return io.EOF
	}
	_ = d.body.Close() // it has failed
	err := d.retrier.backOff(d.ctx, d.err)
	if err == nil {
		err = d.retrier.do(d.ctx, d.request)
	}
	if err != nil {
		return fmt.Errorf("download from %s ended after %d bytes: %w", d.bucket, d.offset, d.bucket.notFound(d.ctx, err))
	}
	return nil
}

// Close implements io.Closer.
func (d *download) Close() error { return d.body.Close() }
