package transport_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/loopback/weirclient"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/transport"
)

// flow is a stream that returns some bytes, waits, returns the rest, and ends with an error.
type flow struct {
	first, rest io.Reader
	wait        func()
	end         error
	closed      chan struct{}
}

func (f *flow) Read(b []byte) (int, error) {
	if n, err := f.first.Read(b); err == nil {
		return n, nil
	}
	if f.wait != nil {
		f.wait()
		f.wait = nil
	}
	if n, err := f.rest.Read(b); err == nil {
		return n, nil
	}
	return 0, f.end
}

func (f *flow) Close() error {
	close(f.closed)
	return nil
}

// streaming returns a store whose backup is a flow, with its server.
func streaming(t *testing.T, timeout time.Duration, f *flow) (*testkit.Solo, *client.Client) {
	t.Helper()
	solo := testkit.New(t)
	f.closed = make(chan struct{})
	streams := map[*op.Operation]gateway.Stream{system.Backup.Operation: func(ctx context.Context, _ any) (*gateway.StreamedAnswer, error) {
		if f.wait == nil {
			f.wait = func() { <-ctx.Done() } // the time of the request has passed
		}
		return &gateway.StreamedAnswer{Trace: op.Record{Entity: system.Entity, TargetID: system.Entity}, Open: func() (io.ReadCloser, error) { return f, nil }}, nil
	}}
	solo.Configure(func(c *gateway.Config) { c.Streams = streams })
	s, err := transport.NewServer(transport.Config{
		Sets: core.Sets(), Runner: solo.Gateway, Version: "test", Logger: slog.New(slog.DiscardHandler), Metrics: prometheus.NewRegistry(), Timeout: timeout,
	})
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(s.Handler)
	t.Cleanup(server.Close)
	c, err := weirclient.New([]string{server.URL}, solo.Root, client.Attempts(1))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return solo, c
}

// Streams have no time limit and arrive unchanged.
func TestStreamsOutliveTheTimeOfARequest(t *testing.T) {
	first, rest := bytes.Repeat([]byte("first"), 100_000), bytes.Repeat([]byte("rest"), 100_000)
	f := &flow{first: bytes.NewReader(first), rest: bytes.NewReader(rest), end: io.EOF}
	_, c := streaming(t, time.Second, f)
	body, err := system.OpenBackup(t.Context(), c, system.BackupInput{})
	if err != nil {
		t.Fatal(err)
	}
	got, err := io.ReadAll(body)
	if err != nil || !bytes.Equal(got, append(first, rest...)) {
		t.Errorf("%d bytes arrived: %v", len(got), err)
	}
	if err := body.Close(); err != nil {
		t.Error(err)
	}
	<-f.closed
}

// The client notices if a stream is incomplete.
func TestStreamsThatBreakOffSaySo(t *testing.T) {
	f := &flow{first: bytes.NewReader([]byte("first")), rest: bytes.NewReader(nil), wait: func() {}, end: errors.New("disk on fire")}
	_, c := streaming(t, time.Minute, f)
	body, err := system.OpenBackup(t.Context(), c, system.BackupInput{})
	if err == nil {
		_, err = io.ReadAll(body)
		if closing := body.Close(); closing != nil {
			t.Error(closing)
		}
	}
	if err == nil {
		t.Error("half a stream is taken for a whole one")
	}
	<-f.closed
}

// A stream ends when the client disconnects, also while it is idle.
func TestStreamsEndWithTheClient(t *testing.T) {
	ctx, leave := context.WithCancel(t.Context())
	f := &flow{first: bytes.NewReader(nil), rest: bytes.NewReader(nil), end: io.EOF}
	f.wait = func() {
		leave()
		<-f.closed
	}
	_, c := streaming(t, time.Minute, f)
	if _, err := system.OpenBackup(ctx, c, system.BackupInput{}); !errors.Is(err, context.Canceled) {
		t.Errorf("the call ended with %v", err)
	}
	<-f.closed
}

// The call is authorized and recorded in the audit trail before the stream starts.
func TestStreamsAreTracedFirst(t *testing.T) {
	f := &flow{first: bytes.NewReader(nil), rest: bytes.NewReader(nil), wait: func() {}, end: io.EOF}
	s, c := streaming(t, time.Minute, f)
	ctx := t.Context()
	for name, token := range map[string]string{"a user": s.Token("alice"), "a key for reads": narrow(t, s, "*.read")} {
		if _, err := system.OpenBackup(ctx, c.WithToken(token), system.BackupInput{}); !fault.Is(err, fault.PermissionDenied) && !fault.Is(err, fault.InsufficientScope) {
			t.Errorf("%s: %v", name, err)
		}
	}
	told := func() int {
		t.Helper()
		page, err := audit.Entries.Call(ctx, s.Admin(), audit.EntriesInput{Filter: audit.Filter{Action: "backup"}})
		if err != nil {
			t.Fatal(err)
		}
		return len(page.Items)
	}
	if n := told(); n != 0 {
		t.Errorf("%d backups are told of that were refused", n)
	}
	open := s.Config.Streams[system.Backup.Operation]
	s.Config.Streams[system.Backup.Operation] = func(ctx context.Context, in any) (*gateway.StreamedAnswer, error) {
		opening, err := open(ctx, in)
		begin := opening.Open
		opening.Open = func() (io.ReadCloser, error) {
			if n := told(); n != 1 {
				t.Errorf("%d entries tell of the backup when it is opened", n)
			}
			return begin()
		}
		return opening, err
	}
	body, err := system.OpenBackup(ctx, c.WithToken(narrow(t, s, "cluster.backup")), system.BackupInput{})
	if err != nil {
		t.Fatal(err)
	}
	if err := body.Close(); err != nil {
		t.Error(err)
	}
	<-f.closed
}

// narrow creates a key for the administrator with one permission scope.
func narrow(t *testing.T, s *testkit.Solo, scope keyscope.Scope) string {
	t.Helper()
	made, err := apikey.Create.Call(t.Context(), s.Admin(), apikey.CreateInput{PrincipalID: apikey.Root, Name: string(scope), Scopes: []keyscope.Scope{scope}})
	if err != nil {
		t.Fatal(err)
	}
	return made.Token
}
