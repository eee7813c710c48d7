package webhook_test

import (
	"errors"
	"math"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	reference "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"github.com/weir-store/weir/client/webhook"
	"github.com/weir-store/weir/core/events/signature"
)

const body = `{"type":"object.updated","timestamp":"2026-01-02T03:04:05Z","data":{"id":"evt_1","type":"object.updated",` +
	`"time":"2026-01-02T03:04:05Z","target_id":"obj_1","scope_id":null,"version":2,"target":{"a":1},"added_later":true}}`

var (
	signedAt             = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	first, second, other = signature.Secret([]byte("first")), signature.Secret([]byte("second")), signature.Secret([]byte("other"))
)

func sign(tb testing.TB, id, body string, at time.Time, secrets ...string) http.Header {
	tb.Helper()
	header, err := webhook.Sign(secrets, id, []byte(body), at)
	if err != nil {
		tb.Fatal(err)
	}
	return header
}

func TestVerify(t *testing.T) {
	type input struct {
		secrets []string
		header  http.Header
		body    string
		now     time.Time
	}
	secrets := func(all ...string) func(*input) { return func(in *input) { in.secrets = all } }
	header := func(name, value string) func(*input) { return func(in *input) { in.header.Set(name, value) } }
	after := func(d time.Duration) func(*input) { return func(in *input) { in.now = signedAt.Add(d) } }
	signed := func(body string, at time.Time) func(*input) {
		return func(in *input) { in.body, in.header = body, sign(t, "evt_1", body, at, first) }
	}
	for name, c := range map[string]struct {
		change func(*input)
		want   error
	}{
		"first signature":      {secrets(first), nil},
		"second of both":       {secrets(other, second), nil},
		"secret from a file":   {secrets(" " + first + "\r\n"), nil},
		"no prefix":            {secrets(strings.TrimPrefix(first, "whsec_")), nil},
		"other secret":         {secrets(other), webhook.ErrMismatch},
		"no secret":            {secrets(), webhook.ErrSecret},
		"unset variable":       {secrets(""), webhook.ErrSecret},
		"quoted secret":        {secrets(strconv.Quote(first)), webhook.ErrSecret},
		"changed body":         {func(in *input) { in.body += "\n" }, webhook.ErrMismatch},
		"changed id":           {header("webhook-id", "evt_2"), webhook.ErrMismatch},
		"changed timestamp":    {header("webhook-timestamp", strconv.FormatInt(signedAt.Unix()+1, 10)), webhook.ErrMismatch},
		"empty signature":      {header("webhook-signature", "v1,"), webhook.ErrMismatch},
		"no id":                {header("webhook-id", ""), webhook.ErrHeader},
		"no signature":         {header("webhook-signature", ""), webhook.ErrHeader},
		"date as timestamp":    {header("webhook-timestamp", "2026-01-02"), webhook.ErrHeader},
		"5 minutes old":        {after(5 * time.Minute), nil},
		"5 minutes ahead":      {after(-5 * time.Minute), nil},
		"too old":              {after(301 * time.Second), webhook.ErrTimestamp},
		"too far ahead":        {after(-301 * time.Second), webhook.ErrTimestamp},
		"largest timestamp":    {signed(body, time.Unix(math.MaxInt64, 0)), webhook.ErrTimestamp},
		"signed, not JSON":     {signed("text", signedAt), webhook.ErrBody},
		"signed, not an event": {signed("null", signedAt), webhook.ErrBody},
	} {
		in := input{[]string{first}, sign(t, "evt_1", body, signedAt, first, second), body, signedAt}
		c.change(&in)
		var want webhook.Event
		if c.want == nil {
			want = webhook.Event{ID: "evt_1", Type: "object.updated", Time: signedAt, TargetID: "obj_1", Version: 2, Target: []byte(`{"a":1}`)}
		}
		got, err := webhook.Verify(in.secrets, in.header, []byte(in.body), in.now)
		if diff := cmp.Diff(want, got); !errors.Is(err, c.want) || diff != "" {
			t.Errorf("%s: error %v, want %v\n%s", name, err, c.want, diff)
		}
	}
}

// Sign returns the signature of the reference library, and Verify accepts the same requests as it,
// whatever surrounds the signature and precedes the timestamp.
func FuzzAgreesWithReference(f *testing.F) {
	f.Add([]byte("key"), "evt_1", signedAt.Unix(), body, "", "", "")
	f.Add([]byte{0}, "evt_1.2", int64(-1), "", "v2,x ", " v1,", "")
	f.Add([]byte("key"), "é", int64(7), "\xff", "", "=", "+0")
	f.Add([]byte("key"), "", int64(0), "{}", "\t", "", "1")
	f.Fuzz(func(t *testing.T, key []byte, id string, seconds int64, body, before, after, digits string) {
		secret, at := signature.Secret(key), time.Unix(seconds%(1<<40), 0)
		theirs, err := reference.NewWebhook(secret)
		if err != nil {
			t.Skip("empty key")
		}
		header := sign(t, id, body, at, secret)
		got := header.Get("webhook-signature")
		if want, err := theirs.Sign(id, at, []byte(body)); err != nil || got != want {
			t.Fatalf("signature %q, want %q (%v)", got, want, err)
		}
		header.Set("webhook-signature", before+got+after)
		header.Set("webhook-timestamp", digits+header.Get("webhook-timestamp"))
		_, err = webhook.Verify([]string{secret}, header, []byte(body), at)
		if want := theirs.VerifyIgnoringTimestamp([]byte(body), header); (want == nil) != (err == nil || errors.Is(err, webhook.ErrBody)) {
			t.Fatalf("error %v, the reference has %v", err, want)
		}
	})
}
