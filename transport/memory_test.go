package transport_test

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/memory"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/transport/middleware"
	"github.com/weir-store/weir/transport/wire"
)

// callMemory leaves 48 MiB for tenants, and 16 MiB for visitors.
const callMemory = 64 << 20

func withCallMemory(c *gateway.Config) { c.CallMemory = callMemory }

var largeData = `{"text":"` + strings.Repeat("x", 250_000) + `"}`

// largePage creates a page of 1 MB in a public scope, and returns its path.
func (s *fileStore) largePage(token string) string {
	s.t.Helper()

	me := s.json(token, "GET", "/v1/me", "").member("id")
	s.json(s.Root, "POST", "/v1/principals/"+me+"/permissions", `{"permission":"org.host"}`)
	scope := s.json(token, "POST", "/v1/scopes", `{"name":"public"}`).member("id")
	s.json(token, "PATCH", "/v1/scopes/"+scope, `{"public":{"read":"anyone"}}`)

	for range 4 {
		id := s.json(token, "POST", "/v1/objects", `{"type":"large","data":`+largeData+`}`).member("id")
		s.json(token, "POST", "/v1/scopes/"+scope+"/projections", `{"object_id":"`+id+`"}`)
	}

	return "/v1/objects?type=large&scope_id=" + scope
}

// slowReader reads 64 KiB after each pause.
type slowReader struct {
	source io.Reader
	pause  time.Duration
	left   int
}

func (r *slowReader) Read(p []byte) (int, error) {
	if r.left == 0 {
		<-time.After(r.pause)
		r.left = 64 << 10
	}

	n, err := r.source.Read(p[:min(len(p), r.left)])
	r.left -= n

	return n, err
}

func liveHeap() int64 {
	runtime.GC()

	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)

	return int64(stats.HeapAlloc)
}

func (s *fileStore) wantNoMemoryInUse() {
	s.t.Helper()

	if tenants, visitors := s.Memory.Stats(); tenants.Used != 0 || visitors.Used != 0 {
		s.t.Errorf("after all calls, tenants hold %d bytes and visitors %d, want 0", tenants.Used, visitors.Used)
	}
}

// The test measures the heap of the process, so it is not parallel.
func TestFloodsStayWithinTheMemoryForCalls(t *testing.T) {
	numbers := `{"type":"series","data":{"n":[` + strings.Repeat("0,", 120_000) + `0]}}`

	for name, send := range map[string]func(s *fileStore, page string){
		"unread pages of a tenant": func(s *fileStore, page string) { s.begin(s.alice, "GET", page) },
		"unread pages of visitors": func(s *fileStore, page string) { s.begin("", "GET", page) },
		"unread parts of a file": func(s *fileStore, _ string) {
			s.begin(s.alice, "GET", "/v1/objects/render?format=json&type=large")
		},
		"unread downloads": func(s *fileStore, _ string) { s.begin(s.alice, "GET", s.files+"large") },
		"unfinished bodies": func(s *fileStore, _ string) {
			s.begin(s.alice, "POST", "/v1/objects", "Content-Type", wire.JSONType, "Content-Length", "1000000").send(numbers)
		},
		"unfinished bodies with a wrong key": func(s *fileStore, _ string) {
			s.begin("wrong", "POST", "/v1/objects", "Content-Type", wire.JSONType, "Content-Length", "1000000").send(numbers)
		},
		"parsed inputs that wait for a revision": func(s *fileStore, _ string) {
			s.begin(s.alice, "POST", "/v1/contracts/series/validate", wire.HeaderMinRevision, "1000000",
				"Content-Type", wire.JSONType, "Content-Length", fmt.Sprint(len(numbers))).send(numbers)
		},
	} {
		t.Run(name, func(t *testing.T) {
			serveFiles(t, withCallMemory, func(t *testing.T, s *fileStore) {
				page, pageOfBob := s.largePage(s.alice), s.largePage(s.bob)
				s.do(s.alice, "PUT", s.files+"large", strings.Repeat("x", 1<<20)).want(http.StatusCreated)

				before := liveHeap()
				for range 150 {
					send(s, page)
				}

				if grown := liveHeap() - before; grown > callMemory {
					t.Errorf("the heap has grown by %d MiB, want at most %d", grown>>20, callMemory>>20)
				}

				s.json(s.bob, "POST", "/v1/objects", `{"type":"note","data":`+largeData+`}`)
				s.json(s.bob, "GET", pageOfBob, "")
				s.json("", "GET", pageOfBob, "")
				s.json(s.alice, "GET", s.object, "")

				s.wait(2 * middleware.BulkPatience)
				s.wantNoMemoryInUse()
			})
		})
	}
}

func TestCallsWithoutRoomWaitAndRunOnce(t *testing.T) {
	t.Parallel()

	serveFiles(t, withCallMemory, func(t *testing.T, s *fileStore) {
		id := s.json(s.alice, "POST", "/v1/objects", `{"type":"large","data":`+largeData+`}`).member("id")
		s.json(s.Root, "PUT", "/v1/contracts/large", `{"schema":{"required":["text"]}}`)
		s.json(s.Root, "PUT", "/v1/limits/calls", `{"limit":100,"window_seconds":86400}`)

		var full memory.Lease
		full.Open(s.Memory)
		full.Attach(&op.Call{Token: s.alice})
		full.Set(callMemory)

		s.do(s.alice, "GET", "/v1/objects/"+id, "").want(http.StatusTooManyRequests, "Retry-After", "1")

		patch := s.begin(s.alice, "PATCH", "/v1/objects/"+id, "Content-Type", wire.JSONType, "Content-Length", "7")
		patch.send(`{"a":1}`)
		if tenants, _ := s.Memory.Stats(); tenants.Waiting != 1 {
			t.Errorf("%d calls wait for memory, want the patch", tenants.Waiting)
		}

		full.Close()
		patch.answer().want(http.StatusOK, "Etag", `"v2"`, "X-RateLimit-Remaining", "98")
	})
}

func TestEachWriteHasADeadline(t *testing.T) {
	t.Parallel()

	for _, c := range []struct {
		name, path string
		pause      time.Duration
		complete   bool
	}{
		{"a slow client of a page", "PAGE", middleware.WritePatience / 3, true},
		{"a stopped client of a page", "PAGE", middleware.WritePatience + time.Second, false},
		{"a stopped client of a static document", "/openapi.json", middleware.WritePatience + time.Second, false},
		{"a stopped client of a short response", "/livez", middleware.WritePatience + time.Second, false},
		{"a slow client of a download", "FILE", middleware.BulkPatience / 3, true},
		{"a stopped client of a download", "FILE", middleware.BulkPatience + time.Second, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			withFiles(t, func(t *testing.T, s *fileStore) {
				s.do(s.alice, "PUT", s.files+"large", strings.Repeat("x", 1<<20)).want(http.StatusCreated)
				path := strings.NewReplacer("PAGE", s.largePage(s.alice), "FILE", s.files+"large").Replace(c.path)

				near, far := net.Pipe()
				s.listener <- far
				if _, err := fmt.Fprintf(near, "GET %s HTTP/1.1\r\nHost: weir\r\nX-Api-Key: %s\r\n\r\n", path, s.alice); err != nil {
					t.Fatal(err)
				}

				response, err := http.ReadResponse(bufio.NewReader(&slowReader{source: near, pause: c.pause}), nil)
				if err == nil {
					_, err = io.Copy(io.Discard, response.Body)
					err = errors.Join(err, response.Body.Close())
				}

				if (err == nil) != c.complete {
					t.Errorf("reading the response: %v; want complete = %t", err, c.complete)
				}

				synctest.Wait()
				s.wantNoMemoryInUse()
			})
		})
	}
}

func TestManySlowDownloadsAllComplete(t *testing.T) {
	t.Parallel()

	serveFiles(t, withCallMemory, func(t *testing.T, s *fileStore) {
		content := strings.Repeat("x", 3<<20)
		s.do(s.alice, "PUT", s.files+"large", content).want(http.StatusCreated)
		page := s.largePage(s.alice)

		const downloads = 12 // with all their buffers, five would fill the share
		sizes := make(chan int64)
		for range downloads {
			response := <-s.begin(s.alice, "GET", s.files+"large").response
			go func() {
				size, _ := io.Copy(io.Discard, &slowReader{source: response.Body, pause: 5 * time.Second})
				sizes <- size // it shows an error too
			}()
		}

		s.json(s.alice, "GET", page, "")
		for range downloads {
			if size := <-sizes; size != int64(len(content)) {
				t.Errorf("a download has %d bytes, want %d", size, len(content))
			}
		}
	})
}
