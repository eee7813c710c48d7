package client

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"strings"
	"time"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/wire"
)

// MCP sends a message of the Model Context Protocol with the headers of its revision. It returns the JSON-RPC
// messages of the response, one in each line. Like Client.Run, it tries other nodes, also if a tool reports a temporary fault, so a
// message that writes must contain an idempotency key. With several nodes, each attempt gets at most a third of the time of the
// context, so that a node that hangs is left.
func (c *Client) MCP(ctx context.Context, header http.Header, message []byte, writes bool) ([]byte, error) {
	call, f := c.complete(&op.Call{})
	if f != nil {
		return nil, f
	}

	q := &request{method: http.MethodPost, target: wire.MCPPath, header: http.Header{}, body: message, command: writes, decode: decodeMCP}
	maps.Copy(q.header, header)
	if f := c.headers(q, call); f != nil {
		return nil, f
	}

	if known := c.incarnation(); known != nil && writes {
		if parsed, f := canon.ParseLarge(message); f != nil || toolNamesVersion(parsed) {
			q.header.Set(wire.HeaderIncarnation, *known)
		}
	}

	q.header.Set("Accept", wire.MCPAccept)
	limited := *c
	if deadline, ok := ctx.Deadline(); ok && len(c.servers) > 1 {
		limited.perAttempt = min(c.perAttempt, time.Until(deadline)/3)
	}

	reply, err := limited.attempt(ctx, q)
	if err != nil {
		return nil, err
	}

	return reply.Output, nil
}

func decodeMCP(answer *http.Response, body []byte) (*op.Reply, error) {
	var lines bytes.Buffer
	if answer.StatusCode == http.StatusOK && strings.HasPrefix(answer.Header.Get("Content-Type"), op.FeedType) {
		for line := range bytes.Lines(body) {
			if data, ok := bytes.CutPrefix(line, []byte("data: ")); ok {
				lines.Write(data)
			}
		}
		return &op.Reply{Output: lines.Bytes()}, nil
	}
	var response struct {
		Version string `json:"jsonrpc"`
		Result  struct {
			IsError bool            `json:"isError"`
			Content json.RawMessage `json:"structuredContent"`
		} `json:"result"`
	}
	if json.Unmarshal(body, &response) != nil || response.Version == "" || json.Compact(&lines, body) != nil {
		return nil, wire.ReadProblem(answer.StatusCode, answer.Header, body)
	}
	if response.Result.IsError {
		if f := wire.ReadProblem(answer.StatusCode, answer.Header, response.Result.Content); isRetryable(f) {
			return nil, f
		}
	}
	return &op.Reply{Output: append(lines.Bytes(), '\n')}, nil
}
