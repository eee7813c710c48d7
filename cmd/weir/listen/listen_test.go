package listen

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/client/webhook"
	"github.com/weir-store/weir/cmd/weir/output"
)

const secret, otherSecret = "whsec_c2VjcmV0", "whsec_b3RoZXI="

func TestSecretFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "secret")
	for content, want := range map[string]string{
		secret: secret,
		"\uFEFF" + secret + "\r\n\r\n" + otherSecret: secret + " " + otherSecret,
		"\t \n":              "is empty",
		"\xFF\xFEw\x00":      "is UTF-16 text; save it as UTF-8",
		"\nsecret " + secret: "line 2 is not a secret",
	} {
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		secrets, err := readSecrets(file)
		got := strings.Join(secrets, " ")
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%q: got %q, want %q", content, got, want)
		}
	}
	if _, err := readSecrets(secret); err == nil || strings.Contains(err.Error(), secret) {
		t.Errorf("a secret as the file name: %v", err)
	}
}

func TestReceiver(t *testing.T) {
	const body = `{"type":"object.updated","data":{"target_id":"obj_1"}}`
	for _, c := range []struct {
		format       output.Format
		secret, body string
		status       int
		out, note    string
	}{
		{output.Table, secret, body, 503, "evt_1  object.updated  obj_1  attempt 1\n", ""},
		{output.JSON, secret, body, 503, body + "\n", ""},
		{output.JSON, otherSecret, body, 401, "", "no signature matches"},
		{output.JSON, secret, body + strings.Repeat(" ", maxBody), 400, "", "too large"},
	} {
		var out, notes strings.Builder
		var err error
		req, w := httptest.NewRequest(http.MethodPost, "/", strings.NewReader(c.body)), httptest.NewRecorder()
		if req.Header, err = webhook.Sign([]string{c.secret}, "evt_1", []byte(c.body), time.Now()); err != nil {
			t.Fatal(err)
		}
		(&receiver{secrets: []string{secret}, answer: 503, format: c.format, out: &out, notes: &notes}).ServeHTTP(w, req)
		if w.Code != c.status || !strings.HasSuffix(out.String(), c.out) || c.out == "" && out.Len() > 0 || !strings.Contains(notes.String(), c.note) {
			t.Errorf("got %d, %q, %q; want %d, %q, %q", w.Code, &out, &notes, c.status, c.out, c.note)
		}
	}
}
