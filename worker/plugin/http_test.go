package plugin

import (
	"context"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

func TestRedact(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("a", 64<<10) + "b"
	for name, c := range map[string]struct {
		secrets    []string
		text, want string
	}{
		"a letter of the replacement": {[]string{"d", "h"}, "<d>", "<[hidden]>"},
		"overlapping secrets":         {[]string{"token-one", "one-two"}, "<token-one-two>", "<[hidden]>"},
		"twice":                       {[]string{"s3cret"}, "s3cret, s3cret", "[hidden], [hidden]"},
		"almost, many times":          {[]string{long}, strings.Repeat("a", maxResponse), strings.Repeat("a", maxResponse)},
	} {
		sent := map[string][]string{}
		for _, s := range c.secrets {
			sent[s] = formsOf(s)
		}
		if got := redact(c.text, sent); got != c.want {
			t.Errorf("%s: got %.80q, want %.80q", name, got, c.want)
		}
	}
}

func TestHeadersAreBoundedBeforeASecretIsRead(t *testing.T) {
	t.Parallel()
	many := http.Header{}
	for i := range maxPlaceholders + 1 {
		many.Set("X-"+strconv.Itoa(i), "{{t}}")
	}
	for name, header := range map[string]http.Header{
		"many headers": many,
		"one header":   {"X": {strings.Repeat("{{t}}", 200_000)}},
		"no secret":    {"X": {strings.Repeat("x", maxHeaderBytes)}},
	} {
		if err := new(afterRun).substitute(t.Context(), header, func(string) urn.ID { return "sec_1" }, ""); !fault.Is(err, fault.ValidationFailed) {
			t.Errorf("%s: got %v", name, err)
		}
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
