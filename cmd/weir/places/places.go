// Package places opens the folders and buckets that the commands for backups name.
package places

import (
	"log/slog"
	"net/url"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/storage/backup"
	"github.com/weir-store/weir/storage/backup/bucket"
	"github.com/weir-store/weir/storage/blobfs"
)

// Help describes places and their credentials.
const Help = "PLACE is a folder (/backups/weir or file:///backups/weir) or s3://BUCKET/PREFIX. Write ./ before a folder\n" +
	"name that begins with file: or s3: (./file:backups).\n\n" +
	"Credentials for a bucket come from the first of these that is set:\n" +
	"  1. AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN\n" +
	"  2. AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN, as Amazon EKS sets them (IAM roles for service accounts)\n" +
	"  3. --s3-iam-role: the IAM role of the machine or container\n" +
	"Never pass credentials as flags. Region and endpoint come from flags or from AWS_REGION and AWS_ENDPOINT_URL.\n" +
	"WEIR_S3_ACCESS_KEY_ID, WEIR_S3_SECRET_ACCESS_KEY, WEIR_S3_SESSION_TOKEN, WEIR_S3_REGION, WEIR_S3_ENDPOINT and\n" +
	"WEIR_S3_STS_ENDPOINT take precedence over the AWS_ variables."

// Flags are the flags for access to a bucket.
type Flags struct{ bucket.Options }

// Register adds the flags to a command, which then prints the retries of requests.
func (p *Flags) Register(c *cobra.Command) {
	p.Log = slog.New(&warnings{command: c})
	f := c.Flags()
	f.StringVar(&p.Endpoint, "s3-endpoint", "", "URL of the S3-compatible service (WEIR_S3_ENDPOINT, AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL; default: Amazon S3)")
	f.StringVar(&p.Region, "s3-region", "", "region of the bucket (WEIR_S3_REGION, AWS_REGION)")
	f.BoolVar(&p.IAMRole, "s3-iam-role", false, "request credentials of the machine's or container's IAM role from its metadata service")
	f.BoolVar(&p.AllowPlain, "s3-allow-plain-http", false, "allow unencrypted HTTP to an endpoint on another machine; anyone on the network path can read the backup")
}

// Open returns the depot for a place. It creates nothing.
func (p *Flags) Open(place string) (backup.Depot, error) {
	key := place
	if strings.Contains(place, "@") { // it may contain a password
		key = "PLACE"
	}
	wrong := func(problem, fix string) (backup.Depot, error) {
		return nil, &failure.UsageError{Key: key, Problem: problem, Fix: fix}
	}
	scheme, rest, isURL := strings.Cut(place, ":")
	switch scheme = strings.ToLower(scheme); {
	case place == "":
		return wrong("PLACE is empty", placeForms)
	case isURL && scheme == "file":
		path, problem := filePath(place)
		if problem != "" {
			return wrong(problem, "write file:///path, or ./file:... for a folder of that name")
		}
		return backup.Folder{Path: filepath.Clean(path)}, nil
	case isURL && scheme == "s3":
		name, ok := strings.CutPrefix(rest, "//")
		if !ok {
			return wrong("is not the URL of a bucket", "write s3://bucket/prefix, or ./s3:... for a folder of that name")
		}
		b, err := bucket.Open(name, p.WithEnvironment())
		if err != nil {
			return wrong(err.Error(), "see weir backup --help")
		}
		return b, nil
	case strings.Contains(place, "://"):
		return wrong("is not a supported place", placeForms)
	}
	return backup.Folder{Path: filepath.Clean(place)}, nil
}

// OpenFiles returns the bucket for the value of --files in a restore, or nil for the local backend.
func (p *Flags) OpenFiles(files string) (*bucket.Prefix, error) {
	if files == blobfs.Local {
		return nil, nil
	}
	name, ok := strings.CutPrefix(files, "s3://")
	if !ok {
		return nil, &failure.UsageError{Key: "--files", Problem: "is not a backend for files", Fix: "write local, or s3://BUCKET/PREFIX"}
	}
	prefix, err := bucket.OpenPrefix(name, p.WithEnvironment())
	if err != nil {
		return nil, &failure.UsageError{Key: "--files", Problem: err.Error(), Fix: "see weir backup --help"}
	}
	return prefix.ForBackups(), nil
}

const placeForms = "use a folder, file:///path or s3://bucket/prefix"

// filePath returns the path in a file: URL (RFC 8089), or the problem with it.
func filePath(place string) (path, problem string) {
	u, err := url.Parse(place)
	switch {
	case err != nil:
		return "", "is not a valid file: URL: write %25 for a percent sign, and no colon after //"
	case u.Host != "" || u.User != nil:
		return "", "names a folder on another machine"
	case u.RawQuery != "" || u.ForceQuery || strings.Contains(place, "#"):
		return "", "has a query or a fragment: write %3F for ?, and %23 for #"
	case !strings.HasPrefix(u.Path, "/"):
		return "", "has no absolute path"
	}
	return u.Path, ""
}
