package plugin

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/worker/plugin/frame"
)

func TestResponsesKeepTheirBytes(t *testing.T) {
	t.Parallel()
	const secret = "s3cret:\u00e4"
	for name, c := range map[string]struct{ body, header, want string }{
		"text":    {"gr\u00fcn", "a", `{"status":200,"headers":{"X":"a"},"body":"grün"}`},
		"Latin-1": {"gr\xfcn", "\xe4", `{"status":200,"headers":{"X":"\ufffd"},"headers_base64":{"X":"5A=="},"body":"gr\ufffdn","body_base64":"Z3L8bg=="}`},
		"secrets": {
			"\xff" + secret, "\xffs3cret:\xe4",
			`{"status":200,"headers":{"X":"\ufffd[hidden]"},"headers_base64":{"X":"/1toaWRkZW5d"},"body":"\ufffd[hidden]","body_base64":"/1toaWRkZW5d"}`,
		},
	} {
		a := &afterRun{sent: sentSecrets{secret: formsOf(secret)}}
		got, err := a.result(&http.Response{StatusCode: http.StatusOK, Header: http.Header{"X": {c.header}}, Body: io.NopCloser(strings.NewReader(c.body))})
		if err != nil || strings.ReplaceAll(string(got), "\ufffd", `\ufffd`) != c.want {
			t.Errorf("%s: got %s, %v, want %s", name, got, err, c.want)
		}
	}
}

func TestLargestResponseFitsIntoAFrame(t *testing.T) {
	t.Parallel()
	a := &afterRun{sent: sentSecrets{"k": formsOf("k")}}
	got, err := a.result(&http.Response{Body: io.NopCloser(strings.NewReader(strings.Repeat("\xffk", maxResponse/2)))})
	if err != nil || len(got) > frame.MaxInput/4 {
		t.Errorf("got %d bytes, %v", len(got), err)
	}
}

// deposed is the store of a node that is not the leader any more.
type deposed struct{ Store }

func (deposed) Leading(context.Context, func(*op.View) error) error {
	return fault.New(fault.NoLeader, "there is no leader")
}

func TestUndecidedRequestFailsTheRun(t *testing.T) {
	t.Parallel()
	for _, line := range []string{`{"http":{"url":"https://127.0.0.1"}}`, `{"call":"object.list"}`} {
		a := &afterRun{Runtime: &Runtime{Store: deposed{}}, plugin: &integrations.Row{ID: "plg_1"}, event: &events.Event{Entry: &chain.Entry{}}}
		reply := a.serve(t.Context(), []byte(line))
		if a.interrupted != fault.NoLeader {
			t.Errorf("%s: got %q and the reply %s", line, a.interrupted, reply)
		}
	}
}
