// Package s3test starts versitygw, a real S3-compatible service, behind a proxy that can fail.
package s3test

import (
	"bufio"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/weir-store/weir/tests/loopback"
)

// The credentials of the service, and its only bucket.
const (
	AccessKey = "s3test-access-key"
	SecretKey = "s3test-secret-key"
	Bucket    = "weir"
)

// Server is a running service.
type Server struct {
	// URL is the endpoint, and Dir the folder with the objects of Bucket as files.
	URL, Dir string
	metadata string
	fault    atomic.Pointer[Fault]
}

// Fail sets the fault for the next requests; nil ends it.
func (s *Server) Fail(f Fault) { s.fault.Store(&f) }

// Remove deletes an object or a folder without a request. Removing its file from Dir would leave its ETag, for which the service
// rejects conditional writes.
func (s *Server) Remove(key string) error {
	name, err := filepath.Localize(key)
	if err != nil {
		return err
	}
	return errors.Join(os.RemoveAll(filepath.Join(s.Dir, name)), os.RemoveAll(filepath.Join(s.metadata, Bucket, name)))
}

// Env returns the variables with which Weir reaches the service.
func (s *Server) Env() []string {
	return []string{"WEIR_S3_ENDPOINT=" + s.URL, "WEIR_S3_REGION=us-east-1", "WEIR_S3_ACCESS_KEY_ID=" + AccessKey, "WEIR_S3_SECRET_ACCESS_KEY=" + SecretKey}
}

// Start starts a service for a test.
func Start(tb testing.TB) *Server {
	tb.Helper()
	root := tb.TempDir()
	s := &Server{Dir: filepath.Join(root, Bucket), metadata: tb.TempDir()}
	if err := os.Mkdir(s.Dir, 0o700); err != nil {
		tb.Fatal(err)
	}
	service := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: run(tb, root, s.metadata)})
	service.Transport = loopback.Transport(nil)
	service.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) }
	service.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError) // faults break responses on purpose
	s.Fail(nil)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if fault := *s.fault.Load(); fault != nil {
			fault(w, r, service)
		} else {
			service.ServeHTTP(w, r)
		}
	}))
	tb.Cleanup(func() {
		proxy.CloseClientConnections()
		proxy.Close()
	})
	s.URL = proxy.URL
	return s
}

// run starts the program and returns its address.
func run(tb testing.TB, root, metadata string) string {
	tb.Helper()
	dir, err := exec.Command("go", "list", "-find", "-f", "{{.Dir}}", "github.com/weir-store/weir/tests/s3test").Output()
	if err != nil {
		tb.Fatal(err)
	}
	c := exec.Command(filepath.Join(strings.TrimSpace(string(dir)), "gateway.sh"), AccessKey, SecretKey, root, metadata)
	c.Stderr = os.Stderr
	in, _ := c.StdinPipe()   // Start fails too if there are no descriptors
	out, _ := c.StdoutPipe() // likewise
	if err := c.Start(); err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() {
		_ = in.Close() // ends the program
		_ = c.Wait()   // it may have failed before
	})
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if address, ok := strings.CutPrefix(lines.Text(), "listening on "); ok {
			go func() { _, _ = io.Copy(io.Discard, out) }() // until the program ends
			return address
		}
	}
	tb.Fatal("versitygw ended before it listened")
	return ""
}
