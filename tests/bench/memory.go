package main

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/bench/fatal"
	"github.com/weir-store/weir/tests/loopback"
)

const (
	// smallNode is the setting that the manual recommends for a node with 2 GiB.
	smallNode = "GOMEMLIMIT=1365MiB"
	// floodTime is how long the clients of a flood keep their connections, if the node does.
	floodTime = 40 * time.Second
	// denseObjects is the number of objects that the commands of a flood change.
	denseObjects = 200
)

// numbers is the largest array in an object. Parsed, it takes the most memory for its size.
var numbers = "[" + join(120_000, same("0")) + "]"

// flood is a number of simultaneous requests of one caller.
type flood struct {
	name   string
	count  int
	caller principal
	// request returns the route and the body of a request.
	request func(i int) (route, body string)
	// unread reports that the clients do not read the responses.
	unread bool
}

// largePage is a page of 5 MB in a public scope.
type largePage struct{ scope, path string }

func newLargePage(owner principal) largePage {
	scope := owner.call("POST /v1/scopes", `{"name":"pages"}`).text("id")
	create := func(kind, members string) string {
		const object = `{"type":%q,"data":{"name":"a",%s"n":%s}}`

		id := owner.call("POST /v1/objects", object, kind, members, numbers).text("id")
		owner.call("POST /v1/scopes/"+scope+"/projections", `{"object_id":%q}`, id)

		return `"` + id + `"`
	}

	owner.cluster.root.call("POST /v1/principals/"+owner.id+"/permissions", `{"permission":"org.host"}`)
	owner.call("PATCH /v1/scopes/"+scope, `{"public":{"read":"anyone"}}`)

	targets := join(16, func(int) string { return create("target", "") })
	for range 5 {
		create("source", `"s":[`+targets+`],`)
	}

	return largePage{scope, "/v1/objects?type=source&expand=data.s&scope_id=" + scope}
}

// floods creates the data of a tenant, and returns its floods.
func floods(owner principal) []flood {
	page, visitor := newLargePage(owner), principal{urls: owner.urls}
	object := `{"type":"series","data":{"n":` + numbers + `}}`

	owner.cluster.root.call("PUT /v1/contracts/series", `{"schema":{"properties":{"n":{"items":{"type":"integer"}}}}}`)
	paths := make([]string, denseObjects)
	for i := range paths {
		paths[i] = "/v1/objects/" + owner.call("POST /v1/objects", "%s", object).text("id")
	}

	file := paths[0] + "/files/large"
	owner.call("PUT "+file, "%s", strings.Repeat("x", 1<<20))
	table := strings.Repeat("a", 600) + "\n" + strings.Repeat("1\n", 99_000)

	each := func(route, body string) func(int) (string, string) {
		return func(i int) (string, string) { return strings.Replace(route, "OBJECT", paths[i%len(paths)], 1), body }
	}
	render := func(columns string) string {
		return "GET /v1/objects/render?format=csv&type=source&columns=" + url.QueryEscape(columns)
	}

	return []flood{
		{"renders", 240, owner, each(render("data.s->data.name"), ""), false},
		{"renders of the arrays", 240, owner, each(render("data.s->data.n")+"&limit=1", ""), false},
		{"unread pages of visitors", 4000, visitor, each("GET "+page.path, ""), true},
		{"unread pages", 4000, owner, each("GET "+page.path, ""), true},
		{"unread downloads", 4000, owner, each("GET "+file, ""), true},
		{"unread rows of files", 4, owner, each("POST /v1/objects/parse?type=row", table), true},
		{"diffs", 2000, owner, each("GET OBJECT/diff?from=1&to=1", ""), false},
		{"patches", 2000, owner, each("PATCH OBJECT", `{"a":1}`), false},
		{"creates", 2000, owner, each("POST /v1/objects", object), false},
	}
}

// callMemory measures the memory of a small node under floods of large calls, beside another tenant.
func callMemory(ctx context.Context) {
	only := flag.String("only", "", "run only the floods whose name contains this text")
	divisor := countFlag("divisor", 1, 1, "divide the number of requests by this")
	parseFlags()

	c := launch(nemesis.Options{Nodes: 1, Env: []string{smallNode}})
	other := c.newUser()
	page := newLargePage(other)

	for _, f := range floods(c.newUser()) {
		if !strings.Contains(f.name, *only) {
			continue
		}

		f.count = max(f.count / *divisor, 1)
		peak, calls, failed, slowest := 0, 0, 0, 0.0

		stopWatching := background(1, func(context.Context, int) error {
			peak = max(peak, c.memory()[0])
			time.Sleep(20 * time.Millisecond)

			return nil
		})
		stopCalling := background(1, func(context.Context, int) error {
			slowest = max(slowest, timed(func() {
				calls++
				if !writeAndRead(ctx, other, page) {
					failed++
				}
			}))
			time.Sleep(200 * time.Millisecond)

			return nil
		})

		answered := f.run(ctx)
		stopCalling()
		stopWatching()

		report(fmt.Sprintf("%d %s", f.count, f.name), "%d MiB, %d served; other tenant: %d of %d failed, slowest %.0f ms",
			peak, answered, failed, calls, slowest)
	}
}

// writeAndRead reports whether a large create and a large page succeed at the first attempt.
func writeAndRead(ctx context.Context, p principal, page largePage) bool {
	for route, content := range map[string]string{
		"POST /v1/objects": `{"type":"note","data":{"text":"` + strings.Repeat("x", 100_000) + `"}}`,
		"GET " + page.path: "",
	} {
		body, err := p.open(ctx, route, strings.NewReader(content))
		if err != nil {
			return false
		}

		_, err = io.Copy(io.Discard, body)
		if body.Close() != nil || err != nil {
			return false
		}
	}

	return true
}

// run sends the requests, each on its own connection, and returns the number of responses that begin with a success.
func (f flood) run(ctx context.Context) int64 {
	ctx, cancel := context.WithTimeout(ctx, floodTime)
	defer cancel()

	var served atomic.Int64
	var clients sync.WaitGroup
	for i := range f.count {
		clients.Go(func() {
			route, body := f.request(i)
			method, path, _ := strings.Cut(route, " ")
			request := fatal.Must(http.NewRequestWithContext(ctx, method, f.caller.urls[0]+path, strings.NewReader(body)))
			for _, field := range f.caller.headers() {
				request.Header.Set(field.Name, field.Value)
			}

			if f.send(ctx, request) {
				served.Add(1)
			}
		})
	}

	clients.Wait()

	return served.Load()
}

func (f flood) send(ctx context.Context, request *http.Request) (served bool) {
	conn, err := loopback.Dial(ctx, "tcp", request.Host)
	if err != nil {
		return false
	}

	context.AfterFunc(ctx, func() { _ = conn.Close() }) // the result is known by then
	if request.Write(conn) != nil {
		return false
	}

	response, err := http.ReadResponse(bufio.NewReader(conn), request) //nolint:bodyclose // the connection is closed
	if err != nil {
		return false
	}

	if f.unread {
		<-ctx.Done()
	} else {
		_, err = io.Copy(io.Discard, response.Body)
	}

	return err == nil && response.StatusCode/100 == 2
}
