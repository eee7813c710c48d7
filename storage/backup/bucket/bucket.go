// Package bucket stores backups, and the chunks of files, in a bucket of an S3-compatible service.
package bucket

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net/http"
	"path"
	"strings"
	"sync/atomic"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"golang.org/x/sync/singleflight"

	"github.com/weir-store/weir/storage/backup"
)

// Bucket implements backup.Depot. It repeats requests that stall or fail for a transient reason. Its errors contain no credentials.
type Bucket struct {
	*connection
	policy policy
}

// connection is the state that all requests for a place share.
type connection struct {
	client         *minio.Client
	transport      *transport
	bucket, prefix string
	timeouts       Timeouts
	// temporary are the credentials if they come from a service, and nil for fixed keys.
	temporary *credentials.Credentials
	fetches   singleflight.Group
	// detectsRegion is set if the options name no region.
	detectsRegion bool
	// rejectsConditions is set once an upload has succeeded only without its condition.
	rejectsConditions atomic.Bool

	log                  *slog.Logger
	stallLog, failureLog throttle
}

var _ backup.Depot = (*Bucket)(nil)

// Open returns the bucket of BUCKET/PREFIX. It sends no request.
func Open(place string, o Options) (*Bucket, error) { return open(place, o, backupPolicy(o.Timeouts)) }

func open(place string, o Options, p policy) (*Bucket, error) {
	name, prefix, _ := strings.Cut(place, "/")
	if name == "" {
		return nil, errors.New("the bucket name is missing")
	}
	u, err := o.server(o.Endpoint)
	if err != nil {
		return nil, err
	}
	creds, err := o.credentials(u)
	if err != nil {
		return nil, err
	}
	c := &connection{
		bucket: name, prefix: strings.Trim(prefix, "/"), timeouts: o.Timeouts, detectsRegion: o.Region == "",
		log: cmp.Or(o.Log, slog.New(slog.DiscardHandler)),
	}
	if !o.hasKeys() {
		c.temporary = creds
	}
	if c.transport, err = newTransport(p.Stall); err != nil {
		return nil, err
	}
	// The library's own retries last a few seconds, are silent, and end where the body of a response begins.
	c.client, err = minio.New(u.Host, &minio.Options{Creds: creds, Secure: u.Scheme == "https", Region: o.Region, Transport: c.transport, MaxRetries: 1})
	if err != nil {
		return nil, err
	}
	return &Bucket{c, p}, nil
}

// String implements backup.Depot.
func (b *Bucket) String() string { return "s3://" + path.Join(b.bucket, b.prefix) }

func (b *Bucket) key(name string) string { return path.Join(b.prefix, name) }

// fetchCredentials renews temporary credentials if they are due. The library would do that too, but without regard to ctx.
func (b *Bucket) fetchCredentials(ctx context.Context) error {
	if b.temporary == nil {
		return nil
	}
	fetched := b.fetches.DoChan("", func() (any, error) { return b.temporary.GetWithContext(b.client.CredContext()) })
	select {
	case <-ctx.Done():
		return ctx.Err()
	case result := <-fetched:
		if result.Err != nil {
			return credentialsError(result.Err)
		}
		return nil
	}
}

// Size implements backup.Depot. It needs the same permission as Get.
func (b *Bucket) Size(ctx context.Context, name string) (int64, error) {
	var object minio.ObjectInfo
	err := b.retrier("size of "+name).do(ctx, func(ctx context.Context) (err error) {
		object, err = b.client.StatObject(ctx, b.bucket, b.key(name), minio.StatObjectOptions{})
		return err
	})
	if err == nil {
		return object.Size, nil
	}
	if status, _ := responseOf(err); status == 0 || isTransientStatus(status) {
		return 0, fmt.Errorf("backup: get %s from %s: %w", name, b, err)
	}
	// The response to HEAD has no body, so a missing bucket looks like a missing object. The response to GET names the cause.
	d, err := b.download(ctx, name)
	if err != nil {
		return 0, fmt.Errorf("backup: get %s from %s: %w", name, b, err)
	}
	return d.object.Size, d.Close()
}

// Delete implements backup.Depot. A bucket with versioning keeps the object until one of its rules removes it.
func (b *Bucket) Delete(ctx context.Context, name string) error {
	if err := b.remove(ctx, name); err != nil {
		return fmt.Errorf("backup: delete %s from %s: %w", name, b, err)
	}
	return nil
}

// remove deletes an object, which need not exist. Google Cloud Storage answers 404 then.
func (b *Bucket) remove(ctx context.Context, name string) error {
	err := b.retrier("delete "+name).do(ctx, func(ctx context.Context) error {
		return b.client.RemoveObject(ctx, b.bucket, b.key(name), minio.RemoveObjectOptions{})
	})
	if err := b.notFound(ctx, err); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// notFound returns fs.ErrNotExist if err reports a missing object, and otherwise the cause of the failure.
func (b *Bucket) notFound(ctx context.Context, err error) error {
	status, code := responseOf(err)
	if status != http.StatusNotFound || code == minio.NoSuchBucket {
		return err
	}
	if code != minio.NoSuchKey { // the response may be from a proxy that has lost its route to the service
		if _, err := b.page(ctx, "", "", 1); err != nil {
			return err
		}
	}
	return fs.ErrNotExist
}
