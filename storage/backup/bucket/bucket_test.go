package bucket_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/weir-store/weir/storage/backup/bucket"
	"github.com/weir-store/weir/tests/s3test"
)

const (
	user   = s3test.AccessKey
	secret = s3test.SecretKey
)

func open(t *testing.T, endpoint, place string) *bucket.Bucket {
	t.Helper()
	t.Setenv("WEIR_S3_ACCESS_KEY_ID", user)
	t.Setenv("WEIR_S3_SECRET_ACCESS_KEY", secret)
	b, err := bucket.Open(place, bucket.Options{Endpoint: endpoint, Region: "us-east-1"}.WithEnvironment())
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestOpenRefuses(t *testing.T) {
	t.Setenv("WEIR_S3_ACCESS_KEY_ID", user)
	t.Setenv("WEIR_S3_SECRET_ACCESS_KEY", secret)
	for name, row := range map[string]struct {
		place string
		o     bucket.Options
		taken bool
	}{
		"no bucket":                  {"", bucket.Options{Endpoint: "http://127.0.0.1:9"}, false},
		"an endpoint without scheme": {"b", bucket.Options{Endpoint: "s3.example.com"}, false},
		"a key in the endpoint":      {"b", bucket.Options{Endpoint: "https://k:s@s3.example.com"}, false},
		"plain, elsewhere":           {"b", bucket.Options{Endpoint: "http://s3.example.com"}, false},
		"plain, as is allowed":       {"b", bucket.Options{Endpoint: "http://s3.localhost:9", AllowPlain: true}, true},
		"plain, here":                {"b/p", bucket.Options{Endpoint: "http://127.0.0.1:9"}, true},
	} {
		if _, err := bucket.Open(row.place, row.o.WithEnvironment()); (err == nil) != row.taken {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestOpenPrefix(t *testing.T) {
	t.Setenv("WEIR_S3_ACCESS_KEY_ID", user)
	t.Setenv("WEIR_S3_SECRET_ACCESS_KEY", secret)
	service := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("OpenPrefix sent a request") }))
	defer service.Close()
	for place, want := range map[string]string{
		"weir": "s3://weir", "weir/": "s3://weir", "weir/a/b/": "s3://weir/a/b",
		"": "", "/a": "", "weir/a//b": "", "weir/../other": "", "key:hidden@weir/a": "", "weir/a?secret=hidden": "",
	} {
		p, err := bucket.OpenPrefix(place, bucket.Options{Endpoint: service.URL}.WithEnvironment())
		if err == nil && p.String() != want || err != nil && (want != "" || strings.Contains(err.Error(), "hidden")) {
			t.Errorf("%q: %v, %v", place, p, err)
		}
	}
}
