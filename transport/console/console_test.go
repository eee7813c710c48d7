package console_test

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"io"
	"io/fs"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/transport"
	"github.com/weir-store/weir/transport/middleware"
)

// consoleSite is a node with the console. It trusts the client address of httptest as a proxy.
type consoleSite struct {
	handler http.Handler
	// folder is the path of the files, with a slash at the end.
	folder string
}

func newConsoleSite(t *testing.T, more ...*op.Set) consoleSite {
	t.Helper()
	server, err := transport.NewServer(transport.Config{
		Sets: append(core.Sets(), more...), Runner: testkit.New(t).Gateway, Version: "test", Logger: slog.New(slog.DiscardHandler), Timeout: time.Minute,
		Proxies: middleware.Proxies{netip.MustParsePrefix("192.0.2.0/24")}, Console: true,
	})
	if err != nil {
		t.Fatal(err)
	}
	s := consoleSite{handler: server.Handler}
	page := s.get("/console").Body.String()
	if s.folder = regexp.MustCompile(`/console/files/[0-9a-f]{16}/`).FindString(page); s.folder == "" {
		t.Fatalf("the page names no files:\n%s", page)
	}
	return s
}

// get requests a path. header contains names and values in turn.
func (s consoleSite) get(path string, header ...string) *httptest.ResponseRecorder {
	request, response := httptest.NewRequest(http.MethodGet, path, http.NoBody), httptest.NewRecorder()
	for i := 0; i < len(header); i += 2 {
		request.Header.Set(header[i], header[i+1])
	}
	s.handler.ServeHTTP(response, request)
	return response
}

// files returns the content of all served files by name.
func (s consoleSite) files(t *testing.T) map[string]string {
	t.Helper()
	names := []string{"operations.js", "catalog.js", "words.txt"}
	err := fs.WalkDir(os.DirFS("files"), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() && !strings.HasSuffix(name, ".d.ts") {
			names = append(names, name)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}

	files := map[string]string{}
	for _, name := range names {
		address := s.folder + name
		if name == "index.html" || name == "start.js" {
			address = "/console/" + name
		}
		response := s.get(address)
		if response.Code != http.StatusOK {
			t.Errorf("%s: status %d", address, response.Code)
		}
		files[name] = response.Body.String()
	}

	return files
}

func TestHeaders(t *testing.T) {
	s := newConsoleSite(t)
	const html, script, immutable = "text/html; charset=utf-8", "text/javascript; charset=utf-8", "public, max-age=31536000, immutable"
	for _, row := range []struct {
		path                      string
		status                    int
		contentType, cacheControl string
	}{
		{"/console", 200, html, "no-cache"},
		{"/console/", 200, html, "no-cache"},
		{"/console/objects/obj_1?at=7", 200, html, "no-cache"},
		{"/console/no/such/screen.js", 200, html, "no-cache"},
		{"/console/start.js", 200, script, "no-cache"},
		{s.folder + "app.js", 200, script, immutable},
		{s.folder + "ui/style.css", 200, "text/css; charset=utf-8", immutable},
		{s.folder + "icon.svg", 200, "image/svg+xml", immutable},
		{s.folder + "operations.d.ts", 404, "application/problem+json", "no-store"},
		{"/console/files/0123456789abcdef/app.js", 404, "application/problem+json", "no-store"},
	} {
		response := s.get(row.path)
		if response.Code != row.status {
			t.Errorf("%s: status %d, want %d", row.path, response.Code, row.status)
		}
		if row.contentType == html && response.Body.String() != s.get("/console").Body.String() {
			t.Errorf("%s is not the page: %s", row.path, response.Body)
		}
		for name, want := range map[string]string{
			"Content-Security-Policy": "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
				"form-action 'self'; base-uri 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'",
			"Referrer-Policy":        "no-referrer",
			"Permissions-Policy":     "publickey-credentials-get=(self)",
			"X-Content-Type-Options": "nosniff",
			"Content-Type":           row.contentType,
			"Cache-Control":          row.cacheControl,
		} {
			if got := response.Header().Values(name); len(got) != 1 || got[0] != want {
				t.Errorf("%s: %s is %q, want %q", row.path, name, got, want)
			}
		}
	}
}

func TestOnlyScriptsAndStylesLackThePolicy(t *testing.T) {
	s := newConsoleSite(t)
	for _, row := range []struct {
		path, accept, destination string
		want                      bool
	}{
		{s.folder + "app.js", "*/*", "script", false},
		{s.folder + "app.js", "*/*", "", false},
		{s.folder + "style.css", "text/css,*/*;q=0.1", "", false},
		{s.folder + "app.js", "*/*", "worker", true},
		{s.folder + "app.js", "text/html,*/*;q=0.8", "", true},
		{s.folder + "icon.svg", "*/*", "script", true},
		{"/console", "*/*", "script", true},
	} {
		h := s.get(row.path, "Accept", row.accept, "Sec-Fetch-Dest", row.destination).Header()
		hasPolicy, varies := h.Get("Content-Security-Policy") != "", slices.Contains(h.Values("Vary"), "Accept, Sec-Fetch-Dest")
		if hasPolicy != row.want || varies == row.want || h.Get("X-Content-Type-Options") != "nosniff" {
			t.Errorf("%+v has the headers %v", row, h)
		}
	}
}

func TestCompressionAndRevalidation(t *testing.T) {
	s := newConsoleSite(t)
	for _, address := range []string{"/console", "/console/start.js", s.folder + "app.js"} {
		response := s.get(address, "Accept-Encoding", "gzip")
		reader, err := gzip.NewReader(response.Body)
		if err != nil || response.Header().Get("Content-Encoding") != "gzip" {
			t.Fatalf("%s is not compressed: %v, %v", address, response.Header(), err)
		}
		if body, err := io.ReadAll(reader); err != nil || !bytes.Equal(body, s.get(address).Body.Bytes()) {
			t.Errorf("%s: the compressed content differs (error: %v)", address, err)
		}
		if again := s.get(address, "Accept-Encoding", "gzip", "If-None-Match", response.Header().Get("ETag")); again.Code != http.StatusNotModified {
			t.Errorf("%s with its ETag: status %d", address, again.Code)
		}
	}
}

func TestPathPrefix(t *testing.T) {
	s := newConsoleSite(t)
	plain := s.get("/console").Body.String()
	want := strings.ReplaceAll(plain, `="/console/`, `="/tools/weir/console/`)
	if got := s.get("/console/objects", middleware.HeaderPrefix, "/tools/weir").Body.String(); got != want || got == plain {
		t.Errorf("the page behind a prefix is\n%s", got)
	}
	if got := s.get("/console", middleware.HeaderPrefix, `/"><b>`).Body.String(); got != plain {
		t.Errorf("the page behind an invalid prefix is\n%s", got)
	}
}

func TestSizes(t *testing.T) {
	for name, text := range newConsoleSite(t).files(t) {
		if source, err := os.ReadFile("files/" + name); err == nil { // derived files have none
			if lines := bytes.Count(source, []byte("\n")); name != "index.html" && lines != strings.Count(text, "\n") {
				t.Errorf("%s is served with other lines than its %d", name, lines)
			}
		}
		if lines := strings.Count(text, "\n"); lines > 400 && name != "words.txt" {
			t.Errorf("%s has %d lines, want at most 400", name, lines)
		}
	}
}

func TestNewOperationIsOffered(t *testing.T) {
	type input struct {
		ID urn.ID `json:"id" op:"path,id=whk" doc:"the webhook"`
	}
	set := &op.Set{Noun: "gadget", Doc: "A gadget."}
	op.NewCommand(set, op.Spec[input, op.Nothing]{
		Name: "polish", Summary: "Polish it.", Route: "POST /v1/gadgets/{id}/polish", Access: op.Holding("update", op.Operate), Undo: op.Final("a test"),
		Example: input{ID: "whk_01890a5d0c1e7000a000000000000050"},
	}, func(*op.Tx, input) (op.Nothing, error) { return op.Nothing{}, nil })
	s := newConsoleSite(t, set)
	if want := `"gadget":{"part":"admin","verbs":{"polish":"c id whk only ops.manage"}}`; !strings.Contains(s.get(s.folder+"catalog.js").Body.String(), want) {
		t.Errorf("catalog.js lacks %s", want)
	}
	if part := s.get("/v1/openapi/admin.json").Body.String(); !strings.Contains(part, `"operationId":"gadget.polish"`) || !strings.Contains(part, `"x-final":"a test"`) {
		t.Error("the part that catalog.js names lacks the operation")
	}
}

// The policy blocks these constructs only when a browser reaches them.
func TestNoForbiddenConstructs(t *testing.T) {
	const absoluteURL = `|https?://[\w\[]|["'(\x60]//\w`
	markup := regexp.MustCompile(`(?i)<style|\s(style|on\w+)=|<script>|<script[^>]*>[^<]|javascript:` + absoluteURL)
	forbidden := map[string]*regexp.Regexp{
		".html": markup, ".svg": markup,
		".css": regexp.MustCompile(`@import` + absoluteURL),
		".js":  regexp.MustCompile(`innerHTML|outerHTML|insertAdjacentHTML|document\.write|\beval\b|\bFunction\(` + absoluteURL),
	}
	for name, text := range newConsoleSite(t).files(t) {
		pattern := forbidden[path.Ext(name)]
		for i, line := range strings.Split(strings.ReplaceAll(text, `"http://www.w3.org/2000/svg"`, ""), "\n") {
			if pattern != nil && pattern.MatchString(line) {
				t.Errorf("%s:%d contains %q", name, i+1, pattern.FindString(line))
			}
		}
	}
}

func TestCalledOperationsExist(t *testing.T) {
	files := newConsoleSite(t).files(t)
	var routes map[string]string
	if err := json.Unmarshal([]byte(strings.TrimPrefix(files["operations.js"], "export default")), &routes); err != nil {
		t.Fatal(err)
	}
	if got := routes["object.get"]; got != "query GET /v1/objects/{id}" {
		t.Errorf("the route of object.get is %q", got)
	}
	calls, found := regexp.MustCompile(`\b(?:call|pages|send|describe)\(\s*["'\x60]([^"'\x60]*)`), 0
	for name, text := range files {
		for _, match := range calls.FindAllStringSubmatch(text, -1) {
			found++
			if routes[match[1]] == "" {
				t.Errorf("%s calls %s; use the name of an operation of the catalog, in double quotes", name, match[1])
			}
		}
	}
	if found < 50 {
		t.Errorf("found only %d calls; the pattern no longer matches the scripts", found)
	}
}

// A page may be short or empty although the list goes on, so a single one answers no question about a list.
func TestListsAreReadBeyondOnePage(t *testing.T) {
	paged := map[string]bool{}
	for _, set := range core.Sets() {
		for _, o := range set.Operations() {
			paged[o.Name] = o.Paged
		}
	}
	calls, handled := regexp.MustCompile(`\bcall\("([\w.]+)"`), regexp.MustCompile(`\bcursor\b|// one page: `)
	for name, text := range newConsoleSite(t).files(t) {
		for i, line := range strings.Split(text, "\n") {
			for _, match := range calls.FindAllStringSubmatch(line, -1) {
				if paged[match[1]] && !handled.MatchString(line) {
					t.Errorf(`%s:%d reads one page of %s; use collect of pages.js, or give the reason after "// one page: "`, name, i+1, match[1])
				}
			}
		}
	}
}
