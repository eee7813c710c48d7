package bucket

import (
	"context"
	"fmt"

	"github.com/minio/minio-go/v7"
)

// KeepsVersions reports whether the bucket gave a version to a file, and so keeps its content after a deletion. It needs the
// same permission as Get, unlike a request for the configuration of the bucket.
func (b *Bucket) KeepsVersions(ctx context.Context, name string) (bool, error) {
	var object minio.ObjectInfo
	err := b.retrier("version of "+name).do(ctx, func(ctx context.Context) (err error) {
		object, err = b.client.StatObject(ctx, b.bucket, b.key(name), minio.StatObjectOptions{})
		return err
	})
	if err != nil {
		return false, fmt.Errorf("backup: get %s from %s: %w", name, b, err)
	}
	return object.VersionID != "" && object.VersionID != "null", nil
}
