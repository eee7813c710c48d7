//go:build e2e

package browser_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	cdplog "github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	cdppage "github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
)

// page is a tab. At the end of its test, it reports violations of the content security policy, uncaught exceptions,
// calls of console.error and requests to other hosts.
type page struct {
	t   testing.TB
	ctx context.Context
	// proxy is between the tab and the node.
	proxy *proxy
	// base is the URL of the console.
	base string
	log  *pageLog
}

// request is a request of a tab. Its status is 0 without a response.
type request struct {
	id     network.RequestID
	method string
	url    *url.URL
	status int
	// document reports whether the request loads a page.
	document bool
}

func (r request) String() string { return fmt.Sprintf("%s %s: %d", r.method, r.url, r.status) }

// pageLog records the events of a tab.
type pageLog struct {
	mu       sync.Mutex
	requests []request
	problems []string
	// hosts are the permitted hosts other than the console's host.
	hosts []string
	// warnings counts the questions of the browser about unsaved input.
	warnings atomic.Int32
}

// newPage opens an empty tab with its own cookies, storage and proxy to the first node of a store.
func newPage(tb testing.TB, s *store) *page {
	tb.Helper()
	return newPageAt(tb, newProxy(tb, s.Nodes()[0]))
}

// newPageAt is newPage for an existing proxy.
func newPageAt(tb testing.TB, via *proxy) *page {
	tb.Helper()
	needBrowser(tb)
	return (&page{t: tb, ctx: chromium, proxy: via, base: via.url + "/console"}).newTab(chromedp.WithNewBrowserContext())
}

// newTab opens another empty tab with the same cookies and proxy. It has its own window, so both are visible.
func (p *page) newTab(options ...chromedp.ContextOption) *page {
	p.t.Helper()
	ctx, cancel := chromedp.NewContext(p.ctx, append([]chromedp.ContextOption{chromedp.WithNewWindow(true)}, options...)...)
	p.t.Cleanup(cancel)
	tab := &page{t: p.t, ctx: ctx, proxy: p.proxy, base: p.base, log: &pageLog{}}
	if err := chromedp.Listen(ctx, tab.log.record); err != nil {
		p.t.Fatal(err)
	}
	if err := chromedp.Listen(ctx, tab.leaveAnyway); err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(tab.check)
	return tab
}

// leaveAnyway confirms and counts the browser's question before a page with unsaved input is left.
func (p *page) leaveAnyway(event any) {
	if e, ok := event.(*cdppage.EventJavascriptDialogOpening); ok && e.Type == cdppage.DialogTypeBeforeunload {
		p.log.warnings.Add(1)
		go func() { // a listener must not block, and a failure ends the wait of the test
			_, _ = try(p, func(ctx context.Context, target *chromedp.Target) (cdp.Empty, error) {
				return cdp.Call(ctx, target, cdppage.HandleJavaScriptDialog, cdppage.HandleJavaScriptDialogParams{Accept: true})
			})
		}()
	}
}

func (l *pageLog) record(event any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch e := event.(type) {
	case *network.EventRequestWillBeSent:
		if u, err := url.Parse(e.Request.URL); err == nil && u.Host != "" {
			l.requests = append(l.requests, request{id: e.RequestID, method: e.Request.Method, url: u, document: e.Type == network.ResourceTypeDocument})
		}
	case *network.EventResponseReceived:
		for i, r := range slices.Backward(l.requests) {
			if r.id == e.RequestID {
				l.requests[i].status = int(e.Response.Status)
				break
			}
		}
	case *runtime.EventExceptionThrown:
		text := e.ExceptionDetails.Text
		if thrown := e.ExceptionDetails.Exception; thrown != nil {
			text += " " + thrown.Description
		}
		l.problems = append(l.problems, text)
	case *runtime.EventConsoleAPICalled:
		if e.Type == runtime.ConsoleAPICalledTypeError {
			text := "console.error:"
			for _, arg := range e.Args {
				text += " " + arg.Description + string(arg.Value)
			}
			l.problems = append(l.problems, text)
		}
	case *cdplog.EventEntryAdded:
		if text := e.Entry.Text; strings.Contains(text, "Content Security Policy") || strings.Contains(text, "Trusted") {
			l.problems = append(l.problems, text)
		}
	}
}

// allowHost permits requests to the host of a URL.
func (p *page) allowHost(address string) {
	p.log.mu.Lock()
	defer p.log.mu.Unlock()
	p.log.hosts = append(p.log.hosts, strings.Split(address, "/")[2])
}

// requests returns the requests so far whose path starts with a prefix.
func (p *page) requests(prefix string) []request {
	p.log.mu.Lock()
	defer p.log.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(p.log.requests), func(r request) bool { return !strings.HasPrefix(r.url.Path, prefix) })
}

// check reports the problems of the tab, and describes the tab if the test has failed.
func (p *page) check() {
	p.allowHost(p.base)
	text, _ := evaluate[string](p, "document.body.innerText") // it also waits for earlier events
	requests := p.requests("")
	p.log.mu.Lock()
	problems, hosts := slices.Clone(p.log.problems), slices.Clone(p.log.hosts)
	p.log.mu.Unlock()
	for _, problem := range problems {
		p.t.Errorf("the page reported: %s", problem)
	}
	for _, r := range requests {
		if !slices.Contains(hosts, r.url.Host) {
			p.t.Errorf("request to another host: %v", r)
		}
	}
	if !p.t.Failed() {
		return
	}
	address, _ := evaluate[string](p, "location.href")
	var last []string
	for _, r := range requests[max(0, len(requests)-15):] {
		last = append(last, r.String())
	}
	p.t.Logf("text of %s:\n%.3000s\nlast requests:\n%s", address, text, strings.Join(last, "\n"))
	if picture, err := try(p, chromedp.CaptureScreenshot()); err == nil {
		name := filepath.Join(dir, fmt.Sprintf("%s-%.6s.png", url.PathEscape(p.t.Name()), chromedp.FromContext(p.ctx).Target.TargetID))
		p.t.Log("screenshot:", name, os.WriteFile(name, picture, 0o600))
	}
}

// try runs an action with a time limit.
func try[T any](p *page, action chromedp.Action[T]) (T, error) {
	ctx, cancel := context.WithTimeout(p.ctx, patience)
	defer cancel()
	return chromedp.Run(ctx, action)
}

// do runs an action that must succeed.
func do[T any](p *page, action chromedp.Action[T]) T {
	p.t.Helper()
	result, err := try(p, action)
	if err != nil {
		p.t.Fatal(err)
	}
	return result
}

// devtools sends a command of the DevTools protocol that must succeed.
func devtools[P, R any](p *page, command cdp.Command[P, R], params P) R {
	p.t.Helper()
	return do(p, func(ctx context.Context, target *chromedp.Target) (R, error) {
		return cdp.Call(ctx, target, command, params)
	})
}

// evaluate returns the value of an expression, or of the promise that it yields. $1, $2 and so on are the arguments.
func evaluate[T any](p *page, expression string, args ...any) (result T, err error) {
	list, err := json.Marshal(append([]any{}, args...))
	if err != nil {
		return result, err
	}
	return try(p, chromedp.Evaluate[T](fmt.Sprintf("(async ($1, $2, $3, $4) => (%s))(...%s)", expression, list), chromedp.EvalAwaitPromise))
}

// eval is evaluate for expressions that must succeed.
func eval[T any](p *page, expression string, args ...any) T {
	p.t.Helper()
	result, err := evaluate[T](p, expression, args...)
	if err != nil {
		p.t.Fatalf("%s: %v", expression, err)
	}
	return result
}
