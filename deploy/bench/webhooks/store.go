package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
)

// store is a cluster and the token of a principal.
type store struct {
	urls  []string
	token string
}

// open returns the body of a successful response.
func (s store) open(ctx context.Context, method, url, body string) (io.ReadCloser, error) {
	req, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Header = http.Header{"Authorization": {"Bearer " + s.token}, "Content-Type": {"application/json"}}
	resp, err := new(http.Client).Do(req)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode/100 != 2 {
		problem, _ := io.ReadAll(resp.Body) // the status is enough
		_ = resp.Body.Close()
		return nil, fmt.Errorf("%s %s: %s %s", method, url, resp.Status, problem)
	}
	return resp.Body, nil
}

// call makes a request and returns the body of the response.
func (s store) call(ctx context.Context, method, path, body string) ([]byte, error) {
	answer, err := s.open(ctx, method, s.urls[0]+path, body)
	if err != nil {
		return nil, err
	}
	defer func() { _ = answer.Close() }() // only read
	return io.ReadAll(answer)
}

// each makes the same request for several webhooks.
func (s store) each(ctx context.Context, ids []string, method, suffix string) error {
	for _, id := range ids {
		if _, err := s.call(ctx, method, "/v1/webhooks/"+id+suffix, ""); err != nil {
			return err
		}
	}
	return nil
}

// newUser creates a user without permissions, so that each delivery needs an access decision.
func (s store) newUser(ctx context.Context) (store, error) {
	user, err := s.call(ctx, http.MethodPost, "/v1/principals", `{"kind":"user"}`)
	if err != nil {
		return store{}, err
	}
	key, err := s.call(ctx, http.MethodPost, "/v1/principals/"+member(user, "id")+"/keys", `{"name":"bench"}`)
	return store{s.urls, member(key, "token")}, err
}

// entries returns the length of the Raft log.
func (s store) entries(ctx context.Context) (int, error) {
	status, err := s.call(ctx, http.MethodGet, "/v1/cluster", "")
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(member(status, "index"))
}

// member returns the first simple value with a name in compact JSON. Decoding each message would
// take CPU time from the nodes.
func member(raw []byte, name string) string {
	_, rest, _ := bytes.Cut(raw, []byte(`"`+name+`":`))
	return string(bytes.Trim(rest[:max(0, bytes.IndexAny(rest, ",}"))], `"`))
}
