// Package kms has the wrappers for key management systems: the Transit engine of OpenBao and Vault,
// and AWS KMS. Credentials come from the environment, never from the name of a wrapper.
package kms

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/worker/outbound"
)

// Syntax describes the input of Parse.
const Syntax = "write file:PATH, transit:https://HOST:PORT/MOUNT/KEY or awskms:ARN, separated by commas"

// Parse returns the wrappers of a list that is separated by commas. It calls none of them. Errors do not
// repeat the text, which may contain credentials by mistake.
func Parse(list string, env func(name string) string) ([]keyring.Wrapper, error) {
	var wrappers []keyring.Wrapper
	for name := range strings.SplitSeq(list, ",") {
		w, err := parse(strings.TrimSpace(name), env)
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(wrappers, func(other keyring.Wrapper) bool { return other.Name() == w.Name() }) {
			return nil, errors.New("names a wrapper twice")
		}
		wrappers = append(wrappers, w)
	}
	return wrappers, nil
}

func parse(name string, env func(string) string) (keyring.Wrapper, error) {
	kind, key, _ := strings.Cut(name, ":")
	switch kind = strings.ToLower(kind); {
	case kind == "file" && (key == "" || strings.ContainsAny(key[:1], "~$")):
		return nil, errors.New("needs a path after file:, in which ~ and variables are not expanded")
	case kind == "file":
		return keyring.NewKeyFile(key), nil
	case kind == "transit":
		return newTransit(key, env)
	case kind == "awskms":
		return newAWS(key, env)
	}
	return nil, errors.New("contains a wrapper of an unknown kind")
}

// newClient returns a client for an address that the operator has configured.
func newClient(config *tls.Config) *http.Client {
	return outbound.New(outbound.Config{}, outbound.Destination{Internal: true, TLS: config, Retry: outbound.RetryAll})
}

func newRequest(ctx context.Context, url string, input any) (*http.Request, error) {
	body, err := json.Marshal(input)
	if err != nil {
		return nil, err
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, url, nil)
	if err != nil {
		return nil, err
	}
	r.Body, r.ContentLength = seekableBody{bytes.NewReader(body)}, int64(len(body))
	r.GetBody = func() (io.ReadCloser, error) { return seekableBody{bytes.NewReader(body)}, nil }
	r.Close = true // a connection would be idle until the next check
	return r, nil
}

// seekableBody lets a signer hash the body before it is sent.
type seekableBody struct{ *bytes.Reader }

func (seekableBody) Close() error { return nil }

// clientError is an error of this package within an HTTP client. Its text contains no address.
type clientError struct{ error }

// tlsError describes a failed handshake.
type tlsError struct{ error }

// send returns the status and the body of the response, and decodes the body into output if it is JSON.
func send(client *http.Client, r *http.Request, output any) (status int, body []byte, err error) {
	response, err := client.Do(r)
	if err == nil {
		body, err = io.ReadAll(response.Body)
		err = errors.Join(err, response.Body.Close())
	}
	if own, ok := errors.AsType[clientError](err); ok {
		return 0, nil, own
	} else if err != nil {
		code, detail := outbound.Explain(err)
		err = errors.New(detail)
		if code == "tls" {
			err = tlsError{err}
		}
		return 0, nil, err
	}
	if json.Unmarshal(body, output) != nil && response.StatusCode == http.StatusOK {
		return 0, nil, errResponse
	}
	return response.StatusCode, body, nil
}

var errResponse = errors.New("the response has an unknown format")

func statusError(status int) error { return fmt.Errorf("the server answered with status %d", status) }

// maxDetail is the number of characters that an error keeps of the text of a server.
const maxDetail = 400

// tokenLike matches Vault tokens, and words that are too long for a name, such as the credentials that a proxy adds.
var tokenLike = regexp.MustCompile(`\b(?:hv)?[sbr]\.[\w.-]{20,}|[\w+=-]{40,}`)

// refusal returns an error with the text of the server as one short line. A server may repeat the
// request, so the secrets in it are removed.
func refusal(reason, text string, secrets ...string) error {
	for _, secret := range secrets {
		if secret != "" {
			text = strings.ReplaceAll(text, secret, "***")
		}
	}
	words := strings.FieldsFunc(tokenLike.ReplaceAllString(text, "***"), func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) })
	detail := []rune(strings.Join(words, " "))
	if len(detail) > maxDetail {
		detail = append(detail[:maxDetail], '…')
	}
	return &keyring.RefusedError{Reason: reason, Detail: string(detail)}
}
