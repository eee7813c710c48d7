package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"strings"
	"time"

	"github.com/weir-store/weir/internal/load"
)

// session sends requests of one principal to one node. After an error of must, further calls of must do nothing.
type session struct {
	url, token string
	server     load.Server
	conn       *load.Conn
	err        error
}

// do sends a request for a route such as "GET /v1/objects". The body of the response is valid until the next call.
func (s *session) do(ctx context.Context, route, body string) (r load.Response, err error) {
	if s.conn == nil {
		if s.server, err = load.ParseServer(s.url, nil); err != nil {
			return r, err
		}
		s.conn = load.NewConn(s.server, 30*time.Second)
	}
	var fields []load.Field
	if s.token != "" {
		fields = append(fields, load.Field{Name: "Authorization", Value: "Bearer " + s.token})
	}
	if body != "" {
		fields = append(fields, load.Field{Name: "Content-Type", Value: "application/json"}, load.Field{Name: "Idempotency-Key", Value: rand.Text() + rand.Text()})
	}
	method, path, _ := strings.Cut(route, " ")
	return s.conn.Do(ctx, s.server.Request(method, path, fields, []byte(body)))
}

// must is do for a request that has to succeed.
func (s *session) must(ctx context.Context, route, body string) []byte {
	if s.err != nil {
		return nil
	}
	r, err := s.do(ctx, route, body)
	s.err = err
	if err == nil && r.Status/100 != 2 {
		s.err = fmt.Errorf("%s: status %d: %s", route, r.Status, r.Body)
	}
	return r.Body
}

// newUser creates a user as an administrator, and returns its key.
func (s *session) newUser(ctx context.Context, id string) (token string) {
	s.must(ctx, "POST /v1/principals", `{"id":"`+id+`","kind":"user"}`)
	return text(s.must(ctx, "POST /v1/principals/"+id+"/keys", `{"name":"bench"}`), "token")
}

// register logs the session in as a new self-registered user.
func (s *session) register(ctx context.Context) {
	const password = `"password":"Correct-Horse-7"`
	token := text(s.must(ctx, "POST /v1/auth/register", `{"email":"eve@example.com",`+password+`}`), "verification_token")
	s.must(ctx, "POST /v1/auth/verify", `{"token":"`+token+`"}`)
	s.token = text(s.must(ctx, "POST /v1/auth/login", `{"identifier":"eve@example.com",`+password+`}`), "access_token")
}

// Close implements load.Caller.
func (s *session) Close() {
	if s.conn != nil {
		s.conn.Close()
	}
}

// text returns the first string member with a name in compact JSON.
func text(raw []byte, name string) string {
	_, rest, _ := bytes.Cut(raw, []byte(`"`+name+`":"`))
	value, _, _ := bytes.Cut(rest, []byte(`"`))
	return string(value)
}
