//go:build e2e

package bucket_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weir-store/weir/storage/backup/bucket"
	"github.com/weir-store/weir/tests/s3test"
)

// rig is a prefix in the real service with the file "file", and the log of its client.
type rig struct {
	*bucket.Bucket
	service *s3test.Server
	options bucket.Options
	content []byte
	log     strings.Builder
}

// quick keeps pauses short, and repeats requests for as long as a busy machine may need.
var quick = bucket.Timeouts{Stall: 300 * time.Millisecond, Retry: time.Minute, Pause: time.Millisecond}

func newRig(t *testing.T, s *s3test.Server, timeouts bucket.Timeouts) *rig {
	t.Helper()
	t.Setenv("WEIR_S3_ACCESS_KEY_ID", user)
	t.Setenv("WEIR_S3_SECRET_ACCESS_KEY", secret)
	s.Fail(nil)
	r := &rig{service: s, content: make([]byte, 100_000)}
	_, _ = rand.NewChaCha8([32]byte{}).Read(r.content) // never fails
	must(t, s.Remove("p"))
	must(t, open(t, s.URL, "weir/p").Put(t.Context(), "file", r.content))
	r.options = bucket.Options{Endpoint: s.URL, Region: "us-east-1", Timeouts: timeouts, Log: slog.New(slog.NewTextHandler(&r.log, nil))}.WithEnvironment()
	var err error
	r.Bucket, err = bucket.Open("weir/p", r.options)
	must(t, err)
	return r
}

func (r *rig) path(name string) string { return filepath.Join(r.service.Dir, "p", name) }

// read returns an error unless a file has the content of the rig.
func (r *rig) read(ctx context.Context, name string) error {
	in, err := r.Get(ctx, name)
	if err != nil {
		return err
	}
	got, err := io.ReadAll(in)
	if err = errors.Join(err, in.Close()); err == nil && !bytes.Equal(got, r.content) {
		return fmt.Errorf("read %d wrong bytes", len(got))
	}
	return err
}

// operations calls each method of a depot, and returns an error also for a wrong result.
var operations = map[string]func(context.Context, *rig) error{
	"get": func(ctx context.Context, r *rig) error { return r.read(ctx, "file") },
	"put": func(ctx context.Context, r *rig) error {
		if err := r.Put(ctx, "new", r.content); err != nil {
			return err
		}
		return r.read(ctx, "new")
	},
	"size": func(ctx context.Context, r *rig) error {
		size, err := r.Size(ctx, "file")
		return expect(err, size == int64(len(r.content)))
	},
	"list": func(ctx context.Context, r *rig) error {
		names, err := r.List(ctx)
		return expect(err, slices.Equal(names, []string{"file"}))
	},
	"delete": func(ctx context.Context, r *rig) error {
		err := r.Delete(ctx, "file")
		_, left := os.Stat(r.path("file"))
		return expect(err, errors.Is(left, fs.ErrNotExist))
	},
}

func expect(err error, right bool) error {
	if err == nil && !right {
		return errors.New("the result is wrong")
	}
	return err
}

// everyOther applies a fault to the first request, the third, and so on.
func everyOther(fault s3test.Fault) s3test.Fault {
	var n atomic.Int32
	return s3test.When(func(*http.Request) bool { return n.Add(1)%2 == 1 }, fault)
}

func TestTransientFailuresAreRetried(t *testing.T) {
	s := s3test.Start(t)
	for name, fault := range map[string]s3test.Fault{
		"stall": s3test.Stall, "SlowDown": s3test.Overload, "disconnect": s3test.Disconnect, "lost response": s3test.LoseResponse,
		"429":            s3test.Respond(http.StatusTooManyRequests, "TooManyRequests"),
		"RequestTimeout": s3test.Respond(http.StatusBadRequest, "RequestTimeout"),
		"error in a 200": s3test.Respond(http.StatusOK, "InternalError"),
	} {
		for operation, run := range operations {
			t.Run(name+"/"+operation, func(t *testing.T) {
				r := newRig(t, s, quick)
				s.Fail(everyOther(fault))
				must(t, run(t.Context(), r))
				want := "S3 request failed; retrying"
				if name == "stall" {
					want = "S3 request stalled; retrying"
				} else if name == "RequestTimeout" && operation == "size" {
					want = "" // the response to HEAD has no code, so a GET follows at once
				}
				if log := r.log.String(); !strings.Contains(log, want) || strings.Contains(log, user) {
					t.Errorf("the log is %q", log)
				}
			})
		}
	}
}

func TestLongOverload(t *testing.T) {
	s := s3test.Start(t)
	r := newRig(t, s, quick)
	s.Fail(s3test.First(12, s3test.Overload)) // the library gives up after 10
	must(t, r.read(t.Context(), "file"))
}

func TestLastingFailuresNameTheirCause(t *testing.T) {
	s := s3test.Start(t)
	short := bucket.Timeouts{Stall: 50 * time.Millisecond, Retry: 50 * time.Millisecond, Pause: time.Millisecond}
	page := func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
		_, _ = io.WriteString(w, "<html>Log in</html>") // the client notices
	}
	for _, row := range []struct {
		fault           s3test.Fault
		operation, want string
	}{
		{s3test.Stall, "put", "no progress"},
		{s3test.Stall, "size", "no progress"},
		{s3test.Stall, "delete", "no progress"},
		{s3test.StallBody(0), "get", "no progress"},
		{s3test.StallBody(100), "list", "no progress"},
		{s3test.Overload, "get", "503, SlowDown"},
		{s3test.CutBody(0), "get", "closed the connection"},
		{page, "list", "not valid for S3"},
	} {
		timeouts := short
		if row.want != "no progress" {
			timeouts.Stall = time.Minute
		}
		r := newRig(t, s, timeouts)
		s.Fail(row.fault)
		err := operations[row.operation](t.Context(), r)
		if text := fmt.Sprint(err); !strings.Contains(text, row.want) || strings.Contains(text, user) || errors.Is(err, io.ErrUnexpectedEOF) {
			t.Errorf("%s: got %v, want %q", row.operation, err, row.want)
		}
	}
}

func TestPermanentFailuresAreNotRetried(t *testing.T) {
	s := s3test.Start(t)
	noRoute := func(w http.ResponseWriter, r *http.Request, _ http.Handler) { http.NotFound(w, r) }
	for want, fault := range map[string]s3test.Fault{
		"permissions":       s3test.Deny,
		"clock":             s3test.Respond(http.StatusForbidden, "RequestTimeTooSkewed"),
		"--s3-region":       s3test.Respond(http.StatusMovedPermanently, "PermanentRedirect"),
		"create the bucket": s3test.Respond(http.StatusNotFound, "NoSuchBucket"),
		"status 404":        noRoute,
	} {
		for operation, run := range operations {
			r := newRig(t, s, bucket.Timeouts{})
			s.Fail(fault)
			err := run(t.Context(), r)
			if text := fmt.Sprint(err); !strings.Contains(text, want) || strings.Contains(text, user) || errors.Is(err, fs.ErrNotExist) || r.log.Len() > 0 {
				t.Errorf("%s: got %v, want %q; the log is %q", operation, err, want, &r.log)
			}
		}
	}
}

func TestDeleteOfAMissingObject(t *testing.T) {
	s := s3test.Start(t)
	r := newRig(t, s, quick)
	s.Fail(s3test.Respond(http.StatusNotFound, "NoSuchKey")) // as Google Cloud Storage answers
	must(t, r.Delete(t.Context(), "other"))
}

// logWatcher calls a function for each line of a log.
type logWatcher func(line string)

func (f logWatcher) Write(p []byte) (int, error) {
	f(string(p))
	return len(p), nil
}

func TestRetryAfterAndCancellation(t *testing.T) {
	s := s3test.Start(t)
	r := newRig(t, s, bucket.Timeouts{})
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var logged string
	r.options.Log = slog.New(slog.NewTextHandler(logWatcher(func(line string) {
		logged = line
		cancel()
	}), nil))
	b, err := bucket.Open("weir/p", r.options)
	must(t, err)
	s.Fail(func(w http.ResponseWriter, r *http.Request, service http.Handler) {
		w.Header().Set("Retry-After", "40")
		s3test.Overload(w, r, service)
	})
	for range 2 { // the second listing begins with a canceled context
		if _, err := b.List(ctx); !errors.Is(err, context.Canceled) || !strings.Contains(logged, "pause=40s") {
			t.Errorf("%v after %q", err, logged)
		}
	}
}

func TestDownloadResumes(t *testing.T) {
	s := s3test.Start(t)
	for name, fault := range map[string]s3test.Fault{"cut": s3test.CutBody(30_000), "stalled": s3test.StallBody(30_000)} {
		r := newRig(t, s, quick)
		s.Fail(fault) // no response is complete
		if err := r.read(t.Context(), "file"); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}

	r := newRig(t, s, quick)
	ignoresRanges := http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		request.Header.Del("Range")
		http.ServeContent(w, request, "", time.Unix(1, 0), bytes.NewReader(r.content))
	})
	cutOnce := s3test.First(1, s3test.CutBody(10))
	s.Fail(func(w http.ResponseWriter, request *http.Request, _ http.Handler) { cutOnce(w, request, ignoresRanges) })
	must(t, r.read(t.Context(), "file"))

	s.Fail(s3test.First(1, s3test.CutBody(10)))
	in, err := r.Get(t.Context(), "file")
	must(t, err)
	must(t, errors.Join(r.Delete(t.Context(), "file"), r.Put(t.Context(), "file", make([]byte, len(r.content)))))
	if _, err := io.ReadAll(in); !strings.Contains(fmt.Sprint(err), "replaced") {
		t.Errorf("an object that was replaced: %v", err)
	}
	must(t, in.Close())
}

func TestListingResumes(t *testing.T) {
	s := s3test.Start(t)
	r := newRig(t, s, quick)
	want := []string{"file"}
	for i := range 1100 { // more than a page, of objects and of folders
		name := fmt.Sprintf("%04d", i)
		want = append(want, name)
		if i%2 == 1 {
			must(t, os.Mkdir(r.path(name), 0o700))
			name += "/a"
		}
		must(t, os.WriteFile(r.path(name), nil, 0o600))
	}
	slices.Sort(want)
	s.Fail(everyOther(s3test.CutBody(5000)))
	if names, err := r.List(t.Context()); err != nil || !slices.Equal(names, want) {
		t.Errorf("listed %d names: %v", len(names), err)
	}
	s.Fail(everyOther(s3test.Overload))
	files := 0
	if err := open(t, s.URL, "weir").Walk(t.Context(), "p", func(string) { files++ }); err != nil || files != len(want) {
		t.Errorf("walked %d files: %v", files, err)
	}
}

func TestServicesWithoutConditionalWrites(t *testing.T) {
	s := s3test.Start(t)
	for name, fault := range map[string]s3test.Fault{
		"501":     s3test.RejectConditions(http.StatusNotImplemented, "NotImplemented"),
		"400":     s3test.RejectConditions(http.StatusBadRequest, "InvalidArgument"),
		"ignored": s.IgnoreConditions,
	} {
		t.Run(name, func(t *testing.T) {
			r, ctx := newRig(t, s, quick), t.Context()
			s.Fail(fault)
			for _, name := range []string{"file", "a", "b"} {
				must(t, r.Put(ctx, name, r.content))
				if err := r.Put(ctx, name, []byte("other")); !errors.Is(err, fs.ErrExist) {
					t.Errorf("a second %s: %v", name, err)
				}
				must(t, r.read(ctx, name))
			}
		})
	}
}

// Credentials that cannot read still write, but only under a condition.
func TestUploadWithoutPermissionToRead(t *testing.T) {
	s := s3test.Start(t)
	r, ctx := newRig(t, s, quick), t.Context()
	s.Fail(s3test.Method(http.MethodGet, s3test.Deny))
	must(t, r.Put(ctx, "new", r.content))
	s.Fail(func(w http.ResponseWriter, r *http.Request, service http.Handler) {
		fault := s3test.RejectConditions(http.StatusNotImplemented, "NotImplemented")
		if r.Method == http.MethodGet {
			fault = s3test.Deny
		}
		fault(w, r, service)
	})
	if err := r.Put(ctx, "file", []byte("other")); !strings.Contains(fmt.Sprint(err), "permission to read") {
		t.Error(err)
	}
	s.Fail(nil)
	must(t, r.read(ctx, "file"))
}

// A file that appears between the lookup and the upload stays.
func TestConcurrentUpload(t *testing.T) {
	s := s3test.Start(t)
	r := newRig(t, s, quick)
	s.Fail(s3test.Method(http.MethodPut, func(w http.ResponseWriter, request *http.Request, service http.Handler) {
		s.Fail(nil)
		if err := r.Put(t.Context(), "new", r.content); err != nil {
			t.Error(err)
		}
		service.ServeHTTP(w, request)
	}))
	if err := r.Put(t.Context(), "new", []byte("other")); !errors.Is(err, fs.ErrExist) {
		t.Error(err)
	}
	must(t, r.read(t.Context(), "new"))
}
