package kms

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path"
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
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if file := t.env("CACERT"); file != "" {
		pem, err := os.ReadFile(file)
		if config.RootCAs = x509.NewCertPool(); err != nil || !config.RootCAs.AppendCertsFromPEM(pem) {
			return nil, errors.New("needs a readable file with certificates in PEM in VAULT_CACERT")
		}
	}
	t.client = newClient(config)
	return t, nil
}

// transitData is the input and the output of encrypt and decrypt.
type transitData struct {
	Plaintext      []byte `json:"plaintext,omitempty"`
	Ciphertext     string `json:"ciphertext,omitempty"`
	AssociatedData []byte `json:"associated_data,omitempty"`
}

var errInvalid = keyring.Refuse("the key cannot decrypt the keyring, or has the wrong type")

// Name implements keyring.Wrapper.
func (t *transit) Name() string { return t.name }

// Wrap implements keyring.Wrapper. Transit creates an unknown key on encrypt if the token may. Decrypt
// never does and needs no further permission, so a call with an invalid ciphertext checks the key first.
func (t *transit) Wrap(ctx context.Context, cluster string, key []byte) ([]byte, error) {
	if _, err := t.Unwrap(ctx, cluster, []byte("vault:v1:"+strings.Repeat("A", 80))); !errors.Is(err, errInvalid) {
		return nil, cmp.Or(err, errResponse)
	}
	out, err := t.call(ctx, "encrypt", transitData{Plaintext: key, AssociatedData: []byte(cluster)})
	if err == nil && out.Ciphertext == "" {
		err = errResponse
	}
	return []byte(out.Ciphertext), err
}

// Unwrap implements keyring.Wrapper.
func (t *transit) Unwrap(ctx context.Context, cluster string, wrapped []byte) ([]byte, error) {
	out, err := t.call(ctx, "decrypt", transitData{Ciphertext: string(wrapped), AssociatedData: []byte(cluster)})
	if err == nil && len(out.Plaintext) != keyring.KeySize {
		err = errResponse
	}
	return out.Plaintext, err
}

func (t *transit) call(ctx context.Context, action string, in transitData) (transitData, error) {
	r, err := newRequest(ctx, t.mount.JoinPath(action, t.key).String(), in)
	if err == nil {
		err = t.authorize(r)
	}
	if err != nil {
		return transitData{}, err
	}
	var out struct {
		Data   transitData `json:"data"`
		Errors []string    `json:"errors"`
	}
	status, err := send(t.client, r, &out)
	switch {
	case err != nil || status == http.StatusOK:
	case status == http.StatusUnauthorized || status == http.StatusForbidden:
		err = keyring.Refuse("access denied; check the token in VAULT_TOKEN or VAULT_TOKEN_FILE, and its policy")
	case status == http.StatusNotFound || status == http.StatusBadRequest && strings.Contains(strings.Join(out.Errors, " "), "not found"):
		err = keyring.Refuse("unknown key or mount")
	case status == http.StatusBadRequest:
		err = errInvalid
	default:
		err = statusError(status)
	}
	return out.Data, err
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
