//go:build e2e

package browser_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/loopback"
)

// object is a JSON object.
type object = map[string]any

// store is a cluster of processes.
type store struct {
	*nemesis.Processes
	// root is the first administrator. It has no password.
	root user
}

// user is a principal with its credentials.
type user struct {
	id, name, key   string
	email, password string
	// node is the URL that the user's calls are sent to.
	node string
}

// startStore starts an empty cluster. env contains settings of the nodes as NAME=value.
func startStore(tb testing.TB, nodes int, env ...string) *store {
	tb.Helper()
	needBrowser(tb)
	folder, err := os.MkdirTemp(dir, "store-") //nolint:usetesting // it is kept after a failure
	if err != nil {
		tb.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(tb.Context(), patience)
	defer cancel()
	cluster, err := nemesis.Launch(ctx, nemesis.Options{Binary: binary, Dir: folder, Nodes: nodes, Env: append([]string{
		"WEIR_DEV_EXPOSE_TOKENS=true", "WEIR_TRUSTED_PROXIES=127.0.0.1/32", "WEIR_HUGE_PAGES=off",
	}, env...)})
	if err != nil {
		tb.Fatal(err)
	}
	return &store{cluster, user{id: "root", name: "root", key: cluster.Root, node: cluster.Nodes()[0]}}
}

// newStore starts an empty cluster that ends with the test.
func newStore(tb testing.TB, nodes int, env ...string) *store {
	tb.Helper()
	s := startStore(tb, nodes, env...)
	tb.Cleanup(func() {
		if err := s.Close(); err != nil {
			tb.Error(err)
		}
	})
	return s
}

// newUser registers a user with a verified e-mail address, a password and an API key, and gives it roles.
func (s *store) newUser(tb testing.TB, name string, roles ...string) user {
	tb.Helper()
	u := user{name: name, password: "Tide-pool 47 lanterns!", node: s.root.node}
	u.email = strings.ToLower(strings.Fields(name)[0] + "." + rand.Text()[:4] + "@acme.example")
	registered := u.must(tb, "POST", "/v1/auth/register", object{"email": u.email, "password": u.password, "display_name": name})
	u.must(tb, "POST", "/v1/auth/verify", object{"token": registered["verification_token"]})
	session := u.withSession(tb)
	u.id = session.must(tb, "GET", "/v1/auth/me", nil)["id"].(string)
	for _, role := range roles {
		s.root.must(tb, "PUT", "/v1/admin/users/"+u.id+"/roles/"+role, object{})
	}
	u.key = session.must(tb, "POST", "/v1/principals/"+u.id+"/keys", object{"name": "laptop"})["token"].(string)
	return u
}

// withSession logs in by password, and returns the user with the access token as its key.
func (u user) withSession(tb testing.TB) user {
	tb.Helper()
	u.key = ""
	u.key = u.must(tb, "POST", "/v1/auth/login", object{"identifier": u.email, "password": u.password})["access_token"].(string)
	return u
}

// clients counts the results of clientAddress.
var clients atomic.Uint32

// clientAddress returns a new value for X-Forwarded-For, so that tests do not share the rate limits of an address.
func clientAddress() string {
	n := clients.Add(1)
	return fmt.Sprintf("198.18.%d.%d", n>>8&255, n&255)
}

// ask calls the API, and returns the status and the decoded body. It repeats the call while the cluster is unavailable.
func (u user) ask(tb testing.TB, method, path string, body any) (status int, result object) {
	tb.Helper()
	var content []byte
	if body != nil {
		var err error
		if content, err = json.Marshal(body); err != nil {
			tb.Fatal(err)
		}
	}
	header := http.Header{"Content-Type": {"application/json"}, "X-Forwarded-For": {clientAddress()}}
	if u.key != "" {
		header.Set("Authorization", "Bearer "+u.key)
	}
	until(tb, "a response to "+method+" "+path, func() bool {
		request, err := http.NewRequestWithContext(tb.Context(), method, u.node+path, bytes.NewReader(content))
		if err != nil {
			tb.Fatal(err)
		}
		request.Header = header
		response, err := loopback.Client.Do(request)
		if err != nil {
			tb.Fatal(err)
		}
		defer func() { _ = response.Body.Close() }() // it was read
		status, result = response.StatusCode, nil
		if err := json.NewDecoder(response.Body).Decode(&result); err != nil && err != io.EOF {
			tb.Fatalf("%s %s: %v", method, path, err)
		}
		return status != http.StatusServiceUnavailable || (method != http.MethodGet && result["code"] != "no-leader")
	})
	return status, result
}

// must is ask for calls that must succeed.
func (u user) must(tb testing.TB, method, path string, body any) object {
	tb.Helper()
	status, result := u.ask(tb, method, path, body)
	if status/100 != 2 {
		tb.Fatalf("%s %s: %d %v", method, path, status, result)
	}
	return result
}

// create sends a POST request, and returns the ID of the new record.
func (u user) create(tb testing.TB, path string, body object) string {
	tb.Helper()
	return u.must(tb, "POST", path, body)["id"].(string)
}
