package bucket

import (
	"context"
	"io"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/storage/blobfs"
)

// failingFor returns a service with one chunk, which answers all requests with an error at first.
func failingFor(outage time.Duration, status int, code string) http.HandlerFunc {
	end := time.Now().Add(outage)
	return func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		w.Header().Set("Last-Modified", end.UTC().Format(http.TimeFormat))

		switch {
		case time.Now().Before(end):
			sendError(w, status, code)
		case r.Method == http.MethodDelete:
			w.WriteHeader(http.StatusNoContent)
		case r.URL.Query().Has("list-type"):
			_, _ = io.WriteString(w, "<ListBucketResult></ListBucketResult>")
		case r.Method == http.MethodGet:
			_, _ = w.Write(new(blobfs.Key).Seal(blobfs.ChunkID{}, []byte("chunk")))
		}
	}
}

func TestChunksOutlastAShortOutage(t *testing.T) {
	calls := map[string]func(context.Context, *Chunks) error{
		"Put":    func(ctx context.Context, c *Chunks) error { return c.Put(ctx, blobfs.ChunkID{}, []byte("chunk")) },
		"Delete": func(ctx context.Context, c *Chunks) error { return c.Delete(ctx, blobfs.Part{Size: 1}) },
		"List":   func(ctx context.Context, c *Chunks) error { return c.List(ctx, nil) },
		"Get": func(ctx context.Context, c *Chunks) error {
			_, err := c.Get(ctx, blobfs.ChunkID{})
			return err
		},
	}

	for _, row := range []struct {
		status                  int
		code                    string
		outage, timeout, within time.Duration
		succeeds                bool
	}{
		{503, "SlowDown", time.Second, time.Minute, 2 * time.Second, true},
		{500, "InternalError", 7 * time.Second, time.Minute, 8 * time.Second, true},
		{429, "TooManyRequests", 3 * time.Second, time.Minute, 4 * time.Second, true},
		{400, "RequestTimeout", 3 * time.Second, time.Minute, 4 * time.Second, true},
		{503, "SlowDown", time.Hour, time.Minute, 8 * time.Second, false},
		{503, "SlowDown", time.Hour, time.Second, time.Second, false},
		{403, "AccessDenied", time.Second, time.Minute, 0, false},
	} {
		for name, call := range calls {
			synctest.Test(t, func(t *testing.T) {
				b := served(t, keys, failingFor(row.outage, row.status, row.code))
				b.policy = interactivePolicy(Timeouts{})
				chunks := (&Prefix{b}).Chunks(func() (string, uint64, error) { return "c", 1, nil })
				ctx, cancel := context.WithTimeout(t.Context(), row.timeout)
				defer cancel()

				begin := time.Now()
				err := call(ctx, chunks)
				if took := time.Since(begin); (err == nil) != row.succeeds || took > row.within {
					t.Errorf("%s during %s of %s returned %v after %s, want success %t within %s",
						name, row.outage, row.code, err, took, row.succeeds, row.within)
				}
			})
		}
	}
}

func TestChunksForBackupsOutlastALongerOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := served(t, keys, failingFor(time.Minute, http.StatusServiceUnavailable, "SlowDown"))
		b.policy = interactivePolicy(Timeouts{})

		if _, err := (&Prefix{b}).ForBackups().Empty(t.Context()); err != nil {
			t.Errorf("a listing during a minute of SlowDown returned %v, want success", err)
		}
	})
}
