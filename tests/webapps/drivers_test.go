//go:build e2e

package webapps_test

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/built"
	"github.com/weir-store/weir/tests/loopback/weirclient"
	"github.com/weir-store/weir/tests/skip"
	"github.com/weir-store/weir/transport/wire"
)

var catalog = core.NewCatalog()

type object = map[string]any

// driver is an HTTP server that makes each call in a request with one of the clients, and responds with its outcome.
type driver struct {
	name, url string
	// lacks are the features that the client does not have.
	lacks []feature
}

type feature string

const (
	// looseOptions is the absence of a compiler that refuses unknown options.
	looseOptions feature = "options that are checked at run time"
	// failover includes the retry after a lost connection.
	failover   feature = "several servers"
	derivation feature = "derived clients"
)

// config describes a client. A driver keeps one client for each ID.
type config struct {
	ID     string `json:"id"`
	Server string `json:"server"`
	Token  string `json:"token"`
	// Options have the names of the Python client.
	Options object `json:"options,omitempty"`
}

// call is the request to a driver.
type call struct {
	Client config `json:"client"`
	// Derive has the methods that derive the client of the call, each with its argument: acting_as, with_token, in_org, in_branch or at.
	// A driver keeps each derived client too.
	Derive [][2]string `json:"derive,omitempty"`
	// Op is an operation, or batch with the input operations, or rewrite, which gets the object id and updates it with its own data.
	Op string `json:"op"`
	// Path names the members of Input that are in the path, in order.
	Path           []string `json:"path,omitempty"`
	Input          object   `json:"input"`
	IfMatch        string   `json:"if_match,omitempty"`
	IdempotencyKey string   `json:"idempotency_key,omitempty"`
}

// outcome is the response of a driver.
type outcome struct {
	Output  object   `json:"output"`
	Problem *problem `json:"problem"`
	// Unknown reports that no server has responded, or that the outcome of a command is unknown.
	Unknown bool `json:"unknown"`
	// Error is the text of any other error.
	Error string `json:"error"`
}

type problem struct {
	Status     int        `json:"status"`
	Code       fault.Code `json:"code"`
	Detail     string     `json:"detail"`
	RetryAfter float64    `json:"retry_after"`
	// Pointers name the invalid members.
	Pointers       []string `json:"pointers"`
	EarlierAttempt string   `json:"earlier_attempt"`
}

func startDrivers(tb testing.TB, p *project) []driver {
	tb.Helper()
	inGo := httptest.NewServer(&goDriver{})
	tb.Cleanup(inGo.Close)
	p.run(tb, p.binary, "sdk", "go", "--dir", "generated")
	p.run(tb, skip.Without(tb, "go"), "build", "-C", "generated/weir", "-buildvcs=false", "-o", "../serve", "./serve")
	return []driver{
		{"Go", inGo.URL, []feature{looseOptions}},
		{"generated Go", p.serve(tb, filepath.Join(p.dir, "generated", "serve")), []feature{looseOptions, failover, derivation}},
		{"Python", p.serve(tb, built.Python(tb), "driver.py", "Client"), nil},
		{"async Python", p.serve(tb, built.Python(tb), "driver.py", "AsyncClient"), nil},
		{"TypeScript", p.serve(tb, "node", "driver.mjs"), nil},
	}
}

// goDriver is the driver of the package client.
type goDriver struct{ clients sync.Map }

func (d *goDriver) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var in call
	var output op.JSON
	err := json.NewDecoder(r.Body).Decode(&in)
	if err == nil {
		output, err = d.run(r.Context(), &in)
	}
	var out outcome
	switch f, isFault := fault.Of(err); {
	case err == nil:
		_ = json.Unmarshal(output, &out.Output) // some operations have none
	case !isFault:
		out.Error = err.Error()
	case errors.Unwrap(f) != nil: // the client has made it of a connection error
		out.Unknown = true
	default:
		out.Problem = problemOf(f)
	}
	_ = json.NewEncoder(w).Encode(out) // the test checks the response
}

func problemOf(f *fault.Fault) *problem {
	seconds, _ := wire.RetryAfter(f)
	p := &problem{Status: f.Status(), Code: f.Code, Detail: f.Detail, RetryAfter: float64(seconds)}
	for _, item := range f.Items {
		p.Pointers = append(p.Pointers, item.Pointer)
	}
	for _, m := range f.Members {
		if m.Name == "earlier_attempt" {
			p.EarlierAttempt, _ = m.Value.(string)
		}
	}
	return p
}

func (d *goDriver) run(ctx context.Context, in *call) (op.JSON, error) {
	c, err := d.clientOf(in.Client)
	if err != nil {
		return nil, err
	}

	id := in.Client.ID
	for _, step := range in.Derive {
		id += " " + step[0] + " " + step[1]
		kept, _ := d.clients.LoadOrStore(id, derive(c, step[0], step[1]))
		c = kept.(*client.Client)
	}

	if in.Op == "rewrite" {
		read, err := objects.Get.Call(ctx, c, objects.GetInput{ID: urn.ID(in.Input["id"].(string))})
		if err == nil {
			_, err = objects.Update.Call(ctx, c, objects.UpdateInput{ID: read.ID, Data: read.Data})
		}
		return nil, err
	}

	call := &op.Call{IdempotencyKey: in.IdempotencyKey}
	tag, _ := wire.ParseTag(in.IfMatch)
	call.Expect(tag)
	if content, ok := in.Input["content"].(string); ok && in.Op == "file.put" {
		call.Body, call.BodySize = strings.NewReader(content), int64(len(content))
		delete(in.Input, "content")
	}

	if in.Op == "batch" {
		for _, item := range in.Input["operations"].([]any) {
			call.Items = append(call.Items, op.Item{Op: item.(object)["op"].(string), Input: encode(item.(object)["input"])})
		}
	} else {
		call.Op, call.Input = in.Op, encode(in.Input)
		call.Operation, _ = catalog.Lookup(in.Op)
	}

	reply, err := c.Run(ctx, call)
	if err != nil {
		return nil, err
	}

	return reply.Output, nil
}

func (d *goDriver) clientOf(config config) (*client.Client, error) {
	if c, ok := d.clients.Load(config.ID); ok {
		return c.(*client.Client), nil
	}
	var options []client.Option
	if attempts, ok := config.Options["attempts"].(float64); ok {
		options = append(options, client.Attempts(int(attempts)))
	}
	c, err := weirclient.New(strings.Split(config.Server, ","), config.Token, options...)
	if err != nil {
		return nil, err
	}
	if config.Options["wait_for_limits"] == false {
		c = c.WithoutLimitWaits()
	}
	if address, ok := config.Options["forwarded_for"].(string); ok {
		c = c.ForwardedFor(netip.MustParseAddr(address))
	}
	d.clients.Store(config.ID, c)
	return c, nil
}

func derive(c *client.Client, method, argument string) *client.Client {
	switch method {
	case "acting_as":
		return c.ActingAs(urn.ID(argument))
	case "with_token":
		return c.WithToken(argument)
	case "in_org":
		return c.InOrg(urn.ID(argument))
	case "in_branch":
		return c.InBranch(urn.ID(argument))
	}
	revision, _ := strconv.ParseUint(argument, 10, 64) // AtRevision refuses 0
	return c.AtRevision(revision)
}

func encode(value any) []byte {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return text
}
