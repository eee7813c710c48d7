//go:build e2e

package browser_test

import (
	"context"
	"encoding/pem"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	cdppage "github.com/chromedp/cdproto/page"
	"github.com/modelcontextprotocol/go-sdk/auth"
	"github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/modelcontextprotocol/go-sdk/oauthex"
	"golang.org/x/oauth2"

	"github.com/weir-store/weir/tests/loopback"
)

const appName = "<b>Example</b> Chat"

// app is an OAuth client with a tab of its user.
type app struct {
	*page
	// callback is its redirect URI, and answers receives the parameters of each request to it.
	callback string
	answers  chan url.Values
	// config and tokenCtx belong to the last authorization.
	config   *oauth2.Config
	tokenCtx context.Context
}

func newApp(t *testing.T, via *proxy) *app {
	t.Helper()
	a := &app{page: newPageAt(t, via), answers: make(chan url.Values, 10)}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /callback", func(_ http.ResponseWriter, r *http.Request) { a.answers <- r.URL.Query() })
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	a.callback = server.URL + "/callback"
	a.allowHost(a.callback)
	return a
}

func (a *app) browse(address string) {
	a.t.Helper()
	eval[bool](a.page, "window.replaced = true")
	devtools(a.page, cdppage.Navigate, cdppage.NavigateParams{URL: address})
	a.wait("!window.replaced")
}

// decide clicks a button of the consent screen, and returns the parameters of the redirect.
func (a *app) decide(button string) url.Values {
	a.t.Helper()
	a.waitText(".consent", appName)
	a.waitText(".consent .facts", "127.0.0.1")
	if len(a.answers) > 0 {
		a.t.Fatal("the browser was redirected before the user decided")
	}
	a.click(button)
	until(a.t, "the redirect", func() bool { return len(a.answers) > 0 })
	return <-a.answers
}

// connect connects the client of the SDK, while its user signs in and chooses a level of access.
func (a *app) connect(u user, access string, c auth.AuthorizationCodeHandlerConfig) (*mcp.ClientSession, string) {
	a.t.Helper()
	addresses, results := make(chan string, 1), make(chan *auth.AuthorizationResult, 1)
	c.RedirectURL, c.Client = a.callback, loopback.Client
	c.AuthorizationCodeFetcher = func(ctx context.Context, args *auth.AuthorizationArgs) (*auth.AuthorizationResult, error) {
		addresses <- args.URL
		select {
		case result := <-results:
			return result, nil
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	// The client starts with a refresh.
	c.NewTokenSource = func(ctx context.Context, config *oauth2.Config, token *oauth2.Token) (oauth2.TokenSource, error) {
		a.config, a.tokenCtx = config, ctx
		return config.TokenSource(ctx, &oauth2.Token{RefreshToken: token.RefreshToken}), nil
	}
	handler, err := auth.NewAuthorizationCodeHandler(&c)
	if err != nil {
		a.t.Fatal(err)
	}
	var session *mcp.ClientSession
	connected := make(chan error, 1)
	go func() {
		transport := &mcp.StreamableClientTransport{Endpoint: a.proxy.url + "/mcp", HTTPClient: loopback.Client, OAuthHandler: handler}
		var err error
		session, err = mcp.NewClient(&mcp.Implementation{Name: "test"}, nil).Connect(a.t.Context(), transport, nil)
		connected <- err
	}()
	var address string
	select {
	case address = <-addresses:
	case err := <-connected:
		a.t.Fatalf("the client asked for no consent: %v", err)
	}
	a.browse(address)
	a.submitPassword(u)
	a.click(access)
	answer := a.decide("Allow")
	results <- &auth.AuthorizationResult{Code: answer.Get("code"), State: answer.Get("state"), Iss: answer.Get("iss")}
	if err := <-connected; err != nil {
		a.t.Fatal(err)
	}
	a.t.Cleanup(func() { _ = session.Close() })
	return session, address
}

// createsNote reports whether a client can create an object. It must be able to list objects.
func createsNote(t *testing.T, session *mcp.ClientSession) bool {
	t.Helper()
	if list, err := session.CallTool(t.Context(), &mcp.CallToolParams{Name: "list_objects", Arguments: object{}}); err != nil || list.IsError {
		t.Fatalf("list_objects: %+v, %v", list, err)
	}
	result, err := session.CallTool(t.Context(), &mcp.CallToolParams{Name: "create_object", Arguments: object{"type": "note", "data": object{}}})
	return err == nil && !result.IsError
}

// serveMetadata serves the metadata document of a client, and returns its URL and a file with the certificate.
func serveMetadata(t *testing.T) (id, certificate string) {
	t.Helper()
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		respond(w, http.StatusOK, object{"client_id": "https://" + r.Host + "/client.json", "client_name": appName, "redirect_uris": []string{"http://127.0.0.1/callback"}})
	}))
	t.Cleanup(server.Close)
	certificate = filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(certificate, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	return server.URL + "/client.json", certificate
}

func TestOAuth(t *testing.T) {
	t.Parallel()
	id, certificate := serveMetadata(t)
	via := newProxy(t, "")
	s := newStore(t, 1, "WEIR_API_URL="+via.url, "WEIR_OUTBOUND_ALLOW=127.0.0.1/32", "SSL_CERT_FILE="+certificate)
	via.route(s.Nodes()[0])
	sam := s.newUser(t, "Sam Okafor")

	a := newApp(t, via)
	session, _ := a.connect(sam, "Read and write", auth.AuthorizationCodeHandlerConfig{DynamicClientRegistrationConfig: &auth.DynamicClientRegistrationConfig{
		Metadata: &oauthex.ClientRegistrationMetadata{ClientName: appName, RedirectURIs: []string{a.callback}},
	}})
	if !createsNote(t, session) {
		t.Error("a client with the right to write cannot create an object")
	}
	if note := sam.must(t, "GET", "/v1/objects?type=note", nil)["items"].([]any)[0].(object); note["owner_id"] != sam.id {
		t.Errorf("the client has created %v", note)
	}

	a = newApp(t, via)
	session, _ = a.connect(sam, "Propose changes for my review", auth.AuthorizationCodeHandlerConfig{ClientIDMetadataDocumentConfig: &auth.ClientIDMetadataDocumentConfig{URL: id}})
	if !createsNote(t, session) || len(sam.items(t, "/v1/objects?type=note")) != 1 {
		t.Error("a client that proposes changes has not created its object in a branch")
	}
	a.open("/")
	a.click(appName + "-2")
	a.waitText(".proposal", "created")

	a = newApp(t, via)
	session, address := a.connect(sam, "Read", auth.AuthorizationCodeHandlerConfig{ClientIDMetadataDocumentConfig: &auth.ClientIDMetadataDocumentConfig{URL: id}})
	if createsNote(t, session) {
		t.Error("a client with the right to read has created an object")
	}
	a.checkRefusedRequests(address)
	a.checkRefusedCodes()
}

// checkRefusedRequests opens variants of a valid authorization request.
func (a *app) checkRefusedRequests(address string) {
	for _, c := range []struct{ old, new, want string }{
		{"method=S256", "method=plain", "must be S256"},
		{"%2Fcallback", "%2Fother", "must be one that the client has registered"},
		{"resource=http", "resource=https", "must be " + a.proxy.url + "/mcp"},
		{"client.json", "other.json", "with the same client_id"},
	} {
		a.browse(strings.Replace(address, c.old, c.new, 1))
		a.waitText("main", c.want)
		if a.has("main form") {
			a.t.Errorf("a request with %s can be approved", c.new)
		}
	}
	a.browse(a.config.AuthCodeURL("a b&c", oauth2.S256ChallengeOption("unused")))
	if got, want := a.decide("Deny").Encode(), (url.Values{"error": {"access_denied"}, "iss": {a.proxy.url}, "state": {"a b&c"}}).Encode(); got != want {
		a.t.Errorf("a denial redirects with %s, want %s", got, want)
	}
}

func (a *app) checkRefusedCodes() {
	verifier := oauth2.GenerateVerifier()
	a.browse(a.config.AuthCodeURL("", oauth2.S256ChallengeOption(verifier)))
	code := a.decide("Allow").Get("code")
	for i, c := range []struct{ verifier, want string }{{oauth2.GenerateVerifier(), "invalid_grant"}, {verifier, ""}, {verifier, "invalid_grant"}} {
		_, err := a.config.Exchange(a.tokenCtx, code, oauth2.VerifierOption(c.verifier))
		if refused, ok := errors.AsType[*oauth2.RetrieveError](err); (err == nil) != (c.want == "") || ok && refused.ErrorCode != c.want {
			a.t.Errorf("exchange %d: got %v, want %q", i, err, c.want)
		}
	}
}

// An app has a private scheme, for which no program is installed, so the test reads the redirects from the requests of the tab.
func TestOAuthOfAnApp(t *testing.T) {
	t.Parallel()
	via := newProxy(t, "")
	s := newStore(t, 1, "WEIR_API_URL="+via.url)
	via.route(s.Nodes()[0])
	sam, eve := s.newUser(t, "Sam Okafor"), s.newUser(t, "Eve Novak")
	org := sam.must(t, "POST", "/v1/orgs", object{"name": "Acme"})["org"].(object)["id"].(string)
	offered := eve.must(t, "POST", "/v1/orgs", object{"name": "Offered"})["org"].(object)["id"].(string)
	eve.must(t, "POST", "/v1/orgs/"+offered+"/members", object{"usr_id": sam.id, "role": "member"})

	const callback = "com.example.weir-test://bank.example.com/app-callback"
	a := newApp(t, via)
	a.allowHost(callback)
	ask := func() {
		client := sam.must(t, "POST", "/oauth/register", object{"client_name": "Editor", "redirect_uris": []string{callback}})
		config := oauth2.Config{ClientID: client["client_id"].(string), RedirectURL: callback, Endpoint: oauth2.Endpoint{AuthURL: via.url + "/oauth/authorize"}}
		a.browse(config.AuthCodeURL("s", oauth2.S256ChallengeOption(oauth2.GenerateVerifier())))
	}
	decide := func(button, parameter string) {
		before := len(a.requests("/app-callback"))
		a.click(button)
		until(t, "the redirect", func() bool { return len(a.requests("/app-callback")) > before })
		if to := a.requests("/app-callback")[before].url; !strings.HasPrefix(to.String(), callback+"?") || !to.Query().Has(parameter) {
			t.Errorf("%s redirects to %s", button, to)
		}
		a.waitText(".consent", "You can close this page")
	}
	ask()
	a.submitPassword(sam)
	a.waitText(".consent .facts", "com.example.weir-test://")
	if text := a.text(".consent"); strings.Contains(text, "bank.example.com") || strings.Contains(text, "Offered") || strings.Contains(text, "connected already") {
		t.Errorf("the first consent screen has the text %s", text)
	}
	decide("Allow", "code")

	a.page = a.newTab()
	a.allowHost(callback)
	ask()
	a.waitText(".consent", "Editor-2")
	a.click("End Editor")
	eval[string](a.page, `document.querySelector("select[name=org]").value = "`+org+`"`)
	a.keepPicture("consent")
	decide("Allow", "code")
	active := sam.items(t, "/v1/agents?status=active")
	if len(active) != 1 || active[0]["name"] != "Editor-2" || active[0]["org_id"] != org {
		t.Errorf("the active agents are %v", active)
	}

	a.page = a.newTab()
	a.allowHost(callback)
	ask()
	decide("Deny", "error")
	a.page = a.newTab()
	a.open("/agents?org=" + org)
	a.waitText("main table", "Acme")
	a.click("New agent")
	a.waitText("dialog", "--org-id "+org)
}
