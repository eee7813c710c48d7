package places_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/places"
)

// A restore outlasts more failures of the bucket for files than a node does, and shows that it waits.
func TestRetriesArePrinted(t *testing.T) {
	t.Setenv("WEIR_S3_ACCESS_KEY_ID", "key")
	t.Setenv("WEIR_S3_SECRET_ACCESS_KEY", "secret")
	var requests atomic.Int32
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if requests.Add(1) <= 3 {
			http.Error(w, "<Error><Code>SlowDown</Code></Error>", http.StatusServiceUnavailable)
			return
		}
		_, _ = io.WriteString(w, "<ListBucketResult/>") // the client notices
	}))
	defer service.Close()
	var flags places.Flags
	var printed strings.Builder
	c := &cobra.Command{}
	flags.Register(c)
	c.SetErr(&printed)
	flags.Endpoint, flags.Region, flags.Timeouts.Pause = service.URL, "us-east-1", time.Millisecond
	prefix, err := flags.OpenFiles("s3://weir/files")
	if err != nil {
		t.Fatal(err)
	}
	if empty, err := prefix.Empty(t.Context()); err != nil || !empty {
		t.Errorf("empty is %v: %v", empty, err)
	}
	if text := printed.String(); !strings.HasPrefix(text, "warning: S3 request failed; retrying (place: s3://weir/files") || !strings.Contains(text, "503, SlowDown") {
		t.Errorf("printed %q", text)
	}
}
