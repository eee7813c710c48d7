//go:build e2e

package browser_test

import (
	"bytes"
	"fmt"
	"image"
	"image/png"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chromedp/cdproto/browser"
	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/network"
	cdppage "github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/weir-store/weir/tests/loopback"
)

// filePath returns the path of a file in the API.
func filePath(parent, key string) string {
	return "/v1/objects/" + parent + "/files/" + url.PathEscape(key)
}

// put uploads a file. An empty content type is not sent.
func (u user) put(t *testing.T, parent, key, contentType, content string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPut, u.node+filePath(parent, key), strings.NewReader(content))
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Authorization", "Bearer "+u.key)
	if contentType != "" {
		request.Header.Set("Content-Type", contentType)
	}
	response, err := loopback.Client.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	if err := response.Body.Close(); err != nil || response.StatusCode/100 != 2 {
		t.Fatalf("upload of %q: %s, %v", key, response.Status, err)
	}
}

// openFile navigates to a path of the API, and reports whether the browser shows the file instead of saving it, and whether its script ran.
func (p *page) openFile(path string) (shown, ran bool) {
	p.t.Helper()
	result := devtools(p, cdppage.Navigate, cdppage.NavigateParams{URL: p.proxy.url + path})
	if result.IsDownload {
		return false, false
	}
	p.wait(`location.href === $1 && document.readyState === "complete"`, p.proxy.url+path)
	if status := eval[int](p, `performance.getEntriesByType("navigation")[0].responseStatus`); status != http.StatusOK {
		p.t.Fatalf("%s: status %d", path, status)
	}
	ran = eval[bool](p, "window.ran === true")
	p.log.mu.Lock()
	defer p.log.mu.Unlock()
	p.log.problems = nil // the policy of a file also refuses the styles of the browser's own viewers
	return true, ran
}

// opensAsPDF reports whether the browser passes a file to its PDF viewer. It uses a tab of its own and evaluates nothing there,
// because a tab with the viewer can stop responding to the DevTools protocol.
func (p *page) opensAsPDF(path string) bool {
	p.t.Helper()
	ctx, cancel := chromedp.NewContext(p.ctx)
	defer cancel()
	var mediaType atomic.Pointer[string]
	err := chromedp.Listen(ctx, func(event any) {
		if e, ok := event.(*network.EventResponseReceived); ok && e.Response.URL == p.proxy.url+path && e.Response.Status == http.StatusOK {
			mediaType.CompareAndSwap(nil, &e.Response.MimeType)
		}
	})
	if err != nil {
		p.t.Fatal(err)
	}
	result := devtools(&page{t: p.t, ctx: ctx}, cdppage.Navigate, cdppage.NavigateParams{URL: p.proxy.url + path})
	return !result.IsDownload && eventually(func() bool { return mediaType.Load() != nil }) && *mediaType.Load() == "application/pdf"
}

func TestUploadsRunNoScript(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	u := w.newUser(t, "Mallory Stone")
	parent := u.create(t, "/v1/objects", object{"type": "note", "data": object{}})
	const script = "<script>window.ran = true</script>"
	type file struct {
		key string
		// document reports whether the file has the type of its content; the other types are shown without parsing it.
		document bool
		pdf      bool
	}
	var files []file
	for truthful, content := range map[string]string{
		"text/html":     "<!DOCTYPE html><html><body>" + script,
		"image/svg+xml": `<?xml version="1.0"?><svg xmlns="http://www.w3.org/2000/svg">` + script + "</svg>",
	} {
		for _, declared := range []string{truthful, "", "image/png", "text/plain", "application/pdf"} {
			key := fmt.Sprintf("%s as %q.html", truthful, declared)
			u.put(t, parent, key, declared, content)
			files = append(files, file{key, declared == truthful || declared == "", declared == "application/pdf"})
		}
	}
	var picture bytes.Buffer
	if err := png.Encode(&picture, image.NewGray(image.Rect(0, 0, 7, 5))); err != nil {
		t.Fatal(err)
	}
	u.put(t, parent, "picture", "", picture.String())

	for name, pathOf := range map[string]func(t *testing.T, key string) string{
		"session": func(_ *testing.T, key string) string { return filePath(parent, key) + "?inline=true" },
		"link": func(t *testing.T, key string) string {
			t.Helper()
			return strings.TrimPrefix(u.must(t, "POST", "/v1/objects/"+parent+"/file-links", object{"key": key})["url"].(string), u.node) + "&inline=true"
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPage(t, w.store)
			if name == "session" {
				p.signIn(u, "/")
			}
			c := chromedp.FromContext(p.ctx)
			if _, err := cdp.Call(p.ctx, c.Browser, browser.SetDownloadBehavior, browser.SetDownloadBehaviorParams{Behavior: "deny", BrowserContextID: c.BrowserContextID}); err != nil {
				t.Fatal(err)
			}
			for _, f := range files {
				path := pathOf(t, f.key)
				p.dropHeaders()
				if f.pdf {
					if !p.opensAsPDF(path) {
						t.Errorf("%s is not opened as a PDF", f.key)
					}
					continue
				}
				if shown, ran := p.openFile(path); ran || shown == f.document {
					t.Errorf("%s: shown: %t, its script ran: %t", f.key, shown, ran)
				}
				if !f.document {
					continue
				}
				p.dropHeaders("Content-Disposition")
				if shown, ran := p.openFile(path); ran || !shown {
					t.Errorf("%s, protected only by its policy: shown: %t, its script ran: %t", f.key, shown, ran)
				}
				p.dropHeaders("Content-Disposition", "Content-Security-Policy")
				if _, ran := p.openFile(path); !ran {
					t.Errorf("%s, unprotected: the test does not notice its script", f.key)
				}
			}
			p.dropHeaders()
			if shown, _ := p.openFile(pathOf(t, "picture")); !shown || eval[int](p, "document.images[0].naturalWidth") != 7 {
				t.Error("the picture is not shown")
			}
		})
	}
}

// dropHeaders makes the proxy remove headers from the following responses.
func (p *page) dropHeaders(names ...string) {
	p.proxy.intercept(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		response := capture(r, next)
		for _, name := range names {
			response.Header().Del(name)
		}
		replay(w, response, response.Body.Bytes())
	})
}

func TestFilesOfAnObject(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	u := w.newUser(t, "Fiona Marsh")
	parent := u.create(t, "/v1/objects", object{"type": "invoice", "data": object{"title": "Invoice 9"}})
	p := newPage(t, w.store)
	p.signInWithKey(u, "/objects/"+parent)
	p.click("Files")
	p.waitText("main", "The object has no files")

	const name, key = "发票 100%25 #1 & 'a'.html", "2027/发票 100%25 #1 & 'a'.html"
	u.put(t, parent, key, "text/plain", "draft")
	past := w.lastEntry(t, "actor_id="+u.id+"&action=create")
	past = digits(w.auditor.must(t, "GET", "/v1/audit/entries/"+past, nil)["revision"])
	content := markup + strings.Repeat(" ", 1536-len(markup))
	u.put(t, parent, key, "text/html", content)
	u.put(t, parent, hostileName, "", "")
	for i := range 50 {
		u.put(t, parent, fmt.Sprintf("scans/%02d.pdf", i), "application/pdf", "%PDF")
	}
	p.visit("/objects/" + parent)
	p.click("Files")
	p.waitText("tbody", markup)
	if row, want := p.texts("tbody tr:first-child td")[:3], []string{key, "1.5 KiB", "text/html"}; !slices.Equal(row, want) {
		t.Errorf("the first row is %q, want %q", row, want)
	}
	p.inspect("object-files")
	p.runCommands(u, map[string]bool{})
	p.resize(1300)
	if saved, err := os.ReadFile(p.download("Download "+key, name)); err != nil || string(saved) != content {
		t.Errorf("the download has %q: %v", saved, err)
	}
	u.must(t, "DELETE", filePath(parent, "scans/00.pdf"), nil)
	p.click("Download scans/00.pdf")
	p.waitText(".failure", refused)
	p.press(kb.End)
	p.waitText("tbody", "scans/49.pdf")

	p.clickOn("a.opens", key)
	p.waitText("h1", key)
	p.click("Versions")
	p.waitText("main", `"text/plain"`)
	p.inspect("file-versions")
	for _, tab := range [][2]string{{"Access", "Fiona Marsh"}, {"History", "Fiona Marsh changed"}} {
		p.click(tab[0])
		p.waitText("tbody", tab[1])
	}
	p.clickOn(".facts a[href*='/objects/']", "")
	p.waitText("h1", "Invoice 9")

	p.visit("/objects/" + parent + "?tab=files&at=" + past)
	if cells := p.texts("tbody td"); len(cells) != 5 || cells[1] != "5 B" || p.has("tbody button") {
		t.Errorf("the past has the cells %q, want the first version without a download", cells)
	}
	u.must(t, "DELETE", "/v1/objects/"+parent, nil)
	for _, query := range []string{"", "?at=" + past} {
		p.visit("/objects/" + parent + query)
		if p.has(".failure") {
			t.Errorf("the deleted object%s: %s", query, p.text(".failure"))
		}
	}
}
