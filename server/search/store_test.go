package search_test

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// input is the input of an operation.
type input = map[string]any

// store is a store in this process, with the tokens of its users.
type store struct {
	*testkit.Solo
	script *testkit.Script
	t      testing.TB
	tokens map[urn.ID]string
}

func user(n int) urn.ID { return urn.ID(fmt.Sprintf("usr_01890a5d0c1e7000a0000000000000e%d", n)) }

// root stands for the first administrator.
const root urn.ID = "root"

// newStore returns a store with the users 0 to users-1. A test with a large load must run in virtual time, because a query waits only
// a few seconds for it.
func newStore(t *testing.T, users int) *store {
	t.Helper()
	solo, script := testkit.NewScripted(t)
	s := &store{Solo: solo, script: script, t: t, tokens: map[urn.ID]string{root: solo.Root}}
	for n := range users {
		s.tokens[user(n)] = solo.Token(user(n))
	}
	return s
}

// try runs a call and decodes its output into out, unless that is nil.
func (s *store) try(ctx context.Context, as urn.ID, call op.Call, in input, out any) (err error) {
	if call.Input, err = json.Marshal(in); err != nil {
		return err
	}
	reply, err := s.As(s.tokens[as]).Run(ctx, &call)
	if err != nil || out == nil || len(reply.Output) == 0 {
		return err
	}
	return json.Unmarshal(reply.Output, out)
}

// created has the members of outputs that the tests need.
type created struct {
	ID      urn.ID
	Org     struct{ ID urn.ID }
	Results []struct{ ID urn.ID }
	Items   []struct{ ID urn.ID }
}

func (s *store) must(as urn.ID, name string, in input) (out created) {
	s.t.Helper()
	if err := s.try(s.t.Context(), as, op.Call{Op: name}, in, &out); err != nil {
		s.t.Fatalf("%s: %v", name, err)
	}
	return out
}

// fill creates n tickets with the members n and text.
func (s *store) fill(as urn.ID, n int, text string) {
	s.t.Helper()
	for first := 0; first < n; first += 500 {
		var items []input
		for i := first; i < min(first+500, n); i++ {
			items = append(items, input{"type": "ticket", "data": input{"n": i, "text": text}})
		}
		s.must(as, "object.create_many", input{"items": items})
	}
}

// pages returns all pages of a list. between is called after each page.
func (s *store) pages(as urn.ID, call op.Call, in input, between func(op.Page[objects.Object])) (all []objects.Object, err error) {
	call.Op = objects.List.Name
	defer delete(in, "cursor")
	for range 1000 {
		var page op.Page[objects.Object]
		if err := s.try(s.t.Context(), as, call, in, &page); err != nil {
			return nil, err
		}
		all = append(all, page.Items...)
		if between != nil {
			between(page)
		}
		in["cursor"] = page.NextCursor
		if !page.HasMore {
			return all, nil
		}
	}
	return nil, fault.New(fault.Internal, "the list does not end")
}

func (s *store) count(as urn.ID, in input) (out objects.Counted) {
	s.t.Helper()
	if err := s.try(s.t.Context(), as, op.Call{Op: objects.Count.Name}, in, &out); err != nil {
		s.t.Fatal(err)
	}
	return out
}
