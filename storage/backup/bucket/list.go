package bucket

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/minio/minio-go/v7"
)

// List implements backup.Depot.
func (b *Bucket) List(ctx context.Context) ([]string, error) {
	prefix := b.folderKey("")
	var names []string
	err := b.list(ctx, minio.ListObjectsOptions{Prefix: prefix}, func(object minio.ObjectInfo) bool {
		names = append(names, strings.TrimSuffix(strings.TrimPrefix(object.Key, prefix), "/"))
		return true
	})
	if err != nil {
		return nil, fmt.Errorf("backup: list %s: %w", b, err)
	}
	slices.Sort(names)
	return names, nil
}

// Walk implements backup.Depot.
func (b *Bucket) Walk(ctx context.Context, folder string, fn func(name string)) error {
	prefix := b.folderKey(folder)
	err := b.list(ctx, minio.ListObjectsOptions{Prefix: prefix, Recursive: true}, func(object minio.ObjectInfo) bool {
		fn(folder + "/" + strings.TrimPrefix(object.Key, prefix))
		return true
	})
	if err != nil {
		return fmt.Errorf("backup: list %s: %w", b, err)
	}
	return nil
}

// folderKey returns the prefix of the keys in a folder.
func (b *Bucket) folderKey(folder string) string { return strings.TrimPrefix(b.key(folder)+"/", "/") }

// page returns the first objects in a folder whose keys follow after.
func (b *Bucket) page(ctx context.Context, folder, after string, size int) (page []minio.ObjectInfo, err error) {
	options := minio.ListObjectsOptions{Prefix: b.folderKey(folder), StartAfter: after, MaxKeys: size, Recursive: true}
	err = b.list(ctx, options, func(object minio.ObjectInfo) bool {
		page = append(page, object)
		return len(page) < size
	})
	return page, err
}

// list calls yield once for each object until it returns false. After a failure it continues behind the last complete response.
func (b *Bucket) list(ctx context.Context, options minio.ListObjectsOptions, yield func(minio.ObjectInfo) bool) error {
	r := b.retrier("list")
	last := options.StartAfter
	return r.do(ctx, func(ctx context.Context) error {
		options.StartAfter = last
		for object := range b.client.ListObjectsIter(ctx, b.bucket, options) {
			if object.Err != nil {
				return object.Err
			}
			if object.Key == options.StartAfter { // a folder is listed again for the keys in it
				continue
			}
			last = max(last, object.Key) // the folders of a response follow its objects
			r.progressed()
			if !yield(object) {
				return nil
			}
		}
		return ctx.Err() // the iterator ends silently with its context
	})
}
