package partner

import (
	"bytes"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"golang.org/x/mod/sumdb/tlog"
)

// Header begins each request.
type Header struct {
	Protocol int    `json:"protocol"`
	Link     string `json:"link"`
}

// Statement is an entry of a log with its proof and the body that it commits to.
type Statement struct {
	Entry   string `json:"entry"`
	Proof   string `json:"proof"`
	Body    string `json:"body"`
	Opening string `json:"opening"`
}

// Growth is the consistency proof from a size to the checkpoint beside it.
type Growth struct {
	From   int64       `json:"from"`
	Hashes []tlog.Hash `json:"hashes"`
}

// Position names an item of a stream.
type Position struct {
	Epoch  int64 `json:"epoch"`
	Number int64 `json:"number"`
}

// Identity is the body of connector_identity.
type Identity struct {
	Endpoints  []string `json:"endpoints"`
	Extensions []string `json:"extensions,omitempty"`
	LogKey     string   `json:"log_key"`
	Protocols  []int    `json:"protocols"`
	TLSKeys    []string `json:"tls_keys"`
	WitnessKey string   `json:"witness_key,omitempty"`
}

// Error is an answer with a status other than 200.
type Error struct {
	Status     int        `json:"-"`
	RetryAfter string     `json:"-"`
	Code       string     `json:"code"`
	Detail     string     `json:"detail"`
	Seen       int64      `json:"seen,omitempty"`
	Epoch      int64      `json:"epoch,omitempty"`
	Expected   int64      `json:"expected,omitempty"`
	State      string     `json:"state,omitempty"`
	Step       int        `json:"step,omitempty"`
	Statement  *Statement `json:"statement,omitempty"`
}

func (e *Error) Error() string { return fmt.Sprintf("%d %s: %s", e.Status, e.Code, e.Detail) }

func conflict(code, detail string) *Error {
	return &Error{Status: http.StatusConflict, Code: code, Detail: detail}
}

func malformed(detail string) *Error {
	return &Error{Status: http.StatusBadRequest, Code: "malformed-request", Detail: detail}
}

func invalid(step int, detail string) *Error {
	return &Error{Status: http.StatusUnprocessableEntity, Code: "statement-invalid", Step: step, Detail: detail}
}

// must is for calls that fail only after a programming error in this package or in its caller.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// Canonical returns the JSON text of v with sorted keys, without white space and with minimal escapes.
func Canonical(v any) string {
	dec := json.NewDecoder(bytes.NewReader(must(json.Marshal(v))))
	dec.UseNumber()
	var sorted any
	var text strings.Builder
	enc := json.NewEncoder(&text)
	enc.SetEscapeHTML(false)
	must(0, dec.Decode(&sorted))
	must(0, enc.Encode(sorted))
	return strings.NewReplacer(`\\`, `\\`, `\u2028`, "\u2028", `\u2029`, "\u2029", "\n", "").Replace(text.String())
}

// Digest returns the SHA-256 of a text in hex.
func Digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:])
}

func mac(key []byte, text string) string {
	h := hmac.New(sha256.New, key)
	h.Write([]byte(text))
	return hex.EncodeToString(h.Sum(nil))
}

// opens reports whether a commitment is the HMAC of a text under a key in hex.
func opens(commitment, key, text string) bool {
	raw, err := hex.DecodeString(key)
	return err == nil && mac(raw, text) == commitment
}

func random(n int) []byte {
	b := make([]byte, n)
	must(rand.Read(b))
	return b
}
