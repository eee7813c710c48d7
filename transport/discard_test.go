package transport_test

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/client/weirtest"
	"github.com/weir-store/weir/tests/loopback"
)

// zeros is an endless body.
type zeros struct{}

func (zeros) Read(b []byte) (int, error) { return len(b), nil }

// Clients that read the response only after they have sent the whole body receive the response
// to a rejected request.
func TestRefusalsOfLargeBodiesCanBeRead(t *testing.T) {
	s := weirtest.Start(t)
	authorized := "Authorization: Bearer " + s.Root.Token + "\r\nContent-Type: application/json\r\n"
	for _, row := range []struct {
		name, head string
		sends      int64
		status     int
	}{
		{"too large", authorized + "Content-Length: 67108864\r\n", 64 << 20, http.StatusRequestEntityTooLarge},
		{"without a key", "Content-Length: 8388608\r\n", 8 << 20, http.StatusUnauthorized},
		{"a client that asks first", authorized + "Content-Length: 67108864\r\nExpect: 100-continue\r\n", 0, http.StatusRequestEntityTooLarge},
	} {
		t.Run(row.name, func(t *testing.T) {
			conn, err := loopback.Dial(t.Context(), "tcp", strings.TrimPrefix(s.URL, "http://"))
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = conn.Close() }()
			if err := conn.SetDeadline(time.Now().Add(time.Minute)); err != nil {
				t.Fatal(err)
			}
			if _, err := fmt.Fprintf(conn, "POST /v1/objects HTTP/1.1\r\nHost: x\r\n%s\r\n", row.head); err != nil {
				t.Fatal(err)
			}
			if n, err := io.CopyN(conn, zeros{}, row.sends); err != nil {
				t.Fatalf("the connection ended after %d bytes: %v", n, err)
			}
			answer, err := http.ReadResponse(bufio.NewReader(conn), nil)
			if err != nil {
				t.Fatal(err)
			}
			body, err := io.ReadAll(answer.Body)
			if err := errors.Join(err, answer.Body.Close()); err != nil || answer.StatusCode != row.status || !strings.Contains(string(body), `"code"`) {
				t.Errorf("%d %s: %v", answer.StatusCode, body, err)
			}
		})
	}
}
