package transport_test

import (
	"bufio"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/storage/blobfs/blobtest"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/transport"
	"github.com/weir-store/weir/transport/wire"
)

// fileStore is a server in virtual time. alice owns the object at the path object, and has shared it with bob for writing.
type fileStore struct {
	*testkit.Solo
	t        *testing.T
	listener pipeListener
	chunks   *blobtest.Memory
	metrics  *prometheus.Registry
	log      strings.Builder

	alice, bob               string
	id, object, files, share string
}

func withFiles(t *testing.T, test func(t *testing.T, s *fileStore)) {
	t.Helper()
	t.Parallel()
	serveFiles(t, nil, test)
}

// serveFiles is withFiles for a test that may not be parallel. configure changes the gateway, unless it is nil.
func serveFiles(t *testing.T, configure func(*gateway.Config), test func(t *testing.T, s *fileStore)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := &fileStore{Solo: testkit.New(t), t: t, listener: make(pipeListener), metrics: prometheus.NewRegistry()}
		if configure != nil {
			s.Configure(configure)
		}
		s.Clock.Follow()
		s.chunks = s.Config.Chunks.(*blobtest.Memory)
		logger := slog.New(slog.NewTextHandler(&s.log, &slog.HandlerOptions{Level: slog.LevelDebug}))
		server, err := transport.NewServer(transport.Config{
			Sets: core.Sets(), Runner: s.Gateway, Memory: s.Memory, Version: "test", Logger: logger, Metrics: s.metrics,
		})
		if err != nil {
			t.Fatal(err)
		}
		go func() { _ = server.Serve(s.listener) }()
		t.Cleanup(func() {
			_ = server.Close()
			s.wait(time.Minute) // net/http lingers after a refused body
		})
		s.alice, s.bob = s.Token("alice"), s.Token("bob")
		s.id = s.json(s.alice, "POST", "/v1/objects", `{"type":"note","data":{}}`).member("id")
		s.object = "/v1/objects/" + s.id
		s.files = s.object + "/files/"
		scope := "/v1/scopes/" + s.json(s.alice, "POST", "/v1/scopes", `{"name":"team"}`).member("id")
		s.json(s.alice, "POST", scope+"/members", `{"principal_id":"bob","role":"editor"}`)
		s.share = scope + "/projections/" + s.id
		s.json(s.alice, "POST", scope+"/projections", `{"object_id":"`+s.id+`","level":"write"}`)
		test(t, s)
	})
}

// wait lets virtual time pass.
func (s *fileStore) wait(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

// exchange is a request whose body the test writes, and the response to it.
type exchange struct {
	net.Conn
	t        *testing.T
	response chan *http.Response
}

// begin sends the head of a request. headers are names and values in turn.
func (s *fileStore) begin(token, method, target string, headers ...string) *exchange {
	near, far := net.Pipe()
	s.listener <- far
	s.t.Cleanup(func() { _ = near.Close() })
	head := fmt.Sprintf("%s %s HTTP/1.1\r\nHost: weir\r\n", method, strings.TrimPrefix(target, "http://weir"))
	if token != "" {
		headers = append(headers, "Authorization", "Bearer "+token)
	}
	for i := 0; i < len(headers); i += 2 {
		head += headers[i] + ": " + headers[i+1] + "\r\n"
	}
	x := &exchange{near, s.t, make(chan *http.Response, 1)}
	go func() {
		r, _ := http.ReadResponse(bufio.NewReader(near), &http.Request{Method: method}) //nolint:bodyclose // the connection is closed
		x.response <- r
	}()
	x.send(head + "\r\n")
	return x
}

// send writes bytes in the background, and waits until the server reads no more of them.
func (x *exchange) send(text string) {
	go func() { _, _ = io.WriteString(x, text) }() // the server may refuse them
	synctest.Wait()
}

func (x *exchange) answer() fileAnswer {
	x.t.Helper()
	r := <-x.response
	if r == nil {
		x.t.Fatal("no response")
	}
	body, err := io.ReadAll(r.Body)
	if err != nil {
		x.t.Fatal(err)
	}
	return fileAnswer{answered{r, string(body)}, x.t}
}

func (s *fileStore) do(token, method, target, body string, headers ...string) fileAnswer {
	s.t.Helper()
	x := s.begin(token, method, target, append(headers, "Content-Length", fmt.Sprint(len(body)))...)
	if body != "" {
		x.send(body)
	}
	return x.answer()
}

// json makes a call that must succeed.
func (s *fileStore) json(token, method, target, body string) fileAnswer {
	s.t.Helper()
	a := s.do(token, method, target, body, "Content-Type", wire.JSONType)
	if a.StatusCode >= 300 {
		s.t.Fatalf("%s %s: %d %s", method, target, a.StatusCode, a.body)
	}
	return a
}

func (s *fileStore) link(token, input string) string {
	s.t.Helper()
	return s.json(token, "POST", s.object+"/file-links", input).member("url")
}

func (s *fileStore) wantChunks(n int) {
	s.t.Helper()
	synctest.Wait()
	if got := len(s.chunks.All()); got != n {
		s.t.Errorf("%d chunks are stored, want %d", got, n)
	}
}

type fileAnswer struct {
	answered
	t *testing.T
}

func (a fileAnswer) member(name string) string {
	a.t.Helper()
	var members map[string]any
	if err := json.Unmarshal([]byte(a.body), &members); err != nil || members[name] == nil {
		a.t.Fatalf("no %s in %d %s", name, a.StatusCode, a.body)
	}
	return fmt.Sprint(members[name])
}

// want checks the status, and headers as names and values in turn.
func (a fileAnswer) want(status int, headers ...string) fileAnswer {
	a.t.Helper()
	if a.StatusCode != status {
		a.t.Errorf("got %d %.300s, want %d", a.StatusCode, a.body, status)
	}
	for i := 0; i < len(headers); i += 2 {
		if got := a.Header.Get(headers[i]); got != headers[i+1] {
			a.t.Errorf("%s is %q, want %q", headers[i], got, headers[i+1])
		}
	}
	return a
}

func (a fileAnswer) has(body string) {
	a.t.Helper()
	if a.body != body {
		a.t.Errorf("got %d with %d bytes %.200q, want %d bytes %.20q", a.StatusCode, len(a.body), a.body, len(body), body)
	}
}

func (a fileAnswer) fails(status int, code fault.Code) {
	a.t.Helper()
	if f := wire.ReadProblem(a.StatusCode, a.Header, []byte(a.body)); a.StatusCode != status || f.Code != code {
		a.t.Errorf("got %d %.300s, want %d %s", a.StatusCode, a.body, status, code)
	}
}

const mib = 1 << 20

func noise(size int) string {
	b := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{byte(size)}).Read(b)
	return string(b)
}

func digestOf(body string) string {
	sum := sha256.Sum256([]byte(body))
	return "sha-256=:" + base64.StdEncoding.EncodeToString(sum[:]) + ":"
}
