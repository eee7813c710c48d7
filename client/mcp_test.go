package client_test

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/tests/loopback/weirclient"
)

const pong = `{"jsonrpc":"2.0","id":1,"result":{}}`

// hangingPort answers all requests except those to one port.
type hangingPort string

func (p hangingPort) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Port() == string(p) {
		<-r.Context().Done()
		return nil, r.Context().Err()
	}
	return &http.Response{StatusCode: http.StatusOK, Header: http.Header{}, Body: io.NopCloser(strings.NewReader(pong))}, nil
}

func TestMCPLeavesHangingNode(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, err := weirclient.New([]string{"http://127.0.0.1:1", "http://127.0.0.1:2"}, "token", client.RoundTripper(hangingPort("1")))
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
		defer cancel()
		if got, err := client.MCP(ctx, c, nil, []byte(`{"jsonrpc":"2.0","id":1,"method":"ping"}`), false); err != nil || string(got) != pong+"\n" {
			t.Errorf("%s, %v", got, err)
		}
	})
}
