package kmstest

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strings"
)

// aws answers Encrypt and Decrypt. It requires the encryption context weir-cluster. Like in KMS, a ciphertext
// names its key, so KeyId is optional for Decrypt, and replies contain the ARN of the key, also for an alias.
func (s *Server) aws(r *http.Request, body []byte) (int, object) {
	fail := func(kind, text string) (int, object) {
		return http.StatusBadRequest, object{"__type": kind, "message": text}
	}
	var in struct {
		KeyID      string            `json:"KeyId"`
		Plaintext  []byte            `json:"Plaintext"`
		Ciphertext []byte            `json:"CiphertextBlob"`
		Context    map[string]string `json:"EncryptionContext"`
	}
	if !signed(r, body) {
		return fail("com.amazon.coral.service#InvalidSignatureException", "The request signature we calculated does not match the signature you provided.")
	}
	if json.Unmarshal(body, &in) != nil {
		return fail("SerializationException", "")
	}
	action := strings.ToLower(strings.TrimPrefix(r.Header.Get("X-Amz-Target"), "TrentService."))
	used, sealed, _ := bytes.Cut(in.Ciphertext, []byte{0})
	request, context := Request{Action: action, Key: strings.TrimPrefix(in.KeyID, arnPrefix)}, []byte(in.Context["weir-cluster"])
	if alias, ok := strings.CutPrefix(in.KeyID, account+"alias/"); ok {
		request.Key, request.Alias = s.aliases[alias], alias
	} else if in.KeyID == "" {
		request.Key = string(used)
	}
	key, arn := s.keys[request.Key], arnPrefix+request.Key
	switch {
	case key == nil:
		return fail("NotFoundException", in.KeyID+" is not found.")
	case len(context) == 0 || !s.policy(request):
		return fail("AccessDeniedException", "User: arn:aws:iam::111122223333:user/weir is not authorized to perform: kms:"+action+" on resource: "+arn)
	case action == "encrypt":
		return http.StatusOK, object{"KeyId": arn, "CiphertextBlob": key.versions[0].Seal([]byte(request.Key+"\x00"), nil, in.Plaintext, context)}
	case request.Key != string(used):
		return fail("IncorrectKeyException", "The key ID in the request does not identify a CMK that can perform this operation.")
	}
	plain, err := key.versions[0].Open(nil, nil, sealed, context)
	if err != nil {
		return fail("InvalidCiphertextException", "")
	}
	return http.StatusOK, object{"KeyId": arn, "Plaintext": plain}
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
