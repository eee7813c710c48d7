// Package kmstest is an HTTP server for tests that answers like the Transit engine of Vault and like
// AWS KMS. It has real keys, and checks tokens and signatures. It shares no code with the wrappers.
package kmstest

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
)

// The credentials that the server accepts.
const (
	Token     = "hvs.token-of-the-test-server"
	AccessKey = "AKIAOFTHETESTSERVER"
	SecretKey = "secret-key-of-the-test-server"
	region    = "eu-west-1"
	account   = "arn:aws:kms:" + region + ":111122223333:"
	arnPrefix = account + "key/"
)

// Server has the same keys in both protocols.
type Server struct {
	URL string

	mu      sync.Mutex
	keys    map[string]*key
	aliases map[string]string
	policy  func(Request) bool
	away    bool
}

// key has a version for each rotation, from 1.
type key struct {
	versions      []cipher.AEAD
	minDecryption int
}

// Request is the input of a policy.
type Request struct {
	// Action is encrypt or decrypt. Key is the name of the key; Alias is set if the request names it by one.
	Action, Key, Alias string
}

// Start returns a server with keys of these names. It stops at the end of the test.
func Start(tb testing.TB, keys ...string) *Server {
	tb.Helper()
	s := &Server{keys: map[string]*key{}, aliases: map[string]string{}, policy: func(Request) bool { return true }}
	for _, name := range keys {
		s.keys[name] = newKey()
	}
	server := httptest.NewServer(s)
	tb.Cleanup(server.Close)
	s.URL = server.URL
	return s
}

func newKey() *key { return &key{versions: []cipher.AEAD{newVersion()}, minDecryption: 1} }

func newVersion() cipher.AEAD {
	key := make([]byte, 32)
	_, _ = rand.Read(key)                          // never fails: see crypto/rand
	block, _ := aes.NewCipher(key)                 // the size is valid
	aead, _ := cipher.NewGCMWithRandomNonce(block) // the block is of AES
	return aead
}

// Transit returns the name of the Transit wrapper for a key.
func (s *Server) Transit(key string) string { return "transit:" + s.URL + "/transit/" + key }

// AWS returns the name of the AWS wrapper for a key.
func (s *Server) AWS(key string) string { return "awskms:" + arnPrefix + key }

// Alias creates or updates an alias in AWS KMS, and returns the name of its wrapper. Without a key it deletes the alias.
func (s *Server) Alias(alias, key string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.aliases[alias] = key
	return "awskms:" + account + "alias/" + alias
}

// Rotate adds a version to a key in Transit.
func (s *Server) Rotate(key string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.keys[key].versions = append(s.keys[key].versions, newVersion())
}

// SetMinDecryptionVersion sets this parameter of a key in Transit.
func (s *Server) SetMinDecryptionVersion(key string, version int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.keys[key].minDecryption = version
}

// SetPolicy makes the server deny the requests that the function does not allow.
func (s *Server) SetPolicy(allows func(Request) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.policy = allows
}

// Env returns the environment variables with which a client calls this server and no other.
func (s *Server) Env() map[string]string {
	return map[string]string{
		"BAO_TOKEN": Token, "AWS_ACCESS_KEY_ID": AccessKey, "AWS_SECRET_ACCESS_KEY": SecretKey, "AWS_REGION": region,
		"AWS_ENDPOINT_URL_KMS": s.URL, "AWS_EC2_METADATA_DISABLED": "true",
	}
}

// Environ returns Env as a list of NAME=value.
func (s *Server) Environ() (list []string) {
	for name, value := range s.Env() {
		list = append(list, name+"="+value)
	}
	return list
}

// SetAway makes the server close each connection without an answer, or answer again.
func (s *Server) SetAway(away bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.away = away
}

// Keys returns the sorted names of the keys.
func (s *Server) Keys() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Sorted(maps.Keys(s.keys))
}

type object = map[string]any

// Standby returns the handler of a Vault standby that does not forward requests, but names the active server.
func Standby(activeURL string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Location", activeURL+r.URL.RequestURI())
		w.WriteHeader(http.StatusTemporaryRedirect)
	})
}

// ServeHTTP lets a test add listeners, such as one with TLS.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.away || err != nil {
		panic(http.ErrAbortHandler)
	}
	answer := s.transit
	if r.Header.Get("X-Amz-Target") != "" {
		answer = s.aws
	}
	status, out := answer(r, body)
	w.WriteHeader(status)
	if err := json.NewEncoder(w).Encode(out); err != nil {
		panic(http.ErrAbortHandler)
	}
}
