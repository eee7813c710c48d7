// Command issuer is an OpenID Connect provider for tests, based on the example server of
// zitadel/oidc. Every user exists, with an e-mail address as the name and the password
// "elsewhere". Words after the address at login are the user's groups: "ann@example.com
// writers". The command prints its address. It has one client, whose redirect URIs are the
// arguments. The client must use the authentication method in -auth, and each code is valid
// once.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"

	"github.com/zitadel/oidc/v3/example/server/exampleop"
	"github.com/zitadel/oidc/v3/example/server/storage"
	"github.com/zitadel/oidc/v3/pkg/oidc"
)

// everybody contains all users, with the groups of their last login.
type everybody struct{ groups sync.Map }

func (e *everybody) GetUserByUsername(name string) *storage.User {
	id, groups, _ := strings.Cut(name, " ")
	e.groups.Store(id, strings.Fields(groups))
	return e.GetUserByID(id)
}

func (*everybody) ExampleClientID() string { return storage.ServiceUserID }

// GetUserByID returns a user with a verified e-mail address, unless it begins with unsure.
func (*everybody) GetUserByID(id string) *storage.User {
	return &storage.User{
		ID: id, Username: id, Password: "elsewhere", FirstName: "Ann", LastName: "Elsewhere", Email: id, EmailVerified: !strings.HasPrefix(id, "unsure"),
	}
}

// grouped adds the groups to the userinfo response.
type grouped struct {
	*storage.Storage
	users *everybody
}

func (g grouped) SetUserinfoFromToken(ctx context.Context, info *oidc.UserInfo, token, subject, origin string) error {
	if groups, ok := g.users.groups.Load(subject); ok {
		info.AppendClaims("groups", groups)
	}
	return g.Storage.SetUserinfoFromToken(ctx, info, token, subject, origin)
}

// strict accepts one method of client authentication, which is in its metadata, and accepts
// each code once, even if the first attempt fails.
type strict struct {
	http.Handler
	method string
	codes  sync.Map
}

func (s *strict) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch r.URL.Path {
	case oidc.DiscoveryEndpoint:
		answer := httptest.NewRecorder()
		s.Handler.ServeHTTP(answer, r)
		metadata := map[string]any{}
		if err := json.Unmarshal(answer.Body.Bytes(), &metadata); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		metadata["token_endpoint_auth_methods_supported"] = []string{s.method}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(metadata) // the client may have disconnected
	case "/oauth/token":
		method := "client_secret_post"
		if _, _, ok := r.BasicAuth(); ok {
			method = "client_secret_basic"
		}
		_, used := s.codes.LoadOrStore(r.PostFormValue("code"), true)
		switch {
		case used:
			refuse(w, http.StatusBadRequest, "invalid_grant")
		case method != s.method:
			refuse(w, http.StatusUnauthorized, "invalid_client")
		default:
			s.Handler.ServeHTTP(w, r)
		}
	default:
		s.Handler.ServeHTTP(w, r)
	}
}

func refuse(w http.ResponseWriter, status int, code string) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_, _ = fmt.Fprintf(w, `{"error":%q}`, code)
}

func main() {
	method := flag.String("auth", "client_secret_basic", "the method of client authentication")
	flag.Parse()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	address := "http://" + l.Addr().String()
	storage.RegisterClients(storage.WebClient("weir", "s3cret of weir", flag.Args()...))
	users := new(everybody)
	handler := exampleop.SetupServer(address, grouped{storage.NewStorage(users), users}, slog.New(slog.NewTextHandler(io.Discard, nil)), false)
	fmt.Println(address)
	fmt.Fprintln(os.Stderr, http.Serve(l, &strict{Handler: handler, method: *method}))
}
