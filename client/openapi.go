package client

import (
	"context"
	"net/http"
)

// OpenAPI returns the OpenAPI document of a node, whose release can be newer than this package. The document is public,
// so the request has no token. It tries each node once.
func (c *Client) OpenAPI(ctx context.Context) ([]byte, error) {
	once := *c
	once.attempts = len(c.servers)

	reply, err := once.attempt(ctx, &request{method: http.MethodGet, target: "/v1/openapi.json", header: http.Header{}})
	if err != nil {
		return nil, err
	}
	return reply.Output, nil
}
