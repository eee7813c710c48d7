package bucket_test

import (
	"bytes"
	"crypto/md5"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"
)

// locked simulates a bucket with Object Lock and default retention, the Security Token
// Service, and the metadata service of a machine, as documented.
type locked struct {
	*httptest.Server
	token   string            // file with a web identity token
	mu      sync.Mutex        // guards what follows
	objects map[string][]byte // by path
	// lost is the number of upload responses to drop after the object was stored.
	lost int
	// conflicts is the number of uploads to reject because another one is in progress.
	conflicts int
	// tokens and metadata count requests for credentials.
	tokens, metadata int
}

const (
	role          = "arn:aws:iam::123456789012:role/backups"
	identityToken = "web.identity.token"
	metadataToken = "token of the metadata service"
)

// startLocked starts the services on loopback, and points each variable that names an
// endpoint or credentials to them.
func startLocked(t *testing.T) *locked {
	t.Helper()
	l := &locked{objects: map[string][]byte{}}
	l.Server = httptest.NewTLSServer(l)
	t.Cleanup(l.Close)
	roots := filepath.Join(t.TempDir(), "roots.pem")
	l.token = filepath.Join(t.TempDir(), "token")
	for file, content := range map[string]string{
		roots:   string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: l.Certificate().Raw})),
		l.token: identityToken,
	} {
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") || strings.HasPrefix(name, "WEIR_") {
			t.Setenv(name, "")
		}
	}
	t.Setenv("SSL_CERT_FILE", roots)
	t.Setenv("AWS_REGION", "us-east-1")
	t.Setenv("AWS_ENDPOINT_URL_S3", l.URL)
	t.Setenv("AWS_ENDPOINT_URL_STS", l.URL)
	t.Setenv("AWS_EC2_METADATA_SERVICE_ENDPOINT", l.URL)
	return l
}

func (l *locked) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case strings.HasPrefix(r.URL.Path, "/latest/"):
		l.metadata++
		serveMetadata(w, r)
	case r.Method == http.MethodPost && r.URL.Path == "/":
		l.tokens++
		assumeRole(w, r)
	case !signed(r):
		refuse(w, http.StatusForbidden, "InvalidAccessKeyId")
	case r.Method == http.MethodPut:
		l.put(w, r)
	case l.objects[r.URL.Path] == nil:
		refuse(w, http.StatusNotFound, "NoSuchKey")
	default:
		w.Header().Set("ETag", `"1"`)
		http.ServeContent(w, r, "", time.Unix(1, 0), bytes.NewReader(l.objects[r.URL.Path]))
	}
}

func refuse(w http.ResponseWriter, status int, code string) {
	w.Header().Set("Content-Type", "application/xml")
	w.WriteHeader(status)
	_, _ = fmt.Fprintf(w, "<Error><Code>%s</Code></Error>", code) // the client notices
}

// signed reports whether a request has a key that works: one of a user, or a temporary one
// with its session token.
func signed(r *http.Request) bool {
	_, credential, _ := strings.Cut(r.Header.Get("Authorization"), "AWS4-HMAC-SHA256 Credential=")
	key, _, _ := strings.Cut(credential, "/")
	return key == user || strings.HasPrefix(key, "ASIA") && r.Header.Get("X-Amz-Security-Token") == "session of "+key
}

// put stores an object as PutObject does: an upload to a bucket with retention needs a
// checksum, and an object that exists is not replaced under If-None-Match.
func (l *locked) put(w http.ResponseWriter, r *http.Request) {
	content, err := io.ReadAll(r.Body)
	sum := md5.Sum(content)
	switch digest := r.Header.Get("Content-MD5"); {
	case err != nil:
		refuse(w, http.StatusBadRequest, "IncompleteBody")
	case digest == "":
		refuse(w, http.StatusBadRequest, "InvalidRequest")
	case digest != base64.StdEncoding.EncodeToString(sum[:]):
		refuse(w, http.StatusBadRequest, "BadDigest")
	case l.conflicts > 0:
		l.conflicts--
		refuse(w, http.StatusConflict, "ConditionalRequestConflict")
	case l.objects[r.URL.Path] != nil && r.Header.Get("If-None-Match") == "*":
		refuse(w, http.StatusPreconditionFailed, "PreconditionFailed")
	default:
		l.objects[r.URL.Path] = content
		if l.lost > 0 {
			l.lost--
			panic(http.ErrAbortHandler) // closes the connection
		}
		w.Header().Set("ETag", `"1"`)
	}
}

var sessionName = regexp.MustCompile(`^[\w+=,.@-]{2,64}$`)

// assumeRole implements AssumeRoleWithWebIdentity.
func assumeRole(w http.ResponseWriter, r *http.Request) {
	if r.FormValue("Action") != "AssumeRoleWithWebIdentity" || r.FormValue("Version") != "2011-06-15" ||
		r.FormValue("RoleArn") != role || !sessionName.MatchString(r.FormValue("RoleSessionName")) {
		refuse(w, http.StatusBadRequest, "ValidationError")
		return
	}
	if r.FormValue("WebIdentityToken") != identityToken {
		refuse(w, http.StatusBadRequest, "InvalidIdentityToken")
		return
	}
	_, _ = fmt.Fprintf(w, `<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><AssumeRoleWithWebIdentityResult><Credentials>`+
		`<AccessKeyId>ASIAWEB</AccessKeyId><SecretAccessKey>secret</SecretAccessKey><SessionToken>session of ASIAWEB</SessionToken><Expiration>%s</Expiration>`+
		`</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`, time.Now().Add(time.Hour).UTC().Format(time.RFC3339))
}

// serveMetadata implements version 2 of the instance metadata service.
func serveMetadata(w http.ResponseWriter, r *http.Request) {
	const list = "/latest/meta-data/iam/security-credentials/"
	switch {
	case r.Method == http.MethodPut && r.URL.Path == "/latest/api/token" && r.Header.Get("X-aws-ec2-metadata-token-ttl-seconds") != "":
		_, _ = io.WriteString(w, metadataToken)
	case r.Header.Get("X-aws-ec2-metadata-token") != metadataToken:
		w.WriteHeader(http.StatusUnauthorized)
	case r.URL.Path == list:
		_, _ = io.WriteString(w, "backups")
	case r.URL.Path == list+"backups":
		_, _ = fmt.Fprintf(w, `{"Code":"Success","AccessKeyId":"ASIAROLE","SecretAccessKey":"secret","Token":"session of ASIAROLE","Expiration":%q}`,
			time.Now().Add(time.Hour).UTC().Format(time.RFC3339))
	default:
		w.WriteHeader(http.StatusNotFound)
	}
}
