// Package console serves the web console: static files that call /v1 with the session of their user.
package console

import (
	"bytes"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"

	connector "github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/middleware"
)

// Path is the path of the console on every node.
const Path = "/console"

// Policy is the Content-Security-Policy of the console.
const Policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; form-action 'self'; " +
	"base-uri 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'"

//go:embed files
var embedded embed.FS

var contentTypes = map[string]string{
	".css": "text/css; charset=utf-8", ".html": "text/html; charset=utf-8", ".js": "text/javascript; charset=utf-8",
	".svg": "image/svg+xml", ".txt": "text/plain; charset=utf-8",
}

// The page and its loader have paths without the digest, so that every node serves them during an upgrade.
const (
	page   = "index.html"
	loader = "start.js"
)

// Console serves the files of the console.
type Console struct {
	// folder is the path of the files, which contains a digest of all of them.
	folder string
	page   []byte
	// files are the responses by path.
	files map[string]*middleware.Static
}

// New returns the console for the operations of a catalog.
func New(catalog *op.Catalog) (*Console, error) {
	files, err := read(catalog)
	if err != nil {
		return nil, fmt.Errorf("console: %w", err)
	}
	digest := sha256.New()
	for _, name := range slices.Sorted(maps.Keys(files)) {
		digest.Write(fmt.Appendf(nil, "%s %d\n%s", name, len(files[name]), files[name]))
	}
	c := &Console{folder: Path + "/files/" + hex.EncodeToString(digest.Sum(nil)[:8]), page: files[page], files: map[string]*middleware.Static{}}
	c.page = bytes.Replace(c.page, []byte("{modules}"), preloads(files), 1)
	for name, body := range files {
		contentType := contentTypes[path.Ext(name)]
		switch name {
		case page:
		case loader:
			c.files[Path+"/"+name] = middleware.NewStatic(contentType, "no-cache", body)
		default:
			c.files[c.folder+"/"+name] = middleware.NewStatic(contentType, "public, max-age=31536000, immutable", body)
		}
	}
	return c, nil
}

var staticImport = regexp.MustCompile(`(?m)^import .* from "(.+)";$`)

// preloads returns links to the modules that every screen needs. A browser would find them level by level.
func preloads(files map[string][]byte) (links []byte) {
	for names, i := []string{"app.js"}, 0; i < len(names); i++ {
		for _, m := range staticImport.FindAllSubmatch(files[names[i]], -1) {
			if name := path.Join(path.Dir(names[i]), string(m[1])); !slices.Contains(names, name) {
				names = append(names, name)
				links = fmt.Appendf(links, "<link rel=\"modulepreload\" href=\"{files}/%s\">\n", name)
			}
		}
	}
	return links
}

// read returns the embedded files and the derived ones by name.
func read(catalog *op.Catalog) (map[string][]byte, error) {
	files := map[string][]byte{"words.txt": []byte(strings.Join(connector.WordList(), "\n"))}
	err := fs.WalkDir(embedded, "files", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || contentTypes[path.Ext(name)] == "" || entry.IsDir() {
			return err
		}
		body, err := embedded.ReadFile(name)
		if path.Ext(name) == ".js" {
			body = lineComment.ReplaceAll(withoutTypes(body), nil)
		}
		files[strings.TrimPrefix(name, "files/")] = body
		return err
	})
	if err != nil {
		return nil, err
	}
	if files["operations.js"], err = operations(catalog, files); err != nil {
		return nil, err
	}
	files["catalog.js"], err = index(catalog)
	return files, err
}

// lineComment matches a comment that is alone in its line.
var lineComment = regexp.MustCompile(`(?m)^ *//.*$`)

// withoutTypes removes the JSDoc comments, which are a fifth of a script. It keeps the numbers of the lines, for stack traces.
func withoutTypes(script []byte) (code []byte) {
	for len(script) > 0 {
		before, rest, _ := bytes.Cut(script, []byte("/**"))
		comment, after, _ := bytes.Cut(rest, []byte("*/"))
		code, script = append(append(code, before...), bytes.Repeat([]byte("\n"), bytes.Count(comment, []byte("\n")))...), after
	}
	return code
}

// documentHeaders have no effect on a script or a style sheet. They would be a sixth of the bytes of the first screen.
var documentHeaders = []string{"Content-Security-Policy", "Cross-Origin-Opener-Policy", "Permissions-Policy", "X-Frame-Options", "X-Xss-Protection"}

// omitDocumentHeaders removes them if a browser requests a script or a style sheet for a page. It relies on Accept, because browsers send
// Sec-Fetch-Dest only with TLS or on loopback. Vary keeps caches from using the response for a document.
func omitDocumentHeaders(h http.Header, r *http.Request) {
	accept, extension := r.Header.Get("Accept"), path.Ext(r.URL.Path)
	isScript := extension == ".js" && accept == "*/*" && !strings.HasSuffix(r.Header.Get("Sec-Fetch-Dest"), "worker")
	if !isScript && (extension != ".css" || !strings.HasPrefix(accept, "text/css")) {
		return
	}
	for _, name := range documentHeaders {
		h.Del(name)
	}
	h.Add("Vary", "Accept, Sec-Fetch-Dest")
}

// Serve responds with a file, or with the page for all other paths: its script selects the screen.
func (c *Console) Serve(w http.ResponseWriter, r *http.Request) error {
	h := w.Header()
	h.Set("Content-Security-Policy", Policy)
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Permissions-Policy", "publickey-credentials-get=(self)")
	if file, ok := c.files[r.URL.Path]; ok {
		omitDocumentHeaders(h, r)
		return file.Serve(w, r)
	}
	if strings.HasPrefix(r.URL.Path, Path+"/files/") {
		return fault.New(fault.NotFound, "this node has another version of the console; reload the page")
	}
	prefix := middleware.ExchangeOf(r.Context()).Prefix // it has no characters with a meaning in HTML
	body := bytes.ReplaceAll(c.page, []byte("{files}"), []byte(prefix+c.folder))
	body = bytes.ReplaceAll(body, []byte("{console}"), []byte(prefix+Path))
	return middleware.NewStatic(contentTypes[".html"], "no-cache", body).Serve(w, r)
}
