package bucket

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"strings"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"
	"golang.org/x/sync/errgroup"

	"github.com/weir-store/weir/internal/buffer"
	"github.com/weir-store/weir/storage/blobfs"
)

const (
	pageSize        = 1000
	deletesInFlight = 8
)

// Owner returns the cluster that uses a prefix.
type Owner func() (clusterID string, incarnation uint64, err error)

// Chunks stores chunks as PREFIX/CLUSTER-INCARNATION/CHUNK. It touches nothing outside of that folder, so it cannot delete the
// chunks of a copy or another incarnation that uses the same prefix.
type Chunks struct {
	prefix *Prefix
	owner  Owner
	// putFailed is when the last Put failed, or nil if it succeeded.
	putFailed atomic.Pointer[time.Time]
}

var (
	_ blobfs.Store  = (*Chunks)(nil)
	_ blobfs.Lister = (*Chunks)(nil)
)

// Chunks returns the store of a cluster.
func (p *Prefix) Chunks(owner Owner) *Chunks { return &Chunks{prefix: p, owner: owner} }

func (c *Chunks) folder() (string, error) {
	cluster, incarnation, err := c.owner()
	return fmt.Sprintf("%s-%d", cluster, incarnation), err
}

// object runs a request with the name of a chunk below the prefix.
func (c *Chunks) object(ctx context.Context, id blobfs.ChunkID, request func(ctx context.Context, name string) error) error {
	folder, err := c.folder()
	if err != nil {
		return err
	}
	return c.prefix.call(ctx, func(ctx context.Context) error { return request(ctx, path.Join(folder, id.String())) })
}

// Name implements blobfs.Store.
func (c *Chunks) Name() string { return c.prefix.String() }

// Room implements blobfs.Store.
func (*Chunks) Room(int64) error { return nil }

// Check returns an error if the bucket cannot be listed.
func (c *Chunks) Check(ctx context.Context) error {
	_, err := c.prefix.Empty(ctx)
	return err
}

// Put implements blobfs.Store. The service verifies a checksum of the upload.
func (c *Chunks) Put(ctx context.Context, id blobfs.ChunkID, chunk []byte) error {
	attempts := 0
	err := c.object(ctx, id, func(ctx context.Context, name string) error {
		return c.prefix.retrier("put "+name).do(ctx, func(ctx context.Context) error {
			attempts++
			return c.prefix.putOnce(ctx, name, chunk, uploadOptions())
		})
	})
	if err == nil && attempts == 1 { // net/http may still read the body of a failed request
		buffer.Release(chunk)
	}
	if err == nil {
		c.putFailed.Store(nil)
	} else if ctx.Err() == nil {
		c.putFailed.Store(new(time.Now()))
	}
	return err
}

// Get implements blobfs.Store.
func (c *Chunks) Get(ctx context.Context, id blobfs.ChunkID) (chunk []byte, err error) {
	err = c.object(ctx, id, func(ctx context.Context, name string) error {
		// A chunk is small, so a download that breaks starts again.
		err := c.prefix.retrier("get "+name).do(ctx, func(ctx context.Context) error {
			body, info, _, err := minio.Core{Client: c.prefix.client}.GetObject(ctx, c.prefix.bucket, c.prefix.key(name), minio.GetObjectOptions{})
			if err != nil {
				return err
			}
			chunk, err = readChunk(body, info.Size)
			return errors.Join(err, body.Close())
		})
		return c.prefix.notFound(ctx, err)
	})
	if err != nil {
		return nil, err
	}
	if !blobfs.Valid(id, chunk) {
		return nil, blobfs.ErrDamaged
	}
	return chunk, nil
}

// Delete implements blobfs.Store. Right after a failed Put it does not try, which would delay the error of that upload. The chunks
// are collected later.
func (c *Chunks) Delete(ctx context.Context, part blobfs.Part) error {
	if failed := c.putFailed.Load(); failed != nil && time.Since(*failed) < c.prefix.policy.total {
		return fmt.Errorf("%s: the service is failing", c.prefix)
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(deletesInFlight)
	for n := range part.Chunks() {
		group.Go(func() error {
			return c.object(ctx, blobfs.ChunkID{Part: part.ID, Number: n}, c.prefix.remove)
		})
	}
	return group.Wait()
}

// List implements blobfs.Lister. It skips objects that are not named like chunks.
func (c *Chunks) List(ctx context.Context, fn func(id blobfs.ChunkID, written time.Time) error) error {
	folder, err := c.folder()
	if err != nil {
		return err
	}
	for after := ""; ; {
		var page []minio.ObjectInfo
		err := c.prefix.call(ctx, func(ctx context.Context) (err error) {
			page, err = c.prefix.page(ctx, folder, after, pageSize)
			return err
		})
		if err != nil {
			return err
		}
		for _, object := range page {
			after = object.Key
			if id, ok := blobfs.ParseChunkID(strings.TrimPrefix(object.Key, c.prefix.key(folder)+"/")); ok {
				if err := fn(id, object.LastModified); err != nil {
					return err
				}
			}
		}
		if len(page) < pageSize {
			return nil
		}
	}
}

// readChunk reads a body of the announced size, which is negative if it is unknown, but at most one byte more than a chunk has.
func readChunk(body io.Reader, size int64) ([]byte, error) {
	const limit = blobfs.ChunkSize + blobfs.Overhead + 1
	b := bytes.NewBuffer(buffer.Get(int(min(max(size, 0), limit)) + bytes.MinRead)[:0])
	_, err := b.ReadFrom(io.LimitReader(body, limit))
	return b.Bytes(), err
}
