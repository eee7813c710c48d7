package outbound

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// outage fails all requests for some time: with a status, or without one by closing the connection.
type outage struct {
	status           int
	body, retryAfter string
	end              time.Time
}

func (o outage) RoundTrip(r *http.Request) (*http.Response, error) {
	sent, err := io.ReadAll(r.Body)
	if time.Now().After(o.end) {
		o = outage{status: http.StatusOK, body: string(sent)}
	}
	if o.status == 0 {
		return nil, io.ErrUnexpectedEOF
	}

	header := http.Header{"Retry-After": {o.retryAfter}}
	return &http.Response{StatusCode: o.status, Header: header, Body: io.NopCloser(strings.NewReader(o.body))}, err
}

func TestRetriesOutlastAShortOutage(t *testing.T) {
	const sent = "the request"
	for name, row := range map[string]struct {
		mode           Retry
		outage         outage
		lasts, timeout time.Duration
		want           string
		within         time.Duration
	}{
		"unavailable":     {mode: RetrySafe, outage: outage{status: 503}, want: sent, within: retryWindow},
		"bad gateway":     {mode: RetryAll, outage: outage{status: 502}, want: sent, within: retryWindow},
		"disconnected":    {mode: RetryAll, want: sent, within: retryWindow},
		"maybe processed": {mode: RetrySafe, outage: outage{status: 502, body: "proxy"}, want: "proxy"},
		"invalid":         {mode: RetryAll, outage: outage{status: 400, body: "invalid"}, want: "invalid"},
		"a long pause":    {mode: RetryAll, outage: outage{status: 429, retryAfter: "60"}},
		"a long outage":   {mode: RetryAll, outage: outage{status: 503}, lasts: time.Hour, within: retryWindow},
		"a deadline":      {mode: RetryAll, outage: outage{status: 503}, timeout: time.Second, within: time.Second},
		"throttled by AWS": {
			mode: RetryAll, outage: outage{status: 400, body: `{"__type":"ThrottlingException"}`},
			want: sent, within: retryWindow,
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), cmp.Or(row.timeout, time.Minute))
			defer cancel()
			r, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://127.0.0.1:9", strings.NewReader(sent))
			if err != nil {
				t.Fatal(err)
			}

			begin := time.Now()
			row.outage.end = begin.Add(cmp.Or(row.lasts, 2*time.Second))
			response, err := (&retrying{mode: row.mode, next: row.outage}).RoundTrip(r)
			if err != nil {
				t.Fatalf("%s: the POST failed: %v", name, err)
			}
			defer func() { _ = response.Body.Close() }()

			got, _ := io.ReadAll(response.Body)
			if took := time.Since(begin); string(got) != row.want || took > row.within {
				t.Errorf("%s: the POST returned %q after %s, want %q within %s", name, got, took, row.want, row.within)
			}
		})
	}
}
