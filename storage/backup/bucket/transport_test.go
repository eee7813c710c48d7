package bucket

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// These tests run with the default timeouts, in virtual time and without a network.

// pipes is a listener for connections in memory.
type pipes struct {
	net.Listener
	conns  chan net.Conn
	closed func()
}

func (p *pipes) Accept() (net.Conn, error) {
	if conn, ok := <-p.conns; ok {
		return conn, nil
	}
	return nil, net.ErrClosed
}

func (p *pipes) Close() error {
	p.closed()
	return nil
}

func (p *pipes) dial(context.Context, string, string) (net.Conn, error) {
	client, server := net.Pipe()
	p.conns <- server
	return client, nil
}

// served returns a bucket whose requests go to a handler.
func served(t *testing.T, o Options, handler http.HandlerFunc) *Bucket {
	t.Helper()
	o.Endpoint, o.Region = "http://127.0.0.1:9", "us-east-1"
	b, err := Open("weir", o)
	if err != nil {
		t.Fatal(err)
	}
	listener := &pipes{conns: make(chan net.Conn)}
	listener.closed = sync.OnceFunc(func() { close(listener.conns) })
	b.transport.base.DialContext = listener.dial
	server := &http.Server{Handler: handler}
	go func() { _ = server.Serve(listener) }() // ends with Close
	t.Cleanup(func() {
		if err := server.Close(); err != nil {
			t.Error(err)
		}
	})
	return b
}

var keys = Options{accessKey: "key", secretKey: "secret"}

func sendError(w http.ResponseWriter, status int, code string) {
	http.Error(w, "<Error><Code>"+code+"</Code></Error>", status)
}

func TestSlowTransfersAreNotStalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		content, requests := make([]byte, 1<<20), 0
		b := served(t, keys, func(w http.ResponseWriter, r *http.Request) {
			requests++
			w.Header().Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat))
			var from io.Reader = r.Body
			to := io.Discard
			if r.Method == http.MethodGet {
				from, to = bytes.NewReader(content), w
			}
			for err := error(nil); err == nil; _, err = io.CopyN(to, from, 64<<10) {
				time.Sleep(10 * time.Second)
			}
		})
		if err := b.upload(t.Context(), "file", content, uploadOptions()); err != nil {
			t.Fatal(err)
		}
		in, err := b.Get(t.Context(), "file")
		if err != nil {
			t.Fatal(err)
		}
		first, err := io.CopyN(io.Discard, in, 10)
		time.Sleep(time.Hour) // the consumer is slow
		rest, failed := io.Copy(io.Discard, in)
		if err := errors.Join(err, failed, in.Close()); err != nil || first+rest != int64(len(content)) || requests != 2 {
			t.Errorf("%d bytes by %d requests: %v", first+rest, requests, err)
		}
	})
}

func TestDefaultTimeouts(t *testing.T) {
	for name, row := range map[string]struct {
		// outage is the time for which the service is overloaded, and delay the time before it reads a request.
		outage, delay time.Duration
		want          string
	}{
		"overloaded for a minute": {outage: time.Minute},
		"overloaded for ever":     {outage: time.Hour, want: "SlowDown"},
		"slow":                    {delay: 50 * time.Second},
		"not reading":             {delay: time.Hour, want: "no progress"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				start := time.Now()
				b := served(t, keys, func(w http.ResponseWriter, r *http.Request) {
					select {
					case <-time.After(row.delay):
					case <-t.Context().Done():
					}
					_, _ = io.Copy(io.Discard, r.Body) // the client may have left
					if time.Since(start) < row.outage {
						sendError(w, http.StatusServiceUnavailable, "SlowDown")
					}
				})
				err := b.upload(t.Context(), "file", make([]byte, 100_000), uploadOptions())
				if (err == nil) != (row.want == "") || !strings.Contains(fmt.Sprint(err), row.want) || time.Since(start) > 2*time.Minute {
					t.Errorf("%v after %s", err, time.Since(start))
				}
			})
		})
	}
}

func TestWrongEndpointFailsSooner(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, start := served(t, keys, nil), time.Now()
		b.transport.base.DialContext = func(context.Context, string, string) (net.Conn, error) {
			return nil, &net.OpError{Op: "dial", Err: errors.New("connection refused")}
		}
		if _, err := b.List(t.Context()); !strings.Contains(fmt.Sprint(err), "connection refused") || time.Since(start) > 30*time.Second {
			t.Errorf("%v after %s", err, time.Since(start))
		}
	})
}

func TestFailuresOfTheTokenService(t *testing.T) {
	t.Setenv("AWS_WEB_IDENTITY_TOKEN_FILE", "")
	token := filepath.Join(t.TempDir(), "token")
	synctest.Test(t, func(t *testing.T) {
		tokens, deletes := 0, 0
		b := served(t, Options{identity: webIdentity{TokenFile: token}}, func(w http.ResponseWriter, r *http.Request) {
			_, _ = io.Copy(io.Discard, r.Body) // the client may have left
			if r.Method == http.MethodDelete {
				deletes++
				if deletes == 1 {
					sendError(w, http.StatusBadRequest, "ExpiredToken")
				} else {
					w.WriteHeader(http.StatusNoContent)
				}
				return
			}
			tokens++
			switch tokens {
			case 1:
				<-r.Context().Done()
			case 2:
				sendError(w, http.StatusBadRequest, "Throttling")
			default:
				_, _ = io.WriteString(w, `<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><AssumeRoleWithWebIdentityResult>`+
					`<Credentials><Expiration>2100-01-01T00:00:00Z</Expiration></Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`)
			}
		})
		if _, err := b.Get(t.Context(), "file"); err == nil || errors.Is(err, fs.ErrNotExist) {
			t.Errorf("a missing token file: %v", err)
		}
		if err := os.WriteFile(token, []byte("token"), 0o600); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		start := time.Now()
		if err := b.Delete(ctx, "file"); !errors.Is(err, context.DeadlineExceeded) || time.Since(start) > time.Second {
			t.Errorf("%v after %s", err, time.Since(start))
		}
		if err := b.Delete(t.Context(), "file"); err != nil || tokens != 4 {
			t.Errorf("%v after %d requests for credentials", err, tokens)
		}
	})
}
