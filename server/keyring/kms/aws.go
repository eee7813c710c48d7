package kms

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"time"

	signing "github.com/aws/smithy-go/aws-http-auth/credentials"
	"github.com/aws/smithy-go/aws-http-auth/sigv4"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/worker/outbound"
)

// aws is the wrapper awskms:ARN.
type aws struct {
	arn, region, endpoint string
	client                *http.Client
	credentials           *credentials.Credentials
}

var keyARN = regexp.MustCompile(`^arn:(aws[a-z-]*):kms:([a-z0-9-]+):\d+:(?:key|alias)/[\w/-]+$`)

func newAWS(arn string, env func(string) string) (*aws, error) {
	parts := keyARN.FindStringSubmatch(arn)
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
	return &aws{arn: arn, region: region, endpoint: strings.TrimSuffix(endpoint, "/") + "/", client: newClient(nil), credentials: awsCredentials(region, env)}, nil
}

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
		client := outbound.New(outbound.Config{Timeout: roleTimeout}, outbound.Destination{Internal: true})
		providers = append(providers, &credentials.IAM{Client: client, Region: region})
	}
	return credentials.NewChainCredentials(providers)
}

// awsData is the input and the output of Encrypt and Decrypt.
type awsData struct {
	KeyID      string            `json:"KeyId"`
	Plaintext  []byte            `json:"Plaintext,omitempty"`
	Ciphertext []byte            `json:"CiphertextBlob,omitempty"`
	Context    map[string]string `json:"EncryptionContext,omitempty"`
	// Error is the type of an error, which may begin with a namespace and #.
	Error string `json:"__type,omitempty"`
}

// awsRefusals describes the errors that do not end by themselves.
var awsRefusals = map[string]string{
	"AccessDeniedException":       "access denied",
	"UnrecognizedClientException": "access denied: unknown credentials",
	"InvalidSignatureException":   "access denied: wrong secret key, or the clock is wrong",
	"NotFoundException":           "unknown key",
	"DisabledException":           "the key is disabled",
	"KMSInvalidStateException":    "the key is not usable in its state",
	"InvalidKeyUsageException":    "the key is not for encryption",
	"IncorrectKeyException":       "the keyring was wrapped by another key",
	"InvalidCiphertextException":  "the key cannot decrypt the keyring",
}

// Name implements keyring.Wrapper.
func (a *aws) Name() string { return "awskms:" + a.arn }

// Wrap implements keyring.Wrapper.
func (a *aws) Wrap(ctx context.Context, cluster string, key []byte) ([]byte, error) {
	out, err := a.call(ctx, "Encrypt", cluster, awsData{Plaintext: key})
	if err == nil && len(out.Ciphertext) == 0 {
		err = errResponse
	}
	return out.Ciphertext, err
}

// Unwrap implements keyring.Wrapper.
func (a *aws) Unwrap(ctx context.Context, cluster string, wrapped []byte) ([]byte, error) {
	out, err := a.call(ctx, "Decrypt", cluster, awsData{Ciphertext: wrapped})
	if err == nil && len(out.Plaintext) != keyring.KeySize {
		err = errResponse
	}
	return out.Plaintext, err
}

func (a *aws) call(ctx context.Context, action, cluster string, in awsData) (out awsData, err error) {
	in.KeyID, in.Context = a.arn, map[string]string{"weir-cluster": cluster}
	r, err := newRequest(ctx, a.endpoint, in)
	if err != nil {
		return out, err
	}
	r.Header.Set("Content-Type", "application/x-amz-json-1.1")
	r.Header.Set("X-Amz-Target", "TrentService."+action)
	if err := a.sign(r); err != nil {
		return out, err
	}
	status, err := send(a.client, r, &out)
	reason, refused := awsRefusals[out.Error[strings.LastIndex(out.Error, "#")+1:]]
	switch {
	case err != nil || status == http.StatusOK:
		return out, err
	case refused:
		return out, keyring.Refuse("%s", reason)
	case status == http.StatusForbidden:
		return out, keyring.Refuse("access denied")
	}
	return out, statusError(status)
}

func (a *aws) sign(r *http.Request) error {
	c, err := a.credentials.GetWithContext(nil)
	if err != nil || c.AccessKeyID == "" {
		a.credentials.Expire()
		return errors.New("found no credentials in AWS_ACCESS_KEY_ID, in the shared credentials file or of a role")
	}
	return sigv4.New().SignRequest(&sigv4.SignRequestInput{
		Request: r, Service: "kms", Region: a.region,
		Credentials: signing.Credentials{AccessKeyID: c.AccessKeyID, SecretAccessKey: c.SecretAccessKey, SessionToken: c.SessionToken},
	})
}
