package files_test

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/iotest"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/client/files"
	"github.com/weir-store/weir/client/weirtest"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/loopback"
	"github.com/weir-store/weir/tests/loopback/weirclient"
)

type world struct {
	*testing.T
	store  *weirtest.Store
	alice  *weirtest.Actor
	parent urn.ID
}

func start(t *testing.T) world {
	t.Helper()
	t.Parallel()
	s := weirtest.Start(t)
	alice := s.Principal("alice")
	return world{t, s, alice, alice.Object("invoice", `{}`)}
}

type network func(*http.Request) (*http.Response, error)

func (n network) RoundTrip(r *http.Request) (*http.Response, error) { return n(r) }

// through returns a client of alice whose requests pass a function, which can forward them with send.
func (w world) through(n network) *client.Client {
	c, err := weirclient.New([]string{w.store.URL}, w.alice.Token, client.RoundTripper(n))
	if err != nil {
		w.Fatal(err)
	}
	return c
}

var send = loopback.Transport(nil).RoundTrip

// cut returns a body that fails after n bytes.
func cut(body io.ReadCloser, n int64) io.ReadCloser {
	return struct {
		io.Reader
		io.Closer
	}{io.MultiReader(io.LimitReader(body, n), iotest.ErrReader(io.ErrUnexpectedEOF)), body}
}

func source(text string) files.Source {
	return files.Source{Bytes: strings.NewReader(text), Size: int64(len(text))}
}

func (w world) put(key, text string) blob.File {
	w.Helper()
	file, err := files.Upload(w.Context(), w.alice, blob.PutInput{ID: w.parent, Key: key}, source(text))
	if err != nil {
		w.Fatal(err)
	}
	return file
}

func (w world) read(r op.Runner, in blob.GetInput) (string, error) {
	in.ID = w.parent
	d, err := files.Open(w.Context(), r, in)
	if err != nil {
		return "", err
	}
	b, err := io.ReadAll(d)
	return string(b), errors.Join(err, d.Close())
}

func TestRoundTrip(t *testing.T) {
	w := start(t)
	for i, key := range []string{"empty", "a/b c/100%.txt", "what?#&+.txt", `"发票".pdf`, "a%2Fb"} {
		text := strings.Repeat(key, i)
		in := blob.PutInput{ID: w.parent, Key: key, ContentType: "text/x-note", Metadata: op.JSON(`{"by":"Zoë 😀"}`)}
		file, err := files.Upload(t.Context(), w.alice, in, source(text))
		var data blob.Data
		if err != nil || op.Unmarshal(file.Data, &data) != nil || data.Key != key || !bytes.Equal(data.Metadata, in.Metadata) {
			t.Fatalf("%s: %s, %v", key, file.Data, err)
		}
		if got, err := w.read(w.alice, blob.GetInput{Key: key}); got != text || err != nil {
			t.Errorf("%s: %q, %v", key, got, err)
		}
		if got, err := blob.Get.Call(t.Context(), w.alice, blob.GetInput{ID: w.parent, Key: key}); string(got.Body) != text || got.ContentType != in.ContentType || err != nil {
			t.Errorf("%s as a typed call: %q, %v", key, got.Body, err)
		}
	}
	first := w.put("v", "first")
	w.put("v", "second")
	if got, err := w.read(w.alice, blob.GetInput{Key: "v", Version: 1, Range: "bytes=1-3"}); got != "irs" || err != nil {
		t.Errorf("a range of version 1: %q, %v", got, err)
	}
	for _, s := range []files.Source{{IfMatch: first.ETag}, {IfMatch: op.MustNotExist}, {IfMatch: first.ETag, Size: files.RequestSize + 1}} {
		s.Bytes = pattern{}
		if _, err := files.Upload(t.Context(), w.alice, blob.PutInput{ID: w.parent, Key: "v"}, s); !fault.Is(err, fault.VersionConflict) {
			t.Errorf("%+v: %v", s, err)
		}
	}
	if _, err := w.read(w.store.Principal("bob"), blob.GetInput{Key: "v"}); !fault.Is(err, fault.NotFound) {
		t.Errorf("a stranger: %v", err)
	}
}

// pattern is an endless file whose bytes depend on their position.
type pattern struct{}

func (pattern) ReadAt(p []byte, offset int64) (int, error) {
	for i := range p {
		p[i] = byte((offset + int64(i)) % 251)
	}
	return len(p), nil
}

func TestLargeUploadContinues(t *testing.T) {
	w := start(t)
	var patches atomic.Int32
	c := w.through(func(r *http.Request) (*http.Response, error) {
		if r.Method != http.MethodPatch {
			return send(r)
		}
		switch patches.Add(1) {
		case 1:
			r.Body = cut(r.Body, 1<<20)
		case 3: // the last request takes effect, and its response is lost
			if answer, err := send(r); err == nil {
				_ = answer.Body.Close()
			}
			return nil, io.ErrUnexpectedEOF
		}
		return send(r)
	})
	var sent int64
	s := files.Source{Bytes: pattern{}, Size: files.RequestSize + 1000, IfMatch: op.MustNotExist, Progress: func(n int64) { sent = n }}
	file, err := files.Upload(t.Context(), c, blob.PutInput{ID: w.parent, Key: "large", Metadata: op.JSON(`{"n":1}`)}, s)
	sum := sha256.New()
	_, _ = io.Copy(sum, io.NewSectionReader(s.Bytes, 0, s.Size))
	if want := fmt.Sprintf(`"metadata":{"n":1},"sha256":"%x"`, sum.Sum(nil)); err != nil || !bytes.Contains(file.Data, []byte(want)) || file.Version != 1 || sent != s.Size {
		t.Errorf("version %d with %s after %d bytes, %v", file.Version, file.Data, sent, err)
	}
}

func TestRetriesSendWholeBodies(t *testing.T) {
	w := start(t)
	for name, body := range map[string]io.Reader{"file": strings.NewReader("0123456789"), "pipe": bytes.NewBufferString("0123456789")} {
		attempts := 0
		c := w.through(func(r *http.Request) (*http.Response, error) {
			attempts++
			if attempts == 1 {
				_, _ = r.Body.Read(make([]byte, 4))
				return nil, io.ErrUnexpectedEOF
			}
			return send(r)
		})
		input, _ := op.Marshal(blob.PutInput{ID: w.parent, Key: name})
		_, err := c.Run(t.Context(), &op.Call{Op: blob.Put.Name, Operation: blob.Put.Operation, Input: input, Body: body, BodySize: 10})
		got, _ := w.read(w.alice, blob.GetInput{Key: name})
		if name == "file" && (err != nil || got != "0123456789") || name == "pipe" && (!fault.Is(err, fault.DependencyUnavailable) || attempts != 1 || got != "") {
			t.Errorf("%s: %q after %d attempts, %v", name, got, attempts, err)
		}
	}
}

func TestDownloadFailures(t *testing.T) {
	const text = "the first version"
	remove := func(w world) {
		if _, err := blob.Delete.Call(w.Context(), w.alice, blob.DeleteInput{ID: w.parent, Key: "k"}); err != nil {
			w.Error(err)
		}
	}
	for name, test := range map[string]struct {
		between func(world)
		body    func(io.ReadCloser) io.ReadCloser
		want    fault.Code
	}{
		"new version":  {between: func(w world) { w.put("k", "another one, longer") }},
		"deleted":      {between: remove, want: fault.NotFound},
		"another file": {between: func(w world) { remove(w); w.put("k", "the other version") }, want: fault.VersionConflict},
		"no progress":  {body: func(b io.ReadCloser) io.ReadCloser { return cut(b, 0) }, want: fault.DependencyUnavailable},
		"wrong bytes": {want: fault.DigestMismatch, body: func(b io.ReadCloser) io.ReadCloser {
			_ = b.Close()
			return io.NopCloser(strings.NewReader(strings.ToUpper(text)))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			w := start(t)
			w.put("k", text)
			got, err := w.read(w.through(func(r *http.Request) (*http.Response, error) {
				if r.Header.Get("Range") == "bytes=5-" && test.between != nil {
					test.between(w)
				}
				answer, err := send(r)
				if err == nil && test.body != nil {
					answer.Body = test.body(answer.Body)
				} else if err == nil && answer.StatusCode < 300 {
					answer.Body = cut(answer.Body, 5)
				}
				return answer, err
			}), blob.GetInput{Key: "k"})
			if test.want == "" && (err != nil || got != text) || test.want != "" && !fault.Is(err, test.want) {
				t.Errorf("%q, %v", got, err)
			}
		})
	}
}
