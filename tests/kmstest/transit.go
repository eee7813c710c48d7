package kmstest

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
)

// transit answers encrypt and decrypt of the mount transit. Like Vault, encrypt creates an unknown key.
func (s *Server) transit(r *http.Request, body []byte) (int, object) {
	fail := func(status int, text string) (int, object) { return status, object{"errors": []string{text}} }
	var in struct {
		Plaintext      []byte `json:"plaintext"`
		Ciphertext     string `json:"ciphertext"`
		AssociatedData []byte `json:"associated_data"`
	}
	action, name, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/v1/transit/"), "/")
	switch {
	case r.Header.Get("X-Vault-Token") != Token || !s.policy(Request{Action: action, Key: name}):
		return fail(http.StatusForbidden, "1 error occurred:\n\t* permission denied\n\n")
	case action != "encrypt" && action != "decrypt":
		return fail(http.StatusNotFound, "no handler for route")
	case json.Unmarshal(body, &in) != nil:
		return fail(http.StatusBadRequest, "failed to parse JSON input")
	case action == "encrypt":
		if s.keys[name] == nil {
			s.keys[name] = newKey()
		}
		latest := len(s.keys[name].versions)
		sealed := base64.StdEncoding.EncodeToString(s.keys[name].versions[latest-1].Seal(nil, nil, in.Plaintext, in.AssociatedData))
		return http.StatusOK, object{"data": object{"ciphertext": fmt.Sprintf("vault:v%d:%s", latest, sealed), "key_version": latest}}
	case s.keys[name] == nil:
		return fail(http.StatusBadRequest, "encryption key not found")
	}
	plain, err := s.keys[name].decrypt(in.Ciphertext, in.AssociatedData)
	if err != nil {
		return fail(http.StatusBadRequest, err.Error())
	}
	return http.StatusOK, object{"data": object{"plaintext": plain}}
}

// decrypt has the checks of Vault, in their order and with their texts.
func (k *key) decrypt(ciphertext string, associated []byte) ([]byte, error) {
	rest, prefixed := strings.CutPrefix(ciphertext, "vault:v")
	number, encoded, _ := strings.Cut(rest, ":")
	version, notNumber := strconv.Atoi(number)
	sealed, notBase64 := base64.StdEncoding.DecodeString(encoded)
	switch version = max(version, 1); {
	case !prefixed:
		return nil, errors.New("invalid ciphertext: no prefix")
	case notNumber != nil:
		return nil, errors.New("invalid ciphertext: version number could not be decoded")
	case version > len(k.versions):
		return nil, errors.New("invalid ciphertext: version is too new")
	case version < k.minDecryption:
		return nil, errors.New("ciphertext or signature version is disallowed by policy (too old)")
	case notBase64 != nil:
		return nil, errors.New("invalid ciphertext: could not decode base64")
	}
	return k.versions[version-1].Open(nil, nil, sealed, associated)
}
