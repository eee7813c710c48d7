package client_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/loopback/weirclient"
)

// withCallToken gives each call a token of its own.
type withCallToken struct {
	op.Runner
	token string
}

func (w withCallToken) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	c := *call
	c.Token = w.token
	return w.Runner.Run(ctx, &c)
}

// TestTokensAreTrimmed gives tokens as files and shells keep them. What cannot be a token
// is refused before any request.
func TestTokensAreTrimmed(t *testing.T) {
	for _, row := range []struct {
		name, token string
		sent        bool
	}{
		{"as it is", token, true},
		{"a line end", token + "\r\n", true},
		{"white space around it", " \t" + token + " ", true},
		{"a line end inside", token + "\nx", false},
		{"white space inside", "weir token", false},
		{"a byte-order mark", "\uFEFF" + token, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			s := &servers{script: []step{created}}
			c := open(t, s, three)
			for _, r := range []op.Runner{c.WithToken(row.token), withCallToken{c, row.token}} {
				s.sent = nil
				err := create(t.Context(), r)
				switch {
				case !row.sent && (len(s.sent) > 0 || !fault.Is(err, fault.Unauthenticated) || strings.Contains(err.Error(), "canary")):
					t.Errorf("%d requests, %v", len(s.sent), err)
				case row.sent && (err != nil || s.sent[0].header.Get("Authorization") != "Bearer "+token):
					t.Errorf("%v, sent %v", err, s.sent)
				}
			}
		})
	}
}

// TestHeadersThatCannotBeSent are refused at once, not tried until the call ends.
func TestHeadersThatCannotBeSent(t *testing.T) {
	s := &servers{script: []step{created}}
	err := create(t.Context(), open(t, s, three).ActingAs("canary\n"))
	if !fault.Is(err, fault.MalformedRequest) || len(s.sent) > 0 || strings.Contains(err.Error(), "canary") {
		t.Errorf("%d requests, %v", len(s.sent), err)
	}
}

// TestClientsHideTheirToken prints a client with each verb that programs use.
func TestClientsHideTheirToken(t *testing.T) {
	c, err := weirclient.New(three, token)
	if err != nil {
		t.Fatal(err)
	}
	if text := fmt.Sprintf("%v %+v %#v %s %+v", c, c, c, c, *c); strings.Contains(text, "canary") {
		t.Error(text)
	}
}
