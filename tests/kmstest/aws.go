package kmstest

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strings"
)

// aws answers Encrypt and Decrypt. It requires the encryption context weir-cluster.
func (s *Server) aws(r *http.Request, body []byte) (int, object) {
	fail := func(kind string) (int, object) { return http.StatusBadRequest, object{"__type": kind} }
	var in struct {
		KeyID      string            `json:"KeyId"`
		Plaintext  []byte            `json:"Plaintext"`
		Ciphertext []byte            `json:"CiphertextBlob"`
		Context    map[string]string `json:"EncryptionContext"`
	}
	if !signed(r, body) {
		return fail("com.amazon.coral.service#InvalidSignatureException")
	}
	if json.Unmarshal(body, &in) != nil || in.Context["weir-cluster"] == "" {
		return fail("AccessDeniedException")
	}
	key, context := s.keys[strings.TrimPrefix(in.KeyID, arnPrefix)], []byte(in.Context["weir-cluster"])
	if key == nil {
		return fail("NotFoundException")
	}
	if r.Header.Get("X-Amz-Target") == "TrentService.Encrypt" {
		return http.StatusOK, object{"KeyId": in.KeyID, "CiphertextBlob": key.Seal(nil, nil, in.Plaintext, context)}
	}
	plain, err := key.Open(nil, nil, in.Ciphertext, context)
	if err != nil {
		return fail("InvalidCiphertextException")
	}
	return http.StatusOK, object{"KeyId": in.KeyID, "Plaintext": plain}
}

var authorization = regexp.MustCompile(`^AWS4-HMAC-SHA256 Credential=` + AccessKey + `/(\d{8}/` + region + `/kms/aws4_request), ?SignedHeaders=([^,]+), ?Signature=(\w+)$`)

// signed reports whether a request has a valid Signature Version 4.
func signed(r *http.Request, body []byte) bool {
	parts := authorization.FindStringSubmatch(r.Header.Get("Authorization"))
	if parts == nil {
		return false
	}
	scope, names, signature := parts[1], parts[2], parts[3]
	r.Header.Set("Host", r.Host)
	var headers strings.Builder
	for name := range strings.SplitSeq(names, ";") {
		fmt.Fprintf(&headers, "%s:%s\n", name, r.Header.Get(name))
	}
	canonical := fmt.Appendf(nil, "POST\n%s\n\n%s\n%s\n%x", r.URL.Path, headers.String(), names, sha256.Sum256(body))
	text := fmt.Sprintf("AWS4-HMAC-SHA256\n%s\n%s\n%x", r.Header.Get("X-Amz-Date"), scope, sha256.Sum256(canonical))
	key := []byte("AWS4" + SecretKey)
	for _, step := range append(strings.Split(scope, "/"), text) {
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(step))
		key = mac.Sum(nil)
	}
	return hex.EncodeToString(key) == signature
}
