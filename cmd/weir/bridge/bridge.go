// Package bridge implements weir mcp, which connects an MCP client on standard input and output to a cluster.
package bridge

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/mcp"
	"github.com/weir-store/weir/transport/middleware"
)

// Command returns weir mcp.
func Command(target *remote.Target) *cobra.Command {
	c := &cobra.Command{
		Use:   "mcp",
		Short: "Connect an MCP client through standard input",
		Long: "Reads messages of the Model Context Protocol from standard input, one in each line, and sends them to /mcp of the cluster.\n" +
			"Each write gets an idempotency key, so that it can be repeated on the next node if one fails.\n" +
			"At the end of the input, all calls are answered before the command exits.",
		Example: "  claude mcp add weir -- weir mcp --token-file \"$PWD/agent.key\"\n" +
			`  echo '{"jsonrpc":"2.0","id":1,"method":"tools/list"}' | weir mcp --token-file agent.key`,
		RunE: func(c *cobra.Command, _ []string) error {
			_, endpoint, err := target.Connect(false)
			if err != nil {
				return err
			}
			b := &bridge{target: target, endpoint: endpoint, out: c.OutOrStdout(), running: map[string]context.CancelCauseFunc{}}
			return b.serve(c.Context(), c.InOrStdin())
		},
	}
	target.Register(c)
	return c
}

const (
	// maxLine limits the input that is kept to find the ID of a message that is too large.
	maxLine = 64 << 20
	// maxRunning limits concurrent reads.
	maxRunning = 16
)

// errCanceled ends a call that the client has canceled. It gets no response.
var errCanceled = errors.New("the client canceled the call")

type bridge struct {
	target *remote.Target
	// order lets reads overlap. A write starts after all earlier calls, and ends before all later ones.
	order sync.RWMutex

	mu       sync.Mutex // guards the following
	endpoint remote.Endpoint
	out      io.Writer
	// version is the revision that initialize has negotiated; empty without it.
	version string
	running map[string]context.CancelCauseFunc
	// failed is the last error for which the cluster sent no JSON-RPC response.
	failed error
}

// serve answers all messages of the input. It fails afterwards if one of them was not delivered.
func (b *bridge) serve(ctx context.Context, in io.Reader) error {
	var calls sync.WaitGroup
	slots := make(chan struct{}, maxRunning)
	lines := bufio.NewScanner(in)
	lines.Buffer(nil, maxLine)
	for lines.Scan() {
		m, ok := b.accept(bytes.TrimSpace(bytes.TrimPrefix(lines.Bytes(), []byte("\uFEFF"))))
		if !ok {
			continue
		}
		lock := b.order.RLocker()
		if m.writes || m.Method == methodInitialize {
			lock = &b.order
		}
		slots <- struct{}{}
		lock.Lock()
		call, end := b.begin(ctx, m)
		calls.Go(func() {
			b.relay(call, m)
			end()
			lock.Unlock()
			<-slots
		})
	}
	calls.Wait()
	if err := lines.Err(); err != nil {
		return fmt.Errorf("read a message of at most %d bytes from standard input: %w", middleware.MaxBody, err)
	}
	return b.failed
}

// accept returns the call in a line. It answers invalid messages, and handles notifications, which a server without
// sessions does not need.
func (b *bridge) accept(line []byte) (*message, bool) {
	if len(line) == 0 {
		return nil, false
	}
	messages, invalid := mcp.Parse(line)
	m := newMessage(messages[0])
	switch {
	case invalid != nil:
		b.reject(mcp.Response{Version: "2.0", ID: m.ID, Error: invalid})
	case line[0] == '[':
		b.reject(mcp.ErrorResponse(nil, fault.New(fault.MalformedRequest, "batches are not supported; send one message in each line")))
	case m.ID == nil:
		b.mu.Lock()
		defer b.mu.Unlock()
		if cancel := b.running[string(m.params["requestId"])]; cancel != nil && m.Method == "notifications/cancelled" {
			cancel(errCanceled)
		}
	case len(line) > middleware.MaxBody:
		b.fail(m, fault.New(fault.PayloadTooLarge, "a message can have at most %d bytes", middleware.MaxBody))
	default:
		return m, true
	}
	return nil, false
}

// reject answers an invalid message in the form of the client's revision, so it waits for an initialize that is running.
func (b *bridge) reject(r mcp.Response) {
	b.order.RLock()
	defer b.order.RUnlock()
	b.mu.Lock()
	version := b.version
	b.mu.Unlock()
	b.respond(r.In(version))
}

// begin returns the context of a call, which the client can cancel until end is called.
func (b *bridge) begin(ctx context.Context, m *message) (_ context.Context, end func()) {
	ctx, stop := b.target.Context(ctx)
	ctx, cancel := context.WithCancelCause(ctx)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.running[string(m.ID)] = cancel
	return ctx, func() {
		stop()
		b.mu.Lock()
		defer b.mu.Unlock()
		delete(b.running, string(m.ID))
	}
}

// relay sends a call to the cluster, and writes the response.
func (b *bridge) relay(ctx context.Context, m *message) {
	response, err := b.send(ctx, m)
	switch {
	case errors.Is(context.Cause(ctx), errCanceled):
	case err != nil:
		b.fail(m, err)
	default:
		b.mu.Lock()
		defer b.mu.Unlock()
		if m.Method == methodInitialize {
			b.version = negotiated(response)
		}
		b.write(response)
	}
}

// send renews the session of the context if it has one, and sends a call.
func (b *bridge) send(ctx context.Context, m *message) (response []byte, err error) {
	b.mu.Lock()
	b.endpoint, err = b.target.Renew(b.endpoint)
	endpoint, version := b.endpoint, b.version
	b.mu.Unlock()
	if err != nil {
		return nil, err
	}
	runner, err := b.target.Dial(endpoint)
	if err != nil {
		return nil, err
	}
	cluster, ok := runner.(*client.Client)
	if !ok {
		return nil, errors.New("the connection does not support MCP")
	}
	header, body, err := m.encode(version)
	if err != nil {
		return nil, err
	}
	return cluster.MCP(ctx, header, body, m.writes)
}

// fail answers a call that was not delivered. A model sees only results, so a tool call gets one, with the idempotency key
// for a repetition.
func (b *bridge) fail(m *message, err error) {
	f, known := fault.Of(err)
	if !known {
		f = fault.New(fault.DependencyUnavailable, "%v", err)
	}
	if f.Code != fault.VersionConflict { // the refusal after a restore is a result, like any other conflict
		b.mu.Lock()
		b.failed = &failure.CallError{Err: err}
		b.mu.Unlock()
	}
	if m.Method != methodCallTool {
		b.respond(mcp.ErrorResponse(m.ID, f))
		return
	}
	shown := *f
	if m.key != "" && f.Code == fault.OutcomeUnknown {
		_ = shown.With(mcp.KeyArgument, m.key) // it returns its receiver
	}
	b.respond(mcp.ErrorResult(m.ID, &shown))
}

func (b *bridge) respond(r mcp.Response) {
	line, err := op.Marshal(r)
	b.mu.Lock()
	defer b.mu.Unlock()
	if err != nil {
		b.failed = err
		return
	}
	b.write(append(line, '\n'))
}

// write writes whole lines. The caller holds mu.
func (b *bridge) write(lines []byte) {
	if _, err := b.out.Write(lines); err != nil {
		b.failed = fmt.Errorf("write to standard output: %w", err)
	}
}
