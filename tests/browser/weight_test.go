//go:build e2e

package browser_test

import (
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"

	"github.com/weir-store/weir/tests/loopback"
)

// maxFirstScreen is the number of bytes that a first screen may load.
const maxFirstScreen = 150_000

// TestFirstScreenIsSmall counts all responses as they are transferred, with their headers.
func TestFirstScreenIsSmall(t *testing.T) {
	t.Parallel()
	w := &world{store: newStore(t, 1)} // other tests add to the shared one
	w.seedPrincipals(t)
	w.seedObjects(t)
	// Each part of Home has rows.
	branch := w.owner.create(t, "/v1/environments", object{"name": "spring", "branch": true})
	w.owner.mustShell(t, `weir object patch "$1" --patch '{"total":1}' --branch "$2"`, w.budget, branch)
	club := w.stranger.create(t, "/v1/scopes", object{"name": "Club"})
	w.stranger.create(t, "/v1/scopes/"+club+"/members", object{"principal_id": w.owner.id, "role": "viewer"})
	w.stranger.openTickets(t, 6, club)
	first := newPage(t, w.store)
	first.open("/")
	load := func(name, path, text string) {
		p := first.newTab()
		devtools(p, network.ClearBrowserCache, cdp.Empty{})
		weigh := p.watchTransfers()
		p.open(path)
		p.waitText("main", text)
		total := weigh()
		t.Logf("%s: %d bytes in %d requests", name, total, len(p.requests("")))
		if total > maxFirstScreen {
			t.Errorf("%s loads %d bytes, want at most %d", name, total, maxFirstScreen)
		}
	}
	load("sign-in", "/", "Sign in")
	first.submitPassword(w.owner)
	first.waitSignedIn()
	load("Home", "/", "Offers and invitations")
	load("all objects", "/objects", "Contract")
	load("objects of a type", "/objects?type=offer", "Offer 1")
}

func TestListsAreCompressedOnlyOnRequest(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	for compress, want := range map[string]string{"true": "gzip", "": ""} {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, w.owner.node+"/v1/objects", http.NoBody)
		if err != nil {
			t.Fatal(err)
		}
		request.Header = http.Header{"Authorization": {"Bearer " + w.owner.key}, "Accept-Encoding": {"gzip"}, "Weir-Compress": {compress}}
		response, err := loopback.Client.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		_ = response.Body.Close() // only the headers matter
		if got := response.Header.Get("Content-Encoding"); response.StatusCode != http.StatusOK || got != want {
			t.Errorf("Weir-Compress %q: status %d with the encoding %q, want %q", compress, response.StatusCode, got, want)
		}
	}
}

// watchTransfers returns a function that waits for the requests of the tab, and returns their bytes.
// It omits what grows with the time: the event stream, and the repetitions of the status.
func (p *page) watchTransfers() func() int {
	p.t.Helper()
	var sizes sync.Map
	err := chromedp.Listen(p.ctx, func(event any) {
		switch e := event.(type) {
		case *network.EventLoadingFinished:
			sizes.Store(e.RequestID, int(e.EncodedDataLength))
		case *network.EventLoadingFailed:
			sizes.Store(e.RequestID, 0)
		}
	})
	if err != nil {
		p.t.Fatal(err)
	}
	return func() (total int) {
		until(p.t, "the end of all requests", func() bool {
			p.settle()
			total = 0
			polled := false
			for _, r := range p.requests("") {
				if r.url.Path == "/v1/cluster" {
					if polled {
						continue
					}
					polled = true
				}
				size, ended := sizes.Load(r.id)
				if ended {
					total += size.(int)
				} else if !strings.HasSuffix(r.url.Path, "/stream") {
					return false
				}
			}
			return true
		})
		return total
	}
}
