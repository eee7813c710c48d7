package solo

import (
	"context"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm/entry"
)

// System runs a command as the cluster itself.
func (s *Store) System(o *op.Operation, in any) op.JSON {
	s.tb.Helper()
	raw, err := op.Marshal(in)
	if err != nil {
		s.tb.Fatal(err)
	}
	out, refused := s.Judge(&entry.Command{Actor: op.System, Items: []entry.Item{{Op: o.Name, Schema: o.Schema, Input: raw}}})
	if refused != nil {
		s.tb.Fatalf("%s: %v", o.Name, refused)
	}
	return out.Outputs[0]
}

// Judge applies a command without the checks of the gateway. It returns the outcome, and the
// fault if the command was rejected.
func (s *Store) Judge(c *entry.Command) (*entry.Outcome, *fault.Fault) {
	s.tb.Helper()
	command, err := entry.EncodeCommand(c)
	if err != nil {
		s.tb.Fatal(err)
	}
	reply, err := s.Propose(context.Background(), command)
	if err != nil {
		s.tb.Fatal(err)
	}
	out, err := entry.OutcomeOf(reply)
	if err != nil {
		s.tb.Fatal(err)
	}
	refused, err := out.Fault()
	if err != nil {
		s.tb.Fatal(err)
	}
	return out, refused
}

// As returns a runner that authenticates with a token.
func (s *Store) As(token string) op.Runner { return bearer{runner: s, token: token} }

// For returns a runner for a host application that acts for a user.
func (s *Store) For(host string, user urn.ID) op.Runner { return bearer{s, host, user} }

// Admin returns a runner for the first administrator.
func (s *Store) Admin() op.Runner { return s.As(s.Root) }

// Token creates a principal with a key and returns the token. The principal is a service
// account if its id has that prefix, otherwise a user.
func (s *Store) Token(id urn.ID) string {
	s.tb.Helper()
	ctx, kind := context.Background(), identity.KindUser
	if urn.IsValid(id, urn.PrefixService) {
		kind = "service"
	}
	if _, err := identity.Create.Call(ctx, s.Admin(), identity.CreateInput{ID: id, Kind: kind}); err != nil {
		s.tb.Fatalf("create %s: %v", id, err)
	}
	key, err := apikey.Create.Call(ctx, s.Admin(), apikey.CreateInput{PrincipalID: id, Name: "test"})
	if err != nil {
		s.tb.Fatalf("key of %s: %v", id, err)
	}
	return key.Token
}

type bearer struct {
	runner op.Runner
	token  string
	actAs  urn.ID
}

func (b bearer) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	c := *call
	c.Token, c.ActAs = b.token, b.actAs
	return b.runner.Run(ctx, &c)
}
