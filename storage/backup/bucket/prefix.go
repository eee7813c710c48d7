package bucket

import (
	"context"
	"errors"
	"fmt"
	"net"
	"path"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/s3utils"

	"github.com/weir-store/weir/storage/blobfs"
)

// Clients wait for these requests, so a failing service must be reported soon.
const (
	// responseTimeout limits each of connecting, the TLS handshake, and the wait for a response after the request was sent.
	responseTimeout = 3 * time.Second
	// callTimeout limits all attempts of a request together.
	callTimeout = 8 * time.Second
	attempts    = 3
)

// Prefix is the place s3://BUCKET/PREFIX for the chunks of files.
type Prefix struct{ *Bucket }

// OpenPrefix returns the place BUCKET/PREFIX. It sends no request.
func OpenPrefix(place string, o Options) (*Prefix, error) {
	name, prefix, _ := strings.Cut(place, "/")
	if s3utils.CheckValidBucketName(name) != nil || strings.ContainsAny(place, "@?#") { // the error must not repeat a password
		return nil, errors.New("the place is not of the form s3://BUCKET/PREFIX")
	}
	if prefix = "/" + strings.Trim(prefix, "/"); path.Clean(prefix) != prefix {
		return nil, errors.New("the prefix has an empty, . or .. segment")
	}
	transport, err := minio.DefaultTransport(true)
	if err != nil {
		return nil, err
	}
	transport.DialContext = (&net.Dialer{Timeout: responseTimeout}).DialContext
	transport.TLSHandshakeTimeout, transport.ResponseHeaderTimeout, transport.MaxIdleConnsPerHost = responseTimeout, responseTimeout, 64
	b, err := open(place, o, &minio.Options{Transport: transport, MaxRetries: 1}) // call repeats requests, also if a body breaks off
	if err != nil {
		return nil, err
	}
	return &Prefix{b}, nil
}

// Empty reports whether the prefix has no objects.
func (p *Prefix) Empty(ctx context.Context) (bool, error) {
	page, err := p.page(ctx, "", "", 1)
	return len(page) == 0, err
}

// page returns the first objects in a folder below the prefix whose keys follow after.
func (p *Prefix) page(ctx context.Context, folder, after string, size int) (page []minio.ObjectInfo, err error) {
	options := minio.ListObjectsOptions{Prefix: strings.TrimPrefix(p.key(folder)+"/", "/"), StartAfter: after, MaxKeys: size, Recursive: true}
	err = p.call(ctx, func(ctx context.Context) error {
		page = nil
		for object := range p.client.ListObjectsIter(ctx, p.bucket, options) {
			if object.Err != nil {
				return object.Err
			}
			page = append(page, object)
			if len(page) == size {
				return nil
			}
		}
		return ctx.Err() // the iterator ends silently with its context
	})
	return page, err
}

// call repeats a request until it succeeds or its attempts or time are used up. The client pauses after each failure.
func (p *Prefix) call(ctx context.Context, request func(ctx context.Context) error) (err error) {
	limited, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	for i := 0; i < attempts && (i == 0 || limited.Err() == nil); i++ {
		if err = request(limited); err == nil || errors.Is(err, blobfs.ErrMissing) {
			return err
		}
	}
	if errors.Is(ctx.Err(), context.Canceled) {
		return ctx.Err()
	}
	// The text of a response may repeat parts of the request, such as the access key.
	if response, ok := errors.AsType[minio.ErrorResponse](err); ok {
		return fmt.Errorf("%s: the service answered with status %d, %.64s", p, response.StatusCode, response.Code)
	}
	if failure, ok := errors.AsType[net.Error](err); ok && failure.Timeout() {
		return fmt.Errorf("%s: the service did not answer in time", p)
	}
	return fmt.Errorf("%s: %w", p, err)
}
