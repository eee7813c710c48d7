package setting

import (
	"strings"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/storage/blobfs"
)

// Files configures where the bytes of files are stored.
type Files struct {
	// Place is local or s3://BUCKET/PREFIX, and From its source as in Value.
	Place, From string
	// The connection to the bucket.
	Endpoint, Region    string
	IAMRole, AllowPlain bool
}

func filesPlace(text string) (string, *failure.UsageError) {
	if text != blobfs.Local && !strings.HasPrefix(text, "s3://") {
		return "", wrong("is not a backend for files", "write local, or s3://BUCKET/PREFIX")
	}
	return text, nil
}
