package client

import (
	"context"
	"net/http"
)

// MCP calls Client.MCP.
//
// Deprecated: use Client.MCP.
func MCP(ctx context.Context, c *Client, header http.Header, message []byte, writes bool) ([]byte, error) {
	return c.MCP(ctx, header, message, writes)
}
