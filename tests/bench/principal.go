package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/internal/load"
	"github.com/weir-store/weir/tests/bench/fatal"
	"github.com/weir-store/weir/tests/loopback"
)

// principal is a caller of a cluster. Its methods here prepare and check measurements; those in drive.go generate load.
type principal struct {
	cluster *cluster
	// urls are the nodes that it calls. Single calls go to the first.
	urls      []string
	id, token string
	// org is the organization to which the token is restricted.
	org string
	// actAs is the user for which a host acts.
	actAs string
	// branch is the branch that its calls are in.
	branch string
}

// newPrincipal creates a principal with a key and permissions.
func (c *cluster) newPrincipal(kind string, permissions ...string) principal {
	p := c.root
	p.id = c.root.call("POST /v1/principals", `{"kind":%q}`, kind).text("id")
	p.token = c.root.call("POST /v1/principals/"+p.id+"/keys", `{"name":"bench"}`).text("token")
	for _, permission := range permissions {
		c.root.call("POST /v1/principals/"+p.id+"/permissions", `{"permission":%q}`, permission)
	}
	return p
}

func (c *cluster) newUser(permissions ...string) principal {
	return c.newPrincipal("user", permissions...)
}

// exposeTokens is the setting of a cluster that register needs.
const exposeTokens = "WEIR_DEV_EXPOSE_TOKENS=true"

// register returns a new self-registered user with a verified address.
func (c *cluster) register(email string) principal {
	const password = "Correct-Horse-7"
	p := principal{cluster: c, urls: c.Nodes()}
	registered := p.call("POST /v1/auth/register", `{"email":%q,"password":%q}`, email, password)
	p.call("POST /v1/auth/verify", `{"token":%q}`, registered.text("verification_token"))
	p.token = p.call("POST /v1/auth/login", `{"identifier":%q,"password":%q}`, email, password).text("access_token")
	p.id = p.get("/v1/me").text("id")
	return p
}

// inNewOrg creates an organization, and returns the principal with a key that is restricted to it.
func (p principal) inNewOrg(settings string) principal {
	p.org = p.call("POST /v1/orgs", "%s", settings).text("id")
	p.token = p.call("POST /v1/principals/"+p.id+"/keys", `{"name":"org","org_id":%q}`, p.org).text("token")
	return p
}

// on returns the principal as a caller of one node.
func (p principal) on(node int) principal {
	urls := p.cluster.Nodes()
	p.urls = []string{urls[node%len(urls)]}
	return p
}

func (p principal) onLeader() principal { return p.on(p.cluster.leader()) }

// client returns a Go client, which retries calls and fails over to other nodes.
func (p principal) client() *client.Client { return fatal.Must(client.New(p.urls, p.token)) }

func (p principal) headers() []load.Field {
	fields := []load.Field{{Name: "Content-Type", Value: "application/json"}}
	if p.token != "" {
		fields = append(fields, load.Field{Name: "Authorization", Value: "Bearer " + p.token})
	}
	if p.actAs != "" {
		fields = append(fields, load.Field{Name: "X-Act-As", Value: p.actAs})
	}
	if p.branch != "" {
		fields = append(fields, load.Field{Name: "Weir-Environment", Value: p.branch})
	}
	return fields
}

// open sends a request for a route such as "GET /v1/objects", and returns the body of a successful response.
func (p principal) open(ctx context.Context, route string, body io.Reader) (io.ReadCloser, error) {
	method, path, _ := strings.Cut(route, " ")
	request := fatal.Must(http.NewRequestWithContext(ctx, method, p.urls[0]+path, body))
	for _, field := range p.headers() {
		request.Header.Set(field.Name, field.Value)
	}
	response, err := loopback.Client.Do(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode/100 != 2 {
		problem, _ := io.ReadAll(response.Body) // the status is enough
		_ = response.Body.Close()
		return nil, fmt.Errorf("%s: status %d: %s", route, response.StatusCode, problem)
	}
	return response.Body, nil
}

// call sends a request with a formatted body, which must succeed.
func (p principal) call(route, format string, args ...any) reply {
	body := fatal.Must(p.open(context.Background(), route, strings.NewReader(fmt.Sprintf(format, args...))))
	out := fatal.Must(io.ReadAll(body))
	fatal.Check(body.Close())
	return out
}

func (p principal) get(path string) reply { return p.call("GET "+path, "") }

// batch runs a command n times in batches of 100, and returns the results.
func (p principal) batch(command string, n int, input func(i int) string) []reply {
	const size = 100
	results := make([]reply, n)
	parallel((n+size-1)/size, 4, func(b int) {
		first := b * size
		items := join(min(size, n-first), func(i int) string { return fmt.Sprintf(`{"op":%q,"input":%s}`, command, input(first+i)) })
		var out struct{ Results []json.RawMessage }
		fatal.Check(json.Unmarshal(p.call("POST /v1/batch", `{"operations":[%s]}`, items), &out))
		for i, result := range out.Results {
			results[first+i] = reply(result)
		}
	})
	return results
}

// join returns n items with commas between them.
func join(n int, item func(i int) string) string {
	items := make([]string, n)
	for i := range items {
		items[i] = item(i)
	}
	return strings.Join(items, ",")
}

// same returns an argument for batch or join whose items are all equal.
func same(item string) func(int) string { return func(int) string { return item } }

// reply is compact JSON. Its methods search it, because decoding would take CPU time from the nodes.
type reply []byte

// text returns the first string member with a name, at any depth.
func (r reply) text(name string) string {
	_, rest, _ := bytes.Cut(r, []byte(`"`+name+`":"`))
	value, _, _ := bytes.Cut(rest, []byte(`"`))
	return string(value)
}

// texts returns all string members with a name.
func (r reply) texts(name string) (all []string) {
	for _, rest := range bytes.Split(r, []byte(`"`+name+`":"`))[1:] {
		value, _, _ := bytes.Cut(rest, []byte(`"`))
		all = append(all, string(value))
	}
	return all
}

// decodeItems returns the items of a page.
func decodeItems[T any](page reply) []T {
	var decoded struct{ Items []T }
	fatal.Check(json.Unmarshal(page, &decoded))
	return decoded.Items
}

// pages returns the paths and the replies of all pages of a list. The path must have a query.
func (p principal) pages(path string) (paths []string, replies []reply) {
	for next := path; ; {
		page := p.get(next)
		paths, replies = append(paths, next), append(replies, page)
		if !bytes.Contains(page, []byte(`"has_more":true`)) {
			return paths, replies
		}
		next = path + "&cursor=" + page.text("next_cursor")
	}
}
