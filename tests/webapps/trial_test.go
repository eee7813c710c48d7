//go:build e2e

package webapps_test

import (
	"context"
	"encoding/json"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/account"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/loopback"
	"github.com/weir-store/weir/tests/loopback/weirclient"
)

// trial is one case with one client. Its calls pass through its own proxy, and have the token of its own user.
type trial struct {
	*testing.T
	*proxy
	project *project
	driver  driver
	// config can be changed before the first call.
	config config
	user   user
	// root and direct call the node without the proxy, as the administrator and as the user.
	root, direct *client.Client
}

func newTrial(t *testing.T, p *project, d driver) *trial {
	t.Helper()
	root, err := weirclient.New(p.Nodes(), p.Root)
	check(t, err)
	t.Cleanup(root.Close)
	c := &trial{T: t, proxy: newProxy(p), project: p, driver: d, user: newUser(t, root), root: root}
	c.config = config{ID: string(c.user.id), Server: c.url, Token: c.user.token}
	c.direct = root.WithToken(c.user.token)
	return c
}

// needs skips the case for a client without a feature.
func (c *trial) needs(f feature) {
	if slices.Contains(c.driver.lacks, f) {
		c.Skipf("the client has no %s", f)
	}
}

var pathMember = regexp.MustCompile(`\{(\w+)`)

// try makes a call. It can run in any goroutine.
func (c *trial) try(ctx context.Context, in call) (out outcome) {
	in.Client = c.config
	if in.Input == nil {
		in.Input = object{}
	}
	if o, ok := catalog.Lookup(in.Op); ok {
		for _, match := range pathMember.FindAllStringSubmatch(o.Path, -1) {
			in.Path = append(in.Path, match[1])
		}
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, c.driver.url, strings.NewReader(string(encode(in))))
	if err != nil {
		return outcome{Error: err.Error()}
	}
	got, err := loopback.Client.Do(r)
	if err != nil {
		return outcome{Error: err.Error()}
	}
	defer func() { _ = got.Body.Close() }() // the body was read
	if err := json.NewDecoder(got.Body).Decode(&out); err != nil {
		return outcome{Error: err.Error()}
	}
	return out
}

// succeeds returns the output of a call that must succeed.
func (c *trial) succeeds(in call) object {
	c.Helper()
	out := c.try(c.Context(), in)
	if out.Problem != nil || out.Unknown || out.Error != "" {
		c.Fatalf("%s: %s", in.Op, encode(out))
	}
	return out.Output
}

// fails returns the problem of a call that must fail.
func (c *trial) fails(in call, status int, code fault.Code) *problem {
	c.Helper()
	out := c.try(c.Context(), in)
	if out.Problem == nil || out.Problem.Status != status || out.Problem.Code != code {
		c.Fatalf("%s: %s, want %d %s", in.Op, encode(out), status, code)
	}
	return out.Problem
}

// isUnknown makes a call whose outcome must be unknown.
func (c *trial) isUnknown(in call) {
	c.Helper()
	if out := c.try(c.Context(), in); !out.Unknown {
		c.Fatalf("%s: %s, want an unknown outcome", in.Op, encode(out))
	}
}

// rejects makes a call that the client must refuse by itself, with an error that names an option.
func (c *trial) rejects(in call, option string) {
	c.Helper()
	c.next()
	if out := c.try(c.Context(), in); !strings.Contains(out.Error, option) {
		c.Errorf("%s: %s, want an error about %s", in.Op, encode(out), option)
	}
	c.sent(0)
}

// sent checks the number of requests since the last call of next.
func (c *trial) sent(want int) {
	c.Helper()
	c.equal("number of requests", len(c.received("")), want)
}

// equal compares the JSON of two values.
func (c *trial) equal(what string, got, want any) {
	c.Helper()
	if !slices.Equal(encode(got), encode(want)) {
		c.Errorf("%s: %s, want %s", what, encode(got), encode(want))
	}
}

// note creates an object of the user.
func (c *trial) note(data string) urn.ID {
	c.Helper()
	created, err := objects.Create.Call(c.Context(), c.direct, objects.CreateInput{Type: "note", Data: op.JSON(data)})
	check(c, err)
	return created.ID
}

// stored returns the data of an object of the user.
func (c *trial) stored(id urn.ID) string {
	c.Helper()
	read, err := objects.Get.Call(c.Context(), c.direct, objects.GetInput{ID: id})
	check(c, err)
	return string(read.Data)
}

// count returns the number of objects of the user.
func (c *trial) count() int {
	c.Helper()
	page, err := objects.List.Call(c.Context(), c.direct, objects.ListInput{})
	check(c, err)
	return len(page.Items)
}

// stranger creates a user without a key.
func (c *trial) stranger() string {
	c.Helper()
	created, err := account.Create.Call(c.Context(), c.root, account.CreateInput{})
	check(c, err)
	return string(created.ID)
}
