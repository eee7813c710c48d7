//go:build e2e

package acceptance_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/weir-store/weir/jepsen/nemesis"
)

// refreshAtOnce sends a request twice to each node at the same time. It returns the answer, which must be the same for all.
func refreshAtOnce(t *testing.T, nodes []string, path string, body any, more header) answer {
	t.Helper()
	answers := make([]answer, 2*len(nodes))
	var requests sync.WaitGroup
	for i := range answers {
		requests.Go(func() {
			var err error
			if answers[i], err = sendTo(t.Context(), nodes[i%len(nodes)], "", "POST", path, body, more); err != nil {
				t.Error(err)
			}
		})
	}
	requests.Wait()
	for _, a := range answers {
		if a.status != http.StatusOK || !bytes.Equal(a.body, answers[0].body) || cookiesOf(a) != cookiesOf(answers[0]) {
			t.Fatalf("got %v, and first %v", a, answers[0])
		}
	}
	return answers[0]
}

// cookiesOf returns the header Cookie that a browser sends after an answer.
func cookiesOf(a answer) string {
	var pairs []string
	for _, line := range a.header.Values("Set-Cookie") {
		pair, _, _ := strings.Cut(line, ";")
		pairs = append(pairs, pair)
	}
	return strings.Join(pairs, "; ")
}

// The third node has no --refresh-grace.
func TestParallelRefreshesGetTheSameTokens(t *testing.T) {
	startsNodes(t)
	grace := []string{"--refresh-grace", "30s"}
	r := newRig(t, nemesis.Options{
		Binary: filepath.Join(dir, "weir"), Flags: [][]string{grace, grace, nil}, Env: []string{"WEIR_API_URL=https://weir.example.com"},
	})
	nodes, credentials := r.Nodes(), object{"identifier": "ann@example.com", "password": goodPassword}
	r.post(t, r.Root, "/v1/users", object{"email": credentials["identifier"], "password": goodPassword}).good(t)
	wantStatus := func(want int, all ...object) {
		t.Helper()
		for _, tokens := range all {
			for _, node := range nodes {
				if a, err := sendTo(t.Context(), node, tokens["access_token"].(string), "GET", "/v1/objects", nil, nil); err != nil || a.status != want {
					t.Errorf("got %v, %v, want status %d", a, err, want)
				}
			}
		}
	}

	first := r.post(t, "", "/v1/auth/login", credentials).good(t)
	used := object{"refresh_token": first["refresh_token"]}
	second := refreshAtOnce(t, nodes[:2], "/v1/auth/refresh", used, nil).good(t)
	if late := refreshAtOnce(t, nodes[2:], "/v1/auth/refresh", used, nil).good(t); late["refresh_token"] != second["refresh_token"] {
		t.Error("the third node has returned other tokens")
	}
	wantStatus(http.StatusOK, first, second)

	const callback, verifier = "https://chat.example.com/back", "vvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvv"
	client, challenge := r.post(t, "", "/oauth/register", object{"redirect_uris": []string{callback}}).good(t)["client_id"], sha256.Sum256([]byte(verifier))
	code := r.post(t, second["access_token"].(string), "/v1/oauth/approvals", object{
		"client_id": client, "redirect_uri": callback, "code_challenge": base64.RawURLEncoding.EncodeToString(challenge[:]), "code_challenge_method": "S256",
	}).good(t)["code"]
	agent := []object{r.post(t, "", "/oauth/token", object{"grant_type": "authorization_code", "client_id": client, "code": code, "code_verifier": verifier}).good(t)}
	for i := range 2 {
		agent = append(agent, refreshAtOnce(t, nodes, "/oauth/token", object{"grant_type": "refresh_token", "refresh_token": agent[i]["refresh_token"]}, nil).good(t))
	}
	wantStatus(http.StatusOK, agent...)

	browser := r.post(t, "", "/v1/auth/login?session=cookie", credentials)
	renewed := refreshAtOnce(t, nodes[:2], "/v1/auth/refresh?session=cookie", nil, header{"Cookie", cookiesOf(browser), "Sec-Fetch-Site", "same-origin"})
	if cookiesOf(renewed) == "" {
		t.Error("the refresh has set no cookies")
	}

	r.post(t, second["access_token"].(string), "/v1/auth/logout", nil).is(t, http.StatusNoContent, "")
	wantStatus(http.StatusUnauthorized, first, second)
}
