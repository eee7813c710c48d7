package bucket

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"

	"github.com/minio/minio-go/v7/pkg/s3utils"

	"github.com/weir-store/weir/storage/blobfs"
)

// Prefix is the place s3://BUCKET/PREFIX for the chunks of files.
type Prefix struct{ *Bucket }

// OpenPrefix returns the place BUCKET/PREFIX for requests that clients wait for. It sends no request.
func OpenPrefix(place string, o Options) (*Prefix, error) {
	name, prefix, _ := strings.Cut(place, "/")
	if s3utils.CheckValidBucketName(name) != nil || strings.ContainsAny(place, "@?#") { // the error must not repeat a password
		return nil, errors.New("the place is not of the form s3://BUCKET/PREFIX")
	}
	if prefix = "/" + strings.Trim(prefix, "/"); path.Clean(prefix) != prefix {
		return nil, errors.New("the prefix has an empty, . or .. segment")
	}
	b, err := open(place, o, interactivePolicy(o.Timeouts))
	if err != nil {
		return nil, err
	}
	return &Prefix{b}, nil
}

// ForBackups returns the same place with the retries of a Bucket, for copying chunks to or from a backup.
func (p *Prefix) ForBackups() *Prefix {
	return &Prefix{&Bucket{p.connection, backupPolicy(p.timeouts)}}
}

// Empty reports whether the prefix has no objects.
func (p *Prefix) Empty(ctx context.Context) (empty bool, err error) {
	err = p.call(ctx, func(ctx context.Context) error {
		page, err := p.page(ctx, "", "", 1)
		empty = len(page) == 0
		return err
	})
	return empty, err
}

// call runs an operation within the total time of the policy. Its errors do not wrap
// context.DeadlineExceeded, which callers would take for the end of their own time.
func (p *Prefix) call(ctx context.Context, operation func(ctx context.Context) error) error {
	if p.policy.total > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, p.policy.total)
		defer cancel()
	}
	switch err := operation(ctx); {
	case err == nil || errors.Is(err, context.Canceled):
		return err
	case errors.Is(err, fs.ErrNotExist):
		return blobfs.ErrMissing
	default:
		return fmt.Errorf("%s: %w", p, classify(err))
	}
}
