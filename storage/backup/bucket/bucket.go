// Package bucket stores backups, and the chunks of files, in a bucket of an S3-compatible service.
package bucket

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/storage/backup"
)

// Bucket implements backup.Depot.
type Bucket struct {
	client         *minio.Client
	bucket, prefix string
}

var _ backup.Depot = (*Bucket)(nil)

// Open returns the bucket of BUCKET/PREFIX. It sends no request.
func Open(place string, o Options) (*Bucket, error) { return open(place, o, &minio.Options{}) }

func open(place string, o Options, settings *minio.Options) (*Bucket, error) {
	name, prefix, _ := strings.Cut(place, "/")
	if name == "" {
		return nil, errors.New("the bucket name is missing")
	}
	u, err := o.server(o.Endpoint)
	if err != nil {
		return nil, err
	}
	if settings.Creds, err = o.credentials(u); err != nil {
		return nil, err
	}
	settings.Secure, settings.Region = u.Scheme == "https", o.Region
	client, err := minio.New(u.Host, settings)
	if err != nil {
		return nil, err
	}
	return &Bucket{client, name, strings.Trim(prefix, "/")}, nil
}

// String implements backup.Depot.
func (b *Bucket) String() string { return "s3://" + path.Join(b.bucket, b.prefix) }

func (b *Bucket) key(name string) string { return path.Join(b.prefix, name) }

// Put implements backup.Depot. An object that exists is an error, unless it has the same
// content. Each upload has a checksum, which buckets with Object Lock require.
func (b *Bucket) Put(ctx context.Context, name string, content []byte) error {
	err := b.upload(ctx, name, content)
	if minio.ToErrorResponse(err).StatusCode == http.StatusPreconditionFailed {
		// The client repeats an upload whose response was lost, and then finds its own object.
		same, failed := b.holds(ctx, name, content)
		if same && failed == nil {
			return nil
		}
		err = errors.Join(err, failed)
	}
	if err != nil {
		return fmt.Errorf("backup: put %s into %s: %w", name, b, err)
	}
	return nil
}

// The pause before an upload is repeated doubles from the first to the longest.
const (
	firstPause   = 100 * time.Millisecond
	longestPause = 10 * time.Second
)

// upload creates an object. It repeats an upload that conflicts with another one in
// progress, such as an earlier attempt whose connection broke.
func (b *Bucket) upload(ctx context.Context, name string, content []byte) error {
	options := minio.PutObjectOptions{ContentType: "application/octet-stream", DisableMultipart: true, SendContentMd5: true}
	options.SetMatchETagExcept("*") // rejects the upload if the object exists
	for pause := firstPause; ; pause *= 2 {
		_, err := b.client.PutObject(ctx, b.bucket, b.key(name), bytes.NewReader(content), int64(len(content)), options)
		if minio.ToErrorResponse(err).Code != "ConditionalRequestConflict" || pause > longestPause {
			return err
		}
		if !sleep.For(ctx, pause) {
			return ctx.Err()
		}
	}
}

// holds reports whether the object of a name has this content.
func (b *Bucket) holds(ctx context.Context, name string, content []byte) (bool, error) {
	in, err := b.Get(ctx, name)
	if err != nil {
		return false, err
	}
	stored, err := io.ReadAll(io.LimitReader(in, int64(len(content))+1))
	return bytes.Equal(stored, content), errors.Join(err, in.Close())
}

// Get implements backup.Depot.
func (b *Bucket) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	object, err := b.client.GetObject(ctx, b.bucket, b.key(name), minio.GetObjectOptions{})
	if err == nil {
		_, err = object.Stat()
	}
	if err != nil {
		return nil, b.readError(name, err)
	}
	return object, nil
}

// Size implements backup.Depot. It needs the same permission as Get.
func (b *Bucket) Size(ctx context.Context, name string) (int64, error) {
	info, err := b.client.StatObject(ctx, b.bucket, b.key(name), minio.StatObjectOptions{})
	if err != nil {
		return 0, b.readError(name, err)
	}
	return info.Size, nil
}

// Delete implements backup.Depot. A bucket with versioning keeps the object until one of its rules removes it.
func (b *Bucket) Delete(ctx context.Context, name string) error {
	if err := b.client.RemoveObject(ctx, b.bucket, b.key(name), minio.RemoveObjectOptions{}); err != nil {
		return fmt.Errorf("backup: delete %s from %s: %w", name, b, err)
	}
	return nil
}

// Describe returns the text of an error without the message of the service, which may repeat the credentials of a request.
func Describe(err error) string {
	if response, ok := errors.AsType[minio.ErrorResponse](err); ok {
		return strings.ReplaceAll(err.Error(), response.Error(), fmt.Sprintf("the service answered with status %d, %.64s", response.StatusCode, response.Code))
	}
	return err.Error()
}

// readError returns fs.ErrNotExist for a missing object, but not for a missing bucket.
func (b *Bucket) readError(name string, err error) error {
	if answer, ok := errors.AsType[minio.ErrorResponse](err); ok && (answer.Code == minio.NoSuchKey || answer.StatusCode == http.StatusNotFound) && answer.Code != minio.NoSuchBucket {
		return fmt.Errorf("backup: %s in %s: %w", name, b, fs.ErrNotExist)
	}
	return fmt.Errorf("backup: get %s from %s: %w", name, b, err)
}

// List implements backup.Depot.
func (b *Bucket) List(ctx context.Context) ([]string, error) {
	prefix := b.prefix
	if prefix != "" {
		prefix += "/"
	}
	var names []string
	for object := range b.client.ListObjectsIter(ctx, b.bucket, minio.ListObjectsOptions{Prefix: prefix}) {
		if object.Err != nil {
			return nil, fmt.Errorf("backup: list %s: %w", b, object.Err)
		}
		names = append(names, strings.TrimSuffix(strings.TrimPrefix(object.Key, prefix), "/"))
	}
	slices.Sort(names)
	return names, nil
}

// Walk implements backup.Depot.
func (b *Bucket) Walk(ctx context.Context, folder string, fn func(name string)) error {
	prefix := b.key(folder) + "/"
	for object := range b.client.ListObjectsIter(ctx, b.bucket, minio.ListObjectsOptions{Prefix: prefix, Recursive: true}) {
		if object.Err != nil {
			return fmt.Errorf("backup: list %s: %w", b, object.Err)
		}
		fn(folder + "/" + strings.TrimPrefix(object.Key, prefix))
	}
	return ctx.Err()
}
