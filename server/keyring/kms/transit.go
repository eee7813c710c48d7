package kms

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path"
	"strconv"
	"strings"

	"github.com/weir-store/weir/internal/textfile"
	"github.com/weir-store/weir/server/keyring"
)

// transit is the wrapper transit:URL/KEY.
type transit struct {
	name string
	// mount is the URL of the engine.
	mount *url.URL
	key   string
	// env returns the variable BAO_name, or else VAULT_name.
	env    func(name string) string
	client *http.Client
}

// newTransit accepts the path [/v1][/MOUNT][/keys]/KEY. The default mount is transit.
func newTransit(text string, env func(string) string) (*transit, error) {
	u, err := url.Parse(text)
	switch {
	case err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Host == "":
		return nil, errors.New("needs an HTTP or HTTPS URL for transit")
	case u.User != nil || strings.ContainsAny(text, "?#"):
		return nil, errors.New("must not contain credentials or a query; the token belongs in VAULT_TOKEN or VAULT_TOKEN_FILE")
	}
	mount, key := path.Split(path.Clean("/" + u.Path))
	if key == "" {
		return nil, errors.New("needs the name of the key at the end of the URL")
	}
	mount = strings.TrimPrefix(strings.TrimSuffix(mount, "/keys/")+"/", "/v1/")
	t := &transit{
		name: "transit:" + text, key: key,
		mount: &url.URL{Scheme: u.Scheme, Host: u.Host, Path: "/v1/" + cmp.Or(strings.Trim(mount, "/"), "transit")},
		env:   func(name string) string { return strings.TrimSpace(cmp.Or(env("BAO_"+name), env("VAULT_"+name))) },
	}
	config, err := t.tlsConfig()
	if err != nil {
		return nil, err
	}
	t.client = newClient(config)
	t.client.CheckRedirect = followStandby
	return t, nil
}

// maxRedirects allows for a change of the active server during a call.
const maxRedirects = 3

// followStandby follows the redirect by which a standby names the active server. The request
// contains the token and may contain the file key, so it keeps its path and never loses TLS.
func followStandby(r *http.Request, via []*http.Request) error {
	switch from := via[len(via)-1].URL; {
	case r.Method != http.MethodPost || r.URL.Path != from.Path:
		return http.ErrUseLastResponse
	case from.Scheme == "https" && r.URL.Scheme != "https":
		return clientError{errors.New("the server redirects from HTTPS to plain HTTP; set api_addr of the active server to an HTTPS URL")}
	case len(via) > maxRedirects:
		return clientError{fmt.Errorf("the server redirects more than %d times; check api_addr of the active server", maxRedirects)}
	}
	r.Close = true
	return nil
}

// transitData is the input and the output of encrypt and decrypt.
type transitData struct {
	Plaintext      []byte `json:"plaintext,omitempty"`
	Ciphertext     string `json:"ciphertext,omitempty"`
	AssociatedData []byte `json:"associated_data,omitempty"`
}

// version returns the number in a ciphertext, which begins with vault:vN:, or 0.
func (d transitData) version() (n int) {
	_, _ = fmt.Sscanf(d.Ciphertext, "vault:v%d:", &n) // n stays 0
	return n
}

func (d transitData) versionName() string { return "v" + strconv.Itoa(d.version()) }

// Name implements keyring.Wrapper.
func (t *transit) Name() string { return t.name }

// Wrap implements keyring.Wrapper. Transit creates an unknown key on encrypt if the token may. Decrypt
// never does and needs no further permission, so a call with an invalid ciphertext checks the key first.
func (t *transit) Wrap(ctx context.Context, cluster string, key []byte) (wrapped []byte, version string, err error) {
	if _, invalid, err := t.call(ctx, "decrypt", cluster, transitData{Ciphertext: "vault:v1:" + strings.Repeat("A", 80)}); !invalid {
		return nil, "", cmp.Or(err, errResponse)
	}
	out, err := t.encrypt(ctx, cluster, key)
	return []byte(out.Ciphertext), out.versionName(), err
}

// Unwrap implements keyring.Wrapper.
func (t *transit) Unwrap(ctx context.Context, cluster string, c keyring.Copy) (key []byte, version string, err error) {
	in := transitData{Ciphertext: string(c.Wrapped)}
	out, _, err := t.call(ctx, "decrypt", cluster, in)
	if err == nil && len(out.Plaintext) != keyring.KeySize {
		err = errResponse
	}
	return out.Plaintext, in.versionName(), err
}

// Superseded implements keyring.Wrapper. It encrypts one byte, because reading the key needs a further
// permission. So does the endpoint rewrap, which also lacks associated data.
func (t *transit) Superseded(ctx context.Context, cluster string, c keyring.Copy) (bool, error) {
	newest, err := t.encrypt(ctx, cluster, make([]byte, 1))
	return err == nil && newest.version() > transitData{Ciphertext: string(c.Wrapped)}.version(), err
}

func (t *transit) encrypt(ctx context.Context, cluster string, plaintext []byte) (transitData, error) {
	out, _, err := t.call(ctx, "encrypt", cluster, transitData{Plaintext: plaintext})
	if err == nil && out.Ciphertext == "" {
		err = errResponse
	}
	return out, err
}

// call also reports whether the key exists, but the server has rejected the input.
func (t *transit) call(ctx context.Context, action, cluster string, in transitData) (_ transitData, invalid bool, err error) {
	in.AssociatedData = []byte(cluster)
	r, err := newRequest(ctx, t.mount.JoinPath(action, t.key).String(), in)
	if err == nil {
		err = t.authorize(r)
	}
	if err != nil {
		return transitData{}, false, err
	}
	var out struct {
		Data   transitData `json:"data"`
		Errors []string    `json:"errors"`
	}
	status, body, err := send(t.client, r, &out)
	if _, ok := errors.AsType[tlsError](err); ok {
		err = fmt.Errorf("%w; check VAULT_CACERT, VAULT_TLS_SERVER_NAME and VAULT_CLIENT_CERT", err)
	}
	if err != nil || status == http.StatusOK {
		return out.Data, false, err
	}
	var reason string
	text := strings.Join(out.Errors, "; ")
	if out.Errors == nil { // from a proxy, or from a TLS listener that was called without TLS
		text = string(body)
	}
	switch {
	case status == http.StatusUnauthorized || status == http.StatusForbidden:
		reason = "access denied to " + action + "; check the token in VAULT_TOKEN or VAULT_TOKEN_FILE, and its policy"
	case status == http.StatusNotFound || status == http.StatusBadRequest && strings.Contains(text, "not found"):
		reason = "unknown key or mount"
	case status == http.StatusBadRequest:
		reason, invalid = explainInvalid(text, action, in.version()), true
	case strings.Contains(text, " is sealed"):
		return transitData{}, false, errors.New("the server is sealed")
	default:
		return transitData{}, false, statusError(status)
	}
	return transitData{}, invalid, refusal(reason, text, r.Header.Get("X-Vault-Token"), base64.StdEncoding.EncodeToString(in.Plaintext), in.Ciphertext)
}

// explainInvalid returns the reason for a 400. Transit has no error codes, so it compares the text.
func explainInvalid(text, action string, version int) string {
	switch {
	case strings.Contains(text, "(too old)"):
		return fmt.Sprintf("the keyring is wrapped under version %d of the key, which is below min_decryption_version; lower that to %[1]d "+
			"until the node has started or weir keyring rewrap has renewed the copy, or, while another member runs, move the file keyring of the node away", version)
	case strings.Contains(text, "version is too new"):
		return fmt.Sprintf("the key has no version %d, so it is another key, or was restored from an earlier snapshot", version)
	case strings.Contains(text, "message authentication failed"):
		return "the key cannot decrypt the keyring"
	}
	return "the request to " + action + " was rejected"
}

// authorize adds the token, if there is one: a proxy may add its own. An agent may renew the file at any time.
func (t *transit) authorize(r *http.Request) error {
	token := t.env("TOKEN")
	if file := t.env("TOKEN_FILE"); file != "" {
		content, err := os.ReadFile(file)
		if err != nil {
			return fmt.Errorf("the file in VAULT_TOKEN_FILE cannot be read: %w", errors.Unwrap(err))
		}
		if token, err = textfile.Line(content); err != nil {
			return keyring.Refuse("the file in VAULT_TOKEN_FILE %v", err)
		}
	}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("X-Vault-Request", "true")
	for header, value := range map[string]string{"X-Vault-Token": strings.TrimSpace(token), "X-Vault-Namespace": t.env("NAMESPACE")} {
		if value != "" {
			r.Header.Set(header, value)
		}
	}
	return nil
}
