package bucket

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"os"
	"strings"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

// Options configure the connection to the service and its credentials.
type Options struct {
	// Endpoint is a URL; Amazon S3 when empty.
	Endpoint, Region string
	// AllowPlain permits an endpoint without TLS on another machine.
	AllowPlain bool
	// IAMRole permits requests to the metadata service of the machine or container, for the
	// credentials of its IAM role.
	IAMRole bool
	// Log gets the retries; it may be nil.
	Log      *slog.Logger
	Timeouts Timeouts

	accessKey, secretKey, session string
	// identity is a web identity token, with the role that it is exchanged for at sts.
	identity webIdentity
	sts      string
	// metadata is the URL of the metadata service; the one of EC2 or of the container when
	// empty.
	metadata string
}

// webIdentity is what credentials.IAM needs for AssumeRoleWithWebIdentity.
type webIdentity = struct{ TokenFile, RoleARN, RoleSessionName string }

// amazon is the default endpoint.
const amazon = "https://s3.amazonaws.com"

// WithEnvironment fills in options that are not set from the variables WEIR_S3_* and AWS_*.
func (o Options) WithEnvironment() Options {
	env := func(name, amazons string) string { return cmp.Or(os.Getenv("WEIR_S3_"+name), os.Getenv(amazons)) }
	o.Endpoint = cmp.Or(o.Endpoint, env("ENDPOINT", "AWS_ENDPOINT_URL_S3"), os.Getenv("AWS_ENDPOINT_URL"), amazon)
	o.Region = cmp.Or(o.Region, env("REGION", "AWS_REGION"))
	o.accessKey = env("ACCESS_KEY_ID", "AWS_ACCESS_KEY_ID")
	o.secretKey = env("SECRET_ACCESS_KEY", "AWS_SECRET_ACCESS_KEY")
	o.session = env("SESSION_TOKEN", "AWS_SESSION_TOKEN")
	o.identity = webIdentity{os.Getenv("AWS_WEB_IDENTITY_TOKEN_FILE"), os.Getenv("AWS_ROLE_ARN"), os.Getenv("AWS_ROLE_SESSION_NAME")}
	o.sts = env("STS_ENDPOINT", "AWS_ENDPOINT_URL_STS")
	if os.Getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI")+os.Getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI") == "" {
		o.metadata = strings.TrimSuffix(os.Getenv("AWS_EC2_METADATA_SERVICE_ENDPOINT"), "/")
	}
	return o
}

func (o Options) hasKeys() bool { return o.accessKey != "" && o.secretKey != "" }

// credentials returns the first source that is configured: keys, a web identity token, or
// an IAM role. Only the last one sends requests to a metadata service.
func (o Options) credentials(s3 *url.URL) (*credentials.Credentials, error) {
	switch {
	case o.hasKeys():
		return credentials.NewStaticV4(o.accessKey, o.secretKey, o.session), nil
	case o.identity.TokenFile != "":
		sts := o.sts
		if sts == "" && !strings.HasSuffix(s3.Hostname(), ".amazonaws.com") && !strings.HasSuffix(s3.Hostname(), ".amazonaws.com.cn") {
			sts = s3.String() // where other services have theirs
		}
		if sts != "" {
			if _, err := o.server(sts); err != nil {
				return nil, err
			}
		}
		return credentials.New(&credentials.IAM{Endpoint: sts, Region: o.Region, EKSIdentity: o.identity}), nil
	case o.IAMRole:
		return credentials.New(&credentials.IAM{Endpoint: o.metadata, Region: o.Region}), nil
	}
	return nil, errors.New("credentials are missing: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN, or use --s3-iam-role")
}

// server parses the URL of a service, and refuses one that would expose what is sent.
func (o Options) server(endpoint string) (*url.URL, error) {
	u, err := url.Parse(endpoint)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.User != nil {
		return nil, errors.New("the endpoint is not a URL such as https://s3.example.com")
	}
	if u.Scheme == "http" && !o.AllowPlain && !loopback(u.Hostname()) {
		return nil, fmt.Errorf("the endpoint %s would be reached without TLS", u.Host)
	}
	return u, nil
}

func loopback(host string) bool {
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}
