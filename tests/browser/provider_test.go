//go:build e2e

package browser_test

import (
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"html"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"
	"time"
)

// newProvider starts an OpenID provider for the client "weir" with one user, and returns its URL. Its page has the
// links Allow and Deny. The authorization code is the nonce, so the provider needs no state.
func newProvider(t *testing.T, name string) string {
	t.Helper()
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	encode := base64.RawURLEncoding.EncodeToString
	mux := http.NewServeMux()
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	mux.HandleFunc("GET /.well-known/openid-configuration", func(w http.ResponseWriter, _ *http.Request) {
		respond(w, http.StatusOK, object{
			"issuer": server.URL, "authorization_endpoint": server.URL + "/authorize", "token_endpoint": server.URL + "/token",
			"jwks_uri": server.URL + "/keys", "id_token_signing_alg_values_supported": []string{"RS256"},
		})
	})
	mux.HandleFunc("GET /keys", func(w http.ResponseWriter, _ *http.Request) {
		respond(w, http.StatusOK, object{"keys": []object{{"kty": "RSA", "alg": "RS256", "n": encode(key.N.Bytes()), "e": "AQAB"}}})
	})
	mux.HandleFunc("GET /authorize", func(w http.ResponseWriter, r *http.Request) {
		back := func(name, value string) string {
			return html.EscapeString(r.FormValue("redirect_uri") + "?" + url.Values{"state": {r.FormValue("state")}, name: {value}}.Encode())
		}
		_, _ = fmt.Fprintf(w, `<!doctype html><a href="%s">Allow</a> <a href="%s">Deny</a>`, back("code", r.FormValue("nonce")), back("error", "access_denied"))
	})
	mux.HandleFunc("POST /token", func(w http.ResponseWriter, r *http.Request) {
		signed := encode([]byte(`{"alg":"RS256"}`)) + "." + encode(fmt.Appendf(nil,
			`{"iss":%q,"aud":"weir","sub":"1","name":%q,"email":"user@acme.example","email_verified":true,"nonce":%q,"iat":%d,"exp":%d}`,
			server.URL, name, r.FormValue("code"), time.Now().Unix(), time.Now().Add(time.Hour).Unix()))
		digest := sha256.Sum256([]byte(signed))
		signature, err := rsa.SignPKCS1v15(nil, key, crypto.SHA256, digest[:])
		if err != nil {
			t.Error(err)
		}
		respond(w, http.StatusOK, object{"access_token": "unused", "token_type": "Bearer", "id_token": signed + "." + encode(signature)})
	})
	return server.URL
}

// respond sends a JSON response.
func respond(w http.ResponseWriter, status int, body object) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // the client may have left
}
