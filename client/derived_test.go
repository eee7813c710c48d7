package client_test

import (
	"context"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/ratelimit"
)

func setLimit(ctx context.Context, r op.Runner) error {
	_, err := ratelimit.Set.Call(ctx, r, ratelimit.SetInput{Name: "default"})
	return err
}

const branch = "env_01890a5d0c1e7000a00b4a9c40000001"

func TestCallCannotLeaveTheBranchOfItsClient(t *testing.T) {
	s := &servers{script: []step{created}}
	call := &op.Call{Items: []op.Item{{Op: "object.create", Input: op.JSON("{}")}}, Trace: op.Trace{EnvironmentID: "env_01890a5d0c1e7000a000000000000001"}}
	_, err := open(t, s, three).InBranch(branch).Run(t.Context(), call)
	if !fault.Is(err, fault.MalformedRequest) || len(s.sent) > 0 {
		t.Errorf("%d requests, and the error %v", len(s.sent), err)
	}
}

// TestDerivedClients checks what typed calls send through derived clients.
func TestDerivedClients(t *testing.T) {
	at := time.Date(2026, 3, 1, 1, 0, 0, 123456789, time.FixedZone("CET", 3600))
	const entry, acme = "aud_01890a5d0c1e7000a000000000000007", "org_01890a5d0c1e7000a000000000000006"
	for _, row := range []struct {
		name   string
		derive func(c *client.Client) *client.Client
		call   func(context.Context, op.Runner) error
		// query is the end of the URL.
		query  string
		header map[string]string
	}{
		{"a time", func(c *client.Client) *client.Client { return c.At(at) }, get, "?at=2026-03-01T00%3A00%3A00.123456789Z", nil},
		{"a revision", func(c *client.Client) *client.Client { return c.AtRevision(7) }, get, "?at=7", nil},
		{"the last one counts", func(c *client.Client) *client.Client { return c.At(at).AtRevision(8) }, get, "?at=8", nil},
		{"a version", func(c *client.Client) *client.Client { return c.IfMatch(3) }, create, "/v1/objects", map[string]string{"If-Match": `"v3"`, "If-None-Match": ""}},
		{"a new target", func(c *client.Client) *client.Client { return c.MustNotExist() }, setLimit, "/v1/limits/default", map[string]string{"If-Match": "", "If-None-Match": "*"}},
		{"a key", func(c *client.Client) *client.Client { return c.WithIdempotencyKey("order-4711-invoice") }, create, "/v1/objects", map[string]string{"Idempotency-Key": `"order-4711-invoice"`}},
		{"an organization", func(c *client.Client) *client.Client { return c.InOrg(acme) }, create, "/v1/objects", map[string]string{"Weir-Org": acme}},
		{"a branch", func(c *client.Client) *client.Client { return c.InBranch(branch).InOrg(acme) }, create, "/v1/objects", map[string]string{"Weir-Environment": branch}},
		{"several", func(c *client.Client) *client.Client { return c.CausedBy(entry).ActingAs("bob").IfMatch(1) }, create, "/v1/objects", map[string]string{
			"Weir-Parent-Trace": entry, "X-Act-As": "bob", "If-Match": `"v1"`, "Authorization": "Bearer " + token,
		}},
	} {
		t.Run(row.name, func(t *testing.T) {
			s := &servers{script: []step{created}}
			c := open(t, s, three)
			for _, r := range []*client.Client{row.derive(c), c} {
				if err := row.call(t.Context(), r); err != nil {
					t.Fatal(err)
				}
			}
			if !strings.HasSuffix(s.sent[0].url, row.query) {
				t.Errorf("the URL is %s", s.sent[0].url)
			}
			for name, want := range row.header {
				if got := s.sent[0].header.Get(name); got != want {
					t.Errorf("%s is %q, want %q", name, got, want)
				}
			}
			if h := s.sent[1].header; h.Get("If-Match")+h.Get("If-None-Match")+h.Get("X-Act-As") != "" || strings.Contains(s.sent[1].url, "?") {
				t.Errorf("the first client changed: it sends %v to %s", h, s.sent[1].url)
			}
		})
	}
}

// TestInvalidOptions checks that a zero value is an error and does not remove the condition.
func TestInvalidOptions(t *testing.T) {
	for name, derive := range map[string]func(c *client.Client) *client.Client{
		"no time":            func(c *client.Client) *client.Client { return c.At(time.Time{}) },
		"revision 0":         func(c *client.Client) *client.Client { return c.AtRevision(0) },
		"version 0":          func(c *client.Client) *client.Client { return c.IfMatch(0).ActingAs("bob") },
		"an empty key":       func(c *client.Client) *client.Client { return c.WithIdempotencyKey("") },
		"no entry":           func(c *client.Client) *client.Client { return c.CausedBy("") },
		"no branch":          func(c *client.Client) *client.Client { return c.InBranch("").WithToken("other") },
		"no address":         func(c *client.Client) *client.Client { return c.ForwardedFor(netip.Addr{}) },
		"a read of new ones": func(c *client.Client) *client.Client { return c.MustNotExist() },
	} {
		t.Run(name, func(t *testing.T) {
			s := &servers{script: []step{created}}
			err := get(t.Context(), derive(open(t, s, three)))
			if !fault.Is(err, fault.MalformedRequest) || len(s.sent) > 0 {
				t.Errorf("%d requests, and the error %v", len(s.sent), err)
			}
		})
	}
}
