package loopback

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// check only reads the text of an address.
func TestCheck(t *testing.T) {
	t.Parallel()
	for address, want := range map[string]string{
		"127.0.0.1:80": "127.0.0.1:80", "127.0.0.2:80": "127.0.0.2:80", "[::1]:80": "[::1]:80", "localhost:80": "127.0.0.1:80",
		"192.0.2.1:80": "", "[2001:db8::1]:80": "", "[::ffff:192.0.2.1]:80": "", "0.0.0.0:80": "", ":80": "",
		"weir.invalid:80": "", "localhost.invalid:80": "", "127.0.0.1.invalid:80": "", "127.0.0.1": "", "weir.sock": "",
	} {
		if got, err := check(address); got != want || errors.Is(err, ErrRefused) != (want == "") {
			t.Errorf("%s: got %q %v, want %q", address, got, err, want)
		}
	}
}

// Without the check, 0.0.0.0 would lead to the server of this test.
func TestOtherAddressesAreRefused(t *testing.T) {
	t.Parallel()
	other := func(address string) string { return strings.Replace(address, "127.0.0.1", "0.0.0.0", 1) }
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/redirect" {
			http.Redirect(w, r, other("http://"+r.Host), http.StatusFound)
		}
	}))
	defer server.Close()
	for url, want := range map[string]error{server.URL: nil, other(server.URL): ErrRefused, server.URL + "/redirect": ErrRefused} {
		for _, client := range []*http.Client{Client, NewClient(nil)} {
			response, err := client.Get(url)
			if err == nil {
				err = response.Body.Close()
			}
			if !errors.Is(err, want) {
				t.Errorf("%s: got %v, want %v", url, err, want)
			}
		}
	}
	if _, err := DialTLS(t.Context(), other(server.Listener.Addr().String()), nil); !errors.Is(err, ErrRefused) {
		t.Errorf("TLS: got %v", err)
	}
	if Transport(nil).Proxy != nil {
		t.Error("the transport has a proxy")
	}
}
