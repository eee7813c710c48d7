//go:build e2e

package webapps_test

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/client/httpauth"
	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/built"
	"github.com/weir-store/weir/tests/loopback/weirclient"
)

// app is the same application in each framework. It calls the node through its own proxy.
//
//	/health, /public/…   are open, and report how often the view was called, unless they have a client
//	/maybe/…, /public/maybe   are optional
//	/checked             is not open, and does nothing
//	…/notes/{id}         requires the action write, and calls the view
//	…/read/{id}          requires the action read, and calls the view
//	all other paths      call the view
//
// The view returns the ID of the principal of its client. With ?get=ID it gets an object and returns its ID, with ?login=ADDRESS it logs in
// with a wrong password, and with ?who=1 it returns the ID of the principal that the adapter has found, or "anonymous".
type app struct {
	url   string
	mode  mode
	store *proxy
}

// mode is the place of the credential.
type mode string

const (
	bearerMode mode = "bearer"
	// functionMode has a function that takes the token from the header X-Token.
	functionMode mode = "function"
	// hostMode has the ID of the user in the header X-Login, which stands for the login of the application.
	hostMode mode = "host"
)

// credentials returns the headers of a user.
func (m mode) credentials(u user) headers {
	switch m {
	case hostMode:
		return headers{"X-Login": string(u.id)}
	case functionMode:
		return headers{"X-Token": u.token}
	}
	return headers{"Authorization": "Bearer " + u.token}
}

// frameworks are the names that apps.py knows, and the two others.
var frameworks = []string{"Django", "Django-ASGI", "Flask", "FastAPI", "Express", "Go"}

func startApp(tb testing.TB, p *project, framework string, m mode, server string) string {
	tb.Helper()
	switch framework {
	case "Go":
		return goApp(tb, p, m, server)
	case "Express":
		return p.serve(tb, "node", "express.mjs", string(m), server)
	}
	return p.serve(tb, built.Python(tb), "apps.py", framework, string(m), server)
}

func goAdapter(tb testing.TB, p *project, m mode, server string) *httpauth.Auth {
	tb.Helper()
	options := []httpauth.Option{
		httpauth.OpenPaths("/health", "/public/"), httpauth.OptionalPaths("/maybe/", "/public/maybe"), httpauth.Logger(slog.New(slog.DiscardHandler)),
	}
	switch m {
	case hostMode:
		login := func(r *http.Request) (urn.ID, error) { return urn.ID(r.Header.Get("X-Login")), nil }
		options = append(options, httpauth.HostKeyFile(filepath.Join(p.dir, "host.key")), httpauth.PrincipalFunc(login))
	case functionMode:
		options = append(options, httpauth.TokenFunc(func(r *http.Request) string { return r.Header.Get("X-Token") }))
	}
	root, err := weirclient.New([]string{server}, p.Root, client.Attempts(2)) // the adapter must not use this token
	check(tb, err)
	tb.Cleanup(root.Close)
	adapter, err := httpauth.New(root, options...)
	check(tb, err)
	return adapter
}

func goApp(tb testing.TB, p *project, m mode, server string) string {
	tb.Helper()
	adapter := goAdapter(tb, p, m, server)
	var calls atomic.Int64
	report := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if httpauth.Client(r.Context()) == nil && httpauth.Principal(r.Context()) == nil {
			_, _ = fmt.Fprint(w, calls.Load(), " calls") // the test checks the body
		}
	})
	view := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		calls.Add(1)
		id, err := goView(r.Context(), r.URL.Query().Get)
		if err != nil {
			adapter.WriteError(w, r, err)
			return
		}
		_, _ = fmt.Fprint(w, id) // the test checks the body
	})
	mux := http.NewServeMux()
	mux.Handle("/health", report)
	mux.Handle("/public/", report)
	mux.Handle("/public/maybe", view)
	mux.HandleFunc("/checked", func(http.ResponseWriter, *http.Request) {})
	for _, folder := range []string{"", "/maybe"} {
		mux.Handle(folder+"/notes/{id}", adapter.Require("write", "id")(view))
		mux.Handle(folder+"/read/{id}", adapter.Require("read", "id")(view))
	}
	mux.Handle("/", view)
	app := httptest.NewServer(adapter.Middleware(mux))
	tb.Cleanup(app.Close)
	return app.URL
}

func goView(ctx context.Context, query func(name string) string) (urn.ID, error) {
	c := httpauth.Client(ctx)
	switch {
	case query("get") != "":
		read, err := objects.Get.Call(ctx, c, objects.GetInput{ID: urn.ID(query("get"))})
		return read.ID, err
	case query("login") != "":
		_, err := auth.Login.Call(ctx, c, auth.LoginInput{Identifier: query("login"), Password: "wrong"})
		return "", err
	case query("who") != "":
		return cmp.Or(httpauth.Principal(ctx), &identity.Principal{ID: "anonymous"}).ID, nil
	}
	principal, err := identity.Me.Call(ctx, c, identity.MeInput{})
	return principal.ID, err
}
