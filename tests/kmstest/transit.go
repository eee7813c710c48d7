package kmstest

import (
	"encoding/base64"
	"encoding/json"
	"net/http"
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
	case r.Header.Get("X-Vault-Token") != Token:
		return fail(http.StatusForbidden, "permission denied")
	case action != "encrypt" && action != "decrypt":
		return fail(http.StatusNotFound, "no handler for route")
	case json.Unmarshal(body, &in) != nil:
		return fail(http.StatusBadRequest, "failed to parse JSON input")
	case action == "encrypt":
		if s.keys[name] == nil {
			s.keys[name] = newKey()
		}
		sealed := s.keys[name].Seal(nil, nil, in.Plaintext, in.AssociatedData)
		return http.StatusOK, object{"data": object{"ciphertext": "vault:v1:" + base64.StdEncoding.EncodeToString(sealed)}}
	case s.keys[name] == nil:
		return fail(http.StatusBadRequest, "encryption key not found")
	}
	sealed, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(in.Ciphertext, "vault:v1:"))
	if err != nil {
		return fail(http.StatusBadRequest, "invalid ciphertext")
	}
	plain, err := s.keys[name].Open(nil, nil, sealed, in.AssociatedData)
	if err != nil {
		return fail(http.StatusBadRequest, err.Error())
	}
	return http.StatusOK, object{"data": object{"plaintext": plain}}
}
