package kms

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"time"

	signing "github.com/aws/smithy-go/aws-http-auth/credentials"
	"github.com/aws/smithy-go/aws-http-auth/sigv4"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/weir-store/weir/internal/timerslack"
	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/worker/outbound"
)

// aws is the wrapper awskms:ARN.
type aws struct {
	arn, region, endpoint string
	// keys is the ARN prefix of the keys in the account and region of an alias. It is empty if arn is a key.
	keys        string
	client      *http.Client
	credentials *credentials.Credentials
}

var keyARN = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^arn:(aws[a-z-]*):kms:([a-z0-9-]+):\d+:(?:key|alias)/[\w/-]+$`)
})

func newAWS(arn string, env func(string) string) (*aws, error) {
	parts := keyARN().FindStringSubmatch(arn)
	if parts == nil {
		return nil, errors.New("needs the ARN of a key or alias after awskms:, such as arn:aws:kms:eu-west-1:111122223333:alias/weir")
	}
	region := parts[2]
	endpoint := "https://kms." + region + ".amazonaws.com"
	if parts[1] == "aws-cn" {
		endpoint += ".cn"
	}
	endpoint = cmp.Or(env("AWS_ENDPOINT_URL_KMS"), env("AWS_KMS_ENDPOINT"), env("AWS_ENDPOINT_URL"), endpoint)
	if u, err := url.Parse(endpoint); err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Host == "" {
		return nil, errors.New("needs an HTTP or HTTPS URL in AWS_ENDPOINT_URL_KMS")
	}
	a := &aws{arn: arn, region: region, endpoint: strings.TrimSuffix(endpoint, "/") + "/", client: newClient(nil), credentials: awsCredentials(region, env)}
	if account, _, ok := strings.Cut(arn, ":alias/"); ok {
		a.keys = account + ":key/"
	}
	return a, nil
}

// maxARN is the maximum length of the ARN of a key in a reply.
const maxARN = 2048

// roleTimeout limits one request for the credentials of a role, which no context ends.
const roleTimeout = 2 * time.Second

// awsCredentials looks in the environment, in the shared credentials file, and for the role of the pod, task or instance.
func awsCredentials(region string, env func(string) string) *credentials.Credentials {
	if id := env("AWS_ACCESS_KEY_ID"); id != "" {
		return credentials.NewStaticV4(id, env("AWS_SECRET_ACCESS_KEY"), env("AWS_SESSION_TOKEN"))
	}
	providers := []credentials.Provider{&credentials.FileAWSCredentials{}}
	workload := cmp.Or(env("AWS_WEB_IDENTITY_TOKEN_FILE"), env("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"), env("AWS_CONTAINER_CREDENTIALS_FULL_URI"))
	if workload != "" || !strings.EqualFold(env("AWS_EC2_METADATA_DISABLED"), "true") {
		service := outbound.Destination{Internal: true, Retry: outbound.RetryAll}
		client := outbound.New(outbound.Config{Timeout: roleTimeout}, service)
		providers = append(providers, &credentials.IAM{Client: client, Region: region})
	}
	return credentials.NewChainCredentials(providers)
}

// awsData is the input and the output of Encrypt and Decrypt.
type awsData struct {
	KeyID      string            `json:"KeyId,omitempty"`
	Plaintext  []byte            `json:"Plaintext,omitempty"`
	Ciphertext []byte            `json:"CiphertextBlob,omitempty"`
	Context    map[string]string `json:"EncryptionContext,omitempty"`
	// Error is the type of an error, which may begin with a namespace and #.
	Error   string `json:"__type,omitempty"`
	Message string `json:"message,omitempty"`
}

const otherKey = "the keyring was wrapped by another key"

// errorName matches the types of errors. Other text of the server is not shown without authentication.
var errorName = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^[A-Za-z]{1,50}Exception$`)
})

// awsRefusals describes the errors that do not end by themselves.
var awsRefusals = map[string]string{
	"AccessDeniedException":       "access denied",
	"UnrecognizedClientException": "access denied: unknown credentials",
	"InvalidSignatureException":   "access denied: wrong secret key, or the clock is wrong",
	"NotFoundException":           "unknown key",
	"DisabledException":           "the key is disabled",
	"KMSInvalidStateException":    "the key is not usable in its state",
	"InvalidKeyUsageException":    "the key is not for encryption",
	"IncorrectKeyException":       otherKey,
	"InvalidCiphertextException":  "the key cannot decrypt the keyring",
}

// Name implements keyring.Wrapper.
func (a *aws) Name() string { return "awskms:" + a.arn }

// Wrap implements keyring.Wrapper.
func (a *aws) Wrap(ctx context.Context, cluster string, key []byte) (wrapped []byte, version string, err error) {
	out, err := a.call(ctx, "Encrypt", cluster, awsData{KeyID: a.arn, Plaintext: key})
	if err == nil && len(out.Ciphertext) == 0 {
		err = errResponse
	}
	return out.Ciphertext, out.KeyID, err
}

// Unwrap implements keyring.Wrapper. It names the alias first, which a policy may require (kms:RequestAlias), and
// then the key to which the alias referred. For a copy of an earlier release, KMS finds that key in the ciphertext.
func (a *aws) Unwrap(ctx context.Context, cluster string, c keyring.Copy) (key []byte, version string, err error) {
	out, err := a.decrypt(ctx, cluster, a.arn, c)
	byAlias, refused := errors.AsType[*keyring.RefusedError](err)
	if !refused || a.keys == "" || c.Name != a.Name() || c.KeyVersion != "" && !strings.HasPrefix(c.KeyVersion, a.keys) {
		return out.Plaintext, out.KeyID, err
	}
	out, err = a.decrypt(ctx, cluster, c.KeyVersion, c)
	if err == nil && !strings.HasPrefix(out.KeyID, a.keys) {
		return nil, "", byAlias
	}
	if r, ok := errors.AsType[*keyring.RefusedError](err); ok && byAlias.Reason == otherKey {
		r.Reason = "the alias refers to a new key, and its former key does not open the keyring: " + r.Reason + "; enable the former key and allow " +
			"kms:Decrypt on it until the node has started or weir keyring rewrap has renewed the copy"
	}
	return out.Plaintext, out.KeyID, err
}

// Superseded implements keyring.Wrapper. A key keeps its ARN and its old material when KMS rotates it, so only an alias can move on.
func (a *aws) Superseded(ctx context.Context, cluster string, c keyring.Copy) (bool, error) {
	if a.keys == "" {
		return false, nil
	}
	_, err := a.decrypt(ctx, cluster, a.arn, c)
	if keyring.IsRefused(err) {
		return true, nil
	}
	return false, err
}

func (a *aws) decrypt(ctx context.Context, cluster, keyID string, c keyring.Copy) (awsData, error) {
	out, err := a.call(ctx, "Decrypt", cluster, awsData{KeyID: keyID, Ciphertext: c.Wrapped})
	if err == nil && len(out.Plaintext) != keyring.KeySize {
		err = errResponse
	}
	return out, err
}

func (a *aws) call(ctx context.Context, action, cluster string, in awsData) (out awsData, err error) {
	in.Context = map[string]string{"weir-cluster": cluster}
	r, err := newRequest(ctx, a.endpoint, in)
	if err != nil {
		return out, err
	}
	r.Header.Set("Content-Type", "application/x-amz-json-1.1")
	r.Header.Set("X-Amz-Target", "TrentService."+action)
	if err := a.sign(r); err != nil {
		return out, err
	}
	status, _, err := send(a.client, r, &out)
	if err == nil && status == http.StatusOK && (len(out.KeyID) > maxARN || !keyARN().MatchString(out.KeyID)) {
		out.KeyID = ""
	}
	name := out.Error[strings.LastIndex(out.Error, "#")+1:]
	reason, refused := awsRefusals[name]
	switch {
	case err != nil || status == http.StatusOK:
		return out, err
	case refused || status == http.StatusForbidden:
		encode := base64.StdEncoding.EncodeToString
		return out, refusal(cmp.Or(reason, "access denied"), name+" "+out.Message, r.Header.Get("X-Amz-Security-Token"), encode(in.Plaintext), encode(in.Ciphertext))
	case errorName().MatchString(name):
		return out, fmt.Errorf("%w (%s)", statusError(status), name)
	}
	return out, statusError(status)
}

func (a *aws) sign(r *http.Request) error {
	var c credentials.Value
	err := timerslack.Without(func() (err error) { // the credentials file can name a program
		c, err = a.credentials.GetWithContext(nil)
		return err
	})
	if err != nil || c.AccessKeyID == "" {
		a.credentials.Expire()
		return errors.New("found no credentials in AWS_ACCESS_KEY_ID, in the shared credentials file or of a role")
	}
	return sigv4.New().SignRequest(&sigv4.SignRequestInput{
		Request: r, Service: "kms", Region: a.region,
		Credentials: signing.Credentials{AccessKeyID: c.AccessKeyID, SecretAccessKey: c.SecretAccessKey, SessionToken: c.SessionToken},
	})
}
